package skep.protocol.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.generators.SCrypt;
import skep.text.Hashes;

/// Secret that seals a backup: a passphrase, or the content of a key file.
public sealed interface BackupSecret {
  /// Minimum length of a key file: as strong as the cipher.
  int MIN_KEY_FILE_BYTES = 32;

  /// @param text not empty
  static BackupSecret passphrase(char[] text) {
    ByteBuffer encoded = UTF_8.encode(CharBuffer.wrap(text));
    var bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    if (bytes.length == 0) {
      throw new IllegalArgumentException("an empty passphrase protects nothing");
    }
    return new Passphrase(new Hidden(bytes));
  }

  /// @throws IllegalArgumentException when there are too few bytes to be a key
  static BackupSecret keyFile(byte[] content) {
    if (content.length < MIN_KEY_FILE_BYTES) {
      throw new IllegalArgumentException(
          "a key file has at least %d bytes, this one has %d; make one with: head -c 32 /dev/urandom > FILE"
              .formatted(MIN_KEY_FILE_BYTES, content.length));
    }
    return new KeyFile(new Hidden(content.clone()));
  }

  /// For a backup in a restic repository, which stretches the password itself.
  static BackupSecret ofRepository(String password) {
    return keyFile(Hashes.sha256(password.strip().getBytes(UTF_8)));
  }

  /// Stretched by scrypt, so that each guess costs memory and time.
  record Passphrase(Hidden text) implements BackupSecret {}

  /// Used without scrypt: the file is long enough to resist guessing.
  record KeyFile(Hidden content) implements BackupSecret {}

  /// Bytes that no `toString` shows.
  final class Hidden {
    private final byte[] bytes;

    private Hidden(byte[] bytes) {
      this.bytes = bytes;
    }

    /// 256 bits derived from the passphrase.
    byte[] stretched(byte[] salt, Cost cost) {
      return SCrypt.generate(bytes, salt, 1 << cost.logN(), cost.r(), cost.p(), 32);
    }

    /// 256 bits derived from the file.
    byte[] mixed(byte[] salt) {
      try {
        var mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(salt, "HmacSHA256"));
        return mac.doFinal(bytes);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every JDK has HmacSHA256", e);
      }
    }
  }

  /// Cost of one guess: 128 * r * 2^logN bytes of memory, p times.
  record Cost(int logN, int r, int p) {
    /// 64 MiB and a fraction of a second.
    static final Cost DEFAULT = new Cost(16, 8, 1);

    /// Limits the memory that a foreign file can make this process use.
    boolean isBearable() {
      return logN >= 10 && logN <= 20 && r >= 1 && r <= 8 && p >= 1 && p <= 4;
    }
  }
}
