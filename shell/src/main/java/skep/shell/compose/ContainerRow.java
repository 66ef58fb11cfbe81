package skep.shell.compose;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.orchestrator.ContainerLabels;
import skep.health.NaturalOrder;
import skep.model.ContainerSpec;
import skep.model.PortConfig;
import skep.model.RunState;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.protocol.NetworkRequests.NetworkResource;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.service.TaskStart;
import skep.text.ImageName;
import skep.text.Value;

/// One replica in the words that Compose has for a container. Pure.
///
/// @param key of the service in the files
/// @param task empty for a stopped service
record ContainerRow(String key, Service service, Optional<Task> task) {
  private static final int COMMAND_LENGTH = 20;
  private static final int SHORT_ID_LENGTH = 12;

  /// For each replica the task that runs, or else its newest.
  static List<ContainerRow> of(String key, Service service, List<Task> tasks) {
    var byName = new TreeMap<String, Task>(NaturalOrder.ORDER);
    tasks.stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE || TaskStart.isUp(task))
        .sorted(
            Comparator.comparing((Task task) -> TaskStart.isUp(task) && task.isLive())
                .thenComparing(Task::createdAt))
        .forEach(task -> byName.put(task.name(), task));
    var rows = new ArrayList<ContainerRow>();
    byName.values().removeIf(Task::isRemoved);
    byName.values().forEach(task -> rows.add(new ContainerRow(key, service, Optional.of(task))));
    if (rows.isEmpty() && RunState.of(service).wasStopped()) {
      rows.add(new ContainerRow(key, service, Optional.empty()));
    }
    return rows;
  }

  String state() {
    if (task.isEmpty() || task.get().state().isTerminal() || task.get().isStopped()) {
      return "exited";
    }
    if (task.get().status().cause().kind() == CauseKind.CONTACT_LOST) {
      return "unknown";
    }
    if (TaskStart.isUp(task.get())) {
      return task.get().isPaused() ? "paused" : "running";
    }
    return task.get().attempt() > 0 ? "restarting" : "created";
  }

  /// Whether `ps` shows it without `--all`.
  boolean isActive() {
    return !List.of("exited", "created").contains(state());
  }

  private String health() {
    if (!state().equals("running")) {
      return "";
    }
    if (task.orElseThrow().isStartedByHand()) {
      return "";
    }
    if (task.orElseThrow().containerState() == TaskState.STARTING) {
      return "starting";
    }
    if (task.orElseThrow().unhealthy().isPresent()) {
      return "unhealthy";
    }
    boolean isChecked =
        task.map(Task::spec)
            .orElse(service.spec().taskTemplate())
            .canonical()
            .containerSpec()
            .healthcheck()
            .filter(check -> !check.test().equals(List.of("NONE")))
            .isPresent();
    // The probe of the first health also shows a check that only the image has.
    boolean hasPassed =
        task.flatMap(Task::probe).filter(it -> it.successorId().isEmpty()).isPresent();
    return isChecked || hasPassed ? "healthy" : "";
  }

  ContainerSpec container() {
    return task.map(Task::spec).orElse(service.spec().taskTemplate()).containerSpec();
  }

  private int exitCode() {
    return task.filter(ended -> ended.state().isTerminal() || ended.isStopped())
        .flatMap(ended -> ended.status().containerStatus())
        .map(ContainerStatus::exitCode)
        .orElse(0);
  }

  String name() {
    if (task.isEmpty()) {
      return service.name();
    }
    var own = task.get();
    return inEngine()
        .map(found -> found.name().orElse(own.name() + "." + own.id()))
        .orElse(own.name());
  }

  private Optional<ContainerStatus> inEngine() {
    return task.flatMap(own -> own.status().containerStatus())
        .filter(found -> !found.containerId().isEmpty());
  }

  /// Empty until the task has a container.
  Optional<String> containerId() {
    return inEngine().map(ContainerStatus::containerId);
  }

  private String status(Instant now) {
    if (task.isEmpty()) {
      return "Exited (stopped)";
    }
    var status = task.get().status();
    var age = HumanTime.of(Duration.between(status.timestamp(), now));
    return switch (state()) {
      case "running" ->
          "Up "
              + age
              + switch (health()) {
                case "healthy" -> " (healthy)";
                case "unhealthy" -> " (unhealthy)";
                case "starting" -> " (health: starting)";
                default -> "";
              };
      case "paused" -> "Up " + age + " (Paused)";
      case "exited" ->
          status.containerStatus().isPresent()
              ? "Exited (%d) %s ago".formatted(exitCode(), age)
              : "Exited: " + task.get().reason();
      default -> OutputFlags.capital(state()) + (status.err().isEmpty() ? "" : ": " + status.err());
    };
  }

  private String command(boolean cuts) {
    var text =
        Stream.concat(container().command().stream(), container().args().stream())
            .collect(joining(" "));
    return "\"%s\""
        .formatted(
            cuts && text.codePointCount(0, text.length()) > COMMAND_LENGTH
                ? text.substring(0, text.offsetByCodePoints(0, COMMAND_LENGTH - 1)) + "…"
                : text);
  }

  boolean hasProcesses() {
    return List.of("running", "paused").contains(state()) && containerId().isPresent();
  }

  int number() {
    return Math.max(1, task.map(Task::number).orElse(1));
  }

  /// The labels that a new container of the task would get from its spec and from Compose's rules.
  String labels(Optional<StackOrigin> origin) {
    return text(
        task.map(own -> ContainerLabels.applied(own.withServiceLabels(service.labels()), origin))
            .map(ContainerLabels::of)
            .orElse(container().labels()));
  }

  static String text(Map<String, String> labels) {
    return labels.entrySet().stream()
        .map(label -> label.getKey() + "=" + label.getValue())
        .collect(joining(","));
  }

  private String mounts() {
    return container().mounts().stream()
        .map(mount -> mount.source().replace("{{.Task.Slot}}", String.valueOf(number())))
        .filter(source -> !source.isEmpty())
        .collect(joining(","));
  }

  /// @param all the swarm's networks
  String networks(List<NetworkResource> all) {
    var ids =
        task.stream().flatMap(own -> own.networks().stream()).map(it -> it.network().id()).toList();
    return all.stream()
        .filter(it -> ids.contains(it.id()))
        .map(NetworkResource::name)
        .collect(joining(","));
  }

  /// Only the task knows a port in host mode that its node has chosen.
  List<PortConfig> ports() {
    if (!state().equals("running")) {
      return List.of();
    }
    var chosen =
        task.flatMap(own -> own.status().portStatus()).map(PortStatus::ports).orElse(List.of());
    return service.ports().stream()
        .map(port ->
            chosen.stream()
                .filter(own ->
                    port.publishedPort() == 0
                        && own.isHostMode()
                        && own.target().equals(port.target()))
                .findFirst()
                .orElse(port))
        .toList();
  }

  /// `0.0.0.0:8080` or `[::1]:8080`.
  static String address(PortConfig port) {
    return (port.hostIps().isEmpty() ? host(port) : port.hosts().getFirst())
        + ":"
        + port.publishedPort();
  }

  private static String host(PortConfig port) {
    return port.hostIps().isEmpty() ? "0.0.0.0" : port.hostIps().getFirst();
  }

  private static String shortId(String id) {
    return id.substring(0, Math.min(id.length(), SHORT_ID_LENGTH));
  }

  private String image(boolean cuts, boolean isScreen) {
    return task.filter(_ -> isScreen)
        .flatMap(service::replacedImageOf)
        .orElse(cuts ? ImageName.withoutDigest(container().image()) : container().image());
  }

  private Instant createdAt() {
    return task.map(Task::createdAt).orElse(service.createdAt());
  }

  static Listing<ContainerRow> listing(
      List<ContainerRow> rows, String project, Instant now, boolean cuts, boolean isScreen) {
    return Listing.of(rows)
        .column("Name", ContainerRow::name)
        .column("Image", row -> row.image(cuts, isScreen))
        .column("Command", row -> row.command(cuts))
        .column("Service", ContainerRow::key)
        .column(
            "RunningFor",
            "CREATED",
            row -> HumanTime.of(Duration.between(row.createdAt(), now)) + " ago")
        .column("Status", row -> row.status(now))
        .column(
            "Ports",
            row ->
                row.ports().stream()
                    .map(port -> address(port) + "->" + port.target())
                    .collect(joining(", ")))
        .wide("ID", row -> row.containerId().map(id -> cuts ? shortId(id) : id).orElse(""))
        .wide("Task", row -> row.task().map(Task::id).orElse(""))
        .wide("Names", ContainerRow::name)
        .wide("Project", _ -> project)
        .wide("State", ContainerRow::state)
        .wide("Health", ContainerRow::health)
        .wide("CreatedAt", row -> row.createdAt().toString())
        .field("Mounts", row -> Value.of(row.mounts()))
        .field("ExitCode", row -> Value.of(row.exitCode()))
        .field(
            "Publishers",
            row ->
                Value.list(
                    row.ports(),
                    port ->
                        Value.noFields()
                            .with("URL", host(port))
                            .with("TargetPort", port.targetPort())
                            .with("PublishedPort", port.publishedPort())
                            .with("Protocol", port.protocol())));
  }
}
