package httpserver

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/crypto/bcrypt"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
)

// login keeps the port closed if the web configuration loses its users. The toolkit reads that file for each request,
// and lets everybody in while it is empty, as it is for a moment whenever a program rewrites it in place. It
// also ignores the users in a second YAML document.
type login struct {
	next   http.Handler
	path   string
	logger *slog.Logger

	isRequired atomic.Bool // the file has had a user, or has required a client certificate
	isLost     atomic.Bool // the loss has been logged
	isInvalid  atomic.Bool // the second document has been logged

	comparing sync.Mutex // bcrypt is expensive
	accepted  sync.Map   // the digests of right passwords, each with its hash
}

// keepLogin returns a handler that stands behind the toolkit's own check of the password.
func keepLogin(next http.Handler, flags Flags, logger *slog.Logger) http.Handler {
	if *flags.WebConfigFile == "" {
		return next
	}

	l := &login{next: next, path: *flags.WebConfigFile, logger: logger}
	l.users([]byte(flags.WebConfig))
	return l
}

// ServeHTTP implements [http.Handler].
func (l *login) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	text, _ := os.ReadFile(l.path) // a missing file has no users
	if err := config.CheckOneDocument(string(text)); err != nil {
		l.refuseInvalid(w, r, err)
		return
	}
	l.isInvalid.Store(false)

	hashes := l.users(text)
	hasCertificate := r.TLS != nil && len(r.TLS.VerifiedChains) > 0

	switch {
	case !l.isRequired.Load(), len(hashes) == 0 && hasCertificate:
		l.next.ServeHTTP(w, r)
	case len(hashes) == 0:
		if !l.isLost.Swap(true) {
			l.logger.ErrorContext(r.Context(), "the web configuration has lost its login", slog.String("file", l.path),
				slog.String("hint", "restore the file, or restart the exporter to serve without a login"))
		}
		http.Error(w, "the exporter's web configuration has lost its login", http.StatusServiceUnavailable)
	case !l.accepts(r, hashes): // the toolkit may have read the file while it was empty
		w.Header().Set("WWW-Authenticate", "Basic")
		http.Error(w, http.StatusText(http.StatusUnauthorized), http.StatusUnauthorized)
	default:
		l.isLost.Store(false)
		l.next.ServeHTTP(w, r)
	}
}

// refuseInvalid lets nobody in, because the ignored part of the file may be meant to keep this client out.
func (l *login) refuseInvalid(w http.ResponseWriter, r *http.Request, err error) {
	if !l.isInvalid.Swap(true) {
		l.logger.ErrorContext(r.Context(), "the web configuration is invalid",
			slog.String("file", l.path), slog.Any("error", err))
	}
	http.Error(w, "the exporter's web configuration is invalid", http.StatusServiceUnavailable)
}

// users returns the hash of each user's password, and remembers if the file requires a login.
func (l *login) users(text []byte) map[string]string {
	var file struct {
		Users map[string]string `yaml:"basic_auth_users"`
		TLS   struct {
			ClientAuth string `yaml:"client_auth_type"`
		} `yaml:"tls_server_config"`
	}
	if yaml.Unmarshal(text, &file) != nil {
		return nil
	}

	if len(file.Users) > 0 || file.TLS.ClientAuth == "RequireAndVerifyClientCert" {
		l.isRequired.Store(true)
	}
	return file.Users
}

func (l *login) accepts(r *http.Request, hashes map[string]string) bool {
	name, password, _ := r.BasicAuth()
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q", hashes[name], password))
	if _, isKnown := l.accepted.Load(digest); isKnown {
		return true
	}

	l.comparing.Lock()
	defer l.comparing.Unlock()
	if bcrypt.CompareHashAndPassword([]byte(hashes[name]), []byte(password)) != nil {
		return false
	}

	l.accepted.Store(digest, true)
	return true
}
