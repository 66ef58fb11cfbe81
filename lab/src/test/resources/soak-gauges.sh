#!/bin/sh
# soak-gauges.sh JCMD: prints what skep holds on this host, as lines of KIND SUBJECT VALUE.
set -eu
jcmd=$1

for role in daemon proxy resolver; do
  pid=$(pgrep -o -f "[s]kep.Main (__)?$role") || continue
  echo "PID $role $pid"
  # jcmd needs a socket in /tmp, which is read-only in the unit's own mount namespace.
  [ -w "/proc/$pid/root/tmp" ] || nsenter -t "$pid" -m mount -t tmpfs tmpfs /tmp
  # The histogram follows a full collection, so it has only live objects.
  "$jcmd" "$pid" GC.class_histogram >"/var/tmp/$role.histogram"
  echo "HEAP_KB $role $(awk '$1 == "Total" { print int($3 / 1024) }' "/var/tmp/$role.histogram")"
  echo "THREADS $role $(awk '$1 == "Threads:" { print $2 }' "/proc/$pid/status")"
  echo "VIRTUAL_THREADS $role $(awk '$4 == "java.lang.VirtualThread" { n = $2 } END { print n + 0 }' "/var/tmp/$role.histogram")"
  echo "DESCRIPTORS $role $(find "/proc/$pid/fd" -mindepth 1 2>/dev/null | wc -l)"
done

echo "RULES nftables $(nft list ruleset 2>/dev/null | tr , '\n' | wc -l)"
echo "RULES iptables $({ iptables-save && ip6tables-save; } 2>/dev/null | wc -l)"
echo "OBJECTS interfaces $(ip -o link | wc -l)"
echo "OBJECTS routes $({ ip route show table all && ip rule; } | wc -l)"
echo "OBJECTS mounts $(wc -l </proc/1/mounts)"
echo "OBJECTS processes $(pgrep -c .)"
echo "OBJECTS runtime-files $(find /run/skep* /tmp 2>/dev/null | wc -l)"
echo "OBJECTS containers $(docker ps -aq | wc -l)"
echo "OBJECTS images $(docker images --format '{{.Repository}}' | grep -c '^skep\.local/' || :)"
echo "OBJECTS volumes $(docker volume ls -q | wc -l)"
echo "OBJECTS networks $(docker network ls -q | wc -l)"

for directory in /var/lib/skep/*/ /run/skep*/ /var/lib/docker/volumes/ /tmp/; do
  case $directory in
    /var/lib/skep/raft/ | /var/lib/skep/logs/ | /var/lib/skep/stats/ | /var/lib/skep/images/) kind=RETAINED_KB ;;
    *) kind=DISK_KB ;;
  esac
  # A file may go while du walks.
  echo "$kind $directory $(du -sk "$directory" 2>/dev/null | cut -f 1)"
done
