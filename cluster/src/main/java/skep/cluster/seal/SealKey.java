package skep.cluster.seal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// A 256-bit key for AES-GCM. Sealed data opens only with the same key, unchanged, and in the same
/// context. Format: nonce (12 bytes, random), ciphertext, tag (16). `toString` prints `***`.
/// Thread-safe.
public final class SealKey implements DataKeys {
  public static final int BYTES = 32;

  /// Length that sealing adds.
  public static final int OVERHEAD_BYTES = 28;

  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final String CIPHER = "AES/GCM/NoPadding";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final SecretKey key;

  private SealKey(SecretKey key) {
    this.key = key;
  }

  /// @param bytes 32, secret
  public static SealKey of(byte[] bytes) {
    if (bytes.length != BYTES) {
      throw new IllegalArgumentException("a key of " + bytes.length + " bytes, not " + BYTES);
    }
    return new SealKey(new SecretKeySpec(bytes, "AES"));
  }

  public static SealKey random() {
    var bytes = new byte[BYTES];
    RANDOM.nextBytes(bytes);
    return of(bytes);
  }

  /// Derives a key for one file or purpose, so that nonces need to be unique only there.
  ///
  /// @param salt need not be secret
  public SealKey derived(byte[] salt, String purpose) {
    return of(derivedBytes(salt, purpose, BYTES));
  }

  /// Bytes that only a holder of this key can compute, and that reveal nothing about it
  /// (HKDF-SHA256).
  public byte[] derivedBytes(byte[] salt, String purpose, int count) {
    try {
      var parameters =
          HKDFParameterSpec.ofExtract()
              .addIKM(key)
              .addSalt(salt)
              .thenExpand(purpose.getBytes(US_ASCII), count);
      return KDF.getInstance("HKDF-SHA256").deriveData(parameters);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK 25 has HKDF-SHA256", e);
    }
  }

  /// @param context not stored and not secret; the same value is needed to open the data
  public byte[] seal(byte[] plain, byte[] context) {
    var nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    try {
      var cipher = Cipher.getInstance(CIPHER);
      cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
      cipher.updateAAD(context);
      var sealed = ByteBuffer.allocate(plain.length + OVERHEAD_BYTES).put(nonce);
      cipher.doFinal(ByteBuffer.wrap(plain), sealed);
      return sealed.array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + CIPHER, e);
    }
  }

  /// @throws SealException when it was not sealed with this key for this context
  public byte[] open(byte[] sealed, byte[] context) throws SealException {
    if (sealed.length < OVERHEAD_BYTES) {
      throw new SealException("too short to have been sealed");
    }
    try {
      var cipher = Cipher.getInstance(CIPHER);
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, sealed, 0, NONCE_BYTES));
      cipher.updateAAD(context);
      return cipher.doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES);
    } catch (AEADBadTagException _) {
      throw new SealException("sealed with another key, or changed since");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + CIPHER, e);
    }
  }

  /// A key that never changes.
  @Override
  public List<SealKey> all() {
    return List.of(this);
  }

  /// The raw key, to be stored sealed with another key.
  byte[] bytes() {
    return key.getEncoded();
  }

  @Override
  public String toString() {
    return "SealKey[***]";
  }

  /// Sealed data does not open: the key is wrong, or the data or its position was changed. AES-GCM
  /// cannot tell which.
  public static final class SealException extends IOException {
    private static final long serialVersionUID = 1L;

    SealException(String message) {
      super(message);
    }
  }
}
