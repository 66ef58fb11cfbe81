package skep.ingress;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.List;

/// Recognises requests that a proxy may send to a second task if the first task closes without a
/// response. The first task may already have acted, so only HTTP's safe methods qualify, which
/// change nothing (RFC 9110, 9.2.1 and 9.2.2).
public final class Repeatable {
  private static final byte[] NOTHING = {};
  private static final List<byte[]> SAFE =
      List.of("GET ".getBytes(US_ASCII), "HEAD ".getBytes(US_ASCII));

  private Repeatable() {}

  /// Whether a connection that begins with `piece` requests something that may be sent twice.
  public static boolean beginsWith(byte[] piece) {
    return SAFE.stream().anyMatch(method -> isPrefix(method, piece));
  }

  /// No request.
  public static byte[] none() {
    return NOTHING;
  }

  private static boolean isPrefix(byte[] prefix, byte[] piece) {
    if (piece.length < prefix.length) {
      return false;
    }
    for (int i = 0; i < prefix.length; i++) {
      if (piece[i] != prefix[i]) {
        return false;
      }
    }
    return true;
  }
}
