package connstring

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// keyRule says what the exporter does with some keys of a connection string. Keys that pgx uses itself, such as
// sslmode, need no rule. Neither does ssl=true in a URL, which means sslmode=require, as in libpq.
type keyRule struct {
	keys     string // separated by spaces
	effect   effect
	harmless string // values that are not refused, separated by spaces; their case does not matter
	advice   string // what to set instead of a refused key
}

type effect string

const (
	sent     effect = "sent to the server"
	limitTLS effect = "limits the version of TLS"
	unsent   effect = "left to the role, with a warning"
	warned   effect = "ignored, with a warning"
	refused  effect = "refused"
)

func keyRules() []keyRule {
	return []keyRule{
		{effect: sent, keys: "application_name fallback_application_name options pgdog.role pgdog.shard"},
		{effect: limitTLS, keys: "ssl_max_protocol_version ssl_min_protocol_version"},
		{effect: warned, keys: "gssdelegation gsslib keepalives keepalives_count keepalives_idle keepalives_interval " +
			"load_balance_hosts replication sslcompression sslkeylogfile"},
		{effect: warned, keys: "binary_parameters connection_limit currentSchema encoding pgbouncer prepareThreshold " +
			"prepared_statements schema socket_timeout statement_cache_size supa uselibpqcompat"},
		{
			effect: refused, keys: "requiressl ssl sslaccept sslfactory", harmless: "0 false disable accept_invalid_certs",
			advice: "set sslmode, for example to verify-full",
		},
		{effect: refused, keys: "gssencmode", harmless: "disable prefer", advice: "set sslmode=verify-full"},
		{effect: refused, keys: "sslcrl sslcrldir", advice: "remove it if the exporter may accept revoked certificates"},
		{effect: refused, keys: "requirepeer", advice: "remove it, and protect the folder of the server's socket"},
		{effect: refused, keys: "hostaddr", advice: "set host"},
		{effect: refused, keys: "targetServerType", advice: "set target_session_attrs"},
		{
			effect: refused, advice: "use a password or a client certificate",
			keys: "oauth_client_id oauth_client_secret oauth_issuer oauth_scope scram_client_key scram_server_key",
		},
	}
}

// settings has the beginnings of the settings of PostgreSQL 14 to 18 that a connection string can contain.
const settings = `allow_ array_nulls backend_flush_after backslash_quote backtrace_functions bytea_output
	check_function_bodies client_ commit_ composite_type_mismatch compute_query_id constraint_exclusion cpu_
	createrole_self_grant cursor_ datestyle deadlock_timeout debug_ default_ dynamic_library_path effective_ enable_
	escape_string_warning event_triggers exit_on_error extension_ extra_float_digits file_copy_method
	force_parallel_mode from_collapse_limit geqo gin_ hash_mem_multiplier icu_validation_level idle_ ignore_
	intervalstyle io_ jit join_collapse_limit lc_ lo_ local_preload_libraries lock_timeout log_
	logical_decoding_work_mem maintenance_ max_parallel_ max_stack_depth md5_password_warnings min_parallel_
	output_plugin_libraries parallel_ password_encryption plan_cache_mode post_auth_delay quote_all_identifiers
	random_page_cost recursive_worktable_factor restrict_nonsystem_relation_kind role row_security scram_iterations
	search_path seq_page_cost session_ standard_conforming_strings statement_timeout stats_ synchronize_seqscans
	synchronous_commit tcp_ temp_ timezone trace_ track_ transaction_ transform_null_equals update_process_title vacuum_
	wal_ work_mem xmlbinary xmloption zero_damaged_pages`

func isSetting(key string) bool {
	return slices.ContainsFunc(strings.Fields(settings), func(beginning string) bool {
		return strings.HasPrefix(strings.ToLower(key), beginning)
	})
}

// settingName does not match a part of a URL.
var settingName = regexp.MustCompile(`^[\pL_][\pL\d_$.\[\]-]*$`)

