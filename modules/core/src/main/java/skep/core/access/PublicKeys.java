package skep.core.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.model.Limits;
import skep.model.UserKey;

/// Reads SSH public keys. Faults are {@link IllegalArgumentException}s that quote no input, which
/// may be a private key.
public final class PublicKeys {
  private static final int RSA_BITS_MIN = 2048;
  private static final int DATA_CHARS_MAX = 4_000;
  private static final int COMMENT_CHARS_MAX = 100;

  /// Options, type, data, comment. Options may have quoted spaces.
  private static final Pattern LINE =
      Pattern.compile(
          "(?:((?:[^\\s\"]++|\"(?:[^\"\\\\]++|\\\\.)*+\")++)\\s+)??"
              + "((?:ssh|ecdsa|sk)-\\S+)\\s+(\\S+)(?:\\s+(.*))?");

  private static final String RFC_4716 = "---- BEGIN SSH2 PUBLIC KEY ----";

  private PublicKeys() {}

  /// @param hasOptions whether a line began with options such as `from="..."`
  public record KeyList(List<UserKey> keys, boolean hasOptions) {}

  /// Reads a `.pub` file, an `authorized_keys` file, or the format that PuTTY exports.
  public static KeyList read(String text) {
    if (text.contains("PRIVATE KEY") || text.contains("PuTTY-User-Key-File")) {
      throw new IllegalArgumentException(
          "this is a private key; give its public key, the file that ends in .pub");
    }
    var lines = text.lines().map(String::strip).toList();
    if (lines.contains(RFC_4716)) {
      return new KeyList(List.of(exported(lines)), false);
    }
    var keys = new ArrayList<UserKey>();
    boolean hasOptions = false;
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).isEmpty() || lines.get(i).startsWith("#")) {
        continue;
      }
      var line = LINE.matcher(lines.get(i));
      if (!line.matches()) {
        throw new IllegalArgumentException(
            "line %d is not an SSH public key (expected: ssh-ed25519 AAAA...)".formatted(i + 1));
      }
      var options = Optional.ofNullable(line.group(1));
      if (options.filter(given -> given.contains("cert-authority")).isPresent()) {
        throw new IllegalArgumentException("the key of a certificate authority is not supported");
      }
      hasOptions |= options.isPresent();
      var comment = Optional.ofNullable(line.group(4)).orElse("");
      keys.add(checked(new UserKey(line.group(2), line.group(3), comment, Optional.empty())));
    }
    if (keys.isEmpty()) {
      throw new IllegalArgumentException("it has no key");
    }
    return new KeyList(List.copyOf(keys), hasOptions);
  }

  /// Headers have a colon, and go on in the next line after a backslash.
  private static UserKey exported(List<String> lines) {
    var joined = String.join("\n", lines).replace("\\\n", "");
    var data = joined.replaceAll("(?m)^(----.*|.*:.*)$", "").replace("\n", "");
    return checked(new UserKey(typeOf(fields(data)), data, "", Optional.empty()));
  }

  /// The key as it is stored. Its type and data are safe to write into `authorized_keys`.
  public static UserKey checked(UserKey key) {
    int count =
        switch (key.type()) {
          case "ssh-ed25519" -> 2;
          case "ssh-rsa",
              "ecdsa-sha2-nistp256",
              "ecdsa-sha2-nistp384",
              "ecdsa-sha2-nistp521",
              "sk-ssh-ed25519@openssh.com" ->
              3;
          case "sk-ecdsa-sha2-nistp256@openssh.com" -> 4;
          default ->
              throw new IllegalArgumentException(
                  key.type().contains("-cert-")
                      ? "this is a certificate; give the public key itself"
                      : "unsupported type of key (supported: Ed25519, ECDSA, RSA)");
        };
    var fields = fields(key.data());
    if (fields.size() != count || !typeOf(fields).equals(key.type())) {
      throw damaged();
    }
    if (key.type().equals("ssh-rsa")
        && new BigInteger(1, fields.getLast()).bitLength() < RSA_BITS_MIN) {
      throw new IllegalArgumentException(
          "an RSA key needs at least %d bits; make a new key with `ssh-keygen -t ed25519`"
              .formatted(RSA_BITS_MIN));
    }
    return new UserKey(
        key.type(),
        Base64.getEncoder().encodeToString(Base64.getDecoder().decode(key.data())),
        Limits.shortened(key.comment().replaceAll("\\p{Cc}", " ").strip(), COMMENT_CHARS_MAX),
        key.expiresAt());
  }

  private static String typeOf(List<byte[]> fields) {
    return fields.isEmpty() ? "" : new String(fields.getFirst(), ISO_8859_1);
  }

  /// SSH's encoding: each field follows its length.
  private static List<byte[]> fields(String data) {
    if (data.length() > DATA_CHARS_MAX) {
      throw damaged();
    }
    try {
      var rest = ByteBuffer.wrap(Base64.getDecoder().decode(data));
      var fields = new ArrayList<byte[]>();
      while (rest.hasRemaining()) {
        int length = rest.getInt();
        if (length <= 0 || length > rest.remaining()) {
          throw damaged();
        }
        fields.add(new byte[length]);
        rest.get(fields.getLast());
      }
      return fields;
    } catch (IllegalArgumentException | BufferUnderflowException _) {
      throw damaged();
    }
  }

  private static IllegalArgumentException damaged() {
    return new IllegalArgumentException("the key is incomplete or damaged; copy it again");
  }
}
