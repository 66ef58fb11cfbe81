package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.UserKey;

/// The keys and the fingerprint are from `ssh-keygen`.
class PublicKeysTest {
  private static final String ED =
      "AAAAC3NzaC1lZDI1NTE5AAAAIAZkDEffFmd3CfO8g6ZMQtZW5JeDKUvzseAZ9dMmQKmC";
  private static final String EC =
      "AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBNoVcFe2p4hj68ogWD7Rb/fKG0vR0cpGlPobh3AoVmyt0QsU7dV380t3eCq05UvfayAMJ69VsKM1qyNFb5UYARE=";
  private static final String SHORT_RSA =
      "AAAAB3NzaC1yc2EAAAADAQABAAAAgQCnmg7+MD3UUzZ0yYiyu54722W5k/z0m8Oy/9Ei3pkGAV/Lvs7NcCxGaQYoASAuME/9yxSEqtEHdZ33T6VBWC9+QEIfVT+2Bm+OayaxFsyT1cQlgudJXGhtV71wIQz2/aIp7+itpZKEEXStAILCR3dlWzYmhi41qayfoxrOJ0r+Cw==";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssh-ed25519 KEY",
        "ssh-ed25519 KEY ann@laptop and ssh-rsa more\r\n",
        "# mine\n\n  ssh-ed25519\tKEY  \n",
        "no-pty,command=\"echo \\\"ssh-rsa x\\\" y\" ssh-ed25519 KEY ann",
        "---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"a \\\r\nb\"\r\nKEY\r\n---- END SSH2 PUBLIC KEY ----"
      })
  void reads_the_usual_forms(String text) {
    var read = PublicKeys.read(text.replace("\nKEY", "\n" + ED).replaceFirst("(?<=9\\s)KEY", ED));

    assertThat(read.keys())
        .extracting(UserKey::fingerprint)
        .containsExactly("SHA256:68NgRzxkPMgtl/K9Ogn8Mc4BwWZtPeUaUo0dz/XsLTc");
    assertThat(read.hasOptions()).isEqualTo(text.startsWith("no-pty"));
  }

  @Test
  void reads_every_key_of_a_file() {
    assertThat(PublicKeys.read("ssh-ed25519 " + ED + " a\necdsa-sha2-nistp256 " + EC + " b").keys())
        .extracting(UserKey::comment)
        .containsExactly("a", "b");
  }

  @ParameterizedTest
  @CsvSource({
    "'', no key",
    "hush, line 1",
    "-----BEGIN OPENSSH PRIVATE KEY----- hush, private key",
    "PuTTY-User-Key-File-3: hush, private key",
    "ssh-ed25519 hush, damaged",
    "ssh-rsa " + ED + ", damaged",
    "ssh-ed25519 " + ED + "AAAA, damaged",
    "ssh-rsa " + SHORT_RSA + ", 2048 bits",
    "ssh-dss hush, unsupported",
    "ssh-ed25519-cert-v01@openssh.com hush, certificate",
    "cert-authority ssh-ed25519 " + ED + ", authority"
  })
  void says_what_is_wrong_without_quoting_it(String text, String reason) {
    assertThatThrownBy(() -> PublicKeys.read(text))
        .hasMessageContaining(reason)
        .hasMessageNotContaining("hush");
  }

  @Test
  void a_stored_key_cannot_add_a_line_to_authorized_keys() {
    var data = new UserKey("ssh-ed25519", ED + "\nssh-ed25519 " + ED, "", Optional.empty());
    var type = new UserKey("\nssh-ed25519", ED, "", Optional.empty());

    assertThatThrownBy(() -> PublicKeys.checked(data)).hasMessageContaining("damaged");
    assertThatThrownBy(() -> PublicKeys.checked(type)).hasMessageContaining("unsupported");
  }
}
