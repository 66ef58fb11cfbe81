#!/bin/sh
# Runs skep.jar. On a host, this file is /usr/local/bin/skep. It is the one place for the JVM's options.
#
#   1. Have a daemon run the command, if the command only reads.
#   2. Find Java.
#   3. Choose the JVM's options.
#   4. Start the JVM from an AOT cache, or make that cache in the background.
#
# It is POSIX sh for GNU, BusyBox or BSD tools. It starts as few processes as it can, because each
# costs a millisecond or two.
set -eu

jar=${SKEP_JAR:-/usr/local/lib/skep.jar}

# What `skep bootstrap` has installed brings its own Java.
if [ -z "${SKEP_JAR-}" ] && [ -r /opt/skep/current/skep.jar ]; then
  jar=/opt/skep/current/skep.jar
  if [ -x /opt/skep/current/java/bin/java ]; then JAVA_HOME=/opt/skep/current/java; fi
fi

# --- 1. Have a daemon run the command

# The build inserts ssh-bootstrap/src/main/perl/daemon-client.pl here. Without that client, a JVM runs
# every command.
daemon_client=''

# A daemon is warm, and has answered before a JVM would have started. It is this machine's daemon, or
# for a context a manager whose login is kept. A JVM runs the command if the daemon declines it, if
# there is no Perl, or with SKEP_WARM=0.
socket= context_file= context=${SKEP_CONTEXT-} host=${SKEP_HOST-} first=${1-}
if [ "$first" = --context ]; then context=${2-} host='' first=${3-}; fi
case $first in
certificate | changes | completion | config | events | image | info | ingress | job | logs | \
  maintenance | middleware | network | node | ps | registry | route | secret | service | stack | stats | \
  status | swarm | user | volume | why | __complete)
  used=${XDG_CONFIG_HOME:-${HOME-}/.config}/skep/context
  if [ -z "$context" ] && [ -s "$used" ]; then read -r context <"$used" || :; fi
  case $host:$context in
  unix://*) socket=${host#unix://} context= ;;
  : | :default) socket=/run/skep/skep.sock context= ;;
  :*/*) ;;
  :*)
    socket=${XDG_RUNTIME_DIR:-${HOME-}/.cache}/skep
    # A socket in another user's directory must not answer for the swarm.
    if [ -O "$socket" ] && [ "${SKEP_KEEP_CONNECTION-}" != 0 ]; then context_file=${used}s/$context.json; fi
    ;;
  esac
  ;;
esac
if { [ -S "$socket" ] || [ -f "$context_file" ]; } && [ "${SKEP_WARM:-1}" != 0 ] &&
  [ -n "$daemon_client" ] && command -v perl >/dev/null; then
  code=0
  # SSH forwards locales that a host may lack, and Perl would warn of them.
  PERL_BADLANG=0 PWD=$PWD perl -e "$daemon_client" "$socket" "$jar" "$context" "$context_file" "$@" || code=$?
  case $code in
  98) export SKEP_COMPLETION_MS=0 ;; # A Tab has used up its time.
  99) ;;                             # The daemon has declined, or is not there.
  *) exit "$code" ;;
  esac
fi

# --- 2. Find Java

# is_usable JAVA succeeds if JAVA is executable, and its `release` file names no version below 25.
# A wrapper has no such file, so it is asked. -fullversion starts no JVM.
is_usable() {
  [ -x "$1" ] || return 1
  if [ ! -r "${1%/bin/java}/release" ]; then
    case $("$1" -fullversion 2>&1 </dev/null) in
    *'version "'[1-9][!0-9]* | *'version "1'[0-9][!0-9]* | *'version "2'[0-4][!0-9]*) return 1 ;;
    *'Unable to locate a Java Runtime'*) return 1 ;; # This is the stub of macOS.
    esac
    return 0
  fi
  while IFS= read -r line; do
    case $line in JAVA_VERSION=\"[1-9][.\"]* | JAVA_VERSION=\"1[0-9][!0-9]* | JAVA_VERSION=\"2[0-4][!0-9]*) return 1 ;; esac
  done <"${1%/bin/java}/release" || :
}

# The packages, and `skep install`, put a runtime beside the jar.
for java in "${jar%/*}/skep-java/bin/java" "${JAVA_HOME:+$JAVA_HOME/bin/java}" ''; do
  if is_usable "$java"; then break; fi
done
if [ -z "$java" ]; then
  fetched=${XDG_CACHE_HOME:-${HOME-}/.cache}/skep/jdk/25/bin/java
  if [ ! -O "$fetched" ]; then fetched=; fi # root must not run another user's Java.
  for java in /usr/lib/jvm/*25*/bin/java /usr/lib64/jvm/*25*/bin/java /usr/java/*25*/bin/java \
    /opt/*25*/bin/java /Library/Java/JavaVirtualMachines/*25*/Contents/Home/bin/java \
    /opt/homebrew/opt/openjdk@25/bin/java /usr/local/opt/openjdk@25/bin/java "$fetched" ''; do
    if is_usable "$java"; then break; fi
  done
