package skep.ingress.proxy;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import skep.ingress.libc.NativeCalls;

/// Turns a process of root into one of an unprivileged user; see capabilities(7).
final class Privileges {
  /// User and group. Debian and systemd assign this id to nobody, so it needs no account and owns
  /// no files.
  private static final int ID = 65530;

  private static final int CAP_NET_BIND_SERVICE = 1 << 10;

  /// For IP_TRANSPARENT, which `client-address=keep` needs.
  private static final int CAP_NET_RAW = 1 << 13;

  private static final int CAPABILITY_VERSION_3 = 0x20080522;
  private static final int PR_SET_KEEPCAPS = 8;
  private static final int PR_SET_NO_NEW_PRIVS = 38;

  private Privileges() {}

  /// The C library changes the user of all threads, which clears their capabilities. Only the
  /// calling thread, and those that it starts later, keep the two for ports. Does nothing for
  /// another user than root.
  static void drop() throws IOException {
    try (var libc = new NativeCalls()) {
      if (libc.call(NativeCalls.function("geteuid"), 0) != 0) {
        return;
      }
      call(libc, "prctl", PR_SET_NO_NEW_PRIVS, 1);
      call(libc, "prctl", PR_SET_KEEPCAPS, 1);
      call(libc, "setgroups", 0, 0);
      call(libc, "setgid", ID, 0);
      call(libc, "setuid", ID, 0);
      var header = libc.arena().allocateFrom(JAVA_INT, CAPABILITY_VERSION_3, 0);
      // effective, permitted, inheritable; then the same for capabilities from 32 on
      var sets = libc.arena().allocate(JAVA_INT, 6);
      call(libc, "capget", header.address(), sets.address());
      int kept = sets.getAtIndex(JAVA_INT, 1) & (CAP_NET_BIND_SERVICE | CAP_NET_RAW);
      sets.fill((byte) 0);
      sets.setAtIndex(JAVA_INT, 0, kept);
      sets.setAtIndex(JAVA_INT, 1, kept);
      call(libc, "capset", header.address(), sets.address());
    }
  }

  private static void call(NativeCalls libc, String function, long a, long b) throws IOException {
    int result = libc.call(NativeCalls.function(function), a, b);
    if (result < 0) {
      throw new IOException(
          "the proxy cannot become user %d: %s failed with error %d; it needs CAP_SETUID and CAP_SETGID"
              .formatted(ID, function, -result));
    }
  }
}
