package plugin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"

	"github.com/grafana/grafana-plugin-sdk-go/backend"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// checkURL is the advice for a URL at which something other than the API responds. That can still be the exporter.
const checkURL = "Check the URL's host, port and path. Leave out /metrics and /api/v1."

// CheckHealth reports whether the exporter works. If it does not, the message describes the cause and how to fix it.
func (d *Datasource) CheckHealth(ctx context.Context, _ *backend.CheckHealthRequest) (*backend.CheckHealthResult,
	error,
) {
	if d.configErr != nil {
		return unhealthy(d.explain(d.configErr)), nil
	}
	answer, err := d.exporter.Locks(ctx, exporter.Filter{})
	if err != nil {
		return unhealthy(d.explain(err)), nil
	}
	var down []string
	for _, target := range answer.Targets {
		if !target.Up {
			down = append(down, fmt.Sprintf("%s (%s)", target.Target, target.Error))
		}
	}
	switch all := len(answer.Targets); {
	case all == 0:
		return unhealthy("The exporter works, but it has no targets."), nil
	case len(down) == all:
		return unhealthy("The exporter works, but all of its targets are down: " + strings.Join(down, ", ") + "."), nil
	case len(down) > 0:
		return healthy(fmt.Sprintf("The exporter works. %[2]d of %[1]d targets are down: %[3]s.", all, len(down),
			strings.Join(down, ", ")) + doubts(answer.Locks)), nil
	default:
		return healthy(fmt.Sprintf("The exporter works. Targets: %d, all up. Locks: %d.", all, len(answer.Locks)) +
			doubts(answer.Locks)), nil
	}
}

// doubts returns sentences about holders that do not lead or are unverified. They are no fault of the data source.
func doubts(locks []exporter.Lock) (text string) {
	count := 0
	for _, lock := range locks {
		if lock.HeldWithoutLeader() {
			count++
		}
	}
	if count > 0 {
		text = fmt.Sprintf(" Locks whose holder does not lead: %d.", count)
	}
	for _, unverified := range unverifiedHolders(locks) {
		text += " " + unverified
	}
	return text
}

func unhealthy(message string) *backend.CheckHealthResult {
	return &backend.CheckHealthResult{Status: backend.HealthStatusError, Message: message}
}

func healthy(message string) *backend.CheckHealthResult {
	return &backend.CheckHealthResult{Status: backend.HealthStatusOk, Message: message}
}

// explain returns a sentence for the user who configures the data source.
func (d *Datasource) explain(err error) string {
	if status, ok := errors.AsType[*exporter.StatusError](err); ok {
		return explainStatus(status)
	}
	var resolve *net.DNSError
	var timeout net.Error
	switch {
	case errors.Is(err, exporter.ErrNoAddress):
		return "Enter the URL of an exporter, such as http://leader-exporter:18861."
	case errors.As(err, &resolve): // before isTLS, which would match the end of a name such as exporter-tls
		return "Cannot resolve the host name: " + resolve.Error() + "."
	case isTLS(err):
		return "TLS error: " + err.Error() +
			". Check the scheme of the URL, the CA certificate, the server name and the client certificate."
	case d.configErr != nil:
		return "Invalid settings: " + err.Error() + "."
	case errors.Is(err, exporter.ErrNotJSON):
		return "The response is not from the API of leader-exporter. " + checkURL
	case errors.Is(err, syscall.ECONNREFUSED):
		return "Connection refused. Check that the exporter is running and that the port is correct."
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, context.DeadlineExceeded):
		return "The exporter did not respond in time. Check for a firewall, or increase the timeout."
	default:
		return "The request to the exporter failed: " + err.Error() + "."
	}
}

func explainStatus(status *exporter.StatusError) string {
	switch status.Code {
	case http.StatusUnauthorized:
		return "Unauthorized (401). Check the credentials."
	case http.StatusForbidden:
		return "Forbidden (403). These credentials have no access."
	case http.StatusBadRequest:
		if strings.Contains(status.Message, "HTTP request to an HTTPS server") {
			return "TLS error: the exporter uses HTTPS, but the URL starts with http://."
		}
	case http.StatusNotFound:
		return "The API of leader-exporter is not at this URL (404). " + checkURL
	case http.StatusServiceUnavailable:
		return "The exporter or a proxy in front of it is busy or stopping: " + status.Error() + "."
	}
	return "The request to the exporter failed: " + status.Error() + "."
}

// isTLS reports whether the error is about TLS or certificates.
func isTLS(err error) bool {
	var record tls.RecordHeaderError
	var verification *tls.CertificateVerificationError
	var alert tls.AlertError
	var authority x509.UnknownAuthorityError
	var host x509.HostnameError
	var invalid x509.CertificateInvalidError
	for _, target := range []any{&record, &verification, &alert, &authority, &host, &invalid} {
		if errors.As(err, target) {
			return true
		}
	}
	// These errors have no type of their own.
	text := err.Error()
	return strings.Contains(text, "server gave HTTP response to HTTPS client") || strings.Contains(text, "tls: ") ||
		strings.Contains(text, "TLS settings")
}
