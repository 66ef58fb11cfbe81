package skep.ingress.boring;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.internal.tcnative.SessionTicketKey;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.stream.LongStream;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/// Keys of TLS session tickets, derived from a certificate's private key and the time. So all nodes
/// that serve the certificate have the same keys, without a message or a file, and a client resumes
/// its session at any of them.
///
/// For TLS 1.3 only. There each resumed session has fresh keys, so a private key that is stolen
/// later does not reveal what was sent before. With TLS 1.2 it would.
///
/// Random keys in the managers' log would do too, but every version would have to know them before
/// the first is written.
final class TicketKeys {
  /// How long new tickets are sealed by the same key. Each is accepted for another period.
  static final Duration PERIOD = Duration.ofHours(12);

  private static final int NAME_BYTES = 16;
  private static final int KEY_BYTES = 16;

  private final byte[] secret;

  TicketKeys(String privateKeyPem) {
    secret = privateKeyPem.getBytes(US_ASCII);
  }

  static long period(Instant now) {
    return Math.floorDiv(now.getEpochSecond(), PERIOD.toSeconds());
  }

  /// The key for new tickets, and those of the periods before and after: clocks of nodes differ.
  SessionTicketKey[] around(long period) {
    return LongStream.of(period, period - 1, period + 1)
        .mapToObj(this::of)
        .toArray(SessionTicketKey[]::new);
  }

  private SessionTicketKey of(long period) {
    try {
      var parameters =
          HKDFParameterSpec.ofExtract()
              .addIKM(secret)
              .thenExpand(
                  ("skep session tickets " + period).getBytes(US_ASCII),
                  NAME_BYTES + 2 * KEY_BYTES);
      var bytes = KDF.getInstance("HKDF-SHA256").deriveData(parameters);
      return new SessionTicketKey(
          Arrays.copyOf(bytes, NAME_BYTES),
          Arrays.copyOfRange(bytes, NAME_BYTES, NAME_BYTES + KEY_BYTES),
          Arrays.copyOfRange(bytes, NAME_BYTES + KEY_BYTES, bytes.length));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HKDF-SHA256", e);
    }
  }
}
