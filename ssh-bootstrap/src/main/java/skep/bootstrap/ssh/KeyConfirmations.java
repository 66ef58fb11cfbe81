package skep.bootstrap.ssh;

import java.util.HashSet;
import java.util.Set;

/// The fingerprints of new host keys that the operator was shown, and has confirmed. Thread-safe.
final class KeyConfirmations {
  private final Set<String> shown = new HashSet<>();
  private final Set<String> confirmed = new HashSet<>();

  synchronized void show(String fingerprint) {
    shown.add(fingerprint);
  }

  synchronized void confirmShown() {
    confirmed.addAll(shown);
  }

  synchronized boolean isConfirmed(String fingerprint) {
    return confirmed.contains(fingerprint);
  }

  /// Whether the operator has already answered, without having seen this key.
  synchronized boolean isLate(String fingerprint) {
    return !confirmed.isEmpty() && !confirmed.contains(fingerprint);
  }
}
