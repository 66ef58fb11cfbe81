package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.access.AccessRules;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.StartMaintenance;
import skep.core.store.Draft;
import skep.model.ClusterObject;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.Network;
import skep.model.Task;

/// Single writes of a deployer that differ only a little from allowed ones. An empty refusal in a
/// table means that the write is allowed.
class WriteRightsTest extends DeployerFixture {
  private Optional<String> refusalOf(ClusterObject written) {
    var draft = new Draft(world.state());
    draft.put(written);
    return AccessRules.check(CI, world.state(), draft.state(), draft.batch().actions());
  }

  private static void assertRefusal(Optional<String> actual, String expected) {
    if (expected.isEmpty()) {
      assertThat(actual).isEmpty();
    } else {
      assertThat(actual).get().asString().contains(expected);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          false | Labels={'skep.compose.source':'new'}       | ""
          false | Labels={'team':'new'}                      | change it
          false | T.ForceUpdate=1                            | change it
          true  | T.ForceUpdate=1                            | ""
          true  | T.ForceUpdate=1 && C.Image='app:2'         | change it
          true  | T.ForceUpdate=1 && Mode={'Global':{}}      | change it
          """)
  void a_privileged_service_takes_only_notes_and_the_restarts_of_its_dependencies(
      boolean restartsWithOthers, String change, String refusal) {
    var labels =
        restartsWithOthers ? "Labels={'skep.compose.restart-with':'shop_db'}" : "Labels={}";
    world.service(spec("shop_agent", PRIVILEGED, labels));
    var next = spec("shop_agent", String.join(" && ", PRIVILEGED, labels, change).split(" && "));

    assertRefusal(refusalOf(service("shop_agent").withSpec(next)), refusal);
  }

  @Test
  void an_object_stays_in_its_stack_although_the_other_one_is_granted_too() {
    ask(DEPLOYER, deploy(spec("shop_web")));
    var moved = spec("shop-pr-1_web").withName("shop_web");

    assertRefusal(refusalOf(service("shop_web").withSpec(moved)), "the stack of service shop_web");
  }

  @Test
  void a_task_without_a_service_is_only_for_administrators() {
    world.settle();
    var task = world.state().all(Task.KIND).values().iterator().next();
    ask(ADMIN, down("blog"));

    assertRefusal(refusalOf(task.withSlot(7)), "only an administrator may change task");
  }

  @Test
  void a_network_has_no_options_but_encryption_and_its_mtu() {
    var driver = ",'DriverConfiguration':{'Name':'overlay','Options':{%s}}";
    var harmless = "'encrypted':'','com.docker.network.driver.mtu':'1400'";
    ask(DEPLOYER, new CreateNetwork(network("shop", "shop_a", driver.formatted(harmless))));
    var stored = Lookup.find(world.state(), Network.KIND, "shop_a");
    var other = network("shop", "shop_b", driver.formatted("'parent':'eth0'"));

    assertRefusal(refusalOf(stored.withId("new").withSpec(other)), "option parent");
  }

  /// A privileged service mounts `shop_state`.
  @ParameterizedTest
  @CsvSource({
    "shop_data,  skep.compose.project,       shop,   ''",
    "shop_data,  skep.compose.project,       blog,   label skep.compose.project",
    "shop_data,  com.docker.stack.namespace, blog,   label com.docker.stack.namespace",
    "shop_data,  skep.compose.kept-as,       shop_a, ''",
    "shop_state, skep.compose.project,       shop,   ''",
    "shop_state, team,                       a,      which service shop_agent mounts"
  })
  void labels_neither_give_a_volume_away_nor_change_that_of_a_privileged_service(
      String volume, String label, String value, String refusal) {
    ask(DEPLOYER, deploy(spec("shop_web", mount("'Source':'shop_data'"))));
    ask(DEPLOYER, deploy(spec("shop_agent", mount("'Source':'shop_state'"))));
    ask(ADMIN, update(spec("shop_agent", mount("'Source':'shop_state'"), PRIVILEGED)));

    if (refusal.isEmpty()) {
      ask(DEPLOYER, label(volume, label, value));
    } else {
      refused(DEPLOYER, label(volume, label, value), refusal);
    }
  }

  @Test
  void maintenance_does_not_cover_the_route_of_a_privileged_service() {
    world.service(spec("shop_web", PRIVILEGED, "Labels={'skep.route.a.shop.test':'80/http'}"));
    var page = new MaintenanceSpec("", List.of(), Duration.ofMinutes(1));

    refused(DEPLOYER, new StartMaintenance("shop", false, page), "change it");
  }

  /// An administrator deploys the spec, with values that the deployer has set.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          false | C.SkepOptions={'Privileged':true}   | SkepOptions.Privileged
          true  | C.SkepOptions={'Privileged':true}   | SkepOptions.Privileged
          false | Labels={'skep.route.b.test':'80'}   | ""
          true  | Labels={'skep.route.b.test':'80'}   | --host b.test
          """)
  void a_deployers_values_shape_only_what_the_deployer_may_deploy(
      boolean isWhole, String field, String refusal) {
    var specs = List.of(spec("shop_web", field));

    assertRefusal(AccessRules.foreseeShaped(CI, world.state(), specs, List.of(), isWhole), refusal);
  }

  @ParameterizedTest
  @CsvSource({"true, which service blog_web runs", "false, ''"})
  void a_build_is_refused_early_if_it_would_be_pushed_under_a_foreign_name(
      boolean pushes, String refusal) {
    assertRefusal(
        AccessRules.foresee(CI, world.state(), "shop", List.of(), List.of("blog-web"), pushes),
        refusal);
  }
}
