package exporter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// maxRequests is the maximum number of concurrent requests per data source. It is a fifth of what an exporter accepts.
	maxRequests = 8
	// maxAnswer is the maximum size of a response. A page of 1000 terms has half a MiB.
	maxAnswer = 32 << 20
	// maxWait is the timeout of a shared request, which does not use the context of a single caller. The timeout of the
	// HTTP client is usually shorter.
	maxWait = 2 * time.Minute
)

// ErrNoAddress means that the address is empty or not an HTTP URL.
var ErrNoAddress = errors.New("no address")

// ErrNotJSON means that the response does not come from an exporter.
var ErrNotJSON = errors.New("the response is not JSON")

// StatusError reports a response with a status other than 200.
type StatusError struct {
	Code    int
	Message string // the exporter's error message, or the start of the body
}

func (e *StatusError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("HTTP status %d %s", e.Code, http.StatusText(e.Code))
	}
	return fmt.Sprintf("HTTP status %d %s: %s", e.Code, http.StatusText(e.Code), e.Message)
}

// Client is a client for one exporter. It is safe for concurrent use. Concurrent calls with the same arguments share
// one request.
type Client struct {
	base   *url.URL
	http   *http.Client
	shared singleflight.Group
	slots  chan struct{}
	recent recent
}

// New returns a client for the exporter at the address, which may include a path. It returns ErrNoAddress if the
// address is invalid.
func New(address string, client *http.Client) (*Client, error) {
	address = strings.TrimSpace(address)
	if address == "" {
		return nil, fmt.Errorf("exporter: %w: the URL is empty", ErrNoAddress)
	}
	base, err := url.Parse(address)
	if err != nil || base.Host == "" || (base.Scheme != "http" && base.Scheme != "https") {
		return nil, fmt.Errorf("exporter: %w: the URL must be like http://leader-exporter:18861", ErrNoAddress)
	}
	return &Client{base: base, http: client, slots: make(chan struct{}, maxRequests)}, nil
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Locks returns the current state of the locks that match the filter, and of their targets.
func (c *Client) Locks(ctx context.Context, f Filter) (Locks, error) {
	query := f.query()
	answer, err := deduplicate(ctx, c, "locks?"+query.Encode(), func(ctx context.Context) (answer Locks, err error) {
		err = c.get(ctx, "api/v1/locks", query, &answer)
		return answer, err
	})
	return answer.selected(f), err
}

// selected returns the locks and targets that match the filter. It copies them, because the response may be shared.
func (l Locks) selected(f Filter) (selected Locks) {
	for _, lock := range l.Locks {
		if f.selects(lock.Target, lock.Datname, lock.Lock) {
			selected.Locks = append(selected.Locks, lock)
		}
	}
	for _, target := range l.Targets {
		if f.selects(target.Target, "", "") {
			selected.Targets = append(selected.Targets, target)
		}
	}
	return selected
}

// get sends a request and decodes the JSON response.
func (c *Client) get(ctx context.Context, path string, query url.Values, answer any) error {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	response, err := c.do(ctx, path, query)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if kind, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")); kind != "application/json" {
		return fmt.Errorf("exporter: %w: its content type is %q", ErrNotJSON, kind)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	if err != nil {
		return fmt.Errorf("exporter: read %s: %w", path, err)
	}
	if len(body) > maxAnswer {
		return fmt.Errorf("exporter: read %s: the answer is too large: the limit is %d MiB", path, maxAnswer>>20)
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("exporter: %w: %w", ErrNotJSON, err)
	}
	return nil
}

// do sends a request. It returns an error if the status is not 200.
func (c *Client) do(ctx context.Context, path string, query url.Values) (*http.Response, error) {
	address := c.base.JoinPath(path)
	address.RawQuery = query.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("exporter: %w", err)
	}
	return send(c.http, request, path)
}

// send returns the response to a request for the path, if its status is 200.
func send(client *http.Client, request *http.Request, path string) (*http.Response, error) {
	response, err := client.Do(request)
	if err != nil {
		// Do not include the URL, because it may contain a password.
		if wrapped, ok := errors.AsType[*url.Error](err); ok {
			err = wrapped.Err
		}
		return nil, fmt.Errorf("exporter: get %s: %w", path, err)
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		return nil, fmt.Errorf("exporter: get %s: %w", path, statusError(response))
	}
	return response, nil
}

// statusError returns an error with the message in the response.
func statusError(response *http.Response) error {
	body, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	var problem struct {
		Error string `json:"error"`
	}
	message := strings.TrimSpace(string(body))
	if json.Unmarshal(body, &problem) == nil {
		message = problem.Error
	} else if runes := []rune(message); len(runes) > 100 {
		message = string(runes[:100])
	}
	return &StatusError{Code: response.StatusCode, Message: message}
}

// deduplicate runs concurrent calls with the same key only once and shares the result. If the context of a caller ends,
// only that caller stops waiting.
func deduplicate[T any](ctx context.Context, c *Client, key string, ask func(context.Context) (T, error)) (T, error) {
	shared := c.shared.DoChan(key, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxWait)
		defer cancel()
		return ask(ctx)
	})
	var none T
	select {
	case <-ctx.Done():
		return none, context.Cause(ctx)
	case result := <-shared:
		if result.Err != nil {
			return none, result.Err
		}
		answer, _ := result.Val.(T)
		return answer, nil
	}
}

// query returns the parameters for the exporter, which accepts only one name of each kind.
func (f Filter) query() url.Values {
	query := make(url.Values)
	for name, values := range map[string][]string{"target": f.Targets, "datname": f.Databases, "lock": f.Locks} {
		if len(values) == 1 {
			query.Set(name, values[0])
		}
	}
	return query
}

// selects reports whether a lock matches the filter. An empty name matches everything.
func (f Filter) selects(target, datname, lock string) bool {
	return selects(f.Targets, target) && selects(f.Databases, datname) && selects(f.Locks, lock)
}

func selects(names []string, name string) bool {
	return len(names) == 0 || name == "" || slices.Contains(names, name)
}
