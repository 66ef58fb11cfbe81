package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;

final class DryRunRightsTest {

  @ParameterizedTest
  @CsvSource({"shop-web:latest,true", "acme/shop:latest,true", "postgres:17@sha256:%s,false"})
  void only_a_dry_run_takes_an_image_that_may_be_unbuilt(String image, boolean isTaken) {
    var grants = new UserGrants(List.of("shop"), List.of(), List.of(), List.of(), List.of());
    var ci = new User("ci", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), grants);
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(
        ModelJson.read(
            Service.class,
            """
            {"ID":"s1","Spec":{"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},
             "TaskTemplate":{"ContainerSpec":{"Image":"%s"}}}}
            """
                .formatted(image.replace("%s", "a".repeat(64)))));
    var actions = draft.batch().actions();

    assertThat(AccessRules.check(ci, ClusterState.EMPTY, draft.state(), actions))
        .hasValueSatisfying(text -> assertThat(text).contains("no grant for image"));
    assertThat(
            AccessRules.checkBeforeBuild(ci, ClusterState.EMPTY, draft.state(), actions).isEmpty())
        .isEqualTo(isTaken);
  }
}
