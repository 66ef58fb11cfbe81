package skep.ingress.tls;

import java.io.IOException;

/// A connection broke the rules of TLS, or a certificate cannot be used.
public final class TlsException extends IOException {
  private static final long serialVersionUID = 1;

  public TlsException(String reason) {
    super(reason);
  }

  public TlsException(String reason, Throwable cause) {
    super(reason, cause);
  }
}
