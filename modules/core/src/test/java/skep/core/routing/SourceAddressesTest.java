package skep.core.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.spec.ClientAddress.GATEWAY;
import static skep.spec.ClientAddress.KEEP;
import static skep.spec.ClientAddress.NODE;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.orchestrator.TaskOrders;
import skep.core.reconcile.World;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ComposeLabels;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressOptions;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.spec.ClientAddress;

/// From the requests that change a service to the address that its tasks see.
class SourceAddressesTest {
  private static final PortConfig SMTP = PortConfig.of("tcp", 25, 2525, "ingress");
  private static final ServiceSpec MAIL =
      World.spec("mail", ServiceMode.replicated(1)).withEndpointSpec(ports(SMTP));

  private final World world = new World().nodes("n1");

  @BeforeEach
  void swarm() {
    world.put(StoredObjects.cluster());
  }

  @Test
  void a_new_service_sees_its_node_and_one_of_up_its_clients() {
    request(new ControlRequest.CreateService(MAIL));
    assertThat(seen()).containsExactly(NODE);

    label(ComposeLabels.MARK, "true");
    assertThat(seen()).containsExactly(KEEP);
    assertThat(SourceAddresses.ofRoute(mail(), task())).isEqualTo(NODE);
    var header = new IngressOptions(Optional.of("v2"), Optional.empty(), Optional.empty());
    assertThat(SourceAddresses.ofPort(mail(), task(), withOptions(header))).isEqualTo(NODE);
  }

  @Test
  void an_existing_service_keeps_the_gateway_through_labels_scaling_and_restarts() {
    world.service(MAIL).run();

    label(ComposeLabels.MARK, "true");
    change(spec -> spec.withMode(ServiceMode.replicated(2)));
    world.report(task().id(), Task.TaskState.FAILED, "crashed");
    world.run();

    assertThat(seen()).containsExactly(GATEWAY, GATEWAY);
    assertThat(masked()).isEmpty();
  }

  @Test
  void new_tasks_switch_and_the_old_ones_do_not() {
    world.service(MAIL).run();
    var old = task();

    change(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("mail:2")));

    assertThat(seen()).containsExactly(NODE);
    assertThat(masked()).containsExactly("25/tcp");
    assertThat(ClientAddress.of(mail(), old)).isEqualTo(GATEWAY);
  }

  @Test
  void a_changed_port_switches_the_running_task() {
    world.service(MAIL).run();
    var before = mail();
    var old = task().id();

    change(spec -> spec.withEndpointSpec(ports(PortConfig.of("tcp", 25, 25, "ingress"))));

    assertThat(task().id()).isEqualTo(old);
    assertThat(seen()).containsExactly(NODE);
    assertThat(SourceAddresses.differ(before, mail())).isTrue();
  }

  @Test
  void a_port_that_narrows_to_one_family_keeps_its_task_and_the_gateway() {
    world.service(MAIL).run();
    var old = task().id();

    change(spec -> spec.withEndpointSpec(ports(SMTP.withHostIps(List.of("0.0.0.0")))));

    assertThat(task().id()).isEqualTo(old);
    assertThat(seen()).containsExactly(GATEWAY);
  }

  @Test
  void the_label_switches_either_way_at_once() {
    world.service(MAIL).run();

    for (var wanted : List.of(KEEP, GATEWAY, NODE)) {
      var before = mail();
      label(ClientAddress.LABEL, wanted.wire());
      assertThat(seen()).containsExactly(wanted);
      assertThat(masked().isEmpty()).isEqualTo(wanted == GATEWAY);
      assertThat(SourceAddresses.differ(before, mail())).isTrue();
    }
    assertThatThrownBy(() -> label(ClientAddress.LABEL, "real"))
        .hasMessageEndingWith(
            "label skep.client-address is 'real': must be one of keep, node, gateway");
  }

  @Test
  void the_label_of_a_compose_files_containers_counts_too() {
    var labels = new TreeMap<>(Map.of(ClientAddress.LABEL, "gateway"));
    var template = MAIL.taskTemplate();
    var container = template.containerSpec().withLabels(labels);

    request(
        new ControlRequest.CreateService(
            MAIL.withTaskTemplate(template.withContainerSpec(container))));

    assertThat(seen()).containsExactly(GATEWAY);
  }

  @Test
  void a_loopback_port_is_exempt_until_it_is_opened() {
    var loopback =
        new PortConfig("", "tcp", 25, 2525, "ingress", Optional.empty(), List.of("127.0.0.1"));
    request(new ControlRequest.CreateService(MAIL.withEndpointSpec(ports(loopback))));
    assertThat(seen()).containsExactly(GATEWAY);
    assertThat(masked()).isEmpty();

    change(spec -> spec.withEndpointSpec(ports(SMTP)));
    assertThat(seen()).containsExactly(NODE);
    assertThat(masked()).containsExactly("25/tcp");
  }

  private static PortConfig withOptions(IngressOptions options) {
    return new PortConfig("", "tcp", 25, 2525, "ingress", Optional.of(options), List.of());
  }

  private static EndpointSpec ports(PortConfig port) {
    return new EndpointSpec("vip", List.of(port));
  }

  private void request(ControlRequest request) {
    var draft = new Draft(world.state());
    new ControlHandler(draft, world.now(), () -> "mail", SampleGroup.alone()).handle(request);
    world.commit(draft);
    world.run();
  }

  private void change(UnaryOperator<ServiceSpec> change) {
    request(
        new ControlRequest.UpdateService(
            "mail", mail().version().index(), change.apply(mail().spec())));
  }

  private void label(String key, String value) {
    var labels = new TreeMap<>(mail().labels());
    labels.put(key, value);
    change(spec -> spec.withLabels(labels));
  }

  private Service mail() {
    return world.state().service("mail").orElseThrow();
  }

  private List<Task> tasks() {
    return world.state().tasksOfService("mail").values().stream().filter(Task::isLive).toList();
  }

  private Task task() {
    return tasks().getFirst();
  }

  private List<ClientAddress> seen() {
    var port = mail().ports().getFirst();
    return tasks().stream().map(task -> SourceAddresses.ofPort(mail(), task, port)).toList();
  }

  private List<String> masked() {
    return TaskOrders.NONE
        .withMaskedTargets(SourceAddresses.maskedTargets(mail(), task()))
        .maskedPorts(task())
        .stream()
        .map(PortConfig::target)
        .toList();
  }
}
