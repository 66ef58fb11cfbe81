package skep.shell.user;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.Base64;
import skep.core.access.PublicKeys;

/// Public keys for which nobody has a private one.
public final class SampleKeys {
  private SampleKeys() {}

  public static String line(int number) {
    var key = ByteBuffer.allocate(51).putInt(11).put("ssh-ed25519".getBytes(US_ASCII));
    key.putInt(32).putInt(number);
    return "ssh-ed25519 %s key%d\n"
        .formatted(Base64.getEncoder().encodeToString(key.array()), number);
  }

  public static String fingerprint(int number) {
    return PublicKeys.read(line(number)).keys().getFirst().fingerprint();
  }
}
