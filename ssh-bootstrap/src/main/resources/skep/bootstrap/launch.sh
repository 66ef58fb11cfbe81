#!/bin/sh
# Runs skep.jar, on a host as /usr/local/bin/skep. The one place for the JVM's options. POSIX sh with
# GNU, BusyBox or BSD tools; starts as few processes as it can, for each costs a millisecond or two.
set -eu

jar=${SKEP_JAR:-/usr/local/lib/skep.jar}

# What `skep bootstrap` has installed brings its own Java.
if [ -z "${SKEP_JAR-}" ] && [ -r /opt/skep/current/skep.jar ]; then
  jar=/opt/skep/current/skep.jar
  if [ -x /opt/skep/current/java/bin/java ]; then JAVA_HOME=/opt/skep/current/java; fi
fi

# What only reads, this machine's daemon runs: it is warm and answers before a JVM has begun. So does a
# manager of another swarm, whose login is kept (KeptConnection.java). It takes no line of
# another jar than its own, and tells by the status or the first frame what it does not run. That is run
# below, and so is everything where there is no Perl, or where SKEP_WARM=0.
socket= saved= context=${SKEP_CONTEXT-} host=${SKEP_HOST-} first=${1-}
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
    # nobody else answers for a swarm
    if [ -O "$socket" ] && [ "${SKEP_KEEP_CONNECTION-}" != 0 ]; then saved=${used}s/$context.json; fi
    ;;
  esac
  ;;
