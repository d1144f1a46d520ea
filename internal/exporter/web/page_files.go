package web

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed static
var files embed.FS

// bootScript runs before the page asks for its files, and so is a part of it.
//
//go:embed boot.js
var bootScript string

// staticFiles serves the stylesheet and the script of the status page.
func staticFiles() http.Handler {
	folder, err := fs.Sub(files, "static")
	if err != nil {
		panic(err) // impossible, because the folder is embedded
	}
	return http.FileServerFS(folder)
}

// filesVersion returns a text that changes with those files. It is a part of their addresses, so that no cache serves
// the files of another exporter.
func filesVersion() string {
	hash := sha256.New()
	for _, name := range []string{"static/status.css", "static/status.js"} {
		content, _ := files.ReadFile(name) // embedded
		hash.Write(content)
	}
	return hex.EncodeToString(hash.Sum(nil)[:6])
}

// pagePolicy allows the page to run bootScript, and to load only files from this server. The header has what the user's
// web configuration has set. If that does not say who may frame the page, nobody may.
func pagePolicy(configured http.Header) string {
	hash := sha256.Sum256([]byte(bootScript))
	policy := "default-src 'none'; style-src 'self'; script-src 'self' 'sha256-" +
		base64.StdEncoding.EncodeToString(hash[:]) + "'; connect-src 'self'; base-uri 'self'; form-action 'none'"

	for directive := range strings.SplitSeq(configured.Get("Content-Security-Policy"), ";") {
		if words := strings.Fields(directive); len(words) > 0 && strings.EqualFold(words[0], "frame-ancestors") {
			return policy + "; " + strings.Join(words, " ")
		}
	}
	if configured.Get("X-Frame-Options") != "" { // a browser ignores it beside frame-ancestors
		return policy
	}
	return policy + "; frame-ancestors 'none'"
}
