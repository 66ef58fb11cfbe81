# Listens on TCP ports and says nothing to who connects, until its standard output is gone or 30 s
# are over. A negative number is a UDP port, where packets are sent back. First says `port N ok|taken`, for port 0 also which one it got, and `ready`.
# Only a write shows that the output is gone. It writes often, so that the next probe of the host finds the ports free.
if command -v perl >/dev/null 2>&1 && perl -MIO::Socket::INET -e1 2>/dev/null; then
  exec perl -MIO::Socket::INET -MIO::Select -e '
    $| = 1; my @all; $SIG{PIPE} = "DEFAULT";
    for my $p (@ARGV) {
      my $s = IO::Socket::INET->new(LocalAddr => "0.0.0.0", LocalPort => abs $p,
        $p < 0 ? (Proto => "udp") : (Listen => 64, ReuseAddr => 1));
      print "port $p ", $s ? "ok " . $s->sockport : "taken", "\n"; push @all, $s if $s;
    }
    print "ready\n"; my $end = time + 30; my $set = IO::Select->new(@all);
    while (time < $end) {
      for my $s ($set->can_read(0.02)) {
        if ($s->socktype == SOCK_DGRAM) { my $from = recv $s, my $m, 64, 0; send $s, $m, 0, $from if $from; next }
        my $c = $s->accept; close $c if $c;
      }
      print "\n";
    }' $PORTS
elif command -v python3 >/dev/null 2>&1; then
  exec python3 -c '
import select, socket, sys, time
all = []
for p in sys.argv[1:]:
    p = int(p); s = socket.socket(type=socket.SOCK_DGRAM if p < 0 else socket.SOCK_STREAM)
    try:
        if p >= 0: s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(("0.0.0.0", abs(p)))
        if p >= 0: s.listen(64)
        all.append(s); print("port", p, "ok", s.getsockname()[1])
    except OSError:
        print("port", p, "taken")
print("ready", flush=True)
end = time.time() + 30
while time.time() < end:
    for s in select.select(all, [], [], 0.02)[0]:
        if s.type == socket.SOCK_DGRAM: s.sendto(*s.recvfrom(64))
        else: s.accept()[0].close()
    print(flush=True)' $PORTS
else
  echo none; echo ready
fi