esac
if { [ -S "$socket" ] || [ -f "$saved" ]; } && [ "${SKEP_WARM:-1}" != 0 ] && command -v perl >/dev/null; then
  code=0
  # On Linux without modules, which take as long as all the rest. The BSDs and macOS have another
  # layout of socket addresses and another number for TIOCGWINSZ.
  PWD=$PWD perl -e '
    $SIG{PIPE} = "IGNORE"; $SIG{ALRM} = sub { exit 99 }; alarm 2; $| = 1;
    ($socket, $jar, $context, $saved) = splice @ARGV, 0, 4;
    $socket .= "/" . join("-", (stat $saved)[1, 9]) . ".sock" if $saved ne "";
    splice @ARGV, 0, 2 if $ARGV[0] eq "--context";
    $linux = $^O eq "linux";
    length($socket) < ($linux ? 108 : 104) or exit 99;
    $address = $linux ? pack("Sa108", 1, $socket) : eval { require Socket; Socket::pack_sockaddr_un($socket) };
    socket S, 1, 1, 0 and connect S, $address or exit 99;
    if ($context eq "") { @set = "program=" . join "-", (stat $jar)[1, 7, 9] }
    else { # another host has another file of the same content: the list of its entries has their checksums
      open F, "<", $jar and seek F, -22, 2 and read F, $end, 22 or exit 99;
      $length = unpack "x12V", $end;
      seek F, -22 - $length, 2 and read F, $entries, $length or exit 99;
      @set = ("program=zip-$length-" . unpack("%32N*", $entries), "context=$context");
    }
    if (-t STDOUT) {
      push @set, "terminal=1";
      ioctl STDOUT, $linux ? 0x5413 : 0x40087468, $size = "\0" x 8;
      @ENV{"LINES", "COLUMNS"} = unpack "SS", $size if $ENV{TERM} && "$ENV{COLUMNS}" !~ /^\d+$/;
    }
    # The project of this directory, for short names: "?" unless its name is plain to see.
    sub text { local $/; -f $_[0] && open(P, "<", $_[0]) ? <P> : "" }
    $steers = qr/COMPOSE_(PROJECT_NAME|FILE|ENV_FILES)/;
    $isHard = grep(/^$steers/, keys %ENV) || text(".env") =~ $steers;
    for ($up = ".", $dir = $ENV{PWD}; ; $up .= "/..", $dir =~ s{/[^/]*\z}{}) {
      @files = grep -e, map "$up/$_", qw(compose.yaml compose.yml docker-compose.yml docker-compose.yaml);
      last if @files or join(":", (stat $up)[0, 1]) eq join(":", (stat "$up/..")[0, 1]);
    }
    if (@files) {
      $yaml = join "\n", map text($_), @files,
        map { ("$up/$_.override.yaml", "$up/$_.override.yml") } "compose", "docker-compose";
      @names = $yaml =~ /^name: +([a-z][a-z0-9_-]*) *$/mg;
      $project = $names[0] // ($dir =~ m{/([a-z0-9][a-z0-9_-]*)\z} ? $1 : "?");
      $isHard ||= @files > 1 || @names > 1 || @names != (() = $yaml =~ /^["\x27]?name\b/mg) ||
        $yaml =~ /^<</m || $yaml !~ /^services:/m || text("$up/.env") =~ $steers;
      for ($dir = $ENV{PWD}; $dir =~ m{/}; $dir =~ s{/[^/]*\z}{}) { $isHard ||= -l $dir }
    }
    push @set, "project=" . ($isHard ? "?" : $project // "");
    push @set, map "$_=$ENV{$_}", grep defined $ENV{$_},
      qw(COLUMNS LINES TERM SKEP_PAGER PAGER NO_COLOR COLORFGBG LANG LC_ALL LC_CTYPE TZ);
    $line = join "", map "$_\0", @set, "", @ARGV;
    syswrite S, "POST /skep/line HTTP/1.0\r\nHost: skep\r\nContent-Length: " . length($line) . "\r\n\r\n$line";
    if ($saved ne "" && $ARGV[0] eq "__complete") { # a Tab does not wait for a slow line
      vec($ready, fileno S, 1) = 1;
      select $ready, undef, undef, ($ENV{SKEP_COMPLETION_MS} || 380) / 1000 or exit 98;
    }
    { local $/ = "\r\n\r\n"; <S> =~ /^HTTP\S+ 200 / or exit 99 }
    $SIG{ALRM} = sub { print STDERR "error: lost the skep daemon at $socket\n"; exit 7 };
    while (alarm 15, read(S, $head, 5) == 5) {
      ($kind, $length) = unpack "CN", $head;
      $length == 0 or read(S, $text, $length) == $length or last;
      alarm 0; # whoever reads may take his time
      exit ord $text if $kind == 3;
      exit 99 if $kind == 4;
      next if $length == 0 or $kind == 2 ? print STDERR $text : print $text;
      exit 0 if $! == 32; # nobody reads on
      print STDERR "error: cannot write to standard output: $!\n"; exit 1;
    }
    $SIG{ALRM}->()' "$socket" "$jar" "$context" "$saved" "$@" || code=$?
  case $code in
  98) export SKEP_COMPLETION_MS=0 ;;
  99) ;;
  *) exit "$code" ;;
  esac
fi

