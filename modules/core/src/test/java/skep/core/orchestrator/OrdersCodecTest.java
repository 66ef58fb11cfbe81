package skep.core.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static skep.core.orchestrator.TaskOrders.NONE;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.orchestrator.TaskOrders.OriginFiles;
import skep.core.volumes.DataOrder;
import skep.model.ModelJson;
import skep.model.Task;

/// The labels are those of release 0.6.0, which its nodes read and its leaders send.
class OrdersCodecTest {
  private static final Task TASK =
      ModelJson.read(Task.class, "{\"ID\":\"t\",\"Spec\":{\"ContainerSpec\":{\"Image\":\"web\"}}}");
  private static final String FILES = "com.docker.compose.project.config_files";
  private static final String ENV_FILES = "com.docker.compose.project.environment_file";
  private static final AwaitedPorts PORTS = new AwaitedPorts(List.of("80/tcp", "53/udp"));

  /// @param labels as `name=value`, separated by spaces
  private static Task task(String labels) {
    var map = new TreeMap<String, String>();
    for (var label : labels.split(" ", -1)) {
      if (!label.isEmpty()) {
        map.put(label.substring(0, label.indexOf('=')), label.substring(label.indexOf('=') + 1));
      }
    }
    return TASK.withServiceLabels(map);
  }

  private static List<Arguments> released() {
    return List.of(
        arguments(NONE, ""),
        arguments(NONE.withIsLeaving(true), "skep.leaving=true"),
        arguments(NONE.withData(Optional.of(DataOrder.VOLUMES)), "skep.data-order=VOLUMES"),
        arguments(NONE.withHealth(Optional.of(HealthOrder.KEEP)), "skep.health-order=KEEP"),
        arguments(NONE.withHealth(Optional.of(HealthOrder.REPORT)), "skep.health-order=REPORT"),
        arguments(NONE.withHealth(Optional.of(HealthOrder.REPLACE)), "skep.health-order=REPLACE"),
        arguments(NONE.withOutlivesStop(true), "skep.outlives-stop=true"),
        arguments(NONE.withContainerName(Optional.of("shop-db-1")), "skep.wanted-name=shop-db-1"),
        arguments(
            NONE.withFiles(Optional.of(new OriginFiles("/a.yml,/b.yml", "/.env"))),
            FILES + "=/a.yml,/b.yml " + ENV_FILES + "=/.env"),
        arguments(
            NONE.withFiles(Optional.of(new OriginFiles("", ""))), FILES + "= " + ENV_FILES + "="),
        arguments(
            NONE.withMaskedTargets(Optional.of(PORTS.ports())), "skep.masked-ports=80/tcp,53/udp"),
        arguments(NONE.withMaskedTargets(Optional.of(List.of())), "skep.masked-ports="),
        arguments(
            NONE.withRestart(Optional.of(new RestartOrder(List.of()))), "skep.restart-order="),
        arguments(
            NONE.withImageId(Optional.of("sha256:" + "b".repeat(64))),
            "skep.replaced-image=sha256:" + "b".repeat(64)),
        arguments(NONE.withConnectionPorts(PORTS), "skep.connection-ports=80/tcp,53/udp"),
        arguments(NONE.withProbeFor(Optional.of("t2")), "skep.handover.probe-for=t2"),
        arguments(NONE.withAwaitedPorts(PORTS), "skep.handover.awaited-ports=80/tcp,53/udp"),
        arguments(
            NONE.withEarlyCheckPorts(Optional.of(PORTS)),
            "skep.handover.early-check-ports=80/tcp,53/udp"),
        arguments(
            NONE.withEarlyCheckPorts(Optional.of(AwaitedPorts.NONE)),
            "skep.handover.early-check-ports="));
  }

  @ParameterizedTest
  @MethodSource("released")
  void an_order_is_written_and_read_as_released(TaskOrders orders, String labels) {
    var sent = task("team=a " + labels);

    assertThat(OrdersCodec.write(task("team=a"), orders)).isEqualTo(sent);
    assertThat(OrdersCodec.read(sent)).isEqualTo(orders);
  }

