#!/bin/sh
# Runs inside a task and prints what it sees, one fact a line. Arguments: the names to look up.
# Addresses differ between two swarms, so a name is described by who responds there.
# Standard error says why a name gave nothing; it is not compared.

echo "image $VERSION"
case $(hostname) in
*-*) echo "hostname $(hostname)" ;;
*) echo "hostname of the container" ;;
esac
env | grep -v '^HOSTNAME=' | sed 's/^/env /'
awk '$2 ~ "^/(m/|run/secrets/)" {
  print "mount", $2, ($2 ~ "^/m/tmp" ? $3 " " $4 : substr($4, 1, 2)) }' /proc/mounts
for file in /m/config /run/secrets/*; do
  if [ -f "$file" ]; then echo "file $file $(stat -c '%a %u' "$file") $(cat "$file")"; fi
done
grep -e '^search' /etc/resolv.conf
grep -e '^options' /etc/resolv.conf | tr ' ' '\n' | sed -n 's/^.*:/option &/p'

# ask COMMAND...: prints the command's output if it succeeds in time, and otherwise reports why not.
ask() {
  output=$(timeout 4 "$@" 2>&1)
  status=$?
  case $status in
  0) echo "$output" ;;
  143) echo "$*: no response within 4 s" >&2 ;;
  *) echo "$*: exit $status: $(echo "$output" | tr -s '\t\n' ' ')" >&2 ;;
  esac
  return $status
}

for name in "$@"; do
  (
    case $name in
    tasks.*) answer="$(ask nslookup -type=a "$name." | grep -c '^Address: [0-9.]*$') addresses" ;;
    *) answer=$(ask wget -qO- "http://$name/") || answer=nothing ;;
    esac
    echo "name $name $answer"
  ) &
done
wait
