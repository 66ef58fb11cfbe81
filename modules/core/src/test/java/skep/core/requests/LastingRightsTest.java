package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleRecords;
import skep.core.access.AccessRules;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.CreateNetwork;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.CreateVolume;
import skep.core.requests.ControlRequest.PushImage;
import skep.core.requests.ControlRequest.Remove;
import skep.core.requests.ControlRequest.RollBack;
import skep.core.requests.ControlRequest.UpdateService;
import skep.core.routing.AuthServices;
import skep.core.routing.IngressRouter;
import skep.core.volumes.DriverOptions;
import skep.core.volumes.VolumeReports;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterObject.Version;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;

/// What was allowed to a deployer must not gain a meaning when something else changes later.
class LastingRightsTest extends DeployerFixture {
  private static final String GUARDED = "Labels={'skep.route.a.shop.test':'80,forward-auth=%s'}";
  private static final String HOST_DIRECTORY =
      mount(
          "'Source':'shop_up','VolumeOptions':{'DriverConfig':{'Options':{'type':'none','o':'bind','device':'/srv/probe'}}}");

  private static String alias(String network, String alias) {
    return "T.Networks=[{'Target':'%s','Aliases':['%s']}]".formatted(network, alias);
  }

  /// The name of the route's auth server, `outside`, or why the route is closed.
  private String authServer(String host) {
    var route =
        IngressRouter.httpRoutes(world.state()).stream()
            .filter(each -> each.spec().match().host().equals(host))
            .findFirst()
            .orElseThrow();
    if (!route.spec().closed().isEmpty()) {
      return route.spec().closed();
    }
    return route.authServices().stream()
        .flatMap(auth -> world.state().service(auth.serviceId()).stream())
        .map(Service::name)
        .findFirst()
        .orElse("outside");
  }

  @Test
  void an_auth_server_that_is_gone_does_not_become_another_stacks() {
    var web = spec("shop_web", GUARDED.formatted("http://auth:9900/inner"));
    ask(DEPLOYER, deploy(web, spec("shop_auth", alias("shop_net", "auth"))));
    assertThat(authServer("a.shop.test")).isEqualTo("shop_auth");

    ask(DEPLOYER, new Remove(Service.KIND, "shop_auth"));
    ask(ADMIN, deploy(spec("bank_auth", alias("other", "auth"))));
    ask(ADMIN, update(web.withMode(ServiceMode.replicated(2))));

    assertThat(authServer("a.shop.test")).contains("auth is not a service of stack shop");
    assertThat(AuthServices.taskEndpoint(world.state(), service("bank_auth")).ports()).isEmpty();

    ask(ADMIN, deploy(web));
    assertThat(authServer("a.shop.test")).as("by an administrator's file").isEqualTo("bank_auth");
    ask(
        DEPLOYER,
        deploy(spec("shop_web", GUARDED.formatted("http://auth:9900/inner"), "C.Image='app:2'")));
    assertThat(authServer("a.shop.test")).as("CI keeps that").isEqualTo("bank_auth");
  }

  @Test
  void an_administrators_file_frees_no_name_that_the_stack_still_serves() {
    var web = spec("shop_web", GUARDED.formatted("http://auth:9900"));
    var auth = spec("shop_auth", alias("shop_net", "auth"));
    ask(DEPLOYER, deploy(web, auth));

    ask(ADMIN, deploy(web, auth));

    assertThat(service("shop_web").confinedAuthServers()).isNotEmpty();
  }

  @Test
  void a_name_without_a_service_stays_in_its_stack_also_after_a_rollback() {
    ask(DEPLOYER, deploy(spec("shop_web", GUARDED.formatted("http://bank_auth:9900"))));
    ask(DEPLOYER, update(spec("shop_web")));
    ask(ADMIN, deploy(spec("bank_auth")));
    ask(ADMIN, new RollBack("shop_web", false, 1, Duration.ZERO, false, false));

    assertThat(authServer("a.shop.test")).contains("is not a service of stack shop");
  }

