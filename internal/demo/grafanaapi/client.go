// Package grafanaapi creates data sources and dashboards on a Grafana server, and deletes them again.
package grafanaapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// callTimeout is the timeout of one API call.
const callTimeout = 30 * time.Second

// Login has the credentials for the server. Without any, requests are anonymous.
type Login struct {
	User, Password string
	Token          string // of a service account; used instead of the password
}

// Client calls the HTTP API of a Grafana server. It is not safe for concurrent use.
type Client struct {
	Base    *url.URL // address of the server, without a slash at the end
	login   Login
	created []string // API paths of the objects to delete at the end
}

// New returns a client. It does not call the server.
func New(address string, login Login) (*Client, error) {
	base, err := url.Parse(strings.TrimSuffix(address, "/"))
	if err != nil || base.Host == "" || base.User != nil {
		return nil, errors.New("want an address like http://localhost:3000")
	}
	return &Client{Base: base, login: login}, nil
}

// Call sends a request and decodes the response unless into is nil. Any status other than 200 is an error.
func (c *Client) Call(ctx context.Context, method, path string, body, into any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, callTimeout,
		fmt.Errorf("%s %s: no response within %v", method, path, callTimeout))
	defer cancel()
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, c.Base.String()+path, bytes.NewReader(encoded))
	if err != nil {
		return err
	}
	switch {
	case c.login.Token != "":
		request.Header.Set("Authorization", "Bearer "+c.login.Token)
	case c.login.Password != "":
		request.SetBasicAuth(c.login.User, c.login.Password)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 8<<20))
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s: %.300s", method, path, response.Status, text)
	}
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s %s: %w: %.300s", method, path, err, text)
	}
	return nil
}

// Source is a data source that the server itself asks.
type Source struct {
	UID      string         `json:"uid"`
	Name     string         `json:"name"`
	Type     string         `json:"type"`
	URL      string         `json:"url"`
	Settings map[string]any `json:"jsonData,omitempty"`
}

// AddSource creates a data source and checks its health. It replaces a source with the same UID.
func (c *Client) AddSource(ctx context.Context, s Source) error {
	path := "/api/datasources/uid/" + s.UID
	_ = c.Call(ctx, http.MethodDelete, path, nil, nil) // in case an earlier run was killed
	err := c.create(ctx, "/api/datasources", path, struct {
		Source
		Access string `json:"access"`
	}{s, "proxy"})
	if err != nil {
		return err
	}
	var health struct{ Status, Message string }
	if err := c.Call(ctx, http.MethodGet, path+"/health", nil, &health); err != nil {
		return fmt.Errorf("data source %s at %s: %w", s.Type, s.URL, err)
	}
	if health.Status != "OK" {
		return fmt.Errorf("data source %s at %s: %s: %s", s.Type, s.URL, health.Status, health.Message)
	}
	return nil
}

// AddDashboard creates a dashboard from its JSON model. It replaces a dashboard with the same UID.
func (c *Client) AddDashboard(ctx context.Context, uid string, model map[string]any) error {
	model["uid"] = uid
	delete(model, "id")
	return c.create(ctx, "/api/dashboards/db", "/api/dashboards/uid/"+uid,
		map[string]any{"dashboard": model, "overwrite": true})
}

// create creates an object that DeleteAll deletes. It continues after ctx has ended. Otherwise, nobody would know
// whether the object exists.
func (c *Client) create(ctx context.Context, path, object string, body any) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	err := c.Call(context.WithoutCancel(ctx), http.MethodPost, path, body, nil)
	if err == nil {
		c.created = append(c.created, object)
	}
	return err
}

// DeleteAll deletes all objects that this client created, newest first.
func (c *Client) DeleteAll(ctx context.Context) error {
	var all error
	for _, path := range slices.Backward(c.created) {
		all = errors.Join(all, c.Call(ctx, http.MethodDelete, path, nil, nil))
	}
	return all
}
