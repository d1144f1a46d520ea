package plugin_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// otherHost returns another name for a test server.
func otherHost(url string) string { return strings.Replace(url, "127.0.0.1", "localhost", 1) }

func redirectTo(t *testing.T, url string) string {
	t.Helper()
	return serve(t, http.RedirectHandler(url, http.StatusFound))
}

func TestCredentialsFollowNoRedirectToAnotherHost(t *testing.T) {
	for name, settings := range map[string]backend.DataSourceInstanceSettings{
		"token": {DecryptedSecureJSONData: map[string]string{"bearerToken": "sesame"}},
		"basic auth": {
			BasicAuthEnabled: true, BasicAuthUser: "monitor",
			DecryptedSecureJSONData: map[string]string{"basicAuthPassword": "sesame"},
		},
		"custom header": {
			JSONData:                []byte(`{"httpHeaderName1": "X-Api-Key"}`),
			DecryptedSecureJSONData: map[string]string{"httpHeaderValue1": "sesame"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			signIn := serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				t.Errorf("the other host gets %v", r.Header)
			}))
			settings.URL = redirectTo(t, redirectTo(t, otherHost(signIn)))

			well, message := health(t, instance(t, settings))
			if well || !strings.Contains(message, "redirects to another host, localhost") {
				t.Errorf("well %v: %s", well, message)
			}
		})
	}
}

func TestOtherRedirectsAreFollowed(t *testing.T) {
	var login atomic.Value
	final := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		login.Store(r.Header.Get("Authorization"))
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"locks": [], "targets": []}`)
	})
	secure := httptest.NewTLSServer(final)
	defer secure.Close()
	away := redirectTo(t, otherHost(serve(t, final)))

	for name, c := range map[string]struct{ url, token, want string }{
		"https":                            {redirectTo(t, secure.URL), "sesame", "Bearer sesame"},
		"another port":                     {redirectTo(t, serve(t, final)), "sesame", "Bearer sesame"},
		"another host without credentials": {away, "", ""},
		"a login in the URL stays behind":  {strings.Replace(away, "//", "//monitor:sesame@", 1), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := instance(t, backend.DataSourceInstanceSettings{
				URL: c.url, JSONData: []byte(`{"tlsSkipVerify": true}`),
				DecryptedSecureJSONData: map[string]string{"bearerToken": c.token},
			})

			if err := ask(t, d, "current", `{}`, recent()).Error; err != nil || login.Load() != c.want {
				t.Errorf("the exporter gets %q, want %q: %v", login.Load(), c.want, err)
			}
		})
	}
}

func TestEndlessRedirectsStop(t *testing.T) {
	d := instance(t, backend.DataSourceInstanceSettings{
		URL: redirectTo(t, "/again"), DecryptedSecureJSONData: map[string]string{"bearerToken": "sesame"},
	})

	if well, message := health(t, d); well || !strings.Contains(message, "10 redirects") {
		t.Errorf("well %v: %s", well, message)
	}
}