  @Test
  void an_administrators_alias_does_not_become_an_outside_address() {
    var guard = GUARDED.formatted("http://sso.shop.test:9900");
    var server = spec("shop_auth", alias("shop_net", "sso.shop.test"));
    ask(ADMIN, deploy(spec("shop_web", guard), server));
    ask(DEPLOYER, new Remove(Service.KIND, "shop_auth"));

    assertThat(authServer("a.shop.test")).contains("is not a service of stack shop");
  }

  @Test
  void a_middleware_of_another_granted_stack_is_confined_too() {
    var address = "'traefik.http.middlewares.shop-sso.forwardauth.address':'http://auth:9900'";
    ask(DEPLOYER, deploy(spec("shop_web", "Labels={%s}".formatted(address))));
    var uses = ",'traefik.http.routers.r.middlewares':'shop-sso'";
    ask(DEPLOYER, deploy(spec("shop-pr-1_web", traefik("Host(`pr.shop.test`)", uses))));
    var own = "Labels={'skep.route.bank.test':'80,forward-auth=http://auth:9900'}";
    ask(ADMIN, deploy(spec("bank_auth", alias("other", "auth"), own)));

    assertThat(authServer("pr.shop.test")).contains("is not a service of stack shop");
    assertThat(authServer("bank.test")).isEqualTo("bank_auth");
  }

  @Test
  void naming_the_same_address_does_not_make_a_stack_the_server_of_a_middleware() {
    var address = "'traefik.http.middlewares.shop-sso.forwardauth.address':'http://auth:9900'";
    ask(
        DEPLOYER,
        deploy(spec("shop_web", "Labels={%s}".formatted(address), alias("shop_net", "auth"))));
    var uses = ",'traefik.http.routers.r.middlewares':'shop-sso'";
    ask(ADMIN, deploy(spec("bank_web", traefik("Host(`bank.test`)", uses))));
    ask(DEPLOYER, new CreateNetwork(network("shop-pr-1", "shop-pr-1_net", "")));
    ask(
        DEPLOYER,
        deploy(
            spec(
                "shop-pr-1_web",
                GUARDED.formatted("http://auth:9900"),
                alias("shop-pr-1_net", "auth"))));

    assertThat(authServer("bank.test")).isEqualTo("shop_web");
  }

  @Test
  void the_auth_server_of_another_granted_stack_is_refused_and_not_left_closed() {
    ask(DEPLOYER, deploy(spec("shop-pr-1_auth")));

    refused(
        DEPLOYER,
        deploy(spec("shop_web", GUARDED.formatted("http://shop-pr-1_auth:1"))),
        "forward-auth");
  }

  @Test
  void a_stopped_service_leaves_the_options_of_its_volume_too() {
    ask(ADMIN, deploy(spec("shop_web", HOST_DIRECTORY.replace("shop_up", "shop_old"))));
    ask(ADMIN, down("shop"));

    assertThat(DriverOptions.reachHost(world.state(), "shop_old")).isTrue();
  }

