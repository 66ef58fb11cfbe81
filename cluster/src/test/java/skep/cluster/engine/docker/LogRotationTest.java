package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRotationTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          json-file | dockerd | /elsewhere | {} | true
          json-file | dockerd | /etc/docker/daemon.json | {"log-driver":"json-file","log-opts":{}} | true
          json-file | dockerd | /etc/docker/daemon.json | {"log-opts":{"max-size":"1g"}} | false
          json-file | dockerd | /etc/docker/daemon.json | {broken | false
          journald | dockerd | /elsewhere | {} | false
          json-file | dockerd --log-opt=max-size=1g | /elsewhere | {} | false
          json-file | dockerd --config-file=/snap/d.json | /snap/d.json | {"log-opts":{"max-size":"1g"}} | false
          json-file | dockerd --config-file /snap/d.json | /etc/docker/daemon.json | {"log-opts":{"max-size":"1g"}} | true
          """)
  void logs_rotate_unless_the_engine_has_settings(
      String driver, String commandLine, String file, String config, boolean rotates)
      throws IOException {
    write("/run/docker.pid", "7");
    write("/proc/7/cmdline", commandLine.replace(' ', '\0') + "\0");
    write(file, config);

    assertThat(LogRotation.of(root, driver).isPresent()).isEqualTo(rotates);
  }

  private void write(String file, String text) throws IOException {
    var path = Path.of(root.toString(), file);
    Files.createDirectories(path.getParent());
    Files.writeString(path, text);
  }
}
