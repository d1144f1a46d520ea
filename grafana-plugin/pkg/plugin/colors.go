package plugin

import (
	"strings"

	"github.com/grafana/grafana-plugin-sdk-go/data"
)

// grey is the color of unknown values. Grafana has no name for it.
const grey = "#8e8e8e"

// stateColors maps each state to its color. All timelines of a response copy their colors from the same map, so a
// holder has one color everywhere.
type stateColors data.ValueMapper

func newStateColors() stateColors {
	return stateColors{
		noLeader: {Color: "red"}, several: {Color: "red"}, stateUnknown: {Color: grey}, handover: {Color: "#cccccc"},
	}
}

// add gives a new holder the next color. One that may not have led is grey.
func (c stateColors) add(state string) {
	colors := []string{
		"blue", "purple", "yellow", "orange", "super-light-blue", "super-light-purple",
		"super-light-yellow", "super-light-orange", "dark-blue", "dark-purple", "dark-yellow", "dark-orange",
	}
	if _, known := c[state]; !known && strings.HasSuffix(state, unverifiedSuffix) {
		c[state] = data.ValueMappingResult{Color: grey, Index: len(c)}
	} else if !known {
		c[state] = data.ValueMappingResult{Color: colors[(len(c)-len(newStateColors()))%len(colors)], Index: len(c)}
	}
}