  @Test
  void all_orders_together_survive_a_round_trip() {
    var all =
        new TaskOrders(
            true,
            Optional.of(HealthOrder.REPLACE),
            true,
            Optional.of("db"),
            Optional.of(new OriginFiles("/compose.yaml", "/.env")),
            Optional.of(List.of("25/tcp")),
            Optional.of("t2"),
            PORTS,
            new AwaitedPorts(List.of("8000/tcp")),
            Optional.of(new AwaitedPorts(List.of("any"))),
            Optional.of(
                new RestartOrder(List.of(Instant.ofEpochSecond(7), Instant.ofEpochSecond(9)))),
            Optional.of("sha256:" + "b".repeat(64)),
            Optional.of(DataOrder.VOLUMES_AND_BINDS));

    assertThat(OrdersCodec.read(OrdersCodec.write(TASK, all))).isEqualTo(all);
  }

  private static List<Arguments> ownLabels() {
    return List.of(
        arguments("skep.leaving=true", NONE, ""),
        arguments("skep.leaving=no", NONE.withIsLeaving(true), "skep.leaving=no"),
        arguments("skep.health-order=KEEP", NONE, ""),
        arguments("skep.health-order=unknown", NONE, ""),
        arguments("skep.outlives-stop=true", NONE, ""),
        arguments("skep.outlives-stop=no", NONE.withOutlivesStop(true), "skep.outlives-stop=true"),
        arguments("skep.restart-order=", NONE, ""),
        arguments("skep.replaced-image=sha256:" + "b".repeat(64), NONE, ""),
        arguments("skep.restart-order=soon", NONE, ""),
        arguments("skep.wanted-name=db", NONE, ""),
        arguments(FILES + "=/own.yml", NONE, FILES + "=/own.yml"),
        arguments(
            FILES + "=/own.yml",
            NONE.withFiles(Optional.of(new OriginFiles("/a.yml", ""))),
            FILES + "=/a.yml " + ENV_FILES + "="),
        arguments("skep.masked-ports=25/tcp", NONE, "skep.masked-ports=25/tcp"),
        arguments(
            "skep.masked-ports=25/tcp",
            NONE.withMaskedTargets(Optional.of(List.of())),
            "skep.masked-ports="),
        arguments("skep.handover.probe-for=t2", NONE, ""),
        arguments("skep.handover.early-check-ports=", NONE, ""),
        arguments("skep.handover.awaited-ports=80/tcp", NONE, ""),
        arguments("skep.handover.awaited-ports=", NONE, "skep.handover.awaited-ports="),
        arguments(
            "skep.handover.awaited-ports=",
            NONE.withProbeFor(Optional.of("t2")),
            "skep.handover.probe-for=t2"));
  }

  @ParameterizedTest
  @MethodSource("ownLabels")
  void a_service_label_with_the_name_of_an_order_is_sent_as_released(
      String own, TaskOrders orders, String sent) {
    assertThat(OrdersCodec.write(task(own), orders)).isEqualTo(task(sent));
  }

  @Test
  void a_flag_counts_with_any_value_and_an_unknown_health_order_is_none() {
    assertThat(OrdersCodec.read(task("skep.leaving= skep.outlives-stop=no skep.health-order=keep")))
        .isEqualTo(NONE.withIsLeaving(true).withOutlivesStop(true));
  }

  @Test
  void only_a_leaving_task_without_other_labels_keeps_its_earlier_ones() {
    var known = task("team=a skep.wanted-name=db");

    assertThat(OrdersCodec.withEarlierLabels(task("skep.leaving=true"), known))
        .isEqualTo(task("team=a skep.wanted-name=db skep.leaving=true"));
    for (var sent : List.of(task(""), task("team=b"), task("team=b skep.leaving=true"))) {
      assertThat(OrdersCodec.withEarlierLabels(sent, known)).isEqualTo(sent);
    }
  }
}
