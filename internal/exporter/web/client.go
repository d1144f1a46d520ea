package web

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

const (
	// clientTimeout limits one request.
	clientTimeout = 10 * time.Second
	// maxTermBytes is the number of bytes that ReadTerms accepts per term. A term has about 400.
	maxTermBytes = 4 << 10
	// The most that ReadSeenLocks accepts. A lock has about 500 bytes.
	maxLocks     = 20_000
	maxLockBytes = 1 << 10
)

var errTooLarge = errors.New("the answer is too large")

// The types that [ReadTerms] returns.
type (
	// TermsResponse is the response of /api/v1/terms.
	TermsResponse = status.TermsResponse
	// Term is one of its terms.
	Term = status.Term
)

// ReadTerms requests one page of terms from a running exporter. q.Limit must be from 1 to [status.MaxTerms]. A
// malicious server can neither return more terms nor block ReadTerms for more than 10 seconds, but it can choose the
// text of the error.
func ReadTerms(ctx context.Context, client *http.Client, exporter *url.URL, q history.Query) (TermsResponse, error) {
	var page struct {
		Terms [status.MaxTerms]*Term // the decoder ignores further elements of an array, but would let a slice grow
		Next  string
	}

	address := exporter.JoinPath("api/v1/terms")
	address.RawQuery = encodeQuery(q)
	maxBytes := int64(q.Limit) * maxTermBytes

	switch err := get(ctx, client, address, maxBytes, &page); {
	case errors.Is(err, errTooLarge):
		return TermsResponse{}, fmt.Errorf("%w: the limit is %d KiB, or %d KiB per requested term",
			err, maxBytes>>10, maxTermBytes>>10)
	case err != nil:
		return TermsResponse{}, err
	}

	terms := TermsResponse{Next: page.Next}
	for _, term := range page.Terms[:q.Limit] {
		if term != nil {
			terms.Terms = append(terms.Terms, *term)
		}
	}

	return terms, nil
}

// ReadSeenLocks asks a running exporter which locks its polls see now. It has the time limit of [ReadTerms], and
// ignores all but the first 20,000 locks.
func ReadSeenLocks(ctx context.Context, client *http.Client, exporter *url.URL) (map[status.LockName]bool, error) {
	var response struct {
		Locks [maxLocks]*struct {
			status.LockName
			Leads *bool // missing if the state is unknown
		}
	}
	err := get(ctx, client, exporter.JoinPath("api/v1/locks"), maxLocks*maxLockBytes, &response)

	seen := make(map[status.LockName]bool)
	for _, lock := range &response.Locks {
		if lock != nil && lock.Leads != nil {
			seen[lock.LockName] = true
		}
	}
	return seen, err
}

// get requests the address, and decodes a response of up to maxBytes.
func get(ctx context.Context, client *http.Client, address *url.URL, maxBytes int64, into any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, clientTimeout, fmt.Errorf("no answer within %v", clientTimeout))
	defer cancel()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return err
	}
	if login := address.User; login != nil { // a redirect keeps the header, but not the login in the address
		password, _ := login.Password()
		request.SetBasicAuth(login.Username(), password)
	}

	response, err := client.Do(request)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return err
	}
	defer response.Body.Close()

	body := &io.LimitedReader{R: response.Body, N: maxBytes + 1}
	decoder := json.NewDecoder(body)
	if response.StatusCode != http.StatusOK {
		return refusal(response, decoder)
	}

	switch err := decoder.Decode(into); {
	case body.N == 0:
		return errTooLarge
	case err != nil:
		return fmt.Errorf("not a response of leader-exporter: %w", err)
	default:
		return nil
	}
}

// encodeQuery returns the parameters of /api/v1/terms for a query.
func encodeQuery(q history.Query) string {
	values := url.Values{"limit": {strconv.Itoa(q.Limit)}}
	for name, value := range map[string]string{
		"target": q.Target, "datname": q.Datname, "lock": q.Lock, "cursor": q.Cursor,
	} {
		if value != "" {
			values.Set(name, value)
		}
	}
	for name, at := range map[string]time.Time{"from": q.From, "to": q.To} {
		if !at.IsZero() {
			values.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if q.Gaps {
		values.Set("gaps", "true")
	}

	return values.Encode()
}

// refusal explains a response whose status is not 200. The decoder reads its body.
func refusal(response *http.Response, decoder *json.Decoder) error {
	hint := "is this a leader-exporter?"
	if response.StatusCode == http.StatusUnauthorized {
		hint = "set --http.config.file to a file with the right basic_auth"
	} else if response.StatusCode == http.StatusBadRequest && response.TLS == nil {
		hint = "if the exporter uses TLS, set --url to https://…"
	}

	var problem Problem
	_ = decoder.Decode(&problem) // another server may not return JSON

	return fmt.Errorf("%s: %s", response.Status, cmp.Or(problem.Error, hint))
}