// ruleFor returns the rule for a key. Its effect is empty if the key is unknown.
func ruleFor(key string) keyRule {
	for _, rule := range keyRules() {
		if slices.Contains(strings.Fields(rule.keys), key) {
			return rule
		}
	}

	switch isExtensionSetting := strings.Contains(key, "."); {
	case !settingName.MatchString(key):
	case isSetting(key) || isExtensionSetting:
		return keyRule{effect: unsent}
	case strings.HasPrefix(key, "pool"):
		return keyRule{effect: warned}
	}

	return keyRule{}
}

// applyRules handles all keys that pgx does not use itself, and keeps those that the server gets. A pooler would refuse
// a setting of PostgreSQL, or leave it to other clients. written has the keys of the connection string in their order.
func (p *parsed) applyRules(written []string) (err error) {
	position := make(map[string]int)
	for i, key := range slices.Backward(written) {
		position[key] = i + 1
	}

	params := p.config.RuntimeParams
	toSend := make(map[string]string)
	password := slices.IndexFunc(written, isPassword)
	for _, key := range slices.SortedFunc(maps.Keys(params), func(a, b string) int {
		return cmp.Or(cmp.Compare(position[a], position[b]), cmp.Compare(a, b))
	}) {
		name := key
		if password >= 0 && position[key] > password && !isFamiliar(key) {
			name = "a key after the password"
		} else if key == "timezone" && position[key] == 0 && params[key] == input.Variable("PGTZ") {
			name = "PGTZ"
		}

		switch rule := ruleFor(key); rule.effect {
		case sent:
			toSend[key] = params[key]
		case limitTLS: // applyTLSVersions has read it
		case unsent:
			p.settings = append(p.settings, name)
		case warned:
			p.ignored = append(p.ignored, name)
		case refused:
			// The harmless values of libpq's own keys describe what the exporter does anyway.
			err = rule.check(key, params[key])
			if params[key] != "" && key != "gssencmode" && key != "requiressl" {
				p.ignored = append(p.ignored, key)
			}
		default:
			err = unknownKey(key, written)
		}
		if err != nil {
			return err
		}
	}

	options, removed := withoutSettings(toSend["options"])
	p.settings = slices.Compact(append(p.settings, removed...))

	toSend["options"] = options
	toSend["application_name"] = cmp.Or(toSend["application_name"], toSend["fallback_application_name"])
	maps.DeleteFunc(toSend, func(key, value string) bool { return key == "fallback_application_name" || value == "" })
	p.config.RuntimeParams = toSend
	return nil
}

func isPassword(key string) bool { return key == "password" || key == "sslpassword" }

var usualExtension = regexp.MustCompile(`^(pg\w+|auto_explain|citus|plpgsql|timescaledb)\.\w+$`)

// isFamiliar reports whether a key that has a rule is clearly no part of a password. Any text with a dot has a rule.
func isFamiliar(key string) bool {
	return !strings.Contains(key, ".") || usualExtension.MatchString(key)
}

// check returns an error unless the value of a refused key is harmless.
func (r keyRule) check(key, value string) error {
	if value == "" || slices.Contains(strings.Fields(r.harmless), strings.ToLower(value)) {
		return nil
	}
	return fmt.Errorf("%s is not supported: %s", key, r.advice)
}

var identifier = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]*$`)

// unknownKey returns the error for an unknown key. The key can be a part of a password that is not quoted. So the error
// contains it only if all keys before it are known, and none is a password.
func unknownKey(key string, written []string) error {
	const advice = "correct the key, or remove it if it is a server setting"

	at := slices.Index(written, key)
	switch {
	case at < 0:
		return errors.New("unknown key in the service file: " + advice)
	case slices.ContainsFunc(written[:at], isPassword):
		return errors.New("unknown key after the password, not shown because it may be a part of the password: " +
			"quote the password, or " + advice)
	case !identifier.MatchString(key): // for example a URL without postgres://
		return errors.New("malformed connection string: want postgres://… or host=… dbname=…")
	default:
		return fmt.Errorf("unknown key %s: %s", key, advice)
	}
}
