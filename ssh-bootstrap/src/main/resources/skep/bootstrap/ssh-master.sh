# shellcheck shell=sh
# ssh-master.sh SSH-COMMAND...: runs ssh until standard input ends, which it also does when skep is
# killed. Prints the process ID of ssh, and passes lines of input on to ssh-askpass.sh.
directory=${SKEP_SSH_DIRECTORY:?}
mkfifo "$directory/answers" || exit
# Ctrl-C at skep's prompt ends a command, not the connection.
trap '' INT QUIT
trap : HUP TERM PIPE
"$@" </dev/null >/dev/null 2>"$directory/log" &
ssh=$!
echo "$ssh"
exec 3<>"$directory/answers"
cat >&3
# The ID of an ssh that ended long ago may belong to another process by now.
if ! command -v pgrep >/dev/null || pgrep -P $$ | grep -qx "$ssh"; then
  # ssh ends its ProxyCommand only after a login
  # shellcheck disable=SC2046 # one word for each child
  kill "$ssh" $(pgrep -P "$ssh")
fi
rm -rf "$directory"
wait