  @Test
  void a_preview_and_production_each_ask_their_own_auth_server() {
    ask(DEPLOYER, new CreateNetwork(network("shop-pr-1", "shop-pr-1_net", "")));
    var guard = GUARDED.formatted("http://auth:9900");
    ask(ADMIN, deploy(spec("shop_web", guard, alias("shop_net", "auth"))));
    ask(
        DEPLOYER,
        deploy(
            spec("shop-pr-1_web", guard.replace(".a.", ".pr."), alias("shop-pr-1_net", "auth"))));

    assertThat(authServer("a.shop.test")).isEqualTo("shop_web");
    assertThat(authServer("pr.shop.test")).isEqualTo("shop-pr-1_web");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_volume_keeps_its_options_when_its_mount_is_gone(boolean isRemoved) {
    ask(DEPLOYER, new CreateVolume("shop_up", VolumeSpec.NONE, Optional.empty()));
    ask(ADMIN, deploy(spec("shop_web", HOST_DIRECTORY)));
    world.settle();
    ask(ADMIN, isRemoved ? down("shop") : deploy(spec("shop_web")));

    assertThat(world.state().object(Volume.KIND, "shop_up").orElseThrow().spec().options())
        .containsEntry("device", "/srv/probe");
    refused(
        DEPLOYER,
        new CreateService(spec("shop_x", mount("'Source':'shop_up'"))),
        "volume shop_up, which is a directory of the host");
  }

  @Test
  void a_node_reports_the_options_that_no_record_has() {
    ask(ADMIN, label("shop_old", Volume.OWNER_LABEL, "shop"));
    var copy = new VolumeCopy(Storage.LOCAL, Optional.empty(), true, List.of(), false);
    var copies = VolumeReports.bounded(world.state(), new TreeMap<>(Map.of("shop_old", copy)));
    world.put(SampleRecords.nodeVolumes("n1", Instant.EPOCH, copies));

    refused(
        DEPLOYER, deploy(spec("shop_x", mount("'Source':'shop_old'"))), "directory of the host");
  }

  @Test
  void a_later_stack_stops_at_a_volume_that_another_has_claimed() {
    var data = mount("'Source':'shop_x_data'");
    ask(DEPLOYER, deploy(spec("shop_a", data)));
    ask(DEPLOYER, down("shop"));

    refused(ADMIN, deploy(spec("shop_x_db", data)), "belongs to stack shop", "skep.owner=shop_x");
    ask(ADMIN, deploy(spec("backup_job", data)));
    ask(ADMIN, down("backup"));

    ask(ADMIN, label("shop_x_data", Volume.OWNER_LABEL, "shop_x"));
    ask(ADMIN, deploy(spec("shop_x_db", data)));
    ask(ADMIN, down("shop_x"));
    refused(DEPLOYER, deploy(spec("shop_a", data)), "belongs to stack shop_x");
    refused(DEPLOYER, deploy(spec("shop_a", mount("'Source':'shop_x_more'"))), "shop_x_more");
  }

  @Test
  void a_claimed_volume_that_a_later_project_has_used_already_is_that_projects() {
    var data = mount("'Source':'shop_x_data'");
    ask(DEPLOYER, deploy(spec("shop_a", data)));
    ask(DEPLOYER, down("shop"));
    ask(ADMIN, label("shop_x_data", "skep.compose.project", "shop_x"));

    refused(DEPLOYER, deploy(spec("shop_a", data)), "belongs to stack shop_x");
  }

  @Test
  void a_stack_that_is_down_keeps_the_names_of_its_images() {
    var grants =
        new UserGrants(List.of("shop-staging"), List.of(), List.of(), List.of(), List.of());
    world.put(new User("qa", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), grants));

    refused(DEPLOYER, push("shop-staging-web", 'c'), "--image shop-staging-web");
    ask(DEPLOYER, push("shop-web", 'c'));
  }

  @Test
  void naming_an_image_does_not_vouch_for_it() {
    ask(DEPLOYER, push("shop-agent", 'd'));
    var privileged = deploy(spec("live_agent", "C.Image='live-agent'", PRIVILEGED));

    ask(ADMIN, new PushImage(push("live-agent", 'd').image()));
    refused(ADMIN, privileged, "which ci has pushed");

    ask(ADMIN, push("live-agent", 'd'));
    ask(ADMIN, privileged);
  }

  @ParameterizedTest
  @CsvSource({"shop_eu_vpn, other, belongs to stack shop_eu", "shop_vpn, host, network host"})
  void a_service_that_waits_for_a_network_does_not_get_a_privileged_one(
      String owner, String network, String text) {
    var guest = "C.Labels={'skep.network-of':'%s'}".formatted(owner);
    ask(DEPLOYER, deploy(spec("shop_spy", "T.Networks=[{'Target':'none'}]", guest)));
    var vpn = spec(owner, "T.Networks=[{'Target':'%s'}]".formatted(network));

    refused(ADMIN, new CreateService(vpn), text, "skep service rm shop_spy");
  }

  @ParameterizedTest
  @CsvSource({
    "db1, db{{.Task.Slot}}",
    "db-n1, db-{{.Node.Hostname}}",
    "x-shop_a, x-{{.Service.Name}}"
  })
  void a_field_of_a_template_cannot_complete_such_a_name(String alias, String template) {
    ask(ADMIN, deploy(spec("edge_db", alias("shop_net", alias))));
    var network = "T.Networks=[{'Target':'shop_net'}]";

    refused(DEPLOYER, deploy(spec("shop_a", network, "C.Hostname='" + template + "'")), "Hostname");
    ask(DEPLOYER, deploy(spec("shop_a", network, "C.Hostname='own" + template + "'")));
  }

