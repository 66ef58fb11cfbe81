#!/bin/sh
# deploy.sh PROJECT MANAGER...: deploys the Compose project in this directory from CI, and prints its
# URLs. A MANAGER is ssh://user@host, and SSH_CONFIG may name an ssh configuration with the key.
# The script can run twice, rolls back a failed release that skep has left in place, and exits with
# the code of `skep up`. It needs jq.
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
# After a failed build or a fault of the swarm (code 8), a rollback would undo a good release.
if [ "$code" = 1 ] && [ "$(printf '%s\n' "$result" | jq -r .Verdict)" = failed ]; then
  skep --context ci rollback -p "$project" >&2 || true
fi
[ "$code" = 0 ] || exit "$code"
printf '%s\n' "$result" | jq -r '.URLs[]'
