package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.UpdateFile;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node.NodeRole;
import skep.model.StoredFile.Secret;

/// The leader's part in keeping the data that a command has set.
class RotationsTest extends DeployerFixture {
  private static final String OF_UP = "Labels={'skep.compose':'true'}";

  private static DeployStack up(String stack, String data) {
    var secrets = List.of(file(stack, stack + "_pw", data));
    var services = List.of(spec(stack + "_app", OF_UP));
    return SampleDeploys.of(stack, List.of(), secrets, List.of(), services, false);
  }

  private Secret secret(String stack) {
    return Lookup.find(world.state(), Secret.KIND, stack + "_pw");
  }

  private UpdateFile rotation(String stack, String data) {
    var old = secret(stack);
    return new UpdateFile(
        Secret.KIND, old.id(), old.version().index(), old.spec().withData(data), Optional.empty());
  }

  @Test
  void a_deployer_rotates_and_no_deployment_without_consent_undoes_that() {
    ask(DEPLOYER, up("shop", "YQ=="));
    ask(DEPLOYER, rotation("shop", "Yg=="));

    for (var data : List.of("YQ==", "Yw==", "Yg==", "YQ==")) {
      ask(DEPLOYER, up("shop", data));
      assertThat(secret("shop").spec().data()).isEqualTo("Yg==");
      assertThat(secret("shop").isSetByCommand()).isTrue();
    }
    ask(DEPLOYER, up("shop", "Yw=="));
    assertThat(secret("shop").spec().data()).isEqualTo("Yw==");
    assertThat(secret("shop").isSetByCommand()).isFalse();
  }

  @Test
  void a_deployer_learns_nothing_about_the_rotated_secret_of_another_project() {
    ask(ADMIN, up("wiki", "YQ=="));
    ask(ADMIN, rotation("wiki", "Yg=="));

    for (var guess : List.of("YQ==", "Yg==", "Yw==")) {
      var secrets = List.of(file("wiki", "wiki_pw", guess));
      refused(
          DEPLOYER,
          SampleDeploys.of("shop", List.of(), secrets, List.of(), List.of(), false),
          "wiki_pw");
    }
  }

  @Test
  void an_update_works_without_a_record_while_a_manager_has_the_previous_release() {
    // The fixture's services have already used this release's level.
    world = new World();
    var node = World.node("n1");
    world.put(
        StoredObjects.cluster(),
        node.withSpec(node.spec().withRole(NodeRole.MANAGER))
            .withDescription(node.description().withLevel(Feature.OLDEST_LEVEL)));
    ask(ADMIN, up("shop", "YQ=="));
    ask(ADMIN, rotation("shop", "Yg=="));

    assertThat(secret("shop").spec().data()).isEqualTo("Yg==");
    assertThat(secret("shop").rotation()).isEmpty();
  }
}
