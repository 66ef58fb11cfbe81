package skep.bootstrap.ssh;

import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;

/// Errors about host keys, the same for both clients.
final class KeyErrors {
  private KeyErrors() {}

  static HostException passwordWithheld(String fingerprint) {
    return unconfirmed("its key is new, and logging in takes a password: " + fingerprint);
  }

  static HostException unconfirmed(String text) {
    return new HostException(
        Reason.KEY_UNCONFIRMED,
        text,
        "look at the fingerprint, then say yes to it, or name it as hostKey in the inventory");
  }

  static HostException unknown(String shown) {
    return new HostException(
        Reason.KEY_UNKNOWN,
        "its key is not known: " + shown,
        "compare it with `ssh-keygen -lf` on the host, then name it as hostKey in the inventory");
  }

  static HostException changed(SshTarget target, String shown) {
    var pin = target.trust().pin();
    return new HostException(
        Reason.KEY_CHANGED,
        "its key is NOT the one that is %s: it shows %s%s"
            .formatted(
                pin.isEmpty() ? "stored" : "pinned",
                shown,
                pin.isEmpty() ? "" : ", pinned is " + pin),
        "someone may be intercepting the connection. If the host was reinstalled, delete its old keys from known_hosts: ssh-keygen -R %s"
            .formatted(target.port() == 22 ? target.keyName() : "'" + target.keyName() + "'"));
  }
}
