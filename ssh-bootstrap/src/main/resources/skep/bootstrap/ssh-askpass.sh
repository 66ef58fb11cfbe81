#!/bin/sh
# SSH_ASKPASS of the ssh that skep runs. The prompt goes to skep in a file; the reply comes through
# a named pipe, so it is never on disk: "+TEXT", or "-" to cancel.
cd "${SKEP_SSH_DIRECTORY:?}" || exit 1
exec <answers
printf '%s\n%s\n%s' "$PPID" "${SSH_ASKPASS_PROMPT:-}" "${1:-}" >"draft.$$"
mv "draft.$$" "prompt.$$"
[ "${SSH_ASKPASS_PROMPT:-}" != none ] || exit 0
IFS= read -r reply || exit 1
case $reply in
+*) printf '%s\n' "${reply#+}" ;;
*) exit 1 ;;
esac
