package stack

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"
)

// alertUpdate is Alertmanager's message that an alert fires or is resolved.
type alertUpdate struct {
	Status      string            `json:"status"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	Fingerprint string            `json:"fingerprint"` // identifies the label set

	at time.Time // when it was received
}

// Values of Status.
const (
	firing   = "firing"
	resolved = "resolved"
)

func (a alertUpdate) String() string {
	state, details := a.Labels["severity"], " "+a.Annotations["description"]
	if a.Status == resolved {
		state, details = resolved, ""
	}
	return fmt.Sprintf("%-8s  %s of %s: %s",
		state, a.Labels["alertname"], a.Labels["deployment"], a.Annotations["summary"]+details)
}

// alertReceiver is the webhook that Alertmanager calls. Its methods are safe for concurrent use.
type alertReceiver struct {
	listener net.Listener
	server   *http.Server
	serving  sync.WaitGroup

	mu      sync.Mutex        // guards the fields below
	updates []alertUpdate     // in the order of arrival
	status  map[string]string // last status by fingerprint
}

// startAlertReceiver starts the webhook on a free port.
func startAlertReceiver() (*alertReceiver, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &alertReceiver{listener: listener, status: make(map[string]string)}
	r.server = &http.Server{Handler: http.HandlerFunc(r.receive), ReadHeaderTimeout: time.Second}
	r.serving.Go(func() { _ = r.server.Serve(listener) }) // until close
	return r, nil
}

func (r *alertReceiver) url() string { return "http://" + r.listener.Addr().String() + "/" }

// receive handles a notification. It contains all alerts of a group, including those that have not changed.
func (r *alertReceiver) receive(w http.ResponseWriter, req *http.Request) {
	var notification struct {
		Alerts []alertUpdate `json:"alerts"`
	}
	if err := json.NewDecoder(req.Body).Decode(&notification); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, alert := range notification.Alerts {
		last := r.status[alert.Fingerprint]
		if last == alert.Status || last == "" && alert.Status != firing {
			continue // not changed, or resolved before it was sent
		}
		r.status[alert.Fingerprint] = alert.Status
		alert.at = time.Now()
		r.updates = append(r.updates, alert)
	}
}

// after returns all updates but the first n.
func (r *alertReceiver) after(n int) []alertUpdate {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.updates[n:len(r.updates):len(r.updates)]
}

func (r *alertReceiver) close() {
	_ = r.server.Close()
	r.serving.Wait()
}
