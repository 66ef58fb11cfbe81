package skep.core.requests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleGroup;
import skep.core.access.Caller;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.EndMaintenance;
import skep.core.requests.ControlRequest.StartMaintenance;
import skep.core.routing.IngressRouter;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.spec.RoutePage;

/// Maintenance and the configs of error pages: what is stored, who may, and what the routes get.
class MaintenanceRequestsTest {
  private static final String PAGE = RoutePage.UNAVAILABLE.label();

  private final World world = new World();
  private Caller caller = Caller.OPERATOR;
  private int ids;

  @BeforeEach
  void swarm() {
    world.put(StoredObjects.cluster());
    world.nodes("n1", "n2");
    world.service(routed("shop", "web", "shop.test", "both.test/shop", "*.shop.test"));
    world.service(routed("blog", "web", "blog.test", "both.test/blog"));
    world.service(routed("queue", "worker"));
  }

  private static ServiceSpec routed(String stack, String name, String... routes) {
    var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, stack));
    List.of(routes).forEach(route -> labels.put("skep.route." + route, "80/http"));
    return World.spec(stack + "_" + name, ServiceMode.replicated(1)).withLabels(labels);
  }

  private void ask(ControlRequest request) {
    var draft = new Draft(world.state());
    new CheckedRequests(world.state(), caller, world.now())
        .handle(
            request,
            draft,
            own -> new ControlHandler(own, world.now(), () -> "id" + ++ids, SampleGroup.alone()));
    world.commit(draft);
  }

  private void on(String name) {
    ask(
        new StartMaintenance(
            name, false, new MaintenanceSpec(name, List.of(), Duration.ofMinutes(1))));
  }

  /// Each route in maintenance, with the message that it has.
  private String maintained() {
    return String.join(
        " ",
        IngressRouter.httpRoutes(world.state()).stream()
            .flatMap(
                route -> route.maintenance().map(it -> route.match() + "=" + it.message()).stream())
            .toList());
  }

  @ParameterizedTest
  @CsvSource({
    "blog,           blog.test=blog both.test/blog=blog",
    "Shop.Test,      shop.test=Shop.Test",
    "*.shop.test,    *.shop.test=*.shop.test",
    "both.test blog, blog.test=blog both.test/blog=both.test both.test/shop=both.test"
  })
  void it_covers_the_routes_of_a_project_or_host_until_it_ends(String names, String expected) {
    var services = world.state().services();
    List.of(names.split(" ")).forEach(this::on);
    assertThat(maintained()).isEqualTo(expected);
    assertThat(world.state().services()).isEqualTo(services);

    List.of(names.split(" ")).forEach(name -> ask(new EndMaintenance(name)));
    assertThat(maintained()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "shpo,        hi,     10.0.0.1,  1,      no project or route's host is named shpo",
    "a.shop.test, hi,     10.0.0.1,  1,      no project or route's host is named a.shop.test",
    "queue,       hi,     10.0.0.1,  1,      project queue has no routes",
    "shop,        'a\nb', 10.0.0.1,  1,      must be one line",
    "shop,        hi,     office,    1,      'is not an IP address'",
    "shop,        hi,     10.0.0.1,  0,      between 1s and 168h",
    "shop,        hi,     10.0.0.1,  604801, between 1s and 168h"
  })
  void bad_input_is_refused(String name, String message, String range, int seconds, String error) {
    var spec = new MaintenanceSpec(message, List.of(range), Duration.ofSeconds(seconds));

    assertThatThrownBy(() -> ask(new StartMaintenance(name, false, spec)))
        .hasMessageContaining(error);
  }

  @Test
  void the_project_of_a_directory_is_never_taken_for_a_host() {
    world.service(routed("docs", "web", "wiki"));
    var spec = new MaintenanceSpec("", List.of(), Duration.ofMinutes(1));

    assertThatThrownBy(() -> ask(new StartMaintenance("wiki", true, spec)))
        .hasMessage("project wiki has no routes");
  }

  private void becomeDeployer() {
    var hosts = List.of("shop.test", "both.test");
    var grants = new UserGrants(List.of("shop"), hosts, List.of("*"), List.of(), List.of());
    var ci = new User("ci", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), grants);
    caller = new Caller(Optional.of(ci));
  }

  @ParameterizedTest
  @CsvSource({
    "shop,",
    "shop.test,",
    "blog,        ci may not deploy to stack blog",
    "both.test,   ci may not deploy to stack blog",
    "*.shop.test, ci has no grant for host *.shop.test"
  })
  void a_deployer_switches_only_what_it_may_deploy(String name, String refusal) {
    on(name);
    becomeDeployer();

    for (Runnable request :
        List.<Runnable>of(() -> ask(new EndMaintenance(name)), () -> on(name))) {
      if (refusal == null) {
        var before = maintained();
        request.run();
        assertThat(maintained()).isNotEqualTo(before);
      } else {
        assertThatThrownBy(request::run).hasMessageContaining(refusal);
      }
    }
  }

  private static FileSpec page(String stack, String name, int bytes) {
    var data = Base64.getEncoder().encodeToString("x".repeat(bytes).getBytes(UTF_8));
    var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, stack));
    return new FileSpec(name, labels, data, Optional.empty(), Optional.empty());
  }

  private void createService(String name, String config) {
    var spec = routed("shop", name, name + ".test");
    var labels = new TreeMap<>(spec.labels());
    labels.put(PAGE, config);
    ask(new ControlRequest.CreateService(spec.withLabels(labels)));
  }

  @ParameterizedTest
  @CsvSource({
    "shop, 65537, 'has 65537 bytes, and the limit is 64 KiB'",
    "blog, 1,     needs the config page in the service's stack",
    "'',   1,     needs the config page in the service's stack"
  })
  void a_page_is_a_small_config_of_the_own_stack(String stack, int bytes, String refusal) {
    ask(new ControlRequest.CreateFile(Config.KIND, page(stack, "page", bytes)));

    assertThatThrownBy(() -> createService("a", "page")).hasMessageContaining(refusal);
  }

  @Test
  void routes_share_a_page_which_can_then_neither_grow_nor_go() {
    ask(new ControlRequest.CreateFile(Config.KIND, page("shop", "page", RoutePage.BYTES_MAX)));
    createService("a", "page");
    createService("b", "page");
    var table = IngressRouter.table(world.state(), 1);
    var config = world.state().all(Config.KIND).values().iterator().next();
    var larger = page("shop", "page", RoutePage.BYTES_MAX + 1);

    assertThat(table.pages()).containsExactly(Map.entry(config.versionId(), config.spec().data()));
    assertThat(table.httpRoutes())
        .filteredOn(route -> route.pages().equals(Map.of("503", config.versionId())))
        .hasSize(2);
    assertThatThrownBy(() ->
            ask(
                new ControlRequest.UpdateFile(
                    Config.KIND, "page", config.version().index(), larger, Optional.empty())))
        .hasMessageContaining("the limit is 64 KiB");
    assertThatThrownBy(() -> ask(new ControlRequest.Remove(Config.KIND, "page")))
        .hasMessageContaining("in use by the following services: shop_a, shop_b");
  }

  @Test
  void the_pages_of_all_projects_are_bounded() {
    for (int i = 0; i <= 32; i++) {
      ask(new ControlRequest.CreateFile(Config.KIND, page("shop", "p" + i, RoutePage.BYTES_MAX)));
    }
    for (int i = 0; i < 32; i++) {
      createService("s" + i, "p" + i);
    }

    assertThatThrownBy(() -> createService("last", "p32"))
        .hasMessageContaining("limit is 2048 KiB");
  }
}
