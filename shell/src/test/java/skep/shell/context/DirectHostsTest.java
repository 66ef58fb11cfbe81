package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectHostsTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({"User admin,192.0.2.1", "ProxyJump gate,''", "ProxyCommand false,''"})
  void a_host_behind_a_jump_host_or_proxy_is_left_out(String setting, String expected)
      throws IOException {
    var config =
        Files.writeString(home.resolve("config"), "Host m1\nHostName 192.0.2.1\n" + setting + "\n");
    var environment =
        Map.of("HOME", home.toString(), "SKEP_SSH_CONFIG", config.toString(), "PATH", "/usr/bin");

    assertThat(String.join(" ", DirectHosts.of("root@m1:22", environment))).isEqualTo(expected);
  }
}
