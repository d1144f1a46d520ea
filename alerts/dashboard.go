package alerts

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// dashboardURL returns the template of an alert's link. Without the label deployment, it opens the list of all.
func dashboardURL(p Params) string {
	if p.GrafanaURL == "" {
		return ""
	}
	variables := url.Values{"var-lock": {p.Lock}}
	if p.DataSourceUID != "" {
		variables.Set("var-datasource", p.DataSourceUID)
	}
	base := strings.TrimRight(p.GrafanaURL, "/")
	if !slices.Contains(p.GroupBy, "deployment") {
		return base + "/d/plexsphere-leader-fleet?" + variables.Encode()
	}
	return base + "/d/plexsphere-leader-deployment?" + variables.Encode() +
		"{{ with $labels.deployment }}&var-deployment={{ urlquery . }}{{ end }}"
}

func checkGrafanaURL(address string) error {
	switch {
	case address == "":
		return nil
	case strings.Contains(address, "@"): // the error must not show the address
		return errors.New("has a user or a password, which each notification would show; write an @ in the path as %40")
	case strings.ContainsAny(address, "?#"):
		return fmt.Errorf("%q has a query or a fragment, want an address such as https://grafana.example", address)
	}
	return checkURL(address)
}
