package main

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

const (
	// ruleUID is the rule of deploy/grafana/plugin/alerting.
	ruleUID = "leader-missing"
	// ruleTimeout allows for three evaluations.
	ruleTimeout = 90 * time.Second
)

// ruleStates is Grafana's answer about the state of alert rules.
type ruleStates struct {
	Data struct {
		Groups []struct {
			Rules []struct {
				UID, State, LastError string
				Alerts                []struct {
					State  string
					Labels map[string]string
				}
			}
		}
	}
}

// checkRule waits until the plugin's alert rule has seen a leader.
func (g *grafana) checkRule(ctx context.Context) error {
	for end := time.Now().Add(ruleTimeout); ; time.Sleep(time.Second) {
		var states ruleStates
		err := g.Call(ctx, http.MethodGet, "/api/prometheus/grafana/api/v1/rules?rule_uid="+ruleUID, nil, &states)
		if err != nil || states.seesLeader() {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("the rule %s of deploy/grafana/plugin is missing or sees no leader: %+v", ruleUID, states.Data)
		}
	}
}

// seesLeader looks for the alert of a lock, because a rule that was never evaluated is inactive too.
func (s ruleStates) seesLeader() bool {
	for _, group := range s.Data.Groups {
		for _, rule := range group.Rules {
			for _, alert := range rule.Alerts {
				if rule.UID == ruleUID && rule.State == "inactive" && alert.State == "Normal" && alert.Labels["lock"] != "" {
					return true
				}
			}
		}
	}
	return false
}
