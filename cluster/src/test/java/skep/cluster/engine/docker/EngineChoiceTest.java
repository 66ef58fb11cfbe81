package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which Docker Engine a daemon chooses. No test connects to an Engine.
final class EngineChoiceTest {
  private static final String DEFAULT = "unix:///var/run/docker.sock";

  @TempDir Path directory;

  @BeforeEach
  void createContext() throws IOException, NoSuchAlgorithmException {
    var id = MessageDigest.getInstance("SHA-256").digest("skep".getBytes(UTF_8));
    var meta = directory.resolve("contexts/meta").resolve(HexFormat.of().formatHex(id));
    Files.writeString(
        Files.createDirectories(meta).resolve("meta.json"),
        "{\"Name\":\"skep\",\"Endpoints\":{\"docker\":{\"Host\":\"unix://%s/skep.sock\"}}}"
            .formatted(directory));
  }

  private DefaultDockerClientConfig.Builder environment() {
    return new DefaultDockerClientConfig.Builder().withDockerConfig(directory.toString());
  }

  private static String host(DefaultDockerClientConfig.Builder environment) {
    return DockerEngine.withoutContext(environment).getDockerHost().toString();
  }

  @Test
  void the_current_context_is_ignored() throws IOException {
    Files.writeString(directory.resolve("config.json"), "{\"currentContext\":\"skep\"}");

    assertThat(environment().build().getDockerHost().getPath()).endsWith("skep.sock");
    assertThat(host(environment())).isEqualTo(DEFAULT);
  }

  @Test
  void the_variable_of_the_context_is_ignored_and_that_of_the_host_counts() {
    var named = "unix://" + directory.resolve("engine.sock");

    assertThat(host(environment().withDockerContext("skep"))).isEqualTo(DEFAULT);
    assertThat(host(environment().withDockerContext("skep").withDockerHost(named)))
        .isEqualTo(named);
  }
}
