package skep.cluster.api.backups;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.view.VolumeView;
import skep.core.requests.BackupRequests.BackupChange;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.requests.RestoreModels;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupSources;
import skep.core.volumes.BackupSources.BackupObstacle;
import skep.core.volumes.VolumeFacts;
import skep.model.BackupPlan;
import skep.model.BackupPlan.BackupMethod;
import skep.model.BackupPlan.BackupRepository;
import skep.model.BackupResult;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.VolumeBackup;
import skep.protocol.BackupCalls;
import skep.protocol.VolumeBackups.BackupRequest;
import skep.protocol.VolumeBackups.BackupStarted;
import skep.spec.BackupOptions;

/// The routes of volume backups. No response has credentials.
public final class BackupEndpoints {
  private static final String PATH = "/skep/volume-backups/{id}";
  private static final Duration NODE_TIMEOUT = RequestLimits.ON_LEADER;

  private BackupEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read(PATH, BackupEndpoints::stored),
        Route.read(PATH + "/source", BackupEndpoints::source),
        Route.write(
            "POST",
            PATH + "/plan",
            (writes, call) -> change(writes, call, new BackupChange.StorePlan(options(call)))),
        Route.write(
            "DELETE",
            PATH + "/plan",
            (writes, call) -> change(writes, call, new BackupChange.EndSchedule())),
        Route.write(
            "POST",
            PATH + "/run",
            (writes, call) -> start(writes, call, new BackupChange.StartRun(options(call)))),
        Route.write(
            "POST",
            PATH + "/verify",
            (writes, call) ->
                start(writes, call, new BackupChange.StartVerification(options(call)))),
        Route.write(
            "POST",
            PATH + "/verify-plan",
            (writes, call) ->
                change(writes, call, new BackupChange.PlanVerification(options(call)))),
        Route.write(
            "POST",
            PATH + "/restic",
            (writes, call) ->
                start(
                    writes,
                    call,
                    new BackupChange.StartRestic(
                        options(call), call.body(BackupRequest.class).arguments()))),
        Route.of(
            "POST",
            "/skep/restore-nodes/{id}",
            WorkerAccess.FULL,
            new Answerer.Leader(BackupEndpoints::refusal)),
        Route.write(
            "DELETE",
            PATH + "/hold",
            (writes, call) -> change(writes, call, new BackupChange.ResumeRetention())),
        Route.write("DELETE", PATH + "/run", BackupEndpoints::cancel),
        Route.write(
            "POST",
            PATH + "/file",
            (writes, call) ->
                change(writes, call, new BackupChange.NoteFile(call.body(BackupResult.class)))),
        Route.of(
            "POST",
            PATH + "/ticket",
            WorkerAccess.FULL,
            new Answerer.Leader(BackupEndpoints::ticket)));
  }

  /// An empty record for any other name: a restore may precede its volume.
  private static ApiResponse stored(ClusterReads reads, Call call) {
    return ApiResponse.json(
        200, reads.state().object(VolumeBackup.KIND, call.id()).orElse(VolumeBackup.of(call.id())));
  }

  private static ApiResponse source(ClusterReads reads, Call call) {
    var name = new VolumeView(reads.state()).findWithFiles(call.id()).name();
    var service = call.request().query("service").orElse("");
    try {
      var sources = new BackupSources(new VolumeFacts(reads.state()));
      return ApiResponse.json(
          200,
          sources.find(name, service, call.flag("dump") ? BackupMethod.DUMP : BackupMethod.FROZEN));
    } catch (BackupObstacle e) {
      throw refused(e);
    }
  }

  private static CompletableFuture<ApiResponse> change(
      ClusterWrites writes, Call call, BackupChange change) {
    return writes.submit(
        call, new ControlRequest.ChangeBackup(call.id(), change), _ -> ApiResponse.empty(200));
  }

  private static SortedMap<String, String> options(Call call) {
    return call.body(BackupRequest.class).options();
  }

  private static CompletableFuture<ApiResponse> start(
      ClusterWrites writes, Call call, BackupChange change) {
    return writes.submit(
        call,
        new ControlRequest.ChangeBackup(call.id(), change),
        id -> ApiResponse.json(202, new BackupStarted(id)));
  }

  /// A node that misses the call ends the run when it gets the next one, or at its timeout.
  private static CompletableFuture<ApiResponse> cancel(ClusterWrites writes, Call call) {
    var manager = writes.manager();
    var run = manager.state().object(VolumeBackup.KIND, call.id()).flatMap(VolumeBackup::run);
    return writes.submit(
        call,
        new ControlRequest.ChangeBackup(call.id(), new BackupChange.CancelRun()),
        id -> {
          if (run.isPresent()) {
            var request = NodeRequests.post(BackupCalls.CANCEL_PATH, new TreeMap<>(), id);
            var _ = manager.nodeCalls().call(run.get().source().nodeId(), request, NODE_TIMEOUT);
          }
          return ApiResponse.empty(200);
        });
  }

  /// Sends a repository's credentials to the node that is to read it.
  private static CompletableFuture<ApiResponse> ticket(ManagerAccess manager, Call call) {
    var state = manager.state();
    var given = call.body(BackupRequest.class);
    var repository = repository(state, call.id(), given);
    var node = Lookup.connectedNode(state, given.node());
    String access;
    try {
      new BackupSources(new VolumeFacts(state)).able(node.id(), node.name());
      var model = given.load().map(load -> new RestoreModels(state).of(load, node.id()));
      access = ModelJson.write(RepositorySecrets.access(state, repository, model, given.secrets()));
    } catch (BackupObstacle e) {
      throw refused(e);
    }
    var request = NodeRequests.post(BackupCalls.TICKET_PATH, new TreeMap<>(), access);
    return manager.nodeCalls().call(node.id(), request, NODE_TIMEOUT);
  }

  @Json
  record Candidates(@Json.Property("Services") List<ServiceSpec> services) {
    Candidates {
      services = Fields.list(services);
    }
  }

  /// Responds with a list that holds the reason why the node would refuse the services in the
  /// request body. The list is empty if the node would accept them.
  private static CompletableFuture<ApiResponse> refusal(ManagerAccess manager, Call call) {
    var state = manager.state();
    var specs = call.body(Candidates.class).services();
    var refusal = new RestoreModels(state).refusal(specs, Lookup.node(state, call.id()));
    return CompletableFuture.completedFuture(ApiResponse.json(200, refusal.stream().toList()));
  }

  private static BackupRepository repository(
      ClusterState state, String volume, BackupRequest given) {
    try {
      var repository =
          given.options().isEmpty()
              ? state
                  .object(VolumeBackup.KIND, volume)
                  .flatMap(VolumeBackup::plan)
                  .map(BackupPlan::repository)
              : Optional.of(BackupOptions.ofFlags(given.options()).repository());
      return repository.orElseThrow(() ->
          new ControlException(
              Kind.INVALID,
              "volume %s has no backup plan".formatted(volume),
              "name the repository with --repo and --password-secret"));
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private static ControlException refused(BackupObstacle obstacle) {
    return new ControlException(Kind.PRECONDITION, String.valueOf(obstacle.getMessage()));
  }
}
