package dashboards

import (
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/heatmap"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// stat shows the last values as large numbers.
func (p panel) stat() *dashboard.PanelBuilder {
	return p.newBuilder("stat").Options(p.statOptions()).Decimals(0)
}

// statRows is like stat, with one row for each of several series. In a grid, their names would be too small.
func (p panel) statRows() *dashboard.PanelBuilder {
	options := p.statOptions()
	options.Orientation = common.VizOrientationHorizontal
	options.Text = &common.VizTextDisplayOptions{TitleSize: new(14.0)}
	return p.stat().Options(options)
}

// answers shows the name of each series in large letters: green for the value 1, red for 0, and otherwise grey.
func (p panel) answers() *dashboard.PanelBuilder { return p.answersOfSize(nil) }

// list is like answers, in letters of a fixed size. Grafana would shrink six names to 5 pixels.
func (p panel) list() *dashboard.PanelBuilder {
	p.description += fmt.Sprintf(" The panel shows up to %d names, and how many more there are.", mostNames)
	return p.answersOfSize(&common.VizTextDisplayOptions{ValueSize: new(13.0)}) // eight rows fit
}

func (p panel) answersOfSize(size *common.VizTextDisplayOptions) *dashboard.PanelBuilder {
	p.unit, p.states = units.NoUnit, []state{{0, "", red}, {1, "", green}}
	options := panel{}.statOptions() // the answers of all queries form one list
	options.TextMode, options.Orientation = common.BigValueTextModeName, common.VizOrientationHorizontal
	options.Text = size
	return p.newBuilder("stat").Options(options)
}

func (p panel) statOptions() *stat.Options {
	options := stat.NewOptions()
	options.Orientation = common.VizOrientationAuto
	options.GraphMode = common.BigValueGraphModeNone
	options.ColorMode = common.BigValueColorModeBackgroundSolid
	if len(p.queries) > 1 || len(p.states) == 1 { // a background in the colour of text would be too bright
		options.ColorMode = common.BigValueColorModeValue
	}
	if len(p.queries) > 1 {
		options.TextMode = common.BigValueTextModeValueAndName
		options.WideLayout = false // keep each number below its name
		// Without fixed sizes, Grafana shrinks all names until the longest one fits.
		options.Text = &common.VizTextDisplayOptions{TitleSize: new(14.0), ValueSize: new(24.0)}
	}
	options.ReduceOptions.Calcs = []string{"last"} // lastNotNull would show outdated values
	return options
}

// timeline shows the states of each series as a bar. In the colour mode "thresholds", Grafana would print the threshold
// instead of the text of the state.
func (p panel) timeline() *dashboard.PanelBuilder { return p.bars(false) }

func (p panel) bars(hasLegend bool) *dashboard.PanelBuilder {
	options := statetimeline.NewOptions()
	options.ShowValue = common.VisibilityModeAuto
	options.Legend.ShowLegend = hasLegend
	options.PerPage = new(8.0)
	options.Tooltip.Mode, options.Tooltip.Sort = common.TooltipDisplayModeSingle, common.SortOrderNone
	return p.newBuilder("state-timeline").Options(options).ColorScheme(colorMode(dashboard.FieldColorModeIdFixed)).
		Custom(statetimeline.FieldConfig{FillOpacity: new(uint32(80)), LineWidth: new(uint32(1))})
}

// names shows the values of a label as bars, with one row per election. The last query gives each value its color. The
// legend names the values whose bars are too short for a text.
func (p panel) names(label string) *dashboard.PanelBuilder {
	colors := len(p.queries) - 1
	p.queries[0].expr = nameDefaultElection(p.queries[0].expr)
	p.queries[colors].format = prometheus.PromQueryFormatTable
	b := p.bars(true)
	for _, t := range []dashboard.DataTransformerConfig{
		{Id: "labelsToFields", Options: map[string]any{"mode": "columns", "keepLabels": []string{"election", label}}},
		{Id: "configFromData", Options: map[string]any{
			"configRefId": refID(colors), "applyTo": map[string]any{"id": "byName", "options": label},
			"mappings": []map[string]any{
				{"fieldName": label, "handlerKey": "mappings.value"},
				{"fieldName": "color", "handlerKey": "mappings.color"},
			},
		}},
		{Id: "merge", Options: map[string]any{}},
		{Id: "groupingToMatrix", Options: map[string]any{
			"columnField": "election", "rowField": "Time", "valueField": label, "emptyValue": "null",
		}},
	} {
		b.WithTransformation(t)
	}
	return b
}

// lines shows each series as a line, with gaps where values are missing.
func (p panel) lines() *dashboard.PanelBuilder {
	options := timeseries.NewOptions()
	options.Legend.ShowLegend = true
	options.Tooltip.Mode, options.Tooltip.Sort = common.TooltipDisplayModeMulti, common.SortOrderNone
	return p.newBuilder("timeseries").Options(options).Min(0).Custom(timeseries.FieldConfig{
		DrawStyle: new(common.GraphDrawStyleLine), LineInterpolation: new(common.LineInterpolationStepAfter),
		LineWidth: new(1.0), FillOpacity: new(10.0), AxisSoftMax: p.softMax,
		ShowPoints: new(common.VisibilityModeAuto), SpanNulls: &common.BoolOrFloat64{Bool: new(false)},
	})
}

// heatmap shows the buckets of a histogram. With an interval of at least one minute, $__rate_interval is only a little
// longer than the distance between two points. So an event usually appears in one column.
func (p panel) heatmap() *dashboard.PanelBuilder {
	options := heatmap.NewOptions()
	options.Tooltip.Mode = common.TooltipDisplayModeSingle
	options.YAxis.Unit = &p.unit
	options.CellValues = &heatmap.CellValues{Unit: new(exactCount), Decimals: new(float32(0))}
	p.queries[0].format = prometheus.PromQueryFormatHeatmap
	return p.newBuilder("heatmap").Options(options).Interval("1m")
}

// table shows one row per label set. The labels are the first columns.
func (p panel) table(labels []label, columns ...column) *dashboard.PanelBuilder {
	p.unit = "string" // the labels: a name may look like a number
	for _, c := range columns {
		p.queries = append(p.queries, query{
			expr: nameDefaultElection(c.query), instant: true, format: prometheus.PromQueryFormatTable,
		})
	}
	b := p.newBuilder("table").Options(table.NewOptions()).Custom(map[string]any{"minWidth": minColumnWidth}).
		ColorScheme(colorMode(dashboard.FieldColorModeIdThresholds)).
		WithTransformation(dashboard.DataTransformerConfig{Id: "merge", Options: map[string]any{}})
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
			b.WithTransformation(dashboard.DataTransformerConfig{Id: "sortBy", Options: map[string]any{
				"sort": []map[string]any{{"field": valueField(i)}},
			}})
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

// nameDefaultElection gives the default election a name, because its series have no label election. Without one, its
// values would also appear in the rows of the other elections. A query may have done so itself.
func nameDefaultElection(expr string) string {
	if !strings.Contains(expr, "election") || strings.Contains(expr, `"election", "default"`) {
		return expr
	}
	return fmt.Sprintf(`label_replace(%s, "election", "default", "election", "")`, expr)
}
