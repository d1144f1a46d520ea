package dashboards

import (
	"cmp"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

// A list shows the legend of each series as a line. No query knows how many lines the others have, so one more query
// adds a closing line, and Grafana's transformations decide whether it stays.

const (
	noneSeen = "none seen"
	noneNow  = "none seen now" // a list says nothing about the rest of the time range

	// The columns of a list: the legend, the value of its series, and its position from 0.
	legendColumn, valueColumn, lineColumn = "Field", "Last", "Line"
)

// names shows up to limit lines on this colour. If there are more, the closing line says where they are.
func (p panel) names(color string, size float64, limit int, closing string) *dashboard.PanelBuilder {
	p.missing = cmp.Or(p.missing, noneNow)
	return p.numbered("stat", closing).Options(legendsAsValues(common.VizOrientationHorizontal, size)).
		WithTransformation(dropLines("greaterOrEqual", limit, "notEqual", closing)).
		WithTransformation(dropLines("lowerOrEqual", limit, "equal", closing)).
		Mappings([]dashboard.ValueMapping{matching("/^/", "", color)})
}

// listByDeployment shows all lines in a table that scrolls, each with a link. Its closing line stays only if there is
// no other, because Grafana 12 says nothing about an empty table.
func (p panel) listByDeployment() *dashboard.PanelBuilder {
	const separator, parts, closing = " | ", `/^(.*?) \| ([^]*)$/`, "- | " + noneNow
	p.missing, p.queries = "-", slices.Clone(p.queries)
	for i, q := range p.queries {
		p.queries[i].legend = "{{deployment}}" + separator + q.legend
	}
	return p.numbered("table", closing).Options(tableOptions(false)).
		WithTransformation(dropLines("greater", 0, "equal", closing)).
		WithTransformation(transformation("calculateField", object{
			"mode": "reduceRow", "alias": "Deployment", "reduce": object{"include": []string{legendColumn}, "reducer": "first"},
		})).
		WithTransformation(transformation("organize", object{
			"excludeByName": object{valueColumn: true, lineColumn: true},
			"indexByName":   object{"Deployment": 0, legendColumn: 1},
		})).
		OverrideByName("Deployment", slices.Concat(linkToDeployment(), mapped(matching(parts, "$1", "")),
			custom(object{"width": 170, "align": common.FieldTextAlignmentLeft}))).
		OverrideByName(legendColumn, slices.Concat(
			mapped(matching(`- \| `+noneNow, noneNow, ""), matching(parts, "$2", red)),
			custom(object{"cellOptions": object{"type": common.TableCellDisplayModeColorBackground, "mode": "basic"}})))
}

// notes shows a few lines side by side, without a colour.
func (p panel) notes() *dashboard.PanelBuilder {
	return p.withLegendsAsRows("stat").Options(legendsAsValues(common.VizOrientationVertical, 14))
}

// numbered returns a panel whose lines are sorted by value, and have a position. The closing line has the highest
// value, so it stays last if somebody adds a query. Its query comes first, because Grafana loses all values unless the
// first query has a result.
func (p panel) numbered(kind, closing string) *dashboard.PanelBuilder {
	p.queries = slices.Concat([]query{instantQuery(closing, "vector(1e18)")}, p.queries)
	return p.withLegendsAsRows(kind).WithTransformation(sortBy(valueColumn)).
		WithTransformation(transformation("calculateField", object{"mode": "index", "alias": lineColumn}))
}

func (p panel) withLegendsAsRows(kind string) *dashboard.PanelBuilder {
	p.unit = "string"
	return p.newBuilder(kind).WithTransformation(transformation("reduce", object{"reducers": []string{"last"}})).
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdFixed).FixedColor(quiet))
}

// dropLines removes the lines whose position and whose text both compare like this.
func dropLines(byPosition string, position int, byText, text string) dashboard.DataTransformerConfig {
	filter := func(column, comparison string, value any) object {
		return object{"fieldName": column, "config": object{"id": comparison, "options": object{"value": value}}}
	}
	return transformation("filterByValue", object{
		"type": "exclude", "match": "all",
		"filters": []object{filter(lineColumn, byPosition, position), filter(legendColumn, byText, text)},
	})
}

// matching gives the values that match the pattern a text and a colour. Either may be empty.
func matching(pattern, text, color string) dashboard.ValueMapping {
	m := dashboard.NewRegexMap()
	m.Options.Pattern = pattern
	if text != "" {
		m.Options.Result.Text = &text
	}
	if color != "" {
		m.Options.Result.Color = &color
	}
	return dashboard.ValueMapping{RegexMap: m}
}

func mapped(mappings ...dashboard.ValueMapping) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "mappings", Value: mappings}}
}