# is_usable JAVA: it is executable, and the `release` file of its home names no version below 25
is_usable() {
  [ -x "$1" ] || return 1
  [ -r "${1%/bin/java}/release" ] || return 0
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
  if [ ! -O "$fetched" ]; then fetched=; fi # root runs no other user's Java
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

# heap_limit: sets heap, in MiB, to SKEP_HEAP, else to a quarter of the host's or cgroup's memory,
# from 256 MiB to 2 GiB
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
      while :; do # the limit of any parent counts too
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

# G1 with a heap that stays near its live data, and shrinks when the process is idle
small_g1="-XX:+UseG1GC -XX:G1HeapRegionSize=1m -XX:GCTimeRatio=4 -XX:MinHeapFreeRatio=10
  -XX:MaxHeapFreeRatio=30 -XX:G1PeriodicGCInterval=30000"

# C2 takes 10 to 500 ms for a method, so it gets only what is called 200,000 times. Only C2 uses the
# processor's AES instructions, so it gets the few small methods that lead to them at once.
fast_ciphers="-XX:CompileThresholdScaling=4 -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=6000
  -XX:Tier4CompileThreshold=150000 -XX:Tier4BackEdgeThreshold=400000 -XX:CompileCommand=quiet
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.GaloisCounterMode::implGCMCrypt*,0.002
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.GHASH::*,0.002
  -XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.CounterMode::*,0.002"

# At a random address, the JVM would rewrite most of an archive of classes into private memory. Not for the
# proxy, whose native code faces the internet.
in_place="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

options=
case ${1-} in
daemon)
  # leaves the node's memory to its containers
  export MALLOC_ARENA_MAX=1
  # tells for good which version runs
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
  # provider, because searching opens the jar again, which may be closed to the proxy's user.
  export MALLOC_ARENA_MAX=2
  proxy_heap=-XX:MaxRAMPercentage=12.5
  if expr "x${SKEP_PROXY_HEAP-}" : 'x[1-9][0-9]\{2,4\}[mM]$' \| "x${SKEP_PROXY_HEAP-}" : 'x[1-9][0-9]\{0,1\}[gG]$' >/dev/null; then
    proxy_heap=-Xmx$SKEP_PROXY_HEAP
  elif [ -n "${SKEP_PROXY_HEAP-}" ]; then
    printf 'warning: SKEP_PROXY_HEAP=%s is ignored: use a size of at least 100m, such as 512m or 2g\n' "$SKEP_PROXY_HEAP" >&2
  fi
  exec "$java" -XX:+UseSerialGC "$proxy_heap" -XX:ErgoHeapSizeLimit=2g -Xms16m -Xmn8m -Xss512k \
    -XX:+UseCompactObjectHeaders -XX:CICompilerCount=2 -XX:ReservedCodeCacheSize=48m -XX:-UsePerfData \
    -XX:TrimNativeHeapInterval=10000 -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash \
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
  # five daemons in one process
  exec "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx512m -XX:+ExitOnOutOfMemoryError \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
  ;;
esac

memory=
collector=-XX:+UseSerialGC
compiler=-XX:TieredStopAtLevel=1
case ${1-} in
# encrypts what it uploads, which only the second compiler does fast
bootstrap) compiler= ;;
# must not fill the cache that it removes
uninstall) SKEP_AOT=0 ;;
# open all day, maybe with thousands of tasks in it: a heap that has room for them, and gives back what
# it needed to read them
dash | top)
  collector=$small_g1 memory="-Xss512k -Xms16m -XX:MaxNewSize=8m -XX:ReservedCodeCacheSize=24m"
  ;;
esac

# A command answers once, and a node waits for its daemon, so the start is all: what the JVM found out
# about the classes when it started before is kept in an archive (JEP 483). JDK 25 does not notice that
# a jar has changed (JDK-8377932), so the archive's name tells jar and JDK; a rename changes the times,
# too. Root's archives are where only root can put them, and nobody uses another's.
# All that is in an archive is loaded at each start. So the command that is typed most has one of its
# own, which starts a fifth faster, so have the shell and the dashboard, and all the rest share one.
case "${1--f} ${2-} ${3-}" in
"node ls " | "node ls -q") rehearsal=nodes ;;
--context* | --help* | "-h "* | "--version "* | "-v "*) rehearsal= ;;
-* | "repl "*) rehearsal=shell ;;
"dash "* | "top "*) rehearsal=dash ;;
"daemon "*) rehearsal=daemon ;;
*) rehearsal= ;;
esac
# Most of what a command calls it calls too seldom for compiling to pay.
case $rehearsal:$compiler in
shell:* | dash:* | *:) ;;
*) compiler="$compiler -XX:CompileThresholdScaling=10" ;;
esac
# These carry bulk data, often over SSH.
case ${1-} in
--context) verb="${3-} ${4-}" ;;
--context=*) verb="${2-} ${3-}" ;;
*) verb="${1-} ${2-}" ;;
esac
case $verb in
"cp "* | "exec "* | "forward "* | "image push" | "run "* | "service exec" | "up "*) compiler=$fast_ciphers ;;
# runs the scheduler thousands of times
"rehearse "*) compiler='' memory=-Xmn64m ;;
esac

