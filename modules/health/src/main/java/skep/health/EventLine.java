package skep.health;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import skep.health.ServiceHealth.ServiceState;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ManualState.ManualPhase;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.OomKills;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;

/// A line for people about an event in a swarm.
///
/// @param number rises with each line of a list; 0 outside of a list
/// @param kind of the object that changed, or `quorum` or `connection`
/// @param id of the object; empty if there is none
/// @param subject name of the object
/// @param node name of the node where it happened; empty if there is none
/// @param text the change, in words that are clear without a colour
public record EventLine(
    long number,
    Instant time,
    String kind,
    String id,
    String subject,
    String node,
    String text,
    Tone tone) {

  public static final String QUORUM = "quorum";
  public static final String CONNECTION = "connection";

  /// The line for a change; empty if the change is not worth a line.
  ///
  /// @param before the objects without the change
  public static Optional<EventLine> of(ObjectChange change, SwarmObjects before) {
    var object = change.object();
    return of(change, before.object(object.kind().constant(), object.id()), before);
  }

  /// The same when little is known of the time of the change.
  ///
  /// @param known the object before the change; empty: it is new, or nothing is known
  /// @param names the objects that have the names for people
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  public static Optional<EventLine> of(
      ObjectChange change, Optional<ClusterObject> known, SwarmObjects names) {
    var object = change.object();
    var summary =
        switch (object) {
          case Node node -> node(change, node, known.map(Node.class::cast));
          case Service service -> service(change, service, known.map(Service.class::cast));
          case Task task when !task.asEnded().equals(task) ->
              task(change, task.asEnded(), known.map(Task.class::cast).map(Task::asEnded));
          case Task task -> task(change, task, known.map(Task.class::cast));
          case Volume volume when !change.isRemoval() ->
              volume(volume, known.map(Volume.class::cast));
          case ClusterObject other -> other(change, other, known.isPresent());
        };
    var subject =
        switch (object) {
          case Task task -> names.taskName(task);
          // A node tells its name only after it has joined.
          case Node node when node.name().equals(node.id()) -> names.nodeName(node.id());
          default -> object.name();
        };
    var node = object instanceof Task task ? task.nodeId().map(names::nodeName).orElse("") : "";
    return summary.map(words ->
        new EventLine(
            0,
            change.time(),
            object.kind().word(),
            object.id(),
            subject,
            node,
            words.text(),
            words.tone()));
  }

  /// Lines for services that began to fail, or that now run as desired.
  public static List<EventLine> between(SwarmHealth before, SwarmHealth now, Instant time) {
    var lines = new ArrayList<EventLine>();
    var states = new LinkedHashMap<String, ServiceState>();
    before.services().forEach(row -> states.put(row.service().id(), row.state()));
    for (var row : now.services()) {
      var old = Optional.ofNullable(states.get(row.service().id()));
      boolean isNews = old.isPresent() && old.get() != row.state();
      if (isNews && row.state() == ServiceState.FAILING) {
        var why =
            row.trouble()
                .filter(task -> !task.error().isEmpty())
                .map(task -> ": %s on %s: %s".formatted(task.name(), task.node(), task.error()))
                .orElse("");
        lines.add(service(time, row, why));
      } else if (isNews && row.state() == ServiceState.RUNNING && !old.get().isSettled()) {
        lines.add(service(time, row, ""));
      }
    }
    return lines;
  }

  private static EventLine service(Instant time, ServiceHealth row, String why) {
    return new EventLine(
        0,
        time,
        "service",
        row.service().id(),
        row.name(),
        "",
        row.state().word() + " " + row.count() + why,
        row.state().tone());
  }

  public EventLine withNumber(long number) {
    return new EventLine(number, time, kind, id, subject, node, text, tone);
  }

  /// Whether the line is important enough to interrupt the user.
  public boolean isNews() {
    return switch (kind) {
      case QUORUM, CONNECTION -> true;
      case "node" -> tone != Tone.PLAIN;
      case "service" -> tone == Tone.GOOD || tone == Tone.BAD;
      default -> false;
    };
  }

  /// Whether the line is worth an alert: a failure or a finished rollout.
  public boolean isAlert() {
    return switch (kind) {
      case "service" -> isNews();
      case QUORUM, "node" -> tone == Tone.BAD;
      default -> false;
    };
  }

  /// The whole line without its time: `node n4 DOWN: heartbeat failure`.
  public String sentence() {
    return (subject.equals(kind) ? kind : kind + " " + subject) + " " + text;
  }

  private record Summary(String text, Tone tone) {}

  private static Optional<Summary> other(
      ObjectChange change, ClusterObject object, boolean isKnown) {
    if (object instanceof Cluster) {
      return Optional.of(new Summary("settings of the swarm changed", Tone.PLAIN));
    }
    return Optional.of(
        change.isRemoval()
            ? new Summary("removed", Tone.WARNING)
            : new Summary(isKnown ? "updated" : "created", Tone.PLAIN));
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Optional<Summary> node(ObjectChange change, Node node, Optional<Node> before) {
    if (change.isRemoval()) {
      return Optional.of(new Summary("removed from the swarm", Tone.WARNING));
    }
    if (before.isEmpty()) {
      boolean isNew = node.updatedAt().equals(node.createdAt());
      return Optional.of(
          isNew ? new Summary("joined as a " + node.spec().role().wire(), Tone.GOOD) : state(node));
    }
    var old = before.get();
    var parts = new ArrayList<String>();
    var tone = Tone.PLAIN;
    if (old.status().state() != node.status().state()) {
      var state = state(node);
      tone = state.tone();
      parts.add(state.text());
    }
    if (old.spec().availability() != node.spec().availability()) {
      parts.add("availability " + node.spec().availability().wire());
    }
    if (old.spec().role() != node.spec().role()) {
      parts.add("to be a " + node.spec().role().wire());
    }
    if (old.managerStatus().isPresent() != node.managerStatus().isPresent()) {
      parts.add(node.managerStatus().isPresent() ? "is a manager" : "is a worker");
    }
    if (!old.spec().labels().equals(node.spec().labels())) {
      parts.add("labels " + node.spec().labels());
    }
    return summary(parts, tone);
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Optional<Summary> volume(Volume volume, Optional<Volume> before) {
    var old = before.orElse(Volume.named(volume.name(), volume.createdAt()));
    var parts = new ArrayList<String>();
    if (before.isEmpty() || !old.spec().equals(volume.spec())) {
      parts.add(volume.createdAt().equals(volume.updatedAt()) ? "created" : "updated");
    }
    if (!old.reason().equals(volume.reason())) {
      parts.add(volume.homes().isEmpty() ? "has no home any more" : volume.reason());
    }
    var setAside =
        volume.setAside().stream().filter(copy -> !old.isSetAsideOn(copy.nodeId())).toList();
    setAside.forEach(copy -> parts.add("copy on %s set aside".formatted(copy.nodeName())));
    old.setAside().stream()
        .filter(
            copy -> !volume.isSetAsideOn(copy.nodeId()) && volume.homeOn(copy.nodeId()).isEmpty())
        .forEach(copy -> parts.add("copy on %s is gone".formatted(copy.nodeName())));
    return summary(parts, setAside.isEmpty() ? Tone.PLAIN : Tone.WARNING);
  }

  private static Summary state(Node node) {
    var state = node.status().state();
    var word = NodeHealth.stateWord(state.wire());
    return state == NodeState.READY
        ? new Summary(word, Tone.GOOD)
        : new Summary(
            because(word, NodeHealth.cause(node.status().message())),
            state == NodeState.DOWN ? Tone.BAD : Tone.WARNING);
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Optional<Summary> service(
      ObjectChange change, Service service, Optional<Service> before) {
    if (change.isRemoval()) {
      return Optional.of(new Summary("removed", Tone.WARNING));
    }
    if (before.isEmpty()) {
      boolean isNew = service.updatedAt().equals(service.createdAt());
      return Optional.of(new Summary(isNew ? "created" : "changed", Tone.PLAIN));
    }
    var old = before.get().spec();
    var now = service.spec();
    var parts = new ArrayList<String>();
    if (old.mode().isReplicated()
        && now.mode().isReplicated()
        && old.mode().replicas() != now.mode().replicas()) {
      parts.add("scaled %d → %d".formatted(old.mode().replicas(), now.mode().replicas()));
    }
    var oldImage = old.taskTemplate().containerSpec().image();
    var image = now.taskTemplate().containerSpec().image();
    if (!oldImage.equals(image)) {
      parts.add("image %s → %s".formatted(oldImage, image));
    }
    if (parts.isEmpty() && !old.equals(now)) {
      parts.add("updated");
    }
    return summary(parts, Tone.PLAIN);
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Optional<Summary> task(ObjectChange change, Task task, Optional<Task> before) {
    boolean hasNewKill =
        before.filter(old -> old.state() == task.state()).isPresent()
            && OomKills.count(task.oomKills()) > OomKills.count(before.flatMap(Task::oomKills));
    if (hasNewKill && !change.isRemoval()) {
      return Optional.of(new Summary(OomText.withError(task), Tone.WARNING));
    }
    var phase = RunState.of(task.status()).phase();
    if (task.isLive()
        && !change.isRemoval()
        && before.filter(old -> RunState.of(old.status()).phase() != phase).isPresent()) {
      return Optional.of(
          new Summary(phase.wire(), phase == ManualPhase.RUNNING ? Tone.GOOD : Tone.WARNING));
    }
    boolean wasUnhealthy = before.flatMap(Task::unhealthy).isPresent();
    if (task.state() == TaskState.RUNNING
        && task.unhealthy().isPresent() != wasUnhealthy
        && !change.isRemoval()) {
      return Optional.of(
          task.unhealthy()
              .map(check -> new Summary(because("UNHEALTHY", check), Tone.BAD))
              .orElse(new Summary("healthy again", Tone.GOOD)));
    }
    boolean isNews =
        before.isEmpty()
            || before.get().state() != task.state()
            || !before.get().status().err().equals(task.status().err());
    if (change.isRemoval() || !isNews) {
      return Optional.empty();
    }
    var error = task.status().err();
    return switch (task.state()) {
      case RUNNING ->
          Optional.of(
              error.isEmpty()
                  ? new Summary(
                      task.desiredState() == TaskState.RUNNING ? "running" : "stopping", Tone.GOOD)
                  : new Summary(because("LOST", error), Tone.BAD));
      case NEW, PENDING ->
          error.isEmpty()
              ? Optional.empty()
              : Optional.of(new Summary("PENDING: " + error, Tone.WARNING));
      case ASSIGNED, ACCEPTED, READY -> Optional.empty();
      case PREPARING, STARTING, COMPLETE, SHUTDOWN, REMOVE ->
          Optional.of(new Summary(task.state().wire(), Tone.FAINT));
      case FAILED, REJECTED, ORPHANED ->
          Optional.of(new Summary(because(task.state().name(), error), Tone.BAD));
    };
  }

  private static String because(String word, String reason) {
    return reason.isEmpty() ? word : word + ": " + reason.strip().replace('\n', ' ');
  }

  private static Optional<Summary> summary(List<String> parts, Tone tone) {
    return parts.isEmpty()
        ? Optional.empty()
        : Optional.of(new Summary(String.join(", ", parts), tone));
  }
}
