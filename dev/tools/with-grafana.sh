#!/bin/sh
# Usage: dev/tools/with-grafana.sh URL SECONDS COMMAND...
#
# Starts the demo's Grafana in Docker, runs the command, and removes the container. If Grafana does not answer at URL
# within SECONDS, the script prints Grafana's log and fails instead.
set -eu

url=$1
seconds=$2
shift 2

compose() { docker compose --file "$(dirname "$0")/../../deploy/grafana/demo/compose.yaml" "$@"; }

answers() { curl --fail --silent --max-time 3 --noproxy '*' --output /dev/null "$url/api/health"; }

# Ctrl-C on a pipeline ends the reader first, and Docker would end at its next line. So its output waits.
remove() {
	status=0
	output=$(compose down --volumes 2>&1) || status=$?
	echo "$output"
	return $status
}

trap remove EXIT
trap 'exit 130' HUP INT PIPE TERM
compose up --detach

echo "waiting for Grafana"
deadline=$(($(date +%s) + seconds))
until answers; do
	if [ "$(date +%s)" -ge "$deadline" ]; then
		compose logs --tail 50 >&2 || true
		echo "Grafana did not answer at $url within $seconds seconds. Its log is above." >&2
		echo "Docker Desktop needs host networking enabled, and the checkout's files must be readable by all users." >&2
		exit 1
	fi
	sleep 1
done

# The default time ranges are much longer than the demo has run.
range='from=now-5m&to=now&refresh=5s'
echo "Log in to Grafana as admin, with the password admin:"
echo "  the deployment: $url/d/plexsphere-leader-deployment?var-deployment=demo&$range"
echo "  the fleet:      $url/d/plexsphere-leader-fleet?$range"
echo "  the plugin:     $url/d/plexsphere-leaders?$range"
"$@"
