package skep.cluster.api.users;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import skep.cluster.api.Call;
import skep.cluster.api.users.Scopes.ScopeQuery;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.files.NodeFiles;
import skep.core.access.AccessRules;
import skep.core.access.ImageScope;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.core.volumes.TypedMount.VolumeMount;
import skep.core.volumes.UsedTrees;
import skep.model.ContainerSpec.Mount;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.Task;
import skep.model.User.UserRole;
import skep.protocol.MountSources;
import skep.protocol.PushedImages;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.tree.TreeExchange;
import skep.spec.ProjectMount;

/// What a deployer may open, by kind of transfer; a viewer opens none. A kind that is not listed is
/// for administrators, and fails `RouteRolesTest`. Pure.
public final class TransferRoles {
  static final SortedMap<String, BiConsumer<ScopeQuery, TransferRequest>> RULES = new TreeMap<>();

  static {
    add(TransferRoles::ownTask, TaskTransfers.EXEC, TaskTransfers.OUTPUT, TaskTransfers.CONNECT);
    add(
        TransferRoles::ownFiles,
        TaskTransfers.STAT,
        TaskTransfers.READ,
        TaskTransfers.WRITE,
        TaskTransfers.UNSAVED);
    // The node checks a pull against the scope that `check` adds.
    add((_, _) -> {}, MountSources.PULL);
    add(TransferRoles::genuineImage, PushedImages.RECEIVE);
    add(TransferRoles::ownTree, TreeExchange.GET);
    add(TransferRoles::ownVolume, TreeExchange.COMPARE);
    // These store content under its hash, or tell about an image that the node has.
    add(
        (_, _) -> {},
        TreeExchange.PUT,
        TreeExchange.MISSING,
        TreeExchange.REPLICATE,
        PushedImages.CHECK,
        MountSources.USER);
    add(
        TransferRoles::refuse,
        PushedImages.SEND,
        PushedImages.PRUNE,
        PushedImages.ENGINE,
        PushedImages.BUILD,
        VolumeCopier.TRANSFER,
        VolumeBackups.EXPORT,
        VolumeBackups.IMPORT,
        VolumeBackups.LIST,
        VolumeBackups.RESTORE,
        VolumeBackups.RESTORE_FILE,
        VolumeBackups.DUMP,
        VolumeBackups.RESTIC,
        VolumeBackups.DISCARD);
  }

  private TransferRoles() {}

  private static void add(BiConsumer<ScopeQuery, TransferRequest> rule, String... kinds) {
    List.of(kinds).forEach(kind -> RULES.put(kind, rule));
  }

  static Call check(ScopeQuery asked) {
    var request = asked.call().body(TransferRequest.class);
    RULES.getOrDefault(request.kind(), TransferRoles::refuse).accept(asked, request);
    return switch (request.kind()) {
      case MountSources.PULL -> withImageScope(asked, request);
      case TreeExchange.COMPARE -> withVolumeRefusal(asked, request);
      default -> asked.call();
    };
  }

  /// The image of a pull is named in the stream, which only the node reads.
  private static Call withImageScope(ScopeQuery asked, TransferRequest request) {
    var scope = ModelJson.write(ImageScope.of(asked.user(), asked.state()));
    var params = new TreeMap<>(request.params());
    params.keySet().retainAll(List.of(MountSources.WITH_PROGRESS));
    params.put(ImageScope.PARAMETER, scope);
    return withParams(asked, request, params);
  }

  /// A volume is closed if the deployer may enter none of its services. `up` must still learn that
  /// their project files are unchanged, so the node gets the refusal and confirms only that.
  private static Call withVolumeRefusal(ScopeQuery asked, TransferRequest request) {
    var name = request.param(TreeExchange.VOLUME);
    var services = mounting(asked, name);
    var refusals =
        services.stream()
            .flatMap(it -> AccessRules.checkEntry(asked.user(), asked.state(), it).stream())
            .toList();
    if (refusals.size() < services.size()) {
      return asked.call();
    }
    boolean hasProjectFiles =
        services.stream()
            .flatMap(service -> mounts(service, name))
            .anyMatch(mount -> ProjectMount.of(mount).flatMap(ProjectMount::content).isPresent());
    if (!hasProjectFiles) {
      throw Scopes.refused(refusals.getFirst());
    }
    var params = new TreeMap<>(request.params());
    params.put(NodeFiles.REFUSAL, refusals.getFirst());
    return withParams(asked, request, params);
  }

