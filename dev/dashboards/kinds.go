package dashboards

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// stat shows the last values as coloured numbers.
func (p panel) stat() *dashboard.PanelBuilder {
	return p.newBuilder("stat").Options(statOptions(common.BigValueColorModeValue, 24)).Decimals(0)
}

// tiles shows each series on a coloured background.
func (p panel) tiles() *dashboard.PanelBuilder {
	return p.newBuilder("stat").Options(statOptions(common.BigValueColorModeBackgroundSolid, 20))
}

// legendsAsValues shows each line of a list. In the text mode "name", Grafana would show no text for an empty list.
func legendsAsValues(orientation common.VizOrientation, size float64) *stat.Options {
	options := statOptions(common.BigValueColorModeBackgroundSolid, size)
	options.Orientation, options.TextMode = orientation, common.BigValueTextModeValue
	options.ReduceOptions.Values, options.ReduceOptions.Fields = new(true), new("/^"+legendColumn+"$/")
	return options
}

func statOptions(color common.BigValueColorMode, size float64) *stat.Options {
	options := stat.NewOptions()
	options.Orientation, options.GraphMode = common.VizOrientationHorizontal, common.BigValueGraphModeNone
	options.ColorMode, options.JustifyMode = color, common.BigValueJustifyModeCenter
	options.Text = &common.VizTextDisplayOptions{TitleSize: new(14.0), ValueSize: &size}
	options.ReduceOptions.Calcs = []string{"last"} // lastNotNull would show outdated values
	return options
}

type object = map[string]any

func transformation(id string, options object) dashboard.DataTransformerConfig {
	return dashboard.DataTransformerConfig{Id: id, Options: options}
}

func sortBy(field string) dashboard.DataTransformerConfig {
	return transformation("sortBy", object{"sort": []object{{"field": field}}})
}

// custom returns overrides for settings that only one kind of panel has.
func custom(values object) (settings []dashboard.DynamicConfigValue) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		settings = append(settings, dashboard.DynamicConfigValue{Id: "custom." + name, Value: values[name]})
	}
	return settings
}

// wordColors colours the words in a column of labels.
func wordColors(colors map[string]string) []dashboard.DynamicConfigValue {
	words := object{}
	for word, color := range colors {
		words[word] = object{"color": color}
	}
	return append(custom(object{"cellOptions": object{"type": "color-text"}}), fixedColor(grey)[0],
		dashboard.DynamicConfigValue{Id: "mappings", Value: []object{{"type": "value", "options": words}}})
}

// timeline shows the states of each series as a bar. In the colour mode "thresholds", Grafana would print the threshold
// instead of the text of the state.
func (p panel) timeline() *dashboard.PanelBuilder {
	options := statetimeline.NewOptions()
	options.ShowValue = common.VisibilityModeAuto
	options.Legend.ShowLegend = false
	options.PerPage = new(8.0)
	options.Tooltip.Mode, options.Tooltip.Sort = common.TooltipDisplayModeSingle, common.SortOrderNone
	return p.newBuilder("state-timeline").Options(options).ColorScheme(colorMode(dashboard.FieldColorModeIdFixed)).
		Custom(statetimeline.FieldConfig{FillOpacity: new(uint32(80)), LineWidth: new(uint32(1))})
}

// lines shows each series as a line, with gaps where values are missing.
func (p panel) lines() *dashboard.PanelBuilder {
	return p.graph(p.lineStyle(), common.TooltipDisplayModeMulti)
}

func (p panel) lineStyle() timeseries.FieldConfig {
	return timeseries.FieldConfig{
		DrawStyle: new(common.GraphDrawStyleLine), LineInterpolation: new(common.LineInterpolationStepAfter),
		LineWidth: new(1.0), FillOpacity: new(10.0), AxisSoftMax: p.softMax,
		ShowPoints: new(common.VisibilityModeAuto), SpanNulls: &common.BoolOrFloat64{Bool: new(false)},
	}
}

func (p panel) graph(style timeseries.FieldConfig, tooltip common.TooltipDisplayMode) *dashboard.PanelBuilder {
	options := timeseries.NewOptions()
	options.Legend.ShowLegend = true
	options.Tooltip.Mode, options.Tooltip.Sort = tooltip, common.SortOrderNone
	return p.newBuilder("timeseries").Options(options).Min(0).Custom(style)
}

// table shows one row per label set. The labels are the first columns.
func (p panel) table(labels []label, columns ...column) *dashboard.PanelBuilder {
	p.unit = "string" // the labels: a name may look like a number
	for _, c := range columns {
		p.queries = append(p.queries, query{
			expr: nameDefaultElection(c.query), instant: true, format: prometheus.PromQueryFormatTable,
		})
	}
	b := p.newBuilder("table").Options(tableOptions(true)).Custom(map[string]any{"minWidth": minColumnWidth}).
		ColorScheme(colorMode(dashboard.FieldColorModeIdThresholds)).
		WithTransformation(dashboard.DataTransformerConfig{Id: "merge", Options: map[string]any{}})
	if p.emptyLabel != "" {
		b.OverrideByRegexp(".*", emptyCell(p.emptyLabel)) // the columns of values override this
	}
	order, names, hidden := map[string]int{}, map[string]string{}, map[string]bool{"Time": true}
	for _, l := range labels {
		if l.title == "" {
			hidden[l.name] = true
			continue
		}
		order[l.name], names[l.name] = len(order), l.title
		if l.width > 0 {
			b.OverrideByName(l.title, []dashboard.DynamicConfigValue{{Id: "custom.width", Value: l.width}})
		}
	}
	for i, c := range columns {
		names[valueField(i)] = c.title
		if c.sorts {
			b.WithTransformation(sortBy(valueField(i)))
		}
		if c.hidden {
			hidden[valueField(i)] = true
			continue
		}
		order[valueField(i)] = len(order)
		b.OverrideByName(c.title, c.override())
	}
	return b.WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
		"excludeByName": hidden, "indexByName": order, "renameByName": names,
	}})
}

// emptyCell sets the text of a cell without a value. As the panel's default, it would also stand for a failed query.
func emptyCell(text string) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "noValue", Value: text}}
}

func tableOptions(hasHeader bool) *table.Options {
	options := table.NewOptions()
	options.ShowHeader, options.Footer = hasHeader, nil // the SDK's default footer is not valid
	return options
}

// nameDefaultElection gives the default election a name, because its series have no label election. Without one, its
// values would also appear in the rows of the other elections. A query may have done so itself.
func nameDefaultElection(expr string) string {
	if !strings.Contains(expr, "election") || strings.Contains(expr, `"election", "default"`) {
		return expr
	}
	return fmt.Sprintf(`label_replace(%s, "election", "default", "election", "")`, expr)
}
