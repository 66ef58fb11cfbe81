package skep.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SshOutputTest {
  /// What ssh prints, with `~` between lines | the cause | whether the server has only closed.
  private static final String CASES =
      """
      ** WARNING: weak~Welcome~u@h: Permission denied (publickey). | u@h: Permission denied (publickey). | false
      Welcome~Load key "k": invalid format~u@h: Permission denied (publickey). | Load key "k": invalid format; u@h: Permission denied (publickey). | false
      Welcome~subsystem request failed on channel 0 | subsystem request failed on channel 0 | false
      @@@~@ CHANGED @~@@@~Offending key~Host key for h has changed~Host key verification failed. | Offending key; Host key for h has changed; Host key verification failed. | false
      token expired~Connection closed by UNKNOWN port 65535 | token expired; Connection closed by UNKNOWN port 65535 | false
      Connection closed by 10.0.0.1 port 22 | Connection closed by 10.0.0.1 port 22 | true
      """;

  @Test
  void the_cause_is_kept_by_ssh_and_by_restic() {
    CASES
        .lines()
        .map(row -> row.split(" \\| ", -1))
        .forEach(row -> check(row[0], row[1], Boolean.parseBoolean(row[2])));
  }

  private static void check(String lines, String cause, boolean isClosed) {
    var stderr = lines.replace("~", "\r\n");
    var restic =
        "Fatal: unable to start the sftp session\n" + stderr.replaceAll(".+", "subprocess ssh: $0");

    assertThat(String.join("; ", SshOutput.causes(stderr))).isEqualTo(cause);
    assertThat(SshOutput.isOnlyClosed(stderr)).isEqualTo(isClosed);
    assertThat(SshOutput.ofRestic(restic))
        .containsExactly("ssh: " + cause, "Fatal: unable to start the sftp session");
  }
}
