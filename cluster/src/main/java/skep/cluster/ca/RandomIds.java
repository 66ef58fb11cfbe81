package skep.cluster.ca;

import java.math.BigInteger;
import java.security.SecureRandom;
import java.util.function.Supplier;

/// Ids of nodes, services, tasks and clusters: 128 random bits as 25 base-36 digits, as in Swarm.
/// Safe to use from any thread.
public final class RandomIds implements Supplier<String> {
  static final int BYTES = 16;
  static final int WIDTH = 25;

  private final SecureRandom random;

  public RandomIds(SecureRandom random) {
    this.random = random;
  }

  @Override
  public String get() {
    var bytes = new byte[BYTES];
    random.nextBytes(bytes);
    return Base36.encode(bytes, WIDTH);
  }

  /// Lower-case base 36 of unsigned big-endian bytes, with a fixed width: the format of Swarm's ids
  /// and tokens.
  static final class Base36 {
    private static final int RADIX = 36;

    private Base36() {}

    /// @param width enough digits for all values of `bytes`; shorter numbers are padded with zeros
    static String encode(byte[] bytes, int width) {
      var digits = new BigInteger(1, bytes).toString(RADIX);
      return "0".repeat(width - digits.length()) + digits;
    }

    static BigInteger decode(String digits) {
      return new BigInteger(digits, RADIX);
    }
  }
}