fi
if [ -z "$java" ] && ! { java=$(command -v java) && is_usable "$(readlink -f "$java" 2>/dev/null || echo "$java")"; }; then
  echo "error: skep needs Java 25, and found none: install it, or set JAVA_HOME to it" >&2
  exit 1
fi

# --- 3. Choose the JVM's options

# heap_limit sets `heap`, in MiB, to SKEP_HEAP. The default is a quarter of the host's or cgroup's
# memory, from 256 MiB to 2 GiB.
heap_limit() {
  if [ -n "${SKEP_HEAP-}" ]; then
    case $SKEP_HEAP in
    0* | *[!0-9]*? | ?????????*) heap=0 ;;
    ?*[mM]) heap=${SKEP_HEAP%?} ;;
    ?*[gG]) heap=$((${SKEP_HEAP%?} * 1024)) ;;
    *) heap=0 ;;
    esac
    if [ "$heap" -ge 256 ]; then return; fi
    # A typing error must not keep a node down.
    printf 'warning: SKEP_HEAP=%s is ignored: use a size of at least 256m, such as 512m or 2g\n' "$SKEP_HEAP" >&2
  fi
  heap=1024
  if [ -r /proc/meminfo ] && [ -r /proc/self/cgroup ]; then
    read -r _ kib _ </proc/meminfo
    while IFS=: read -r _ controllers group; do
      case $controllers in
      '') hierarchy=/sys/fs/cgroup limit=memory.max ;;
      memory) hierarchy=/sys/fs/cgroup/memory limit=memory.limit_in_bytes ;;
      *) continue ;;
      esac
      while :; do # The limit of any parent counts too.
        bytes=max
        if [ -r "$hierarchy$group/$limit" ]; then bytes=$(cat "$hierarchy$group/$limit"); fi
        if [ "$bytes" != max ] && [ $((bytes / 1024)) -lt "$kib" ]; then kib=$((bytes / 1024)); fi
        case $group in */*) group=${group%/*} ;; *) break ;; esac
      done
    done </proc/self/cgroup
    heap=$((kib / 4096))
  fi
  heap=$((heap < 256 ? 256 : heap > 2048 ? 2048 : heap))
}

# With these options, the heap stays near its live data, and shrinks when the process is idle.
small_g1="-XX:+UseG1GC -XX:G1HeapRegionSize=1m -XX:GCTimeRatio=4 -XX:MinHeapFreeRatio=10
  -XX:MaxHeapFreeRatio=30 -XX:G1PeriodicGCInterval=30000"

# C2 takes 10 to 500 ms for a method, so it gets only what is called 200,000 times. Only C2 uses the
# processor's AES instructions, so it gets the few small methods that lead to them at once.
fast_ciphers="-XX:CompileThresholdScaling=4 -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=6000
  -XX:Tier4CompileThreshold=150000 -XX:Tier4BackEdgeThreshold=400000 -XX:CompileCommand=quiet
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.GaloisCounterMode::implGCMCrypt*,0.002
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.GHASH::*,0.002
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.CounterMode::*,0.002"

# At a random address, the JVM would rewrite most of a class archive into private memory. The proxy
# keeps the random address, because its native code faces the internet.
in_place="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

options=
case ${1-} in
daemon)
  # One arena leaves the node's memory to its containers.
  export MALLOC_ARENA_MAX=1
  # skep 0.10.0 and earlier would downgrade this host, unless they find their lock taken.
  if [ "$jar" = /opt/skep/current/skep.jar ] && [ ! -L /run/skep-bootstrap.lock ] && [ -d /opt/skep/current/lock ]; then
    { rm -rf /run/skep-bootstrap.lock && ln -s /opt/skep/current/lock /run/skep-bootstrap.lock; } 2>/dev/null || :
  fi
  # The real path keeps naming this version after an upgrade has moved the link.
  if [ -f "$jar" ]; then jar=$(readlink -f "$jar"); fi
  heap_limit
  # Why G1 and both compilers: docs/design/capacity.md.
  options="
    $small_g1 -Xms16m -Xmx${heap}m -XX:MaxNewSize=$((heap < 512 ? 16 : 32))m -XX:MaxGCPauseMillis=100
    $fast_ciphers
    -XX:ReservedCodeCacheSize=64m -XX:+UseCompactObjectHeaders -Xss512k -XX:TrimNativeHeapInterval=10000
    -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash
    $in_place -XX:-AOTRecordTraining"
  ;;
__proxy)
  # Started by the daemon. It runs the same code for months, so C2 pays; it loads few classes, so an AOT
  # cache does not. The heap may take an eighth of the host's or cgroup's memory. SLF4J is told its
  # provider, because searching opens the jar again, which may be closed to the proxy's user. With the
  # default thresholds, compiling code that runs only at the start would take 40 % of the start's CPU.
  export MALLOC_ARENA_MAX=2
  proxy_heap=-XX:MaxRAMPercentage=12.5
  if expr "x${SKEP_PROXY_HEAP-}" : 'x[1-9][0-9]\{2,4\}[mM]$' \| "x${SKEP_PROXY_HEAP-}" : 'x[1-9][0-9]\{0,1\}[gG]$' >/dev/null; then
    proxy_heap=-Xmx$SKEP_PROXY_HEAP
  elif [ -n "${SKEP_PROXY_HEAP-}" ]; then
    printf 'warning: SKEP_PROXY_HEAP=%s is ignored: use a size of at least 100m, such as 512m or 2g\n' "$SKEP_PROXY_HEAP" >&2
  fi
  exec "$java" -XX:+UseSerialGC "$proxy_heap" -XX:ErgoHeapSizeLimit=2g -Xms16m -Xmn8m -Xss512k \
    -XX:+UseCompactObjectHeaders -XX:CICompilerCount=2 -XX:ReservedCodeCacheSize=48m -XX:-UsePerfData \
    -XX:CompileThresholdScaling=4 -XX:TrimNativeHeapInterval=10000 -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash \
    -XX:+ErrorFileToStderr -Dslf4j.provider=org.slf4j.jul.JULServiceProvider -Dslf4j.internal.verbosity=WARN \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
__resolver)
  # Started by the daemon, and idle while that runs: as small as possible. With compact headers it shares
  # the JDK's archive of classes with the proxy.
  export MALLOC_ARENA_MAX=1
  exec "$java" -XX:+UseSerialGC -Xms4m -Xmn1m -Xmx128m -Xss256k -XX:TieredStopAtLevel=1 $in_place \
    -XX:CompileThresholdScaling=20 -XX:ReservedCodeCacheSize=8m -XX:-UsePerfData -XX:+UseCompactObjectHeaders \
    -XX:MinHeapFreeRatio=10 -XX:TrimNativeHeapInterval=10000 -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash \
    -XX:+ErrorFileToStderr --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
__copier)
  # Started by the daemon while it copies volumes. The heap holds 16 bytes for each file, a few times.
  export MALLOC_ARENA_MAX=2
  exec "$java" -XX:+UseSerialGC -Xms16m -Xmn8m -Xmx512m -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
    -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash -XX:+ErrorFileToStderr \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
__relay)
  # Started by sshd for a login. It only copies bytes, and its heap is for those that are not yet read.
  export MALLOC_ARENA_MAX=1
  exec "$java" -XX:+UseSerialGC -Xms4m -Xmn2m -Xmx128m -Xss256k -XX:TieredStopAtLevel=1 $in_place \
    -XX:ReservedCodeCacheSize=8m -XX:-UsePerfData -XX:+UseCompactObjectHeaders -XX:+ExitOnOutOfMemoryError \
    -XX:-CreateCoredumpOnCrash -XX:+ErrorFileToStderr -XX:+DisplayVMOutputToStderr -Xlog:disable \
    -cp "$jar" skep.Main "$@"
  ;;
__keeper)
  # Started by a command, for its SSH login. It encrypts the bulk data of later commands.
  export MALLOC_ARENA_MAX=2
  exec "$java" -XX:+UseSerialGC -Xms16m -Xmn8m -Xmx512m $fast_ciphers -XX:-UsePerfData \
    -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash -XX:+ErrorFileToStderr \
    -XX:+DisplayVMOutputToStderr -Xlog:disable --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
demo)
  # The demo runs five daemons in one process, usually once and so without an AOT cache. Loading
  # 10,000 classes takes most of its start. So they are not verified, and cause no full collections.
  # Without its property, Jetty would start JMX to learn the size of a reference.
  exec "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m -XX:+ExitOnOutOfMemoryError \
    -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:MetaspaceSize=128m \
    -XX:-UsePerfData -Dorg.eclipse.jetty.util.referencesPerCacheLine=16 \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
esac

case ${1-} in
--context) verb="${3-} ${4-}" ;;
--context=*) verb="${2-} ${3-}" ;;
*) verb="${1-} ${2-}" ;;
esac

memory=
collector=-XX:+UseSerialGC
compiler=-XX:TieredStopAtLevel=1
case ${verb%% *} in
# It encrypts what it uploads, and only C2 does that fast.
bootstrap) compiler= ;;
# It must not fill the cache that it removes.
uninstall) SKEP_AOT=0 ;;
# They stay open all day, maybe with thousands of tasks. The heap has room for those, and shrinks
# after they have been read.
dash | top)
  # The dashboard reads its keys from standard input.
  if [ ! -t 0 ] && [ -t 1 ] && (: </dev/tty) 2>/dev/null; then exec </dev/tty; fi
  collector=$small_g1 memory="-Xss512k -Xms16m -XX:MaxNewSize=8m -XX:ReservedCodeCacheSize=24m"
  # With a busy log, G1 expands the heap to its limit, and collects old lines only when they fill a
  # share of it. The defaults would let them take gigabytes. 5,000 tasks need about 20 MB.
  memory="$memory -Xmx512m -XX:-G1UseAdaptiveIHOP"
  ;;
esac

# The JVM loads all of an AOT cache at each start. So `node ls`, which is typed most, has its own
# cache and starts a fifth faster. So do the shell, the dashboard and the daemon. All other commands
# share one. `training` names the training run that fills the cache.
case "${1--f} ${2-} ${3-}" in
"node ls " | "node ls -q") training=nodes ;;
--context* | --require-quorum* | --help* | "-h "* | "--version "* | "-v "*) training= ;;
-* | "repl "*) training=shell ;;
"daemon "*) training=daemon ;;
*) training= ;;
esac
case $verb in "dash "* | "top "*) training=dash ;; esac
# A command calls most methods too seldom for compiling to pay.
case $training:$compiler in
shell:* | dash:* | *:) ;;
*) compiler="$compiler -XX:CompileThresholdScaling=10" ;;
esac
# These carry bulk data, often over SSH.
case $verb in
"cp "* | "exec "* | "forward "* | "image push" | "run "* | "service exec" | "up "*) compiler=$fast_ciphers ;;
# It runs the scheduler thousands of times.
"rehearse "*) compiler='' memory=-Xmn64m ;;
esac

# Naming Linux's only selector provider spares the JVM a search. Native accessors spare it generating
# code for a constructor that is called once.
if [ -z "$options" ]; then
  options="$collector $compiler -XX:-UsePerfData -Djdk.reflect.useNativeAccessorOnly=true"
  if [ "$training" = dash ]; then options="$options -XX:+UseCompactObjectHeaders $in_place"; fi
  if [ -e /proc/self ]; then
    options="$options -Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.EPollSelectorProvider"
    # Without a locale, as under cron or in CI, the JVM could open only paths in ASCII.
    if [ -z "${LC_ALL-}${LC_CTYPE-}${LANG-}" ]; then export LC_CTYPE=C.UTF-8; fi
  fi
fi
set -- $options $memory --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"

# --- 4. Start the JVM from an AOT cache

# An AOT cache holds the classes that a training run has loaded and linked (JEP 483). JDK 25 does not
# notice that a jar has changed (JDK-8377932), so the cache's name identifies the jar and the JDK; a
# rename changes their times, too. Root's caches are where only root can write, and no user takes
# another's.
caches=${SKEP_CACHE:-}
if [ -z "$caches" ]; then
  caches=${HOME:-}/.cache/skep
  if [ -w /var/cache ]; then caches=/var/cache/skep; fi
fi
stamps=$(stat -L -c %i-%s-%Z "$jar" "$java" 2>/dev/null) ||
  stamps=$(stat -L -f %i-%z-%c "$jar" "$java" 2>/dev/null) || stamps=
key=
for stamp in $stamps; do key=$key$stamp-; done
cache=$caches/${key}skep$training.aot
# The JVM would also cache machine code for this CPU, and run it unchecked on one with fewer features,
# as after a server was resized or restored.
any_cpu="-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching"
if [ -z "$key" ] || [ "${SKEP_AOT:-1}" = 0 ]; then
  exec "$java" "$@"
elif [ -O "$cache" ] && [ -O "$caches" ]; then
  # The JVM ignores a cache that it finds invalid, and logs that on stdout unless logging is off. A crash
  # deletes the cache, which may be its cause.
  export SKEP_AOT_FILE="$cache"
  # shellcheck disable=SC2016 # the JVM's shell expands it
  exec "$java" -XX:AOTCache="$cache" $any_cpu -XX:OnError='rm -f "$SKEP_AOT_FILE"' -Xlog:disable "$@"
fi

# make_cache does a training run, which needs no daemon and changes nothing. It takes seconds, so it
# runs in the background, one at a time. After it has failed or was killed, the next one waits an hour.
make_cache() {
  [ -d "$caches" ] || mkdir -p -m 700 "$caches"
  [ -O "$caches" ] || return 0
  find "$caches" -maxdepth 1 -name '*.aot.tmp' -mmin +60 -exec rm -rf {} +
  find "$caches" -maxdepth 1 -name '*.aot' -atime +30 -exec rm -f {} +
  mkdir "$cache.tmp" || return 0
  # The daemon's unit outweighs the containers, whatever the nice value. A scope of its own does not.
  scope=
  if [ "$training" = daemon ] && grep -qs '/skep\.service$' /proc/self/cgroup; then
    scope="systemd-run --quiet --collect --scope --property=BindsTo=skep.service --property=CPUWeight=20"
    $scope true || scope=
  fi
  if $scope nice -n 19 "$java" -XX:AOTCacheOutput="$cache.tmp/aot" $any_cpu $options \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main __train $training &&
    [ -s "$cache.tmp/aot" ] && sync -d "$cache.tmp/aot"; then
    mv "$cache.tmp/aot" "$cache"
    rm -rf "$cache.tmp"
  fi
}

# A background job would keep the published ports open that systemd passes after an upgrade.
if [ -n "${LISTEN_FDS-}" ]; then exec "$java" "$@"; fi

# systemd ends a training run with its daemon, so none is running when the next daemon starts.
if [ "$training" = daemon ] && [ -n "${NOTIFY_SOCKET-}" ]; then rm -rf "$cache.tmp"; fi
if [ ! -e "$cache.tmp" ] || [ -n "$(find "$cache.tmp" -maxdepth 0 -mmin +60)" ]; then
  # The second subshell keeps the job from being a child of Java, which would never reap it.
  (
    (
      trap '' HUP INT
      # A node that has just started needs the CPU for its containers.
      if [ "$training" = daemon ]; then sleep 60; fi
      make_cache
    ) </dev/null >/dev/null 2>&1 &
  )
fi
exec "$java" "$@"