  @Test
  void an_unchanged_spec_neither_ends_the_pause_of_a_privileged_service_nor_takes_its_way_back() {
    ask(ADMIN, deploy(spec("shop_a", PRIVILEGED)));
    var failed = spec("shop_a", PRIVILEGED, "C.Image='app:2'");
    ask(ADMIN, deploy(failed));
    refused(DEPLOYER, update(failed), "only an administrator may change it");

    var paused = Optional.of(UpdateStatus.updating(world.now(), 1).paused("failed"));
    var stored = service("shop_a");
    world.put(stored.withPreviousSpec(Optional.of(stored.spec())).withUpdateStatus(paused));
    refused(DEPLOYER, update(failed), "only an administrator may change it");

    ask(DEPLOYER, deploy(failed));
    assertThat(service("shop_a").updateStatus()).isEqualTo(paused);
  }

  @Test
  void a_template_cannot_spell_the_host_name_of_another_stacks_service() {
    ask(ADMIN, deploy(spec("edge_proxy", alias("shop_net", "proxy"))));
    var network = "T.Networks=[{'Target':'shop_net'}]";

    refused(
        DEPLOYER, deploy(spec("shop_a", network, "C.Hostname='{{print `proxy`}}'")), "Hostname");
    ask(DEPLOYER, deploy(spec("shop_a", network, "C.Hostname='a-{{.Task.Slot}}'")));
  }

  @ParameterizedTest
  @CsvSource({
    "pr.shop.test, ACME, true",
    "pr.shop.test, GIVEN, false",
    "bank.test, ACME, false",
    "blog.all.test, ACME, false"
  })
  void a_deployer_removes_only_the_unused_certificate_of_a_granted_host(
      String host, CertificateSource source, boolean isAllowed) {
    var stored =
        read(Certificate.class, json("{'ID':'c9','Name':'%1$s','Hosts':['%1$s']}".formatted(host)));
    world.put(stored.withSource(source));
    var removal = new Remove(Certificate.KIND, "c9");

    if (isAllowed) {
      ask(DEPLOYER, removal);
      assertThat(world.state().all(Certificate.KIND)).isEmpty();
    } else {
      refused(DEPLOYER, removal, "only an administrator");
    }
  }

  @Test
  void the_templates_of_a_task_have_one_limit_together() {
    var variable = "'V=" + "{{index .Service.Labels `l`}}".repeat(30) + "'";
    var env =
        IntStream.range(0, 100)
            .mapToObj(i -> variable.replace("V=", "V" + i + "="))
            .collect(Collectors.joining(",", "C.Env=[", "]"));
    var label = "Labels={'l':'%s'}".formatted("x".repeat(30_000));

    ask(DEPLOYER, deploy(spec("shop_web", label, "C.Env=[%s]".formatted(variable))));
    assertThatThrownBy(() -> ask(DEPLOYER, deploy(spec("shop_web", label, env))))
        .hasMessageContaining("template");
  }

  @Test
  void a_deployers_rollback_does_not_enlarge_a_state_that_is_far_over_its_capacity() {
    ask(DEPLOYER, deploy(spec("shop_web", "Labels={'l':'%s'}".formatted("x".repeat(30_000)))));
    ask(DEPLOYER, deploy(spec("shop_web")));
    ask(DEPLOYER, deploy(spec("shop_web", "C.Image='app:2'")));
    world.service("large", 10_000);

    assertThatThrownBy(
            () -> ask(DEPLOYER, new RollBack("shop_web", false, 1, Duration.ZERO, false, false)))
        .hasMessageContaining("does not fit");
    ask(DEPLOYER, new RollBack("shop_web", false, 2, Duration.ZERO, false, false));
    ask(ADMIN, new RollBack("shop_web", false, 1, Duration.ZERO, false, false));
    ask(DEPLOYER, down("shop"));
  }

