package skep.core.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleGroup;
import skep.core.firewall.FirewallState;
import skep.core.reconcile.World;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Feature;
import skep.model.Network;
import skep.model.PortConfig;
import skep.model.PrivatePorts;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;

/// Changes a service by requests, and checks where its ports listen, which of them the nodes open
/// in their firewalls, and which routes serve.
class OpenedPortsTest {
  private static final PortConfig POSTGRES = PortConfig.of("tcp", 5432, 15432, "ingress");
  private static final PortConfig LOOPBACK = POSTGRES.withHostIps(List.of("127.0.0.1"));
  private static final PortConfig REDIS = PortConfig.of("tcp", 6379, 6379, "ingress");

  private final World world = new World().nodes("n1");

  @BeforeEach
  void swarm() {
    world.put(StoredObjects.cluster());
  }

  @ParameterizedTest
  @CsvSource({
    "tcp, 5432, 5432, , false",
    "tcp, 5432, 8080, , false",
    "tcp, 6379, 0, , false",
    "tcp, 3306, 3306, 0.0.0.0, false",
    "tcp, 27017, 27017, ::, false",
    "udp, 11211, 11211, , false",
    "tcp, 9229, 9229, , false",
    "tcp, 2375, 2375, , false",
    "tcp, 5678, 5678, , true",
    "tcp, 80, 5432, , true",
    "tcp, 25, 25, , true",
    "udp, 53, 53, , true",
    "tcp, 22, 2222, , true",
    "tcp, 25565, 25565, , true",
    "udp, 27017, 27017, , true"
  })
  void the_containers_port_decides(
      String protocol, int target, int published, String address, boolean isOpened) {
    var port = PortConfig.of(protocol, target, published, "ingress");
    create(port.withHostIps(address == null ? List.of() : List.of(address)));

    assertThat(IngressRouter.table(world.state(), 1).routes()).hasSize(1);
    assertThat(opened()).hasSize(isOpened ? 1 : 0);
    assertThat(listening()).hasSize(isOpened ? 1 : 0);
    assertThat(db().ports().getFirst().isLoopback()).isEqualTo(!isOpened);
    assertThat(db().spec().endpointSpec().ports()).noneMatch(PortConfig::isLoopback);
    assertThat(db().feature()).isEqualTo(isOpened ? Feature.KEPT_DATA : Feature.CONFINEMENT);
  }

  @Test
  void the_label_opens_the_ports_that_it_lists_until_it_is_removed() {
    create(POSTGRES, REDIS);

    label("6379");
    assertThat(opened()).containsExactly(6379);
    label("6379, 5432");
    assertThat(opened()).containsExactly(6379, 15432);
    change(spec -> spec.withLabels(new TreeMap<>()));
    assertThat(opened()).isEmpty();
    assertThatThrownBy(() -> label("true"))
        .hasMessageContaining("skep.public-ports has 'true': it must list ports of the container");
  }

