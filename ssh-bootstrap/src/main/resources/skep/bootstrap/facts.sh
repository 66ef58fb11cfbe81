# Looks at a host and changes nothing. Follows platform-facts.sh, and prints `key=value` lines as it does.
say cpus "$(getconf _NPROCESSORS_ONLN 2>/dev/null || nproc 2>/dev/null || echo 0)"
say memory_kb "$(sed -n 's/^MemTotal: *\([0-9]*\).*/\1/p' /proc/meminfo)"
disk_of() { d=$1; while [ ! -d "$d" ]; do d=${d%/*}; d=${d:-/}; done; df "$2" "$d" 2>/dev/null; }
free_kb() { disk_of "$1" -Pk | awk 'NR == 2 { print $4 }'; }
# A file system with 0 inodes in all has no limit.
for place in /opt/skep /var/lib/skep /var/lib/docker /tmp; do
  say "inodes.$place" "$(disk_of $place -Pi | awk 'NR == 2 && $2 + 0 > 0 { print $4 }')"
done
say disk.programs_kb "$(free_kb /opt/skep)"
say disk.state_kb "$(free_kb /var/lib/skep)"
say disk.temporary_kb "$(free_kb /tmp)"

config=
for f in /proc/config.gz "/boot/config-$(uname -r)"; do [ -r "$f" ] && config=$f && break; done
feature() { # NAME CONFIG MODULE
  if [ -n "$config" ]; then
    if { case $config in *.gz) gzip -dc "$config" ;; *) cat "$config" ;; esac; } | grep -q "^$2=[ym]"; then
      say "feature.$1" yes
    else say "feature.$1" no; fi
  elif grep -qw "^$3" /proc/modules 2>/dev/null || modprobe -n -q "$3" 2>/dev/null; then say "feature.$1" yes
  else say "feature.$1" unknown; fi
}
feature nft CONFIG_NF_TABLES nf_tables
feature vxlan CONFIG_VXLAN vxlan
if grep -qw overlay /proc/filesystems || modprobe -n -q overlay 2>/dev/null; then say feature.overlayfs yes; else say feature.overlayfs no; fi
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then say feature.cgroups yes
elif [ -d /sys/fs/cgroup/memory ] || grep -q cgroup /proc/mounts; then say feature.cgroups yes
else say feature.cgroups no; fi

have ip && ip -o -4 addr show scope global 2>/dev/null | awk '{ sub("/.*", "", $4); print "address." $2 "=" $4 }'
say uplink "$(awk '$2 == "00000000" && $8 == "00000000" { print $1; exit }' /proc/net/route)"
have ip && ip -o -6 addr show scope global 2>/dev/null | grep -q inet6 && say ipv6 yes

# listening TCP ports: st 0A, local port in hexadecimal
for f in /proc/net/tcp /proc/net/tcp6; do [ -r $f ] && awk 'NR > 1 && $4 == "0A" { split($2, a, ":"); print a[2] }' $f; done |
  sort -u | while read -r hex; do say "listen.$(printf %d "0x$hex")" ""; done
have ss && ss -ltnpH 2>/dev/null | awk '{ n = split($4, a, ":"); p = a[n]; q = $0; if (match(q, /\(\("[^"]*"/)) print "listen." p "=" substr(q, RSTART + 3, RLENGTH - 4) }' | sort -u

for home in /usr/lib/jvm/* /usr/lib64/jvm/* /usr/java/* /opt/jdk* /opt/java/*; do
  if [ -r "$home/release" ] && [ -x "$home/bin/java" ] && grep -q '^JAVA_VERSION="25' "$home/release"; then say java "$home"; break; fi
done

have dockerd && say docker.installed yes
say docker.boot "$(docker_at_boot)"
for f in /run/user/*/docker.sock; do [ -S "$f" ] && [ ! -L "$f" ] && say docker.unsupported ROOTLESS; done
if ! have dockerd; then
  [ -e /snap/bin/docker ] && say docker.unsupported SNAP
  timeout 5 docker --version 2>/dev/null | grep -qi podman && say docker.unsupported PODMAN
fi
pid=
for f in /run/docker.pid /var/run/docker.pid; do [ -s $f ] && pid=$(cat $f) && break; done
[ -n "$pid" ] && [ -d "/proc/$pid" ] && say docker.process "$pid"
engine() {
  if [ -w /run/docker.sock ]; then timeout 5 docker "$@"
  elif [ -n "$pid" ]; then as_root timeout 5 docker -H "$DOCKER_HOST" "$@"; fi
}
# A connection would start a Docker that somebody has stopped, through docker.socket.
if [ -z "$pid" ] && [ -d /run/systemd/system ] && ! systemctl is-active --quiet docker.service &&
  systemctl show -p ActiveExitTimestampMonotonic docker.service 2>/dev/null | grep -q '=[1-9]'; then :
elif have docker && [ -S /run/docker.sock ]; then
  engine info --format '{{.ServerVersion}} {{.Swarm.LocalNodeState}}' 2>/dev/null | {
    read -r version swarm && say docker.version "$version" && say docker.swarm "$swarm"
  }
  engine ps --no-trunc --format '{{.ID}} {{.Label "skep.swarm.id"}}' 2>/dev/null | while read -r id swarm; do
    [ -n "$swarm" ] || say docker.foreign "$id"
  done
fi

hash() { [ -r "$1" ] && sha256sum "$1" | cut -d' ' -f1; }
say skep.current "$(readlink /opt/skep/current 2>/dev/null)"
# installed KIND NAME_IN_USE: verifies that one and the newest. A step that needs another verifies it.
installed() {
  { echo "$2"; ls -t "/opt/skep/$1s" 2>/dev/null | head -n 1; } | sort -u | while read -r name; do
    d=/opt/skep/$1s/$name
    [ -n "$name" ] && [ -d "$d" ] || continue
    if "is_intact_$1" "$d"; then say "skep.$1" "$name"; else say "skep.damaged" "$name"; fi
  done
}
current=$(readlink /opt/skep/current 2>/dev/null)
installed version "${current#versions/}"
installed runtime "${current#*-}"
# The version of the installed program, whether or not its daemon runs. Before 0.11.0, bootstrap wrote no `release`.
version_of() { SKEP_AOT=0 timeout 25 "$@" --version 2>/dev/null | sed -n 's/^skep version //p'; }
version_in() { # JAVA_HOME JAR
  version_of "$1/bin/java" -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    -XX:-UsePerfData -XX:+SuppressFatalErrorMessage -XX:-CreateCoredumpOnCrash -cp "$2" skep.Main
}
if [ -s /opt/skep/current/release ]; then say skep.program "$(cat /opt/skep/current/release)"
elif [ -e /opt/skep/current/skep.jar ]; then
  say skep.program "$(version_in /opt/skep/current/java /opt/skep/current/skep.jar)"
else # installed by hand or from a package
  program=
  for f in /usr/local/bin/skep /usr/bin/skep; do
    [ -z "$program" ] && grep -qs 'skep[.]Main' $f && program=$(version_of $f)
  done
  for f in /usr/local/lib/skep-java "$home"; do # a jar whose launcher is gone
    [ -z "$program" ] && [ -e /usr/local/lib/skep.jar ] && program=$(version_in "$f" /usr/local/lib/skep.jar)
  done
  if [ -n "$program" ] || [ -e /usr/local/lib/skep.jar ]; then say skep.program "$program"; fi
fi
say skep.launcher "$(hash /usr/local/bin/skep)"
say skep.supervisor "$(hash /opt/skep/supervise)"
say skep.unit "$(hash /etc/systemd/system/skep.service)"
say skep.netnsunit "$(hash /etc/systemd/system/skep-netns.service)"
say skep.needrestart "$(hash /etc/needrestart/conf.d/skep.conf)"
say skep.initscript "$(hash /etc/init.d/skep)"
if have docker; then # its contexts are in directories named by the hash of `skep`
  context=yes
  for u in root ${SUDO_USER:-}; do
    eval "home=~$u"
    [ -s "$home/.docker/contexts/meta/034bfc5a1c16d7fa094bd823438870cc22deb6f9b991838a69af16231bdc6b72/meta.json" ] || context=
  done
  say skep.context "$context"
elif have dockerd; then say skep.context yes; fi
if [ -d /run/systemd/system ]; then
  systemctl is-active --quiet skep.service 2>/dev/null && say skep.supervised yes
  systemctl is-enabled --quiet skep.service 2>/dev/null && say skep.enabled yes
elif [ -s /run/skep-supervisor.pid ] && grep -q supervise "/proc/$(cat /run/skep-supervisor.pid)/cmdline" 2>/dev/null; then
  say skep.supervised yes
fi
for f in $(grep -l 'skep[.]Main' /proc/[0-9]*/cmdline 2>/dev/null); do
  if tr '\0' ' ' <"$f" 2>/dev/null | grep -q 'skep[.]Main daemon'; then
    f=${f%/cmdline}
    say skep.daemon "${f#/proc/}"
    jar=$(tr '\0' '\n' <"$f/cmdline" 2>/dev/null | sed -n '/^-cp$/{n;p;q;}')
    say skep.jar "$(readlink -f "$jar" 2>/dev/null)"
    break
  fi
done
[ -S /run/skep/skep.sock ] && say skep.socket yes
[ -e /var/lib/skep/certificates ] && [ ! -e /var/lib/skep/unfinished ] && say skep.member yes
[ -e /var/lib/skep/bootstrap.jsonl ] && say skep.journal yes
say end yes
