package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.core.images.ReplacedImages;
import skep.core.orchestrator.TaskOrders.OriginFiles;
import skep.core.volumes.DataOrder;
import skep.model.Task;

/// The codec of [TaskOrders]. They travel among a task's service labels, where a node ignores those
/// that its version does not know. Only this class knows the labels' names and text forms.
public final class OrdersCodec {
  private static final String LEAVING = "skep.leaving";
  private static final String HEALTH = "skep.health-order";
  private static final String OUTLIVES_STOP = "skep.outlives-stop";
  private static final String NAME = "skep.wanted-name";
  private static final String CONFIG_FILES = "com.docker.compose.project.config_files";
  private static final String ENV_FILES = "com.docker.compose.project.environment_file";
  private static final String MASKED = "skep.masked-ports";
  private static final String PROBE_FOR = "skep.handover.probe-for";
  private static final String AWAITED = "skep.handover.awaited-ports";
  private static final String CONNECTION = "skep.connection-ports";
  private static final String EARLY = "skep.handover.early-check-ports";
  private static final String RESTART = "skep.restart-order";
  private static final String IMAGE = "skep.replaced-image";
  private static final String DATA = "skep.data-order";

  private OrdersCodec() {}

  /// The orders in a task as its node gets it.
  public static TaskOrders read(Task task) {
    var labels = task.serviceLabels();
    var health = labels.get(HEALTH);
    var files =
        new OriginFiles(labels.getOrDefault(CONFIG_FILES, ""), labels.getOrDefault(ENV_FILES, ""));
    boolean hasFiles = labels.containsKey(CONFIG_FILES) || labels.containsKey(ENV_FILES);
    return new TaskOrders(
        labels.containsKey(LEAVING),
        Stream.of(HealthOrder.values()).filter(it -> it.name().equals(health)).findFirst(),
        labels.containsKey(OUTLIVES_STOP),
        Optional.ofNullable(labels.get(NAME)),
        hasFiles ? Optional.of(files) : Optional.empty(),
        list(labels.get(MASKED)),
        Optional.ofNullable(labels.get(PROBE_FOR)),
        list(labels.get(AWAITED)).map(AwaitedPorts::new).orElse(AwaitedPorts.NONE),
        list(labels.get(CONNECTION)).map(AwaitedPorts::new).orElse(AwaitedPorts.NONE),
        list(labels.get(EARLY)).map(AwaitedPorts::new),
        list(labels.get(RESTART)).flatMap(OrdersCodec::restartOrder),
        Optional.ofNullable(labels.get(IMAGE)).filter(ReplacedImages::isId),
        Stream.of(DataOrder.values()).filter(it -> it.name().equals(labels.get(DATA))).findFirst());
  }

  /// The attempts are seconds since the epoch. Any other text is a service's own label.
  private static Optional<RestartOrder> restartOrder(List<String> attempts) {
    return attempts.stream().allMatch(it -> it.matches("\\d{1,12}"))
        ? Optional.of(
            new RestartOrder(
                attempts.stream().map(Long::valueOf).map(Instant::ofEpochSecond).toList()))
        : Optional.empty();
  }

  /// `task` with `orders` among its service labels. A service's own label with the name of an order
  /// is replaced or removed. Only its labels for files and masked ports apply if there is no order.
  public static Task write(Task task, TaskOrders orders) {
    var own = read(task);
    var labels = new TreeMap<>(task.serviceLabels());
    // An own label that already has the meaning of this order keeps its text.
    if (orders.isLeaving() != own.isLeaving()) {
      set(labels, LEAVING, flag(orders.isLeaving()));
    }
    set(labels, HEALTH, orders.health().map(HealthOrder::name));
    set(labels, OUTLIVES_STOP, flag(orders.outlivesStop()));
    set(labels, NAME, orders.containerName());
    set(labels, IMAGE, orders.imageId());
    set(labels, DATA, orders.data().map(DataOrder::name));
    set(
        labels,
        CONNECTION,
        text(Optional.of(orders.connectionPorts()).filter(it -> !it.isEmpty())));
    set(labels, RESTART, orders.restart().map(OrdersCodec::text));
    orders.files().ifPresent(files -> labels.put(CONFIG_FILES, files.configFiles()));
    orders.files().ifPresent(files -> labels.put(ENV_FILES, files.envFiles()));
    orders.maskedTargets().ifPresent(targets -> labels.put(MASKED, String.join(",", targets)));
    // The labels of a handover keep their texts only if all three have the right meaning.
    if (!orders.probeFor().equals(own.probeFor())
        || !orders.awaitedPorts().equals(own.awaitedPorts())
        || !orders.earlyCheckPorts().equals(own.earlyCheckPorts())) {
      set(labels, PROBE_FOR, orders.probeFor());
      set(labels, AWAITED, text(Optional.of(orders.awaitedPorts()).filter(it -> !it.isEmpty())));
      set(labels, EARLY, text(orders.earlyCheckPorts()));
    }
    return task.withServiceLabels(labels);
  }

  /// A leaving task of a removed service has no other labels. Its node goes on with those that it
  /// knows.
  public static Task withEarlierLabels(Task sent, Task known) {
    if (!sent.serviceLabels().containsKey(LEAVING) || sent.serviceLabels().size() > 1) {
      return sent;
    }
    var labels = new TreeMap<>(known.serviceLabels());
    labels.putAll(sent.serviceLabels());
    return sent.withServiceLabels(labels);
  }

  private static void set(Map<String, String> labels, String name, Optional<String> value) {
    value.ifPresentOrElse(text -> labels.put(name, text), () -> labels.remove(name));
  }

  private static Optional<String> flag(boolean isSet) {
    return isSet ? Optional.of("true") : Optional.empty();
  }

  private static Optional<String> text(Optional<AwaitedPorts> ports) {
    return ports.map(it -> String.join(",", it.ports()));
  }

  private static String text(RestartOrder order) {
    return String.join(",", order.attempts().stream().map(it -> "" + it.getEpochSecond()).toList());
  }

  private static Optional<List<String>> list(@Nullable String text) {
    return Optional.ofNullable(text)
        .map(it -> it.isEmpty() ? List.of() : List.of(it.split(",", -1)));
  }
}
