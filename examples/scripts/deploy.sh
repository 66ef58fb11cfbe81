#!/bin/sh
# deploy.sh PROJECT MANAGER...: deploys the Compose project in this directory from CI, and prints its
# URLs. A MANAGER is ssh://user@host, and SSH_CONFIG may name an ssh configuration with the key.
# The script can run twice, and exits with the code of `skep up`. It needs jq.
set -eu
project=${1:?usage: deploy.sh PROJECT MANAGER...}
shift
for manager; do
  set -- "$@" --host "$manager"
  shift
done
skep context create ci ${SSH_CONFIG:+--ssh-config "$SSH_CONFIG"} "$@" >/dev/null

code=0
result=$(skep --context ci up -p "$project" --format json) || code=$?
printf '%s\n' "$result" | jq -r '"release \(.Release // "none"): \(.Verdict)"' >&2
[ "$code" = 0 ] || exit "$code"
printf '%s\n' "$result" | jq -r '.URLs[]'
