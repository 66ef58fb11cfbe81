package skep.cluster.api.view;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.base.text.ClosestWord;
import skep.core.members.ServiceCluster;
import skep.core.requests.ControlException;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.InPlaceFiles;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeGroup;
import skep.health.NaturalOrder;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.protocol.model.VolumeInfo.VolumeType;
import skep.protocol.model.VolumeInfoBuilder;
import skep.spec.DataMounts;

/// The volumes of one state as clients see them, without sizes. Not thread-safe.
public final class VolumeView {

  private final ClusterState state;
  private final VolumeFacts facts;
  private final BackupView backups;

  /// Live tasks by service id and volume name; filled on demand.
  private final Map<String, Map<String, List<Task>>> tasksByService = new TreeMap<>();

  public VolumeView(ClusterState state) {
    this.state = state;
    this.facts = new VolumeFacts(state);
    this.backups = new BackupView(state);
  }

  public List<VolumeInfo> all() {
    return facts.names().stream().sorted(NaturalOrder.ORDER).map(this::info).toList();
  }

  /// With the single files that can be backed up, for those who show or make backups.
  public List<VolumeInfo> allWithFiles() {
    return Stream.concat(all().stream(), files()).toList();
  }

  private Stream<VolumeInfo> files() {
    return InPlaceFiles.all(state).entrySet().stream()
        .map(file ->
            VolumeInfoBuilder.builder()
                .name(file.getKey())
                .type(VolumeType.LOCAL)
                .state(VolumeState.OK)
                .services(
                    file.getValue().stream()
                        .map(writer -> writer.service().name())
                        .sorted()
                        .toList())
                .backup(backups.of(file.getKey()))
                .build());
  }

  /// Like [#find], but also a single file.
  public VolumeInfo findWithFiles(String name) {
    return files().filter(file -> file.name().equals(name)).findFirst().orElseGet(() -> find(name));
  }

  /// Without volumes whose names depend on the node or the task.
  public List<VolumeInfo> ofService(Service service) {
    return facts.mounts(service).stream()
        .map(user -> user.volume())
        .filter(name -> !name.contains("{{"))
        .distinct()
        .sorted(NaturalOrder.ORDER)
        .map(this::info)
        .toList();
  }

  /// By its whole name, never by a prefix.
  ///
  /// @throws ControlException NOT_FOUND
  public VolumeInfo find(String name) {
    var names = facts.names();
    if (!names.contains(name)) {
      throw new ControlException(
          ControlException.Kind.NOT_FOUND,
          "volume %s not found".formatted(name),
          ClosestWord.of(name, List.copyOf(names)).map("did you mean %s?"::formatted).orElse(""));
    }
    return info(name);
  }

  /// An unknown name gives a volume without services and copies.
  VolumeInfo info(String name) {
    var volume = facts.volume(name).orElseGet(() -> Volume.named(name, Instant.EPOCH));
    var services = facts.usersIncludingStopped(name);
    var tasks =
        services.stream()
            .flatMap(service ->
                tasksByService
                    .computeIfAbsent(service.id(), this::tasksByVolume)
                    .getOrDefault(name, List.of())
                    .stream())
            .toList();
    var problem =
        volume.homes().stream()
            .flatMap(home -> problem(name, home).stream())
            .findFirst()
            .or(() -> waitingTask(name, tasks));
    var spec = volume.withSpec(spec(volume, services)).redacted().spec();
    var copyFacts = new CopyFacts(facts);
    return new VolumeInfo(
        name,
        spec.driver().isEmpty() ? "local" : spec.driver(),
        spec.options(),
        spec.labels(),
        type(volume),
        problem
            .map(Problem::state)
            .orElse(services.isEmpty() ? VolumeState.UNUSED : VolumeState.OK),
        problem.map(Problem::cause).orElse(""),
        services.stream().map(Service::name).toList(),
        copies(volume, tasks, problem.isEmpty()),
        new CopyView(copyFacts, this::nodeState).standby(volume),
        copyFacts.lastMove(name),
        copyFacts.replaced(name),
        backups.of(name),
        volume.homes().stream().flatMap(home -> home.pausedAt().stream()).findFirst(),
        facts.clusterOf(name).map(ServiceCluster::name),
        volume.homes().stream()
            .flatMap(home -> facts.newer().newest(name, home).stream())
            .findFirst());
  }

  private Map<String, List<Task>> tasksByVolume(String serviceId) {
    var tasks = new TreeMap<String, List<Task>>();
    for (var task : state.tasksOfService(serviceId).values()) {
      if (task.isLive()) {
        facts
            .mounts(task)
            .forEach(
                user -> tasks.computeIfAbsent(user.volume(), _ -> new ArrayList<>()).add(task));
      }
    }
    return tasks;
  }

  /// The volume's own settings, completed by those of its mounts.
  private static VolumeSpec spec(Volume volume, List<Service> services) {
    var specs = new ArrayList<>(List.of(volume.spec()));
    services.stream()
        .flatMap(service -> service.taskSpec().containerSpec().mounts().stream())
        .filter(mount -> mount.source().equals(volume.name()))
        .map(DataMounts::spec)
        .forEach(specs::add);
    var labels = new TreeMap<String, String>();
    specs.reversed().forEach(spec -> labels.putAll(spec.labels()));
    var driver =
        specs.stream().filter(VolumeSpec::hasDriverConfig).findFirst().orElse(VolumeSpec.NONE);
    return new VolumeSpec(driver.driver(), driver.options(), labels);
  }

