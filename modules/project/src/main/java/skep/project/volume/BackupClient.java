package skep.project.volume;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.BackupsApi;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.BackupPlan;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.VolumeBackup;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;

/// The API calls and transfers about the backups of one volume, which need not exist.
public record BackupClient(ProjectContext context, String volume) {

  public BackupClient {
    if (!volume.matches("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}")) {
      throw UserError.usage(
          "invalid volume name \"%s\"".formatted(volume),
          "the volume comes first, with its name from `skep volume ls`");
    }
  }

  public VolumeBackup stored() {
    return context.get(BackupsApi.get(volume));
  }

  /// The hold of retention on the plan that has made a snapshot, if this swarm has made it.
  public static Optional<BackupRetention> holdOn(ProjectContext context, BackupSnapshot snapshot) {
    if (!context.get(ManagersApi.swarm()).id().equals(snapshot.swarm())) {
      return Optional.empty();
    }
    return snapshot.volumes().stream()
        .map(name -> new BackupClient(context, name).stored())
        .flatMap(backup -> backup.retention().filter(it -> it.isHeldUnder(backup.plan())).stream())
        .findFirst();
  }

  /// Whether the last backup has failed because the data is too large for a frozen copy.
  public boolean hasMisfit() {
    return stored().lastResult().flatMap(BackupResult::misfitMillis).isPresent();
  }

  public Optional<VolumeInfo> info() {
    return new VolumeClient(context)
        .all().stream().filter(each -> each.name().equals(volume)).findFirst();
  }

  /// The client for the volume whose plan covers this one.
  public BackupClient planOwner() {
    return info()
        .flatMap(VolumeInfo::backup)
        .map(backup -> new BackupClient(context, backup.volume()))
        .orElse(this);
  }

  /// The ready node that has the plan's directory repository, or else the volume's only home.
  ///
  /// @param options of the repository; empty: the plan's
  public Optional<Node> usualNode(SortedMap<String, String> options, boolean usesRepository) {
    var info = info();
    var homes =
        info.map(each -> each.copies(CopyRole.HOME)).orElse(List.of()).stream()
            .map(CopyInfo::nodeId)
            .toList();
    var holder =
        planOwner()
            .stored()
            .lastPlanned()
            .filter(last -> usesRepository && options.isEmpty() && last.isOnNode())
            .map(BackupResult::node);
    return readyNodes().stream()
        .filter(node -> holder.map(node.name()::equals).orElse(homes.equals(List.of(node.id()))))
        .findFirst();
  }

  /// Returns the Ready nodes, managers first.
  public List<Node> readyNodes() {
    return context.get(NodesApi.list()).stream()
        .filter(node -> node.status().state() == NodeState.READY)
        .sorted(
            Comparator.comparing((Node node) -> !node.isWantedManager()).thenComparing(Node::name))
        .toList();
  }

  /// Opens a transfer for which the leader has given the node the repository's credentials.
  public TransferStream open(String kind, Node node, SortedMap<String, String> options) {
    return open(kind, node, BackupRequest.of(options, node.id()), Map.of());
  }

  /// Has the node unpack a snapshot, or load a dump, and returns the name of the resulting copy.
  public String restore(
      RestoreSpec spec, Node node, SortedMap<String, String> options, Optional<DumpLoad> load)
      throws IOException {
    var request = new BackupRequest(options, node.id(), load, List.of(), new TreeMap<>());
    try (var stream = open(VolumeBackups.RESTORE, node, request, Map.of())) {
      stream.writeText(ModelJson.write(spec));
      return stream.readText();
    }
  }

  /// Returns how to load a dump of this volume. Empty if the plan has no load command, or unless
  /// exactly one deployed service can run that command.
  public Optional<DumpLoad> load() {
    var plan = stored().plan();
    var service = plan.map(BackupPlan::service).orElse("");
    var users = new ArrayList<>(info().map(VolumeInfo::services).orElse(List.of()));
    users.removeIf(name -> !service.isEmpty() && !name.equals(service));
    var command = plan.flatMap(BackupPlan::loadCommand).filter(_ -> users.size() == 1);
    if (command.isEmpty()) {
      return Optional.empty();
    }
    var spec = context.get(ServicesApi.get(users.getFirst())).spec();
    return Optional.of(new DumpLoad(spec, volume, command.get()));
  }

  private TransferStream open(
      String kind, Node node, BackupRequest asked, Map<String, String> params) {
    var owner = asked.options().isEmpty() ? planOwner() : this;
    var ticket = context.send(BackupsApi.ticket(owner.volume(), asked));
    var all = new TreeMap<>(params);
    all.put(VolumeBackups.TICKET, ticket.id());
    return context.api().transfer(new TransferRequest(node.id(), kind, all));
  }

  /// All of the repository, oldest first.
  public List<BackupSnapshot> snapshots(Node node, SortedMap<String, String> options) {
    return list(node, BackupRequest.of(options, node.id()), Map.of());
  }

  /// The same for a repository that need not exist.
  ///
  /// @param secrets see [BackupRequest]
  public List<BackupSnapshot> snapshotsIfAny(
      Node node, SortedMap<String, String> options, SortedMap<String, String> secrets) {
    var request = new BackupRequest(options, node.id(), Optional.empty(), List.of(), secrets);
    return list(node, request, Map.of(VolumeBackups.MAY_BE_MISSING, "true"));
  }

  /// Empty if the node does not report the snapshot's size.
  public Optional<Long> sizeBytes(
      BackupSnapshot snapshot, Node node, SortedMap<String, String> options) {
    return snapshot
        .sizeBytes()
        .or(() ->
            list(
                    node,
                    BackupRequest.of(options, node.id()),
                    Map.of(VolumeBackups.SIZE_OF, snapshot.id()))
                .stream()
                .filter(each -> each.id().equals(snapshot.id()))
                .findFirst()
                .flatMap(BackupSnapshot::sizeBytes));
  }

  private List<BackupSnapshot> list(Node node, BackupRequest request, Map<String, String> params) {
    try (var stream = open(VolumeBackups.LIST, node, request, params)) {
      return ModelJson.readList(BackupSnapshot.class, stream.readText());
    } catch (IOException e) {
      throw failed("cannot list the snapshots on " + node.name(), e, "");
    }
  }

  public static UserError failed(String what, IOException cause, String hint) {
    var message = what + ": " + SafeText.line(UserError.FileTrouble.reason(cause));
    return cause instanceof InterruptedIOException
        ? UserError.interrupted(message, hint)
        : new UserError(Exit.FAILED, message, hint);
  }
}
