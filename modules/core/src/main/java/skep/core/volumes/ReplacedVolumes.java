package skep.core.volumes;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.NodeVolumes;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.Standby;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.DataRelease;
import skep.model.Volume.DataReplacement;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeBackup;

/// Accepts a volume that the operator of a project in place has replaced or deleted, as restore
/// scripts do. Stopping all of its services on purpose *releases* the home, until a task has
/// started on it again. Only what changes during a release, in the same data root, is accepted.
///
/// The next generation is given only when a service is to start, because a script may still be
/// filling the volume. A release begins only while the data is intact or absent, so `down` and `up`
/// from a systemd unit accept nothing that a boot has left. Files that are replaced inside `_data`
/// keep the marker, and go unnoticed.
public final class ReplacedVolumes {
  private final VolumeFacts facts;
  private final String name;
  private final Home home;
  private final List<Service> users;
  private final Optional<NodeVolumes> report;

  private ReplacedVolumes(VolumeFacts facts, String name, Home home) {
    this.facts = facts;
    this.name = name;
    this.home = home;
    this.users = facts.usersIncludingStopped(name);
    this.report = facts.state().object(NodeVolumes.KIND, home.nodeId());
  }

  private static Optional<ReplacedVolumes> of(VolumeFacts facts, String name) {
    var homes = facts.homes(name);
    boolean applies =
        homes.size() == 1
            && (homes.getFirst().release().isPresent() || isInPlace(facts, homes.getFirst()));
    return applies
        ? Optional.of(new ReplacedVolumes(facts, name, homes.getFirst()))
        : Optional.empty();
  }

  /// After `down`, only the names of the home's services tell their project.
  private static boolean isInPlace(VolumeFacts facts, Home home) {
    return facts.state().all(StackOrigin.KIND).values().stream()
        .filter(origin -> origin.inPlace().isPresent())
        .anyMatch(
            origin -> home.services().stream().anyMatch(it -> it.startsWith(origin.id() + "_")));
  }

  /// The volume with its new data, if a service is to start on a replacement.
  public static Optional<Volume> accepted(VolumeFacts facts, String name, Instant now) {
    return of(facts, name)
        .filter(it -> it.isReplaced() && it.isWanted())
        .map(it -> it.with(it.accepted(now)));
  }

  /// The volume with the release that its services justify now.
  public static Optional<Volume> released(VolumeFacts facts, String name, Instant now) {
    return of(facts, name).map(it -> it.with(it.home.withRelease(it.release(now))));
  }

  /// Whether the next start of a service in place accepts other data.
  static boolean isReplaced(VolumeFacts facts, String name) {
    return of(facts, name).filter(ReplacedVolumes::isReplaced).isPresent();
  }

  /// The warning for a request that starts `spec`. It is the same for all services of the volume.
  static Optional<String> warning(VolumeFacts facts, String name, ServiceSpec spec) {
    if (!spec.rules().acceptsReplacedVolumes() || RunState.of(spec).isScaledToZero()) {
      return Optional.empty();
    }
    return of(facts, name)
        .filter(it -> it.isReplaced() && it.holdsData())
        .map(it -> "volume %s %s".formatted(name, String.join("; ", it.consequences())));
  }

  /// What a home that was just accepted means for its volume.
  public static List<String> consequences(String name, Home accepted) {
    var event =
        accepted.state() == HomeState.NEW
            ? "was deleted on %s, and starts empty"
            : "was replaced on %s, and is used as it is now";
    var pause =
        "its standby copy and scheduled backups are paused until you run `skep volume home %s %s`"
            .formatted(name, accepted.nodeName());
    return Stream.concat(
            Stream.of(event.formatted(accepted.nodeName())),
            accepted.pausedAt().map(_ -> pause).stream())
        .toList();
  }

  private List<String> consequences() {
    return consequences(name, accepted(Instant.EPOCH));
  }

  private Volume with(Home changed) {
    return facts.volume(name).orElseThrow().withHomes(List.of(changed));
  }