# On Linux there is but one selector provider, which spares the JVM a search; a constructor that is
# called once need not be compiled for it.
if [ -z "$options" ]; then
  options="$collector $compiler -XX:-UsePerfData -Djdk.reflect.useNativeAccessorOnly=true"
  if [ "$rehearsal" = dash ]; then options="$options -XX:+UseCompactObjectHeaders"; fi
  if [ -e /proc/self ]; then
    options="$options -Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.EPollSelectorProvider"
    # Without a locale, as under cron or in CI, the JVM could open only paths in ASCII.
    if [ -z "${LC_ALL-}${LC_CTYPE-}${LANG-}" ]; then export LC_CTYPE=C.UTF-8; fi
  fi
fi
set -- $options $memory --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main "$@"
archives=${SKEP_CACHE:-}
if [ -z "$archives" ]; then
  archives=${HOME:-}/.cache/skep
  if [ -w /var/cache ]; then archives=/var/cache/skep; fi
fi
stamps=$(stat -L -c %i-%s-%Z "$jar" "$java" 2>/dev/null) ||
  stamps=$(stat -L -f %i-%z-%c "$jar" "$java" 2>/dev/null) || stamps=
key=
for stamp in $stamps; do key=$key$stamp-; done
archive=$archives/${key}skep$rehearsal.aot
# The JVM would also cache machine code for this CPU, and run it unchecked on one with fewer features,
# as after a server was resized or restored.
any_cpu="-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching"
if [ -z "$key" ] || [ "${SKEP_AOT:-1}" = 0 ]; then
  exec "$java" "$@"
elif [ -O "$archive" ] && [ -O "$archives" ]; then
  # The JVM ignores a cache that it finds invalid, and logs that on stdout unless logging is off. A crash
  # deletes the cache, which may be its cause.
  export SKEP_AOT_FILE="$archive"
  # shellcheck disable=SC2016 # the JVM's shell expands it
  exec "$java" -XX:AOTCache="$archive" $any_cpu -XX:OnError='rm -f "$SKEP_AOT_FILE"' -Xlog:disable "$@"
fi

# make_archive: learns from a rehearsal that needs no daemon and changes nothing. Takes seconds, so in
# the background, one at a time; after a failure, or when it was killed, not again for an hour.
make_archive() {
  [ -d "$archives" ] || mkdir -p -m 700 "$archives"
  [ -O "$archives" ] || return 0
  find "$archives" -maxdepth 1 -name '*.aot.tmp' -mmin +60 -exec rm -rf {} +
  find "$archives" -maxdepth 1 -name '*.aot' -atime +30 -exec rm -f {} +
  mkdir "$archive.tmp" || return 0
  # The daemon's unit outweighs the containers, whatever the nice value. A scope of its own does not.
  scope=
  if [ "$rehearsal" = daemon ] && grep -qs '/skep\.service$' /proc/self/cgroup; then
    scope="systemd-run --quiet --collect --scope --property=BindsTo=skep.service --property=CPUWeight=20"
    $scope true || scope=
  fi
  if $scope nice -n 19 "$java" -XX:AOTCacheOutput="$archive.tmp/aot" $any_cpu $options \
    --enable-native-access=ALL-UNNAMED -cp "$jar" skep.Main __train $rehearsal &&
    [ -s "$archive.tmp/aot" ] && sync -d "$archive.tmp/aot"; then
    mv "$archive.tmp/aot" "$archive"
    rm -rf "$archive.tmp"
  fi
}

# A background job would keep the published ports open that systemd passes after an upgrade.
if [ -n "${LISTEN_FDS-}" ]; then exec "$java" "$@"; fi

# systemd ends this work with the daemon, so nobody is at it when the next daemon starts
if [ "$rehearsal" = daemon ] && [ -n "${NOTIFY_SOCKET-}" ]; then rm -rf "$archive.tmp"; fi
if [ ! -e "$archive.tmp" ] || [ -n "$(find "$archive.tmp" -maxdepth 0 -mmin +60)" ]; then
  # not a child of Java, which would not notice its end
  (
    (
      trap '' HUP INT
      # a node that begins has its containers to look after
      if [ "$rehearsal" = daemon ]; then sleep 60; fi
      make_archive
    ) </dev/null >/dev/null 2>&1 &
  )
fi
exec "$java" "$@"
