package exporter_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers/gorillamux"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
)

// document returns the OpenAPI file that the API serves.
func document(t *testing.T, r *exporter) *openapi3.T {
	t.Helper()
	doc, err := openapi3.NewLoader().LoadFromData(r.get("/api/v1/openapi.yaml").Body.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestResponsesMatchTheOpenAPIFile(t *testing.T) {
	r := startWithEachState(t)
	doc := document(t, r)
	router, err := gorillamux.NewRouter(doc)
	if err != nil {
		t.Fatal(err)
	}
	requested := make(map[string]bool)
	for query, status := range map[string]int{
		"/api/v1/locks": 200,
		"/api/v1/locks?target=one&datname=postgres&lock=leader":           200,
		"/api/v1/locks?target=nobody":                                     200,
		"/api/v1/locks?pid=7":                                             400,
		"/api/v1/terms":                                                   200,
		"/api/v1/terms?limit=1":                                           200,
		"/api/v1/terms?target=two&from=2026-01-01T00:00:00Z":              200,
		"/api/v1/terms?from=yesterday":                                    400,
		"/api/v1/terms?limit=0":                                           400,
		"/api/v1/terms?limit=1001":                                        400,
		"/api/v1/terms?limit=1&limit=2":                                   400,
		"/api/v1/terms?lock=%zz":                                          400,
		"/api/v1/locks?lock=a;target=b":                                   400,
		"/api/v1/terms?cursor=nonsense":                                   400,
		"/api/v1/terms?from=2026-12-02T00:00:00Z&to=2026-12-01T00:00:00Z": 400,
		"/api/v1/jobs":                                                    200,
		"/api/v1/jobs?pid=7":                                              400,
		"/api/v1/openapi.yaml":                                            200,
	} {
		response := r.get(query)
		if response.Code != status {
			t.Errorf("%s: status %d, want %d", query, response.Code, status)
		}
		request := httptest.NewRequest(http.MethodGet, query, nil)
		route, params, err := router.FindRoute(request)
		if err != nil {
			t.Fatal(query, err)
		}
		requested[route.Path] = true
		err = openapi3filter.ValidateResponse(t.Context(), &openapi3filter.ResponseValidationInput{
			RequestValidationInput: &openapi3filter.RequestValidationInput{Request: request, PathParams: params, Route: route},
			Status:                 response.Code, Header: response.Header(), Body: response.Result().Body,
			Options: &openapi3filter.Options{IncludeResponseStatus: true},
		})
		if err != nil {
			t.Errorf("%s: %v", query, err)
		}
	}
	for path := range doc.Paths.Map() {
		if !requested[path] {
			t.Errorf("no request here asks %s", path)
		}
	}
}

// Fields that JSON omits if they are empty must be optional in the schema.
func TestSchemasMatchTheGoTypes(t *testing.T) {
	doc := document(t, startWithoutLeader(t))
	response := func(path string) *openapi3.Schema {
		return doc.Paths.Value(path).Get.Responses.Status(http.StatusOK).Value.Content["application/json"].Schema.Value
	}
	schema := func(name string) *openapi3.Schema { return doc.Components.Schemas[name].Value }
	for name, tc := range map[string]struct {
		schema *openapi3.Schema
		value  any
	}{
		"locks": {response("/api/v1/locks"), web.LocksResponse{}},
		"terms": {response("/api/v1/terms"), status.TermsResponse{}},
		"Lock":  {schema("Lock"), status.Lock{}}, "Holder": {schema("Holder"), status.Holder{}}, "Target": {
			schema("Target"),
			status.TargetState{},
		},
		"jobs": {response("/api/v1/jobs"), web.JobsResponse{}},
		"Job":  {schema("Job"), jobs.Job{}}, "JobsProblem": {schema("JobsProblem"), jobs.Problem{}},
		"Gap":  {schema("Gap"), history.Gap{}},
		"Term": {schema("Term"), status.Term{}}, "Problem": {schema("Problem"), web.Problem{}},
	} {
		if allowsMore := tc.schema.AdditionalProperties.Has; allowsMore != nil && !*allowsMore {
			t.Errorf("%s: the file forbids the fields that a later release may add", name)
		}

		var properties, required []string
		for field := range reflect.TypeOf(tc.value).Fields() {
			property, option, _ := strings.Cut(field.Tag.Get("json"), ",")
			if property == "-" || !field.IsExported() {
				continue
			}
			properties = append(properties, property)
			if option != "omitempty" {
				required = append(required, property)
			}
		}
		var documented []string
		for property := range tc.schema.Properties {
			documented = append(documented, property)
		}
		for _, list := range [][]string{properties, required, documented, tc.schema.Required} {
			slices.Sort(list)
		}
		if !slices.Equal(documented, properties) || !slices.Equal(tc.schema.Required, required) {
			t.Errorf("%s: the file has %v, required %v; the type %v, %v", name, documented, tc.schema.Required, properties,
				required)
		}
	}
}

func TestAPIAcceptsExactlyTheDocumentedParameters(t *testing.T) {
	r := startWithoutLeader(t)
	for path, item := range document(t, r).Paths.Map() {
		var names []string
		for _, parameter := range item.Get.Parameters {
			if parameter.Value.In != "query" {
				continue
			}
			names = append(names, parameter.Value.Name)
			value := map[string]string{
				"from": "2026-01-01T00:00:00Z", "to": "2027-01-01T00:00:00Z",
				"limit": "7",
			}[parameter.Value.Name]
			if parameter.Value.Name == "cursor" {
				continue // only a cursor from a response is valid
			}
			response := r.get(path + "?" + url.Values{parameter.Value.Name: {value}}.Encode())
			if response.Code == http.StatusBadRequest {
				t.Errorf("%s: parameter %s is rejected: %s", path, parameter.Value.Name, response.Body.String())
			}
		}
		if len(names) == 0 {
			continue
		}
		if got, want := r.get(path+"?nonsense=1").Body.String(), "want one of "+strings.Join(names,
			", "); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q in it", path, got, want)
		}
	}
}
