package readme

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"
)

// documents returns the text of each Markdown file of the repository by its path.
func documents(t *testing.T) map[string]string {
	t.Helper()
	texts := make(map[string]string)
	for _, name := range repositoryFiles(t) {
		if path.Ext(name) != ".md" || strings.Contains(name, "testdata/") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		texts[name] = string(text)
	}
	return texts
}

// prose returns the lines of a document, with those in fenced code blocks left empty.
func prose(text string) []string {
	lines := strings.Split(text, "\n")
	inCode := false
	for i, line := range lines {
		isFence := strings.HasPrefix(strings.TrimSpace(line), "```")
		if inCode || isFence {
			lines[i] = ""
		}
		inCode = inCode != isFence
	}
	return lines
}

var (
	inlineLink    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	linkReference = regexp.MustCompile(`^\[[^\]]+\]: (\S+)$`)
	codeSpan      = regexp.MustCompile("`[^`]*`")
	htmlAnchor    = regexp.MustCompile(`<a id="([^"]+)"></a>`)
)

// links returns where the links of a document lead.
func links(text string) (targets []string) {
	for _, line := range prose(text) {
		for _, match := range inlineLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
			targets = append(targets, match[1])
		}
		if match := linkReference.FindStringSubmatch(line); match != nil {
			targets = append(targets, match[1])
		}
	}
	return targets
}

// anchors returns the fragments by which a link can reach the headings of a document, as GitHub makes them, and those
// that the document sets in HTML.
func anchors(text string) map[string]bool {
	found := make(map[string]bool)
	for _, line := range prose(text) {
		for _, match := range htmlAnchor.FindAllStringSubmatch(line, -1) {
			found[match[1]] = true
		}
		title := strings.TrimLeft(line, "#")
		if title == line || !strings.HasPrefix(title, " ") {
			continue
		}
		found[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
				return unicode.ToLower(r)
			default:
				return -1
			}
		}, strings.TrimSpace(title))] = true
	}
	return found
}

// Links within the repository lead to a file that exists, and to a heading that it has. That includes links to this
// repository on GitHub, such as those of the alerts.
func TestLinksWithinTheRepositoryWork(t *testing.T) {
	const onGitHub = "https://github.com/plexsphere/leader-exporter/blob/main/"
	texts := documents(t)
	checked := 0
	for document, text := range texts {
		for _, link := range links(text) {
			target, fragment, _ := strings.Cut(link, "#")
			rest, ours := strings.CutPrefix(target, onGitHub)
			switch {
			case ours:
				target = rest
			case strings.Contains(target, ":"):
				continue
			case target == "":
				target = document
			default:
				target = path.Join(path.Dir(document), target)
			}
			checked++
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s links to %s: %v", document, link, err)
			} else if fragment != "" && !anchors(texts[target])[fragment] {
				t.Errorf("%s links to %s: %s has no such heading", document, link, target)
			}
		}
	}
	if checked < 100 {
		t.Errorf("found only %d links", checked)
	}
}

// Lines of prose have at most 120 columns. Tables and code are exempt, and the addresses of links do not count.
func TestProseIsWrappedAt120Columns(t *testing.T) {
	address := regexp.MustCompile(`https?://\S+|\]\([^)]*\)`)
	for document, text := range documents(t) {
		var tooLong []int
		for i, line := range prose(text) {
			isTable := strings.HasPrefix(strings.TrimSpace(line), "|")
			if !isTable && utf8.RuneCountInString(address.ReplaceAllString(line, "")) > 120 {
				tooLong = append(tooLong, i+1)
			}
		}
		if tooLong != nil {
			t.Errorf("%s: lines %v are longer than 120 columns", document, tooLong)
		}
	}
}

// A reader who copies a connection string sends the password encrypted, and only to the right server. Servers on the
// reader's own machine often have no TLS.
func TestConnectionStringsVerifyTheServer(t *testing.T) {
	shown := 0
	for document, text := range documents(t) {
		for _, dsn := range regexp.MustCompile(`postgres(ql)?://\w[^\s'"`+"`"+`]*`).FindAllString(text, -1) {
			shown++
			config, err := pgconn.ParseConfig(dsn)
			if err == nil && config.Host == "localhost" {
				continue
			}
			if err != nil || config.TLSConfig == nil || config.TLSConfig.InsecureSkipVerify {
				t.Errorf("%s shows %s, want sslmode=verify-full (%v)", document, dsn, err)
			}
		}
	}
	if shown == 0 {
		t.Error("no document shows a connection string")
	}
}

// Programs and shipped files that are not Markdown link to these places.
func TestLinksOfShippedFilesWork(t *testing.T) {
	texts := documents(t)
	for _, link := range []string{
		"command-line.md#flags", "configuration.md#the-exporters-file", "install.md#container-image",
		"jobs.md#pause-a-job", "kubernetes.md#connect-through-a-sidecar", "kubernetes.md#flux", "kubernetes.md#names",
	} {
		document, fragment, _ := strings.Cut("docs/"+link, "#")
		if !anchors(texts[document])[fragment] {
			t.Errorf("docs/%s is gone", link)
		}
	}
}