  private static Call withParams(
      ScopeQuery asked, TransferRequest request, SortedMap<String, String> params) {
    var scoped = new TransferRequest(request.node(), request.kind(), params);
    var call = asked.call();
    var http = call.request();
    return new Call(
        http.with(http.method(), http.path(), ModelJson.write(scoped)), call.id(), call.caller());
  }

  private static void refuse(ScopeQuery asked, TransferRequest unused) {
    UserGate.requireRole(asked.user(), UserRole.ADMIN);
  }

  private static void ownTask(ScopeQuery asked, TransferRequest request) {
    var service = asked.state().service(task(asked, request).serviceId()).orElseThrow();
    requireNone(AccessRules.checkEntry(asked.user(), asked.state(), service));
  }

  private static void ownFiles(ScopeQuery asked, TransferRequest request) {
    var task = task(asked, request);
    var service = asked.state().service(task.serviceId()).orElseThrow();
    requireNone(AccessRules.checkFiles(asked.user(), asked.state(), service, task));
  }

  private static void requireNone(Optional<String> refusal) {
    if (refusal.isPresent()) {
      throw Scopes.refused(refusal.get());
    }
  }

  /// By its whole id, as the node finds the container.
  private static Task task(ScopeQuery asked, TransferRequest request) {
    var id = request.param(TaskTransfers.TASK);
    var task =
        asked
            .state()
            .task(id)
            .orElseThrow(() ->
                new ControlException(Kind.NOT_FOUND, "no such task: " + Limits.shortened(id)));
    asked.require(task);
    return task;
  }

  /// A node runs what it has received under an image's id, so the content must belong to that id.
  private static void genuineImage(ScopeQuery asked, TransferRequest request) {
    var configs = List.of(request.param(PushedImages.CONFIGS).split(",", -1));
    if (!PushedImage.consistsOf(request.param(PushedImages.IMAGE), configs)
        || !configs.contains(request.param(PushedImages.CONFIG))) {
      throw Scopes.refused("the image's digest is not that of its content");
    }
    // An id is short enough to be found by trial.
    var stored =
        PushedImage.idIn(request.param(PushedImages.IMAGE))
            .flatMap(id -> asked.state().object(PushedImage.KIND, id));
    if (stored
        .filter(it ->
            !it.variants().stream().map(PushedImage.ImageVariant::config).toList().equals(configs))
        .isPresent()) {
      throw Scopes.refused("another image has this id");
    }
  }

  private static void ownTree(ScopeQuery asked, TransferRequest request) {
    var tree = request.param(TreeExchange.TREE);
    if (asked
        .ownServices()
        .noneMatch(
            service -> UsedTrees.namedBy(service.spec().taskTemplate(), true).contains(tree))) {
      throw Scopes.refused("these project files belong to no stack of " + asked.user().name());
    }
  }

  private static void ownVolume(ScopeQuery asked, TransferRequest request) {
    var name = request.param(TreeExchange.VOLUME);
    if (mounting(asked, name).isEmpty()) {
      throw Scopes.refused(
          "the volume %s belongs to no stack of %s"
              .formatted(Limits.shortened(name), asked.user().name()));
    }
  }

  /// The user's services that mount the volume.
  private static List<Service> mounting(ScopeQuery asked, String volume) {
    return asked.ownServices().filter(it -> mounts(it, volume).findAny().isPresent()).toList();
  }

  private static Stream<Mount> mounts(Service service, String volume) {
    return TypedMount.of(service.spec().taskTemplate().containerSpec()).stream()
        .filter(typed -> typed instanceof VolumeMount || typed instanceof ProjectVolumeMount)
        .map(TypedMount::mount)
        .filter(mount -> mount.source().equals(volume));
  }
}
