package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// keyRule says what the exporter does with some keys of a connection string. Keys that pgx uses itself, such as
// sslmode, need no rule.
type keyRule struct {
	keys     string // separated by spaces
	effect   effect
	harmless string // values that are not refused, separated by spaces
	advice   string // what to set instead of a refused key
}

type effect string

const (
	sent    effect = "sent to the server"
	ignored effect = "ignored"
	warned  effect = "ignored, with a warning"
	refused effect = "refused"
)

func keyRules() []keyRule {
	return []keyRule{
		{effect: sent, keys: "application_name fallback_application_name options pgdog.role pgdog.shard"},
		{effect: warned, keys: "gssdelegation gsslib keepalives keepalives_count keepalives_idle keepalives_interval " +
			"load_balance_hosts replication ssl_max_protocol_version sslcompression sslkeylogfile"},
		{effect: warned, keys: "binary_parameters connection_limit currentSchema encoding pgbouncer prepareThreshold " +
			"prepared_statements schema socket_timeout statement_cache_size supa uselibpqcompat"},
		{
			effect: refused, keys: "requiressl ssl sslaccept sslfactory", harmless: "0 false disable accept_invalid_certs",
			advice: "set sslmode, for example to verify-full",
		},
		{effect: refused, keys: "gssencmode", harmless: "disable prefer", advice: "set sslmode=verify-full"},
		{
			effect: refused, keys: "ssl_min_protocol_version", harmless: "TLSv1 TLSv1.1 TLSv1.2",
			advice: "require this version on the server",
		},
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
	check_function_bodies client_ commit_ compute_query_id constraint_exclusion cpu_ createrole_self_grant cursor_
	datestyle deadlock_timeout debug_ default_ dynamic_library_path effective_ enable_ escape_string_warning
	event_triggers exit_on_error extension_ extra_float_digits file_copy_method force_parallel_mode from_collapse_limit
	geqo gin_ hash_mem_multiplier icu_validation_level idle_ ignore_ intervalstyle io_ jit join_collapse_limit lc_ lo_
	local_preload_libraries lock_timeout log_ logical_decoding_work_mem maintenance_ max_parallel_ max_stack_depth
	md5_password_warnings min_parallel_ parallel_ password_encryption plan_cache_mode post_auth_delay
	quote_all_identifiers random_page_cost recursive_worktable_factor restrict_nonsystem_relation_kind role row_security
	scram_iterations search_path seq_page_cost session_ standard_conforming_strings statement_timeout stats_
	synchronize_seqscans synchronous_commit tcp_ temp_ timezone trace_ track_ transaction_ transform_null_equals
	update_process_title vacuum_ wal_ work_mem xmlbinary xmloption zero_damaged_pages`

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
	isExtensionSetting := strings.Contains(key, ".")
	if settingName.MatchString(key) && (strings.HasPrefix(key, "pool") || isSetting(key) || isExtensionSetting) {
		return keyRule{effect: ignored}
	}
	return keyRule{}
}

// applyRules returns the parameters to send to the server, and the keys to warn about. params has all keys that pgx
// does not use itself. written has the keys of the connection string in their order.
func applyRules(params map[string]string, written []string) (toSend map[string]string, toWarn []string, err error) {
	position := make(map[string]int)
	for i, key := range slices.Backward(written) {
		position[key] = i + 1
	}
	toSend = make(map[string]string)
	for _, key := range slices.SortedFunc(maps.Keys(params), func(a, b string) int {
		return cmp.Or(cmp.Compare(position[a], position[b]), cmp.Compare(a, b))
	}) {
		switch rule := ruleFor(key); rule.effect {
		case sent:
			toSend[key] = params[key]
		case ignored:
		case warned:
			toWarn = append(toWarn, key)
		case refused:
			if err := rule.check(key, params[key]); err != nil {
				return nil, nil, err
			}
		default:
			return nil, nil, unknownKey(key, written)
		}
	}
	toSend["application_name"] = cmp.Or(toSend["application_name"], toSend["fallback_application_name"])
	toSend["options"] = withoutSettings(toSend["options"])
	maps.DeleteFunc(toSend, func(key, value string) bool { return key == "fallback_application_name" || value == "" })
	return toSend, toWarn, nil
}

// check returns an error unless the value of a refused key is harmless.
func (r keyRule) check(key, value string) error {
	if value == "" || slices.Contains(strings.Fields(r.harmless), value) {
		return nil
	}
	return fmt.Errorf("%s is not supported: %s", key, r.advice)
}

var identifier = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]*$`)

// unknownKey returns the error for an unknown key. The key can be a part of a password that is not quoted. So the error
// contains it only if all keys before it are known, and none is a password.
func unknownKey(key string, written []string) error {
	at := slices.Index(written, key)
	isPassword := func(earlier string) bool { return earlier == "password" || earlier == "sslpassword" }
	switch {
	case at < 0:
		return errors.New("unknown key in the service file")
	case slices.ContainsFunc(written[:at], isPassword):
		return errors.New("unknown key after the password, not shown because it may be a part of the password: " +
			"correct the key, or quote the password")
	case !identifier.MatchString(key): // for example a URL without postgres://
		return errors.New("malformed connection string: want postgres://… or host=… dbname=…")
	default:
		return fmt.Errorf("unknown key %s", key)
	}
}