  private void engine(String version) {
    var node = World.node("n1");
    var engine = new EngineDescription(version, new TreeMap<>(), List.of());
    world.put(node.withDescription(node.description().withEngine(engine)));
  }

  /// @param part of the project's directory: `a/b`, `a/b:ro`, or `plain` for the volume as such
  private static String files(String part) {
    var labels =
        "'skep.files.path':'./data','skep.files.subpath':'%s'".formatted(part.replace(":ro", ""));
    return mount(
        "'Source':'shop_files','ReadOnly':%s,'VolumeOptions':{'Labels':{%s}}"
            .formatted(part.endsWith(":ro"), part.equals("plain") ? "" : labels));
  }

  @ParameterizedTest
  @CsvSource({
    "20.10.24, '', sub, false",
    "20.10.24, plain, sub:ro, false",
    "25.0.5, a, ./a//b, false",
    "20.10.24, a/., a/b, false",
    "20.10.24, :ro, sub, true",
    "20.10.24, a.conf, a.conf, true",
    "20.10.24, a, ab, true",
    "20.10.24, '', '', true",
    "26.0.0, '', sub, true",
    "28.2.2, plain, a/b, true"
  })
  void no_container_can_replace_what_an_old_engine_binds_for_another(
      String version, String outer, String inner, boolean isAllowed) {
    engine(version);
    var one = spec("shop_outer", files(outer));
    var two = spec("shop_inner", files(inner));
    if (isAllowed) {
      ask(DEPLOYER, deploy(one, two));
      return;
    }
    var text = "unsafe until node n1 has Docker Engine 26";
    refused(DEPLOYER, deploy(one, two), text);
    for (var order : List.of(List.of(one, two), List.of(two, one))) {
      ask(DEPLOYER, deploy(order.getFirst()));
      refused(DEPLOYER, new CreateService(order.getLast()), text);
      ask(DEPLOYER, down("shop"));
    }
    ask(ADMIN, deploy(one, two));
    assertThat(AccessRules.checkEntry(CI, world.state(), service("shop_outer"))).isPresent();
  }

  @Test
  void the_task_of_a_removed_service_still_counts_as_a_writer() {
    engine("20.10.24");
    ask(DEPLOYER, deploy(spec("shop_outer", files(""))));
    world.run();
    ask(DEPLOYER, down("shop"));

    refused(DEPLOYER, deploy(spec("shop_inner", files("sub"))), "Docker Engine 26");
  }

  @ParameterizedTest
  @CsvSource({"host, 28.2.2, false", "part, 20.10.24, false", "part, 28.2.2, true"})
  void files_of_an_ended_task_are_copied_only_if_its_mounts_are_harmless(
      String kind, String version, boolean isAllowed) {
    engine(version);
    var old =
        spec("shop_web", kind.equals("host") ? mount("'Type':'bind','Source':'/etc'") : files("a"));
    ask(ADMIN, deploy(spec("shop_web")));
    world.run();
    var running = world.state().tasksOfService(service("shop_web").id()).firstEntry().getValue();
    var ended =
        running
            .withSpec(old.taskTemplate())
            .withStatus(TaskStatus.of(world.now(), TaskState.SHUTDOWN, ""));

    assertThat(AccessRules.checkFiles(CI, world.state(), service("shop_web"), running)).isEmpty();
    assertThat(AccessRules.checkFiles(CI, world.state(), service("shop_web"), ended).isEmpty())
        .isEqualTo(isAllowed);
  }

  @Test
  void a_malformed_mount_is_refused_to_everybody_unless_it_is_stored_already() {
    var bad = spec("shop_web", mount("'Type':'tmpfs','Source':'/srv/probe'"));
    assertThatThrownBy(() -> ask(ADMIN, deploy(bad)))
        .hasMessageEndingWith(
            "ContainerSpec: invalid mount at /m: a mount of type tmpfs must not have a Source");

    world.service(bad);
    ask(DEPLOYER, update(bad.withMode(ServiceMode.replicated(0))));
    ask(ADMIN, update(spec("shop_web")));
    ask(ADMIN, new UpdateService("shop_web", service("shop_web").version().index(), bad, true));
  }
}
