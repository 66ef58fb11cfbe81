package skep.text;

import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// SHA-256, and digests as images write them: `sha256:` and 64 hexadecimal digits.
public final class Sha256 {
  private static final String PREFIX = "sha256:";
  private static final Pattern DIGEST = Pattern.compile(PREFIX + "[0-9a-f]{64}");

  private Sha256() {}

  public static MessageDigest hasher() {
    return Hashes.newSha256();
  }

  public static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(hasher().digest(bytes));
  }

  public static String digest(byte[] bytes) {
    return PREFIX + hex(bytes);
  }

  public static String digest(MessageDigest hasher) {
    return PREFIX + HexFormat.of().formatHex(hasher.digest());
  }

  public static boolean isDigest(String text) {
    return DIGEST.matcher(text).matches();
  }

  /// The digits of a digest.
  public static String digits(String digest) {
    return digest.substring(digest.indexOf(':') + 1);
  }
}
