#!/bin/sh
# Usage: dev/tools/timed.sh NAME COMMAND [ARGUMENT...]
#
# Runs the command, prints how long it took, and exits with its status. If TIMINGS names a file, it also adds a line
# there, for the table of .ci/run.
set -u

name=$1
shift
start=$(date +%s)
"$@"
status=$?
elapsed=$(($(date +%s) - start))

if [ "$status" -eq 0 ]; then
	result=ok
	echo "$name: ok in ${elapsed}s"
else
	result=FAILED
	echo "$name: FAILED with status $status after ${elapsed}s" >&2
fi
if [ -n "${TIMINGS:-}" ]; then
	echo "$start $elapsed $result $name" >>"$TIMINGS"
fi
exit "$status"