  @Test
  void a_port_of_an_earlier_version_stays_open_through_changes_and_a_new_one_does_not() {
    world.service(spec(POSTGRES)).run();
    assertThat(opened()).containsExactly(15432);

    change(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("db:2")));
    change(_ -> spec(POSTGRES, REDIS));
    change(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("db:3")));
    assertThat(opened()).containsExactly(15432);
    assertThat(listening()).containsExactly(15432);
  }

  @Test
  void ports_of_0_10_keep_their_addresses_and_their_state_in_the_firewall() {
    var debugger = PortConfig.of("tcp", 9229, 9229, "ingress");
    world.service(spec(POSTGRES, debugger)).run();
    world.put(db().withOpenedDatabasePorts(Optional.of(List.of())));

    for (int i = 0; i < 3; i++) {
      assertThat(listening()).containsExactly(9229, 15432);
      assertThat(opened()).containsExactly(9229);
      change(_ -> spec(POSTGRES, debugger, REDIS));
    }
  }

  @Test
  void nodes_learn_that_an_earlier_debugger_or_internal_port_is_private() {
    world.network("back", "10.0.1.0/24", false);
    var network =
        world.state().all(Network.KIND).values().stream()
            .filter(it -> it.name().equals("back"))
            .findAny()
            .orElseThrow();
    world.put(network.withSpec(network.spec().withIsInternal(true)));
    var endpoint = new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, 8080, "ingress")));
    world.service(World.in("back", "inner", 1).withEndpointSpec(endpoint));
    world
        .service(
            spec(
                PortConfig.of("tcp", 9229, 9229, "ingress"),
                PortConfig.of("tcp", 80, 81, "ingress")))
        .run();

    assertThat(FirewallState.privatePorts(IngressRouter.table(world.state(), 1)))
        .extracting(PublishedPort::port)
        .containsExactlyInAnyOrder(8080, 9229);
  }

  @Test
  void an_earlier_port_is_confined_when_its_number_changes_but_not_for_an_allocated_number() {
    var automatic = PortConfig.of("tcp", 5005, 0, "ingress");
    world.service(spec(automatic, PortConfig.of("tcp", 9229, 9229, "ingress"))).run();

    change(_ -> spec(automatic, PortConfig.of("tcp", 9229, 19_229, "ingress")));

    assertThat(listening()).containsExactly(30_000);
  }

  @Test
  void a_manager_of_0_10_can_store_a_service_that_has_nothing_new_to_confine() {
    world.service(spec(POSTGRES)).run();
    change(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("db:2")));
    assertThat(db().feature()).isEqualTo(Feature.NONE);
  }

  @Test
  void a_port_in_host_mode_is_bound_to_loopback_until_the_label_replaces_its_task() {
    create(REDIS.withPublishMode("host"));
    var task = world.state().tasks().values().iterator().next();
    assertThat(task.endpoint().ports()).allMatch(PortConfig::isLoopback);

    label("6379");

    assertThat(db().isOutdated(task, world.state()::node)).isTrue();
    assertThat(db().taskEndpoint().ports()).noneMatch(PortConfig::isLoopback);
  }

  @Test
  void an_earlier_port_in_host_mode_keeps_its_task_and_a_change_to_that_mode_is_confined() {
    var onHost = REDIS.withPublishMode("host");
    world.service(spec(onHost, POSTGRES)).run();
    var task = world.state().tasks().values().iterator().next();

    change(_ -> spec(onHost, POSTGRES, POSTGRES.withTargetPort(3306).withPublishedPort(3306)));
    assertThat(db().confinement()).isPresent();
    assertThat(db().confines(onHost)).isFalse();
    change(_ -> spec(onHost, POSTGRES));
    assertThat(db().isOutdated(task, world.state()::node)).isFalse();

    change(_ -> spec(onHost, POSTGRES.withPublishMode("host")));
    assertThat(db().ports()).extracting(PortConfig::isLoopback).containsExactly(false, true);
  }

  @Test
  void an_earlier_router_on_a_private_entry_point_serves_on_and_a_new_one_is_closed() {
    world.service(routed("old")).run();
    assertThat(served()).containsExactly("old.test");

    change(_ -> routed("old", "new"));
    change(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("db:2")));
    assertThat(served()).containsExactly("old.test");

    change(_ -> routed("new"));
    change(_ -> routed("old", "new"));
    assertThat(served()).isEmpty();
  }

  private static ServiceSpec routed(String... routers) {
    var labels = new TreeMap<>(Map.of("traefik.http.services.s.loadbalancer.server.port", "80"));
    for (var name : routers) {
      labels.put("traefik.http.routers.%s.rule".formatted(name), "Host(`%s.test`)".formatted(name));
      labels.put("traefik.http.routers.%s.entryPoints".formatted(name), "vpn");
    }
    return spec().withLabels(labels);
  }

  private List<String> served() {
    return IngressRouter.httpRoutes(world.state()).stream()
        .filter(route -> route.spec().closed().isEmpty())
        .map(route -> route.match().host())
        .toList();
  }

  private List<Integer> listening() {
    return FirewallState.listening(IngressRouter.table(world.state(), 1), List.of()).stream()
        .map(PublishedPort::port)
        .toList();
  }

  @Test
  void a_port_of_an_earlier_version_is_closed_when_it_is_exposed_again() {
    world.service(spec(POSTGRES)).run();

    change(_ -> spec(LOOPBACK));
    assertThat(rolledBack().leavesClosed(POSTGRES)).isFalse();
    change(_ -> spec(POSTGRES));

    assertThat(opened()).isEmpty();
  }

  @Test
  void an_automatic_rollback_does_not_open_a_closed_port() {
    create(POSTGRES);

    change(_ -> spec(LOOPBACK));

    assertThat(rolledBack().leavesClosed(POSTGRES)).isTrue();
  }

  /// The service as the orchestrator leaves it after a failed update.
  private Service rolledBack() {
    return db().withSpec(db().previousSpec().orElseThrow());
  }

  private List<Integer> opened() {
    return FirewallState.toOpen(IngressRouter.table(world.state(), 1), List.of()).stream()
        .map(PublishedPort::port)
        .toList();
  }

  private static ServiceSpec spec(PortConfig... ports) {
    return World.spec("db", ServiceMode.replicated(1))
        .withEndpointSpec(new EndpointSpec("vip", List.of(ports)));
  }

  private Service db() {
    return world.state().service("db").orElseThrow();
  }

  private void create(PortConfig... ports) {
    request(new ControlRequest.CreateService(spec(ports)));
  }

  private void label(String value) {
    change(spec -> spec.withLabels(new TreeMap<>(Map.of(PrivatePorts.LABEL, value))));
  }

  private void change(UnaryOperator<ServiceSpec> change) {
    request(
        new ControlRequest.UpdateService("db", db().version().index(), change.apply(db().spec())));
  }

  private void request(ControlRequest request) {
    var draft = new Draft(world.state());
    new ControlHandler(draft, world.now(), () -> "db", SampleGroup.alone()).handle(request);
    world.commit(draft);
    world.run();
  }
}
