package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.access.AccessRules;
import skep.core.access.Caller;
import skep.core.access.ImageScope;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.CreateVolume;
import skep.core.requests.ControlRequest.StartMaintenance;
import skep.core.store.Draft;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.KeptImages;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.Network;
import skep.model.Service.UpdateStatus;
import skep.model.Task;
import skep.model.User;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;
import skep.model.VolumeBackup;
import skep.spec.BackupOptions;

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
  void a_volume_without_labels_cannot_take_the_name_of_another_stack() {
    assertRefusal(refusalOf(Volume.named("blog_new", world.now())), "volume blog_new");
  }

  @Test
  void a_volume_that_a_deployer_creates_belongs_to_the_stack_in_its_name() {
    var plain = new VolumeSpec("", new TreeMap<>(), new TreeMap<>());

    ask(DEPLOYER, new CreateVolume("shop_data", plain, Optional.empty()));

    assertThat(world.state().object(Volume.KIND, "shop_data").orElseThrow().labels())
        .containsEntry(Volume.OWNER_LABEL, "shop");
  }

  @Test
  void a_volume_for_each_slot_does_not_reach_another_stacks_in_a_later_slot() {
    ask(ADMIN, deploy(spec("mail_web", mount("'Source':'shop_d2'"))));

    refused(
        DEPLOYER, deploy(spec("shop_web", mount("'Source':'shop_d{{.Task.Slot}}'"))), "shop_d2");
  }

  @Test
  void the_password_of_a_backup_that_a_command_has_planned_cannot_be_mounted() {
    var options = BackupOptions.ofFlags(Map.of("repo", "/b", "password-secret", "shop_restic"));
    world.put(VolumeBackup.of("shop_data").withPlan(Optional.of(options.plan())));
    var password = "C.Secrets=[{'SecretName':'shop_restic','File':{'Name':'k'}}]";

    refused(DEPLOYER, deploy(spec("shop_web", password)), "backups use");
  }

  @Test
  void a_node_asks_only_the_registries_of_granted_images_and_of_own_services() {
    ask(ADMIN, deploy(spec("shop_db", "C.Image='own.test/db:1'")));
    ask(ADMIN, deploy(spec("mail_web", "C.Image='other.test/web:1'")));
    var scope = ImageScope.of(CI, world.state());

    assertRefusal(scope.refusal("app:2"), "");
    assertRefusal(scope.refusal("own.test/db:2"), "");
    assertRefusal(scope.refusal("other.test/web:1"), "no grant");
  }

  /// No task has the privilege, but a failure of the update would bring it back.
  @Test
  void an_update_that_drops_a_privilege_keeps_the_deployer_out_until_it_has_ended() {
    ask(ADMIN, deploy(spec("shop_agent", PRIVILEGED)));
    ask(ADMIN, update(spec("shop_agent")));
    var updating =
        new UpdateStatus(
            UpdateStatus.UPDATING, Optional.of(world.now()), Optional.empty(), "", 1, 0);
    world.put(service("shop_agent").withUpdateStatus(Optional.of(updating)));

    assertRefusal(AccessRules.checkEntry(CI, world.state(), service("shop_agent")), "Privileged");
    world.settle();
    assertRefusal(AccessRules.checkEntry(CI, world.state(), service("shop_agent")), "");
  }

  @ParameterizedTest
  @CsvSource({"shop, ''", "blog, may not deploy to stack blog"})
  void the_records_of_a_stack_need_its_grant(String stack, String refusal) {
    assertRefusal(refusalOf(new KeptImages(stack, Version.NONE, world.now(), List.of())), refusal);
  }

  @Test
  void a_push_does_not_hide_the_registrys_image_of_an_own_service() {
    ask(ADMIN, deploy(spec("shop_db", "C.Image='postgres:16'")));

    refused(DEPLOYER, push("postgres:16", 'c'), "--image postgres");
  }

  @ParameterizedTest
  @CsvSource({"shop-web, ''", "app:1, somebody else has pushed"})
  void another_deployers_image_is_replaced_only_under_the_name_of_an_own_stack(
      String name, String refusal) {
    var bob = new User("bob", Version.NONE, world.now(), CI.role(), List.of(), CI.grants());
    world.put(bob);
    ask(new Caller(Optional.of(bob)), push(name, 'c'));

    if (refusal.isEmpty()) {
      ask(DEPLOYER, push(name, 'd'));
    } else {
      refused(DEPLOYER, push(name, 'd'), refusal);
    }
  }

  /// Each row has a field of the service `mail_web`, and one of the deployer's.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          Labels={'skep.route.a.all.test/in':'80'}                 | Labels={'skep.route.a.all.test':'80'}                       | overlaps a route of mail_web
          Labels={'skep.route.a.all.test/in':'80'}                 | Labels={'skep.route.a.all.test/out':'80'}                   | ""
          Labels={'traefik.http.routers.m.middlewares':'shop-zip'} | Labels={'traefik.http.middlewares.shop-zip.compress':'true'} | which others have too
          Labels={'traefik.http.routers.m.middlewares':'mail-zip'} | Labels={'traefik.http.middlewares.shop-zip.compress':'true'} | ""
          Labels={'traefik.http.routers.m.tls':'true'}             | Labels={'traefik.http.routers.m.tls':'false'}               | ""
          Labels={'traefik.http.routers.m.tls':'true'} && EndpointSpec={'Ports':[{'TargetPort':80,'PublishedPort':80}]} | Labels={'traefik.http.routers.m.tls':'false'} | label traefik.http.routers.m.tls
          """)
  void a_service_takes_no_path_middleware_or_router_of_another_stack(
      String theirs, String own, String refusal) {
    world.service(spec("mail_web", theirs.split(" && ")));
    var specs = List.of(spec("shop_web", own));

    assertRefusal(AccessRules.foresee(CI, world.state(), "shop", specs, List.of(), true), refusal);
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
  @CsvSource({"true, which service shop_agent runs", "false, ''"})
  void a_build_is_refused_early_if_it_would_be_pushed_under_the_name_of_a_privileged_image(
      boolean pushes, String refusal) {
    ask(ADMIN, deploy(spec("shop_agent", "C.Image='blog-web'", PRIVILEGED)));

    assertRefusal(
        AccessRules.foresee(CI, world.state(), "shop", List.of(), List.of("blog-web"), pushes),
        refusal);
  }
}
