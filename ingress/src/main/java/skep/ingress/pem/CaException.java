package skep.ingress.pem;

/// Invalid input to the CA: a token, request, certificate or file that is malformed, damaged or not
/// acceptable. Checked, because most input comes from unauthenticated peers and must never look
/// like a bug of skep. The message can be shown to users and contains no secret.
public final class CaException extends Exception {
  private static final long serialVersionUID = 1L;

  public CaException(String message) {
    super(message);
  }

  /// @param cause must not quote key material: parse errors of private keys are dropped, not
  ///   chained
  public CaException(String message, Throwable cause) {
    super(message, cause);
  }
}
