package skep.cluster.acme;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// A CA refused a request.
final class AcmeException extends IOException {
  private static final long serialVersionUID = 1;

  private static final String PREFIX = "urn:ietf:params:acme:error:";

  private final String type;
  private final transient Optional<Duration> retryAfter;

  /// @param type of the problem, such as `rateLimited`
  /// @param detail in the CA's words
  /// @param retryAfter how long to wait before the next request; empty if the CA does not say
  AcmeException(String type, String detail, Optional<Duration> retryAfter) {
    super(detail);
    this.type = type.startsWith(PREFIX) ? type.substring(PREFIX.length()) : type;
    this.retryAfter = retryAfter;
  }

  boolean is(String other) {
    return type.equals(other);
  }

  Optional<Duration> retryAfter() {
    return retryAfter;
  }
}
