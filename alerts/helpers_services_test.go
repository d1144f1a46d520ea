package alerts_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"
)

// notification has the fields that Alertmanager sends to any of the four services.
type notification struct {
	size int64

	Action  string `json:"event_action"`
	Payload struct {
		Summary string
		Details map[string]any `json:"custom_details"`
	}

	Attachments []struct {
		Title, Text string
		MarkupIn    []string `json:"mrkdwn_in"`
	}

	Text      string
	ParseMode string `json:"parse_mode"`

	Embeds []struct{ Title, Description string }
}

// screen returns what a service shows of a notification, without what it reads as markup, and whether it accepts it.
// The limits are those in Alertmanager's package notify.
type screen func(notification) (shown string, accepted bool)

// PagerDuty also refuses a blank summary when an incident resolves: https://github.com/grafana/alerting/issues/111
func pagerDuty(n notification) (string, bool) {
	shown := fmt.Sprintf("%s %s\n%v firing", n.Action, n.Payload.Summary, n.Payload.Details["num_firing"])
	return shown, fits(n.Payload.Summary, 1024) && n.size <= 512_000
}

// Slack cuts a long text instead of refusing it: https://github.com/StackStorm/hubot-stackstorm/issues/108
func slack(n notification) (string, bool) {
	attachment := n.Attachments[0]
	text := fmt.Sprintf("%.8000s", attachment.Text)
	if slices.Contains(attachment.MarkupIn, "text") {
		text = withoutMarkdown(text)
	}

	text = regexp.MustCompile(`<.*?>`).ReplaceAllString(attachment.Title+"\n"+text, "")
	return html.UnescapeString(text), strings.TrimSpace(text) != ""
}

// Telegram refuses unknown tags, and our texts have no known ones.
func telegram(n notification) (string, bool) {
	if n.ParseMode != "HTML" {
		return n.Text, fits(n.Text, 4096)
	}

	text := html.UnescapeString(n.Text)
	return text, fits(text, 4096) && !strings.Contains(n.Text, "<")
}

func discord(n notification) (string, bool) {
	embed := n.Embeds[0]
	parts := strings.Split(embed.Description, "```")
	for i, part := range parts {
		if isCode := i%2 == 1 && i < len(parts)-1; !isCode {
			parts[i] = withoutMarkdown(part)
		}
	}

	return embed.Title + "\n" + strings.Join(parts, ""), fits(embed.Title, 256) && fits(embed.Description, 4096)
}

func fits(text string, limit int) bool {
	return strings.TrimSpace(text) != "" && utf8.RuneCountInString(text) <= limit
}

func withoutMarkdown(text string) string {
	return regexp.MustCompile("[*_~`]").ReplaceAllString(text, "")
}

// service is a mock of a pager or a chat.
type service struct {
	url string

	mu      sync.Mutex // guards the fields below
	shown   string     // the last notification that it accepted
	refused []string
}

func startService(t *testing.T, show screen) *service {
	t.Helper()
	s := &service{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := notification{size: r.ContentLength}
		if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		s.mu.Lock()
		defer s.mu.Unlock()

		text, accepted := show(n)
		if !accepted {
			s.refused = append(s.refused, text)
			http.Error(w, `{"ok": false, "error_code": 400}`, http.StatusBadRequest)
			return
		}

		s.shown = text
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}}`) // as Telegram and Slack answer
	}))
	t.Cleanup(server.Close)

	s.url = server.URL
	return s
}

func (s *service) state() (shown string, refused []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.shown, slices.Clone(s.refused)
}
