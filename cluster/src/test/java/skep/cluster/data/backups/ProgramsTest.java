package skep.cluster.data.backups;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.data.copier.CopierProgram.ProgramExit;

final class ProgramsTest {
  private static final String NOISE =
      """
      subprocess ssh: Warning: Permanently added 'box' (ED25519) to the list of known hosts.
      subprocess ssh: ** WARNING: connection is not using a post-quantum key exchange algorithm.
      subprocess ssh: ** This session may be vulnerable to "store now, decrypt later" attacks.
      subprocess ssh: ** The server may need to be upgraded. See https://openssh.com/pq.html
      subprocess ssh: Authorized use only.
      subprocess ssh:
      subprocess ssh: All activity is logged.
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          subprocess ssh: u@box: Permission denied (publickey).~Fatal: unable to start the sftp session | ssh: u@box: Permission denied (publickey).; unable to start the sftp session
          Fatal: create repository at sftp:u@box:/x failed: permission denied | create repository at sftp:u@box:/x failed: permission denied
          Fatal: wrong password or no key found | wrong password or no key found
          """)
  void the_cause_of_an_sftp_error_is_found_behind_the_noise_of_ssh(String lines, String reason) {
    assertThat(Programs.reason(new ProgramExit(1, NOISE + lines.replace('~', '\n'))))
        .isEqualTo(reason);
  }
}
