#!/bin/sh
# check.sh [MIN_FREE_GIB]: a check for cron. It prints nothing while the swarm has a quorum, all nodes
# are ready and have 2 GiB free, and all services run. Otherwise it says what is wrong, and fails.
# SKEP_CONTEXT chooses the swarm. It needs jq.
set -eu
export SKEP_REQUIRE_QUORUM=1
code=0

# report FILTER COMMAND...: prints what jq's FILTER finds in the rows of a skep command.
report() {
  filter=$1
  shift
  rows=$(skep "$@" --format json) || code=$? # A pipe to jq would hide this exit code.
  case $code in 6 | 7) exit "$code" ;; esac  # There is no quorum, or no manager responds.
  found=$(printf '%s\n' "$rows" | jq -r "$filter")
  if [ -n "$found" ]; then
    printf '%s\n' "$found"
    code=1
  fi
}

report 'select(.Ready | not) | "node \(.Hostname) is \(.Status)"' node ls
report 'select(.Failing or (.RunningTasks < .DesiredTasks and (.Mode | contains("job") | not)))
  | "service \(.Name) runs \(.Replicas)"' service ls
report 'if .FreeBytes == null then "the free space of node \(.Node) is unknown"
  else select(.FreeBytes < '"${1:-2}"' * pow(2; 30)) | "node \(.Node) has \(.Free) free" end' node df
exit "$code"
