package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/demo/grafanaapi"
)

const (
	pluginID = "plexsphere-leader-datasource"
	// prefix starts the UID of all objects that this program creates, so that it does not change other objects on the
	// server.
	prefix = "testgrafana-"
	// loginTimeout is the timeout of the login.
	loginTimeout = 30 * time.Second
)

// grafana is a Grafana server. It is not safe for concurrent use.
type grafana struct {
	*grafanaapi.Client
	user, password string
}

func newGrafana(address, user, password string) (*grafana, error) {
	client, err := grafanaapi.New(address, grafanaapi.Login{User: user, Password: password})
	if err != nil {
		return nil, fmt.Errorf("GRAFANA_URL: %w", err)
	}
	return &grafana{client, user, password}, nil
}

func (g *grafana) hasPlugin(ctx context.Context) error {
	if err := g.Call(ctx, http.MethodGet, "/api/plugins/"+pluginID+"/settings", nil, nil); err != nil {
		return fmt.Errorf("the plugin is not loaded: run make plugin, copy grafana-plugin/dist to the server's plugin "+
			"folder as %s, and add it to allow_loading_unsigned_plugins: %w", pluginID, err)
	}
	return nil
}

// addSource creates a data source and checks its health.
func (g *grafana) addSource(ctx context.Context, kind, address string) error {
	return g.AddSource(ctx, grafanaapi.Source{UID: prefix + kind, Name: prefix + kind, Type: kind, URL: address})
}

// dashboard is a dashboard on the server.
type dashboard struct {
	title, url string
	height     int // pixels that show all panels
	panels     []panel
}

// panel is a panel of a dashboard. The fields with JSON names are for watch.js.
type panel struct {
	ID       int    `json:"id"`
	Type     string `json:"type"`
	Title    string `json:"title"`
	HasQuery bool   `json:"hasQuery"`

	Targets []any              `json:"targets,omitempty"`
	GridPos struct{ Y, H int } `json:"gridPos"`
}

// addBoard creates a dashboard from a file.
func (g *grafana) addBoard(ctx context.Context, file, source string) (dashboard, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return dashboard{}, fmt.Errorf("read dashboard (make plugin builds that of the plugin): %w", err)
	}
	var content map[string]any
	if err := json.Unmarshal(text, &content); err != nil {
		return dashboard{}, fmt.Errorf("%s: %w", file, err)
	}
	expandRows(content)
	if text, err = json.Marshal(content); err != nil {
		return dashboard{}, fmt.Errorf("%s: %w", file, err)
	}
	var board struct {
		UID, Title string
		Panels     []panel
	}
	if err := json.Unmarshal(text, &board); err != nil {
		return dashboard{}, fmt.Errorf("%s: %w", file, err)
	}
	uid := prefix + strings.TrimPrefix(board.UID, "plexsphere-") // at most 40 characters
	content["title"] = prefix + board.Title
	if err := g.AddDashboard(ctx, uid, content); err != nil {
		return dashboard{}, fmt.Errorf("%s: %w", file, err)
	}
	query := url.Values{"var-datasource": {prefix + source}, "from": {"now-1h"}, "to": {"now"}, "kiosk": {"true"}}
	d := dashboard{title: board.Title, url: g.Base.String() + "/d/" + uid + "?" + query.Encode()}
	for _, p := range board.Panels {
		d.height = max(d.height, 38*(p.GridPos.Y+p.GridPos.H)+200) // a grid row has 38 pixels
		if p.Type != "row" {
			p.HasQuery, p.Targets = len(p.Targets) > 0, nil
			d.panels = append(d.panels, p)
		}
	}
	if len(d.panels) == 0 {
		return dashboard{}, fmt.Errorf("%s has no panel", file)
	}
	return d, nil
}

// expandRows opens the collapsed rows of a dashboard, because Grafana does not load their panels.
func expandRows(content map[string]any) {
	var expanded []any
	panels, _ := content["panels"].([]any)
	for _, p := range panels {
		expanded = append(expanded, p)
		row, _ := p.(map[string]any)
		if hidden, ok := row["panels"].([]any); ok {
			expanded = append(expanded, hidden...)
			row["collapsed"], row["panels"] = false, []any{}
		}
	}
	content["panels"] = expanded
}

// session logs in like a browser and returns the cookies.
func (g *grafana) session(ctx context.Context) ([]*http.Cookie, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, loginTimeout, errors.New("login: no response"))
	defer cancel()
	body, err := json.Marshal(map[string]string{"user": g.user, "password": g.password})
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, g.Base.String()+"/login", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("login: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK || len(response.Cookies()) == 0 {
		return nil, fmt.Errorf("login: %s, with %d cookies", response.Status, len(response.Cookies()))
	}
	return response.Cookies(), nil
}
