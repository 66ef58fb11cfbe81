package skep.core.allocator;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.reconcile.World;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.IpRange;
import skep.model.ModelJson;
import skep.model.ServiceMode;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task.TaskState;

/// In place and in a cluster, the only task of a service has the address of its name.
class TaskAddressTest {
  private static final String ADDRESS = "10.0.1.2";

  private final World world = new World().nodes("n1").network("app", "10.0.1.0/24", false);

  private void deploy(int replicas, String... labels) {
    var all = new TreeMap<>(Map.of(ComposeLabels.MARK, "true"));
    List.of(labels).forEach(label -> all.put(label, "true"));
    world.service(World.in("app", "db", replicas).withLabels(all));
    finish();
  }

  /// Lets everything happen, and checks each step.
  private void finish() {
    for (int round = 0; round < 12; round++) {
      world.settle();
      assertThat(running()).doesNotHaveDuplicates().noneMatch(entry().virtualIps()::contains);
      assertThat(resolved()).isNotEmpty();
      world.agentsAct();
      world.pass(Duration.ofSeconds(5));
    }
  }

  private List<String> running() {
    return world.state().tasks().values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .flatMap(task -> task.networks().getFirst().addresses().stream())
        .map(IpRange::withoutLength)
        .toList();
  }

  private OverlayService entry() {
    return OverlayRouter.table(world.state()).networks().getFirst().services().getFirst();
  }

  private List<String> resolved() {
    return entry().virtualIps().isEmpty()
        ? entry().backends().stream().flatMap(task -> task.ips().stream()).toList()
        : entry().virtualIps();
  }

  private void assertKept() {
    finish();
    assertThat(running()).containsExactly(ADDRESS).isEqualTo(resolved());
  }

  @Test
  void it_stays_through_a_crash_an_update_and_a_stop() {
    deploy(1, ComposeLabels.IN_PLACE);
    assertKept();
    world.report(world.state().tasks().keySet().iterator().next(), TaskState.FAILED, "exit");
    assertKept();
    world.image("db", "db:2");
    assertKept();

    world.scale("db", 0);
    world.settle();
    world.scale("db", 1);
    assertKept();

    world.scale("db", 0);
    finish();
    world.service(World.in("app", "other", 3)).run();
    assertThat(running()).hasSize(3).doesNotContain(ADDRESS);
    assertThat(resolved()).containsExactly(ADDRESS);
    assertThat(world.reconcileAll()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"scale", "start-first", "leave"})
  void a_service_that_outgrows_it_gets_a_new_virtual_address_for_good(String change) {
    deploy(1, ComposeLabels.IN_PLACE);
    var first = world.state().service("db").orElseThrow().spec();
    var startFirst = ModelJson.read(UpdateConfig.class, "{\"Order\": \"start-first\"}");
    world.update(
        "db",
        spec ->
            switch (change) {
              case "scale" -> spec.withMode(ServiceMode.replicated(2));
              case "start-first" -> spec.withUpdateConfig(Optional.of(startFirst));
              default -> spec.withLabels(new TreeMap<>(Map.of(ComposeLabels.MARK, "true")));
            });
    finish();
    var virtual = entry().virtualIps();
    assertThat(virtual).hasSize(1).doesNotContain(ADDRESS);
    assertThat(running()).as("no task is replaced").contains(ADDRESS);

    world.update("db", _ -> first);
    world.image("db", "db:2");
    finish();
    assertThat(entry().virtualIps()).isEqualTo(virtual);
  }

  @Test
  void a_members_virtual_address_is_balanced_until_its_next_task_has_it() {
    deploy(1);
    var member = world.state().service("db").orElseThrow();
    var labels = new TreeMap<>(member.labels());
    labels.put(ClusterInfo.LABEL, "db");
    world.put(member.withSpec(member.spec().withLabels(labels)));
    finish();
    assertThat(entry().virtualIps()).containsExactly(ADDRESS);

    world.put(MemberAddresses.reserved(world.state().service("db").orElseThrow()));
    finish();
    assertThat(entry().virtualIps()).containsExactly(ADDRESS);

    world.image("db", "db:2");
    assertKept();
    assertThat(entry().virtualIps()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "1, other, other",
    "2, skep.compose.in-place, other",
    "1, skep.compose.in-place, skep.compose.asks-vip"
  })
  void other_services_have_a_virtual_address(int replicas, String label, String second) {
    deploy(replicas, label, second);
    assertThat(entry().virtualIps()).containsExactly(ADDRESS);
  }
}
