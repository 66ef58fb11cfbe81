package skep.core.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.PullOptions;
import skep.model.RegistryLogin;
import skep.model.TaskSpec;

class RegistryLoginsTest {
  private static RegistryLogin login(String registry) {
    return new RegistryLogin(registry, ClusterObject.Version.NONE, Instant.EPOCH, "me", "hush");
  }

  @ParameterizedTest
  @CsvSource({
    "nginx, docker.io",
    "index.docker.io/me/app:1, docker.io",
    "Registry.test:5000/app, registry.test:5000",
    "registry.test/app, ''",
    "docker.io.test/app, ''"
  })
  void an_image_gets_only_the_login_of_its_registry(String image, String registry) {
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(login("docker.io"));
    draft.put(login("registry.test:5000"));

    assertThat(RegistryLogins.of(draft.state(), image).map(RegistryLogin::id).orElse(""))
        .isEqualTo(registry);
  }

  @Test
  void a_login_in_the_spec_comes_first_unless_it_is_empty() {
    var stored = login("docker.io").registryAuth();
    var own = login("other.test").registryAuth();

    assertThat(RegistryLogins.inOrder(RegistryLogins.withLogin(spec(own), stored).containerSpec()))
        .containsExactly(own, stored);
    assertThat(RegistryLogins.withLogin(spec("e30="), stored)).isEqualTo(spec(stored));
  }

  private static TaskSpec spec(String auth) {
    return TaskSpec.of(
        ContainerSpec.ofImage("app").withPullOptions(Optional.of(new PullOptions(auth))));
  }
}
