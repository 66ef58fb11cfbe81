package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.engines.AESEngine;
import org.bouncycastle.crypto.generators.SCrypt;
import org.bouncycastle.crypto.macs.Poly1305;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;
import org.bouncycastle.util.Arrays;

/// Creates an empty restic repository with the weakest parameters of scrypt. `restic init` chooses
/// parameters that cost every later command half a second of CPU time, and has no option for
/// others.
public final class WeakRepository {
  private WeakRepository() {}

  public static void create(Path directory, String password) throws IOException {
    for (var part : List.of("data", "index", "keys", "locks", "snapshots")) {
      Files.createDirectories(directory.resolve(part));
    }
    var salt = new byte[64];
    // The key of the password serves as the master key, too. Its parts are AES, k and r.
    var key = SCrypt.generate(password.getBytes(UTF_8), salt, 2, 1, 1, 64);
    var master =
        "{'encrypt':'%s','mac':{'k':'%s','r':'%s'}}"
            .formatted(
                base64(part(key, 0, 32)), base64(part(key, 32, 48)), base64(part(key, 48, 64)));
    try {
      var file =
          json(
              "{'kdf':'scrypt','N':2,'r':1,'p':1,'salt':'%s','data':'%s'}"
                  .formatted(base64(salt), base64(seal(key, json(master)))));
      Files.write(directory.resolve("keys").resolve(sha256(file)), file);
      // restic's cache is named by the id.
      var config =
          "{'version':1,'id':'%s','chunker_polynomial':'3da3358b4dc173'}"
              .formatted(sha256(UUID.randomUUID().toString().getBytes(UTF_8)));
      Files.write(directory.resolve("config"), seal(key, json(config)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /// restic's format is the nonce, the text under AES-CTR, and its Poly1305-AES.
  private static byte[] seal(byte[] key, byte[] plain) throws GeneralSecurityException {
    var nonce = part(MessageDigest.getInstance("SHA-256").digest(plain), 0, 16);
    var aes = Cipher.getInstance("AES/CTR/NoPadding");
    aes.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, 0, 32, "AES"), new IvParameterSpec(nonce));
    var sealed = aes.doFinal(plain);
    var mac = new Poly1305(AESEngine.newInstance());
    var macKey = Arrays.concatenate(part(key, 48, 64), part(key, 32, 48));
    mac.init(new ParametersWithIV(new KeyParameter(macKey), nonce));
    mac.update(sealed, 0, sealed.length);
    var tag = new byte[16];
    mac.doFinal(tag, 0);
    return Arrays.concatenate(nonce, sealed, tag);
  }

  private static byte[] part(byte[] bytes, int from, int to) {
    return Arrays.copyOfRange(bytes, from, to);
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  private static String sha256(byte[] bytes) throws GeneralSecurityException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
  }
}
