# Connects to each of TARGETS (`address:port`), all at once, and says `address:port WORD` for each:
# ok, refused, unreachable or silent (no answer in 2 s). A negative port is a UDP port, whose listener
# sends packets back. `none`: this host has nothing to try with.
if command -v perl >/dev/null 2>&1 && perl -MIO::Socket::INET -e1 2>/dev/null; then
  perl -MSocket -MErrno -MFcntl -MIO::Poll=POLLOUT,POLLERR,POLLHUP -e '
    my (%open, %udp); my $poll = IO::Poll->new; my $end = time + 2.5;
    sub word { my $e = shift; $e == 0 ? "ok" : $e == Errno::ECONNREFUSED ? "refused" : "unreachable" }
    for my $t (@ARGV) {
      my ($a, $p) = split /:/, $t;
      if ($p < 0) {
        socket(my $s, PF_INET, SOCK_DGRAM, 0); connect($s, pack_sockaddr_in(-$p, inet_aton($a)));
        send $s, "skep", 0; $udp{$t} = $s; next;
      }
      socket(my $s, PF_INET, SOCK_STREAM, 0);
      fcntl($s, F_SETFL, fcntl($s, F_GETFL, 0) | O_NONBLOCK);
      if (connect($s, pack_sockaddr_in($p, inet_aton($a)))) { print "$t ok\n"; next }
      if ($! != Errno::EINPROGRESS) { print "$t ", word($! + 0), "\n"; next }
      $open{fileno $s} = [$t, $s]; $poll->mask($s => POLLOUT | POLLERR | POLLHUP);
    }
    while (%open && time < $end) {
      $poll->poll(0.5);
      for my $s ($poll->handles(POLLOUT | POLLERR | POLLHUP)) {
        my $t = delete $open{fileno $s}; $poll->remove($s);
        print $t->[0], " ", word(unpack "i", getsockopt($s, SOL_SOCKET, SO_ERROR)), "\n"; close $s;
      }
    }
    for (1 .. 4) {
      select undef, undef, undef, 0.2 if %udp;
      for my $t (keys %udp) {
        my $s = $udp{$t}; my $in = ""; vec($in, fileno $s, 1) = 1;
        if (select $in, undef, undef, 0) {
          print "$t ", defined recv($s, my $m, 64, 0) ? "ok" : word($! + 0), "\n"; delete $udp{$t};
        } else { send $s, "skep", 0 }
      }
    }
    print "$_ silent\n" for keys %udp;
    print $_->[0], " silent\n" for values %open;' $TARGETS
elif command -v python3 >/dev/null 2>&1; then
  python3 -c '
import errno, selectors, socket, sys, time
def word(e): return "ok" if e == 0 else "refused" if e == errno.ECONNREFUSED else "unreachable"
sel = selectors.DefaultSelector(); left = {}; udp = {}
for t in sys.argv[1:]:
    a, p = t.split(":")
    if int(p) < 0:
        udp[t] = s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(0.001); s.connect((a, -int(p))); s.send(b"skep"); continue
    s = socket.socket(); s.setblocking(False)
    e = s.connect_ex((a, int(p)))
    if e == errno.EINPROGRESS: left[s] = t; sel.register(s, selectors.EVENT_WRITE)
    else: print(t, word(e))
end = time.time() + 2.5
while left and time.time() < end:
    for key, _ in sel.select(0.5):
        s = key.fileobj; sel.unregister(s); print(left.pop(s), word(s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)))
for _ in range(4):
    if udp: time.sleep(0.2)
    for t, s in list(udp.items()):
        try: s.recv(64); print(t, "ok"); del udp[t]
        except socket.timeout:
            try: s.send(b"skep")
            except OSError: pass
        except OSError as e: print(t, word(e.errno)); del udp[t]
for t in list(left.values()) + list(udp): print(t, "silent")' $TARGETS
elif command -v bash >/dev/null 2>&1; then
  for t in $TARGETS; do
    case $t in *:-*) continue ;; esac
    (
      timeout 2 bash -c "exec 3<>/dev/tcp/${t%:*}/${t#*:}" 2>/dev/null
      case $? in 0) echo "$t ok" ;; 124) echo "$t silent" ;; *) echo "$t refused" ;; esac
    ) &
  done
  wait
elif busybox --list 2>/dev/null | grep -qx nc; then
  for t in $TARGETS; do
    case $t in *:-*) continue ;; esac
    (
      timeout -s KILL 2 busybox nc "${t%:*}" "${t#*:}" -e true
      case $? in 0) echo "$t ok" ;; 137) echo "$t silent" ;; *) echo "$t refused" ;; esac
    ) 2>/dev/null &
  done
  wait
else
  echo none
fi
