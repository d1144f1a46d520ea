package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTermsTakesTheHTTPClientSettingsOfPrometheus(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/token" {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"access_token": "granted"}`)
			return
		}
		// Only a request to a proxy has a scheme.
		fmt.Fprintf(w, `{"terms": [{"target": %q}]}`, r.Header.Get("Authorization")+r.Header.Get("Tenant")+r.URL.Scheme)
	}))
	defer server.Close()
	secret := string(newTestFile(t, "filed\n"))
	for _, test := range []struct{ settings, sent string }{
		{"", ""},
		{"{follow_redirects: no, enable_http2: false, tls_config: {min_version: TLS13}}", ""},
		{"bearer_token: abc", "Bearer abc"},
		{"authorization: {type: Key, credentials_file: " + secret + "}", "Key filed"},
		{"basic_auth: {username: a, password: b, password_file: " + secret + "}", "Basic YTpi"},
		{"http_headers: {Tenant: {values: [shop]}}", "shop"},
		{"oauth2: {client_id: a, client_secret: b, token_url: '" + server.URL + "/token'}", "Bearer granted"},
		{"proxy_url: " + server.URL, "http"},
	} {
		file := "--http.config.file=" + string(newTestFile(t, test.settings))
		_, out, problem := command(t, "terms", "--url="+server.URL, "--output=json", file)
		if !strings.Contains(out, fmt.Sprintf(`"target":%q`, test.sent)) {
			t.Errorf("%s: the server did not receive %q: %s%s", test.settings, test.sent, out, problem)
		}
	}
	for _, settings := range []string{"basic_auth: hunter2", "hunter2: x", "proxy_url: 'http://a:hunter2@[::1'"} {
		code, _, problem := command(t, "terms", "--url="+server.URL, "--http.config.file="+string(newTestFile(t, settings)))
		if code != exitFailed || strings.Contains(problem, "hunter2") {
			t.Errorf("%s: exit code %d: %s", settings, code, problem)
		}
	}
}

func TestClientTellsAnUnknownSettingFromInvalidYAML(t *testing.T) {
	for settings, want := range map[string]string{
		"\nsigv4: {region: eu-west-1}":        "line 2: unsupported setting",
		"http_headers: {X-Scope-OrgID: team}": "http_headers: {NAME: {values: [VALUE]}}",
		"basic_auth: {":                       "invalid YAML",
	} {
		file := "--http.config.file=" + string(newTestFile(t, settings))
		if _, _, problem := command(t, "terms", "--url=http://"+freeAddress(t), file); !strings.Contains(problem, want) {
			t.Errorf("%s: no %q in %s", settings, want, problem)
		}
	}
}