  private VolumeType type(Volume volume) {
    var users = facts.usersOf(volume.name());
    return switch (facts.storage(volume.name())) {
      case SHARED -> VolumeType.SHARED;
      case SCRATCH -> VolumeType.SCRATCH;
      case LOCAL ->
          users.isEmpty() || users.stream().anyMatch(facts::needsHome)
              ? VolumeType.LOCAL
              : VolumeType.PER_NODE;
    };
  }

  /// @param reason as a task's status has it: the cause, a semicolon, the ways out
  private record Problem(VolumeState state, String reason) {
    String cause() {
      return reason.split("; ", 2)[0];
    }
  }

  /// A paused node keeps its tasks, so it is a problem only once a task waits for it.
  private Optional<Problem> problem(String name, Home home) {
    var nodeState = nodeState(home.nodeId());
    if (nodeState.equals("paused")
        || facts.isUnused(name, home)
        || facts.storage(name) != Storage.LOCAL) {
      return Optional.empty();
    }
    boolean isUndecided = home.isInDoubt() || facts.newer().wentBack(name, home);
    var ifReady = isUndecided ? VolumeState.WAITING : VolumeState.MISSING;
    return VolumeGroup.obstacle(facts, name, home)
        .filter(reason -> reason.cause().kind() == CauseKind.VOLUME_BLOCKED)
        .map(reason ->
            new Problem(
                nodeState.equals(CopyInfo.READY) ? ifReady : VolumeState.UNAVAILABLE,
                reason.text()));
  }

  private static Optional<Problem> waitingTask(String name, List<Task> tasks) {
    return tasks.stream()
        .map(Task::status)
        .filter(status ->
            switch (status.cause().kind()) {
              case VOLUME_BLOCKED, CONTACT_LOST -> status.cause().subjects().contains(name);
              default -> false;
            })
        .findFirst()
        .map(status -> new Problem(VolumeState.WAITING, status.err()));
  }

  /// @param isAvailable whether the current data is available; if not, an old copy may be the last
  private List<CopyInfo> copies(Volume volume, List<Task> tasks, boolean isAvailable) {
    var name = volume.name();
    var roles = new TreeMap<String, CopyRole>();
    facts.copies(name).keySet().forEach(id -> roles.put(id, CopyRole.COPY));
    volume.setAside().forEach(copy -> roles.put(copy.nodeId(), CopyRole.SET_ASIDE));
    if (facts.storage(name) == Storage.LOCAL) {
      facts.otherCopies(name).forEach(id -> roles.put(id, CopyRole.LEFTOVER));
      volume.homes().forEach(home -> roles.put(home.nodeId(), CopyRole.HOME));
    }
    var prunable = facts.prunable(name).stream().map(SetAside::nodeId).toList();
    var copies = new ArrayList<CopyInfo>();
    roles.forEach((id, role) ->
        copies.add(
            new CopyInfo(
                id,
                volume.homeOn(id).map(Home::nodeName).orElseGet(() -> facts.nodeName(id)),
                nodeState(id),
                role,
                facts.copy(id, name).isPresent()
                    || state.node(id).filter(facts::hasReported).isEmpty(),
                isAvailable
                    && prunable.contains(id)
                    && volume.divergedOn(id).isEmpty()
                    && state.node(id).filter(VolumeFacts::isReady).isPresent(),
                facts.marker(id, name).map(Marker::generation),
                tasks.stream()
                    .filter(task -> isUsing(task, volume, id, role))
                    .map(VolumeView::taskName)
                    .distinct()
                    .sorted(NaturalOrder.ORDER)
                    .toList(),
                Optional.empty(),
                Optional.empty(),
                volume.divergedOn(id),
                volume.setAside().stream()
                    .filter(it -> it.nodeId().equals(id))
                    .map(SetAside::since)
                    .findFirst(),
                volume.isSetAsideOn(id) && facts.newer().isInHome(name, id))));
    copies.sort(
        Comparator.comparing(CopyInfo::role).thenComparing(CopyInfo::node, NaturalOrder.ORDER));
    return copies;
  }

  /// At a home, only the tasks that cannot run elsewhere count.
  private boolean isUsing(Task task, Volume volume, String nodeId, CopyRole role) {
    if (role != CopyRole.HOME || type(volume) == VolumeType.PER_NODE) {
      return task.nodeId().equals(Optional.of(nodeId));
    }
    return volume.homeOf(task.serviceName()).equals(volume.homeOn(nodeId))
        && facts.needs(task).stream().anyMatch(user -> user.volume().equals(volume.name()));
  }

  private static String taskName(Task task) {
    return task.number() > 0 ? task.name() : task.serviceName();
  }

  private String nodeState(String id) {
    return state.node(id).map(VolumeView::nodeState).orElse(CopyInfo.REMOVED);
  }

  private static String nodeState(Node node) {
    if (!VolumeFacts.isReady(node)) {
      return node.isCutOff() ? CopyInfo.CUT_OFF : node.status().state().wire();
    }
    return switch (node.spec().availability()) {
      case ACTIVE -> CopyInfo.READY;
      case PAUSE -> "paused";
      case DRAIN -> "drained";
    };
  }
}
