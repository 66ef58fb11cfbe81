#!/bin/sh
# relay.sh SOCKET FINGERPRINT: the forced command of every user's key. Sends the daemon the
# fingerprint, then copies bytes both ways. Written by the daemon.
case ${SSH_ORIGINAL_COMMAND-} in
*dial-stdio) ;;
*__relay) # many connections on one channel, each of which begins with the fingerprint
  PATH=/usr/local/bin:/usr/bin:/bin exec skep __relay "$1" "$2"
  ;;
true) exit 0 ;;
*)
  echo "skep-access has no shell: use SKEP_HOST=ssh://skep-access@HOST, or DOCKER_HOST" >&2
  exit 1
  ;;
esac

if ! command -v perl >/dev/null; then
  # Slower. The shell ends itself, because it would wait for cat.
  { echo "$2"; exec cat; } 2>/dev/null | { docker -H "unix://$1" system dial-stdio; kill $$; }
  exit
fi

# sshd counts a session until its command ends, so the relay also ends when nobody reads its output.
# Perl warns of a locale that the client sent and the host lacks.
LC_ALL=C exec perl -e '
  ($path, $key) = @ARGV;
  socket S, 1, 1, 0 and connect S, pack "Sa108", 1, $path or die "no daemon at $path: $!\n";
  sub copy {
    while (sysread $_[0], $bytes, 65536) {
      for ($at = 0; $at < length $bytes; $at += $sent) { $sent = syswrite $_[1], $bytes, 65536, $at or return }
    }
  }
  $SIG{PIPE} = "IGNORE";
  syswrite S, "$key\n";
  $parent = $$;
  $child = fork // die "cannot fork: $!\n";
  if ($child) { copy \*S, \*STDOUT; kill "KILL", $child; exit }
  copy \*STDIN, \*S;
  shutdown S, 1;
  if (-p STDOUT) { vec($out, 1, 1) = 1; select $out, undef, undef, undef; kill "TERM", $parent }
' "$1" "$2"
