package skep.core.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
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
import skep.model.DatabasePorts;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;

/// Changes a service by requests, and checks which ports the nodes open in their firewalls.
class OpenedDatabasesTest {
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
    assertThat(db().openedDatabasePorts().isPresent()).isEqualTo(!isOpened);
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
    change(spec -> spec.withLabels(new TreeMap<>(Map.of(DatabasePorts.LABEL, value))));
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
