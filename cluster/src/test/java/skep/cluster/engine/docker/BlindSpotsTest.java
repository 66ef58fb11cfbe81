package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;

class BlindSpotsTest {
  private static final String CONTAINER =
      """
      {"HostConfig": {"Tmpfs": {"/var/run": "", "/tmp/": "size=1m"}},
       "Mounts": [{"Type": "tmpfs", "Destination": "/app/cache"},
                  {"Type": "volume", "Destination": "/app"},
                  {"Type": "volume", "Destination": "/var/run/data"},
                  {"Type": "bind", "Destination": "/sys"},
                  {"Type": "bind", "Destination": "/run/secrets/key"}]}\
      """;
  private static final Map<String, String> LINKS =
      Map.of("/var/run", "/run", "/scratch", "/tmp", "/top", "/");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          stat  | /tmp             | /tmp
          stat  | /tmp/f           | /tmp
          stat  | /tmpfiles/f      |
          stat  | /dev/shm/f       | /dev
          stat  | /proc/1/environ  | /proc
          stat  | /sys/kernel      |
          stat  | /run/pid         | /run
          stat  | /var/run/pid     | /run
          stat  | /scratch         |
          stat  | /scratch/f       | /tmp
          stat  | /scratch/.       | /tmp
          stat  | /top/tmp/f       | /tmp
          stat  | /etc/../tmp/f    | /tmp
          stat  | /run/secrets/key |
          stat  | /run/data/f      |
          stat  | /app             |
          stat  | /app/cache/f     | /app/cache
          stat  | /                |
          read  | /app             | /app/cache
          read  | /app/lib         |
          read  | /var             |
          write | app/cache/       |
          write | app/cache/f      | /app/cache
          write | ./tmp/f          | /tmp
          write | app/f            |
          """)
  void only_what_the_engine_reaches_is_copied(String call, String path, String spot)
      throws IOException {
    var spots =
        new BlindSpots(
            ModelJson.read(BlindSpots.Inspected.class, CONTAINER),
            link -> LINKS.getOrDefault(link, ""));
    var refused = "";
    try {
      switch (call) {
        case "stat" -> spots.requireVisible(path);
        case "read" -> spots.requireWhole(path);
        default -> spots.requireEntry(spots.resolved("/"), path, path.endsWith("/"));
      }
    } catch (IOException e) {
      refused = String.valueOf(e.getMessage()).replaceFirst(" is in the task's memory.*", "");
    }

    assertThat(refused).isEqualTo(spot == null ? "" : spot);
  }
}