  private boolean isReplaced() {
    var copies = new CopyFacts(facts);
    // A bound directory also loses its marker while its disk is not mounted.
    boolean isByOperator =
        facts
            .copy(home.nodeId(), name)
            .map(copy -> copy.marker().isPresent() || !copy.reachesHost())
            .orElseGet(() -> report.filter(list -> list.deleted().containsKey(name)).isPresent());
    return isByOperator
        && home.release().filter(this::isOfThisEngine).isPresent()
        && home.state() == HomeState.MARKED
        && !home.isInDoubt()
        && !copies.hasData(name, home)
        && copies.isReady(home.nodeId())
        && copies.runningMove(name).isEmpty()
        && areUsersInPlace();
  }

  /// The marker keeps its id, as with `skep volume home`, so that earlier copies count as older.
  private Home accepted(Instant now) {
    boolean exists = facts.copy(home.nodeId(), name).isPresent();
    var replacement = new DataReplacement(now, hasCopies());
    return home.withMarker(new Marker(home.marker().id(), facts.nextGeneration(name)))
        .withState(exists ? HomeState.EXISTING : HomeState.NEW)
        .withIsFixed(true)
        .withSince(now)
        .withReplacement(holdsData() ? Optional.of(replacement) : Optional.empty());
  }

  /// The volume of a directory only stands for it, so its deletion changes no data.
  private boolean holdsData() {
    return !InPlaceVolumes.isOne(name);
  }

  private boolean hasCopies() {
    return new CopyFacts(facts).standby(name, home).flatMap(Standby::copy).isPresent()
        || facts.state().all(VolumeBackup.KIND).values().stream()
            .flatMap(backup -> backup.lastPlanned().stream())
            .anyMatch(last -> last.volumes().contains(name));
  }

  private Optional<DataRelease> release(Instant now) {
    if (!areUsersInPlace()) {
      return Optional.empty();
    }
    var unused = home.release().filter(release -> !wasUsed(release.at(), now));
    var valid = unused.filter(this::isOfThisEngine);
    if (isWanted() || (!users.isEmpty() && users.stream().noneMatch(this::isStopped))) {
      boolean runs = started().anyMatch(task -> task.isLive() && !task.isStopped());
      return runs ? Optional.empty() : valid;
    }
    // A release does not pass to a data root that lacks the data, and never covers a volume that
    // was replaced before it. The operator may have to restore one that is missing.
    boolean mayBegin =
        new CopyFacts(facts).hasData(name, home)
            || (unused.isEmpty()
                && home.state() == HomeState.MARKED
                && facts.copy(home.nodeId(), name).isEmpty());
    return mayBegin
        ? valid.or(() -> report.flatMap(NodeVolumes::engineId).map(id -> new DataRelease(now, id)))
        : unused;
  }

  private boolean isOfThisEngine(DataRelease release) {
    return report.flatMap(NodeVolumes::engineId).equals(Optional.of(release.engineId()));
  }

  /// The tasks that run or have ended. No pass follows the steps before that.
  private Stream<Task> started() {
    return facts
        .tasksOn(home.nodeId(), name)
        .filter(task -> HomeSearch.hasStarted(task) && task.state() != TaskState.STARTING);
  }

  /// A time in the future was written with a wrong clock.
  private boolean wasUsed(Instant since, Instant now) {
    return started().map(Task::createdAt).anyMatch(at -> at.isAfter(since) && !at.isAfter(now));
  }

  private boolean areUsersInPlace() {
    return users.stream().allMatch(user -> user.rules().acceptsReplacedVolumes());
  }

  /// Whether a service is meant to run on the volume. A job or one-shot that has ended is not.
  private boolean isWanted() {
    return users.stream()
        .filter(user -> !isStopped(user))
        .anyMatch(user -> !user.spec().runsToEnd() || !live(user).isEmpty());
  }

  private boolean isStopped(Service user) {
    var live = live(user);
    return RunState.of(user).isScaledToZero()
        || (!live.isEmpty() && live.stream().allMatch(Task::staysStopped));
  }

  /// A container that has exited by itself, as in a reboot, was not stopped on purpose.
  private List<Task> live(Service user) {
    return facts.state().tasksOfService(user.id()).values().stream()
        .map(Task::asEnded)
        .filter(Task::isLive)
        .toList();
  }
}
