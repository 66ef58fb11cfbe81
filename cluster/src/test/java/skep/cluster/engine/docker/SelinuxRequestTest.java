package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.dockerjava.api.command.CreateContainerResponse;
import com.github.dockerjava.api.model.AuthConfig;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.core.command.CreateContainerCmdImpl;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.EngineContract;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.NodeDescription;

/// What an Engine is asked to relabel. No request is sent.
class SelinuxRequestTest {
  private static HostConfig request(boolean hasSelinux, String source, String option) {
    var json =
        """
        {"Labels": {"skep.selinux./data": "%s"},
         "Secrets": [{"SecretID": "s", "SecretName": "key", "File": {"Name": "key"}}],
         "Mounts": [
          {"Type": "bind", "Source": "%s", "Target": "/data"},
          {"Type": "bind", "Source": "/etc", "Target": "/plain"},
          {"Type": "bind", "Source": "/tmp/0", "Target": "/run/secrets/key", "ReadOnly": true}]}
        """
            .formatted(option, source);
    var task = EngineContract.task("t1", ModelJson.read(ContainerSpec.class, json));
    var command =
        new CreateContainerCmdImpl(_ -> new CreateContainerResponse(), new AuthConfig(), "image");
    return Objects.requireNonNull(
        new ContainerRequest(task, "swarm", NodeDescription.UNKNOWN, hasSelinux, List.of())
            .fill(command)
            .getHostConfig());
  }

  @Test
  void secrets_and_mounts_that_ask_for_it_are_relabelled() {
    for (var option : List.of("z", "Z")) {
      var request = request(true, "/var", option);

      assertThat(request.getBinds())
          .extracting(Object::toString)
          .containsExactly("/var:/data:rw," + option, "/tmp/0:/run/secrets/key:ro,Z");
      assertThat(request.getMounts()).hasSize(1);
    }
  }

  @Test
  void nothing_is_relabelled_without_selinux() {
    assertThat(request(false, "/var", "Z").getBinds()).isEmpty();
  }

  @Test
  void a_missing_source_and_an_unknown_option_are_refused() {
    assertThatThrownBy(() -> request(true, "/nonexistent/db", "Z"))
        .hasMessage("bind source path does not exist: /nonexistent/db");
    assertThatThrownBy(() -> request(true, "/var", "yes")).hasMessageContaining("must be z or Z");
  }
}
