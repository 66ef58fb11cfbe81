package skep.cluster.api.services;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.client.ApiClient;
import skep.client.ServiceCreated;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.cluster.api.volumes.DataWarnings;
import skep.core.deployments.Deployments;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.requests.Rollbacks;
import skep.core.requests.RouteRules;
import skep.core.revisions.BadReleases;
import skep.core.revisions.ReturnedSpecs;
import skep.core.store.ClusterState;
import skep.core.upgrade.OpenedPorts;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeWarnings;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.ClusterObject;
import skep.model.ContainerSpec.PullOptions;
import skep.model.Deployment;
import skep.model.Service;
import skep.model.Service.JobStatus;
import skep.model.Service.ServiceStatus;
import skep.model.ServiceMode.JobMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.RandomName;
import skep.spec.KeptBackups;

/// Docker's `/services`.
public final class ServiceEndpoints {
  private static final SecureRandom RANDOM = new SecureRandom();

  private ServiceEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read("/services", ServiceEndpoints::list),
        Route.read(
            "/services/{id}",
            (reads, call) -> reads.one(Service.KIND, call, s -> shown(reads, call, s))),
        Route.write("POST", "/services/create", ServiceEndpoints::createService),
        Route.write("POST", "/services/{id}/update", ServiceEndpoints::updateService));
  }

  private static CompletableFuture<ApiResponse> createService(ClusterWrites writes, Call call) {
    var given = withCredentials(call, call.body(ServiceSpec.class));
    var spec = given.name().isEmpty() ? given.withName(RandomName.next(RANDOM)) : given;
    var request = new ControlRequest.CreateService(spec);
    var state = writes.manager().state();
    var warnings = new ArrayList<>(RouteRules.warnings(state, spec));
    warnings.addAll(OpenedPorts.warnings(state, OpenedPorts.planned(state, spec)));
    writes.manager().state().socketAccess().warning(spec).ifPresent(warnings::add);
    var service = Service.created("new", writes.manager().asOf(), spec, ClusterObject.Version.NONE);
    return withDataWarnings(writes, call, service, warnings)
        .thenCompose(all ->
            writes.submit(
                call, request, all, id -> ApiResponse.json(201, new ServiceCreated(id, all))));
  }

  /// Docker's clients get all warnings here; skep's commands ask for some when the tasks run.
  private static CompletableFuture<List<String>> withDataWarnings(
      ClusterWrites writes, Call call, Service service, List<String> others) {
    var warnings = new ArrayList<>(others);
    warnings.addAll(VolumeWarnings.of(new VolumeFacts(writes.manager().state()), service.spec()));
    return call.isForDocker()
        ? DataWarnings.texts(writes.manager(), service)
            .thenApply(more -> Stream.concat(warnings.stream(), more.stream()).toList())
        : CompletableFuture.completedFuture(warnings);
  }

  private static CompletableFuture<ApiResponse> updateService(ClusterWrites writes, Call call) {
    long version = call.version("service");
    boolean isRollback = isRollback(call);
    var service = Lookup.service(writes.manager().state(), call.id());
    boolean isOfUp = service.rules().triesNewVersions();
    var group = BlameRecorder.groupOf(service);
    CompletableFuture<?> recorded = CompletableFuture.completedFuture(null);
    if (isRollback && isOfUp) {
      recorded = BlameRecorder.require(writes.manager(), group);
    } else if (isRollback || (isOfUp && !call.flag("dryRun"))) {
      recorded = BlameRecorder.record(writes.manager(), group);
    }
    return recorded.thenCompose(_ -> update(writes, call, service, version, isRollback));
  }

  private static CompletableFuture<ApiResponse> update(
      ClusterWrites writes, Call call, Service service, long version, boolean isRollback) {
    var state = writes.manager().state();
    var warnings = new ArrayList<String>();
    var spec =
        isRollback
            ? Rollbacks.previous(state, service, call.id(), warnings)
            : withCredentials(call, call.body(ServiceSpec.class, Optional.of(service.spec())));
    warnings.addAll(RouteRules.warnings(state, spec));
    warnings.addAll(OpenedPorts.warnings(state, OpenedPorts.planned(state, spec)));
    if (isRollback) {

      ReturnedSpecs.warnings(state, spec, service.spec()).forEach(warnings::add);
      BadReleases.leaving(state, List.of(service)).ifPresent(warnings::add);
    } else {
      warnings.addAll(KeptBackups.of(service.spec()).warnings(List.of(spec)));
    }
    var request =
        new ControlRequest.UpdateService(
            call.id(), version, spec, isRollback, StackEndpoints.urlTimeout(call));
    return withDataWarnings(writes, call, service.withSpec(spec), warnings)
        .thenCompose(all ->
            writes.submit(
                call, request, all, id -> updated(writes.manager().state(), call, id, all)));
  }

  /// Tells skep's clients what to wait for.
  private static ApiResponse updated(
      ClusterState state, Call call, String id, List<String> warnings) {
    var written = state.service(id).filter(_ -> !call.isForDocker());
    var deployment =
        written.flatMap(it -> Deployments.begunBy(state, it.stack(), call.requestId()));
    return ApiResponse.json(
        200,
        new ServiceUpdated(
            warnings, written.map(Service::specVersion), deployment.map(Deployment::id)));
  }

  private static boolean isRollback(Call call) {
    var given = call.request().query("rollback").orElse("");
    if (!given.isEmpty() && !given.equals("previous")) {
      throw new ControlException(Kind.INVALID, "unrecognized rollback option " + given);
    }
    return !given.isEmpty();
  }

  /// Adds the registry credentials, which Docker's clients send in a header.
  private static ServiceSpec withCredentials(Call call, ServiceSpec spec) {
    var template = spec.taskTemplate();
    return call.request()
        .header(ApiClient.REGISTRY_AUTH)
        .filter(credentials -> !credentials.isEmpty())
        .map(PullOptions::new)
        .map(credentials -> template.containerSpec().withPullOptions(Optional.of(credentials)))
        .map(container -> spec.withTaskTemplate(template.withContainerSpec(container)))
        .orElse(spec);
  }

  private static ApiResponse list(ClusterReads reads, Call call) {
    return call.list(reads.matching(Service.KIND, call).map(each -> shown(reads, call, each)));
  }

  /// Adds the values that are not stored.
  private static Service shown(ClusterReads reads, Call call, Service stored) {
    var service =
        stored.spec().mode().isJob() && stored.jobStatus().isEmpty()
            ? stored.withJobStatus(Optional.of(jobStatus(reads.state(), stored)))
            : stored;
    if (call.flag("status")) {
      return service.withServiceStatus(Optional.of(status(reads, service)));
    }
    return call.flag("insertDefaults") ? ServiceDefaults.filled(service) : service;
  }

  private static JobStatus jobStatus(ClusterState state, Service service) {
    var began =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.specVersion().equals(service.runVersion()))
            .map(Task::createdAt)
            .min(Comparator.naturalOrder());
    return new JobStatus(service.runVersion(), began);
  }

  private static ServiceStatus status(ClusterReads reads, Service service) {
    var state = reads.state();
    var tasks = state.tasksOfService(service.id()).values();
    var health =
        ServiceHealth.of(service, TaskHealth.of(tasks, state::node), state::node, reads.now());
    var word = health.state().name().toLowerCase(Locale.ROOT);
    if (service.spec().mode().isJob()) {
      // As in Swarm: the tasks that may run at a time, or those that still have to complete.
      long desired =
          service
              .spec()
              .mode()
              .replicatedJob()
              .map(JobMode::concurrent)
              .orElse(health.desired() - health.completed());
      return new ServiceStatus(
          health.running() - health.completed(), desired, health.completed(), word);
    }
    long complete = tasks.stream().filter(task -> task.state() == TaskState.COMPLETE).count();
    return new ServiceStatus(health.running(), health.desired(), complete, word);
  }
}
