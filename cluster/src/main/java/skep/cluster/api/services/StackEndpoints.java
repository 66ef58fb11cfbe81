package skep.cluster.api.services;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.cluster.api.networks.NetworkEndpoints;
import skep.cluster.api.view.AffectedVolumes;
import skep.core.access.AccessRules;
import skep.core.access.DeployerInputs;
import skep.core.deployments.VisitorTerms;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.Revisions;
import skep.core.store.Draft;
import skep.model.CanaryRule;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ComposeLabels;
import skep.model.KeptImages;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.protocol.ProjectChange.ServicesSource;
import skep.protocol.StackDocument;
import skep.text.GoDuration;

/// Serves the API routes under `/skep/stacks/`. The main route deploys a whole stack in one
/// request.
///
/// The API server finds the handlers through [#routes], and forwards a write to the leader before
/// it calls the handler. The handler `deployStack` turns the HTTP request into a
/// [ControlRequest.DeployStack] and submits that to the leader loop, where `StackDeployment`
/// applies it.
///
/// Rules:
///
/// - The handler of a deployment only parses and submits. The leader loop validates the stack and
///   decides what changes.
/// - The response to a deployment is sent once the changes are committed to the Raft log. It does
///   not wait for the rollout.
/// - With `dryRun`, the leader runs the same checks and returns the changes without writing them.
/// - A worker node may use these routes only if the swarm gives workers full access.
/// - The class has no state, so any thread may call the handlers.
public final class StackEndpoints {
  /// The common prefix of the paths of all stack routes.
  public static final String PATH = "/skep/stacks/";

  private StackEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.write("POST", PATH + "{id}", StackEndpoints::deployStack),
        Route.of(
            "POST",
            PATH + "{id}/access",
            WorkerAccess.FULL,
            new Route.Answerer.Leader(StackEndpoints::checkAccess)),
        Route.write("DELETE", PATH + "{id}/kept-images", StackEndpoints::forgetImages),
        privilegedRead("kept-images", StackEndpoints::keptImages),
        privilegedRead("variables", StackEndpoints::variables),
        privilegedRead("sources", StackEndpoints::sources));
  }

  /// Returns a GET route whose response may contain secrets, so that a worker node needs full
  /// access to call it.
  private static Route privilegedRead(String part, Route.ReadHandler handler) {
    return Route.of(
        "GET", PATH + "{id}/" + part, WorkerAccess.FULL, new Route.Answerer.Read(handler));
  }

  /// Returns the images that the stack's removed services ran. The next `skep up` deploys these
  /// images again, so that `down` followed by `up` does not upgrade anything.
  private static ApiResponse keptImages(ClusterReads reads, Call call) {
    var stored = reads.state().object(KeptImages.KIND, call.id());
    return ApiResponse.json(200, stored.map(KeptImages::images).orElse(List.of()));
  }

  private static CompletableFuture<ApiResponse> forgetImages(ClusterWrites writes, Call call) {
    var services = call.request().query("services").map(names -> List.of(names.split(",", -1)));
    var request = new ControlRequest.ForgetImages(call.id(), services.orElse(List.of()));
    return writes.submit(call, request, _ -> ApiResponse.empty(200));
  }

  private static ApiResponse variables(ClusterReads reads, Call call) {
    var stored = reads.state().object(ProjectVariables.KIND, call.id());
    return ApiResponse.json(200, stored.orElse(ProjectVariables.none(call.id())));
  }

  /// Returns the stack's sources, which are the stored Compose files and variables from which its
  /// services were deployed.
  ///
  /// Without the query parameter `of`, the response lists the sources of the current services. With
  /// `of`, which is a revision number or `now`, the response lists the sources of that revision,
  /// each with the names of its services.
  ///
  /// A service names its source in a label. A source of another stack is ignored, so that nobody
  /// can read such a source by setting the label.
  private static ApiResponse sources(ClusterReads reads, Call call) {
    var state = reads.state();
    var of = call.request().query("of");
    var specs = Revisions.servicesOf(state, call.id()).stream().map(Service::spec);
    if (of.filter(text -> !text.equals("now")).isPresent()) {
      var history = RevisionHistory.ofStack(state, call.id());
      specs =
          history.members().stream()
              .flatMap(member -> history.at(member, RevisionEndpoints.number(call, "of")).stream())
              .map(ServiceRevision::spec);
    }
    var services = new LinkedHashMap<ProjectSource, List<String>>();
    for (var spec : specs.toList()) {
      state
          .object(ProjectSource.KIND, spec.labels().getOrDefault(ComposeLabels.SOURCE, ""))
          .filter(source -> source.stack().equals(call.id()))
          .ifPresent(it -> services.computeIfAbsent(it, _ -> new ArrayList<>()).add(spec.name()));
    }
    return ApiResponse.json(
        200,
        of.isEmpty()
            ? List.copyOf(services.keySet())
            : services.entrySet().stream()
                .map(it -> new ServicesSource(it.getValue(), it.getKey().data()))
                .toList());
  }

  /// Checks whether the access rules would refuse a deployment of the services in the request body,
  /// and responds with 403 if so. Clients ask before they build, so the check covers only what is
  /// known without the images and files.
  ///
  /// A user with limited rights is checked against their own rights. An administrator can pass
  /// `as=USER` to check services that contain that user's stored variables against the rights of
  /// that user.
  private static CompletableFuture<ApiResponse> checkAccess(ManagerAccess manager, Call call) {
    var draft = new Draft(manager.state());
    // A deployment may keep privileges that the stack's services already have. The services in
    // `without` will be removed before the deployment, so their privileges must not count.
    var leaving = List.of(call.request().query("without").orElse("").split(",", -1));
    Revisions.servicesOf(draft.state(), call.id()).stream()
        .filter(service -> leaving.contains(service.name()))
        .forEach(service -> draft.remove(Service.KIND, service.id()));
    var state = draft.state();
    var specs = List.copyOf(call.body(StackDocument.class).services().values());
    var built =
        Stream.of(call.request().query("built").orElse("").split(","))
            .filter(name -> !name.isEmpty())
            .toList();
    var limitedUser = call.caller().limited();
    var refusal =
        limitedUser.isPresent()
            ? AccessRules.foresee(
                limitedUser.get(), state, call.id(), specs, built, call.flag("pushes"))
            : call.request()
                .query("as")
                .map(name -> DeployerInputs.rightsOf(state, name, call.id()))
                .flatMap(user ->
                    AccessRules.foreseeShaped(user, state, specs, built, call.flag("whole")));
    if (refusal.isPresent()) {
      throw new ControlException(ControlException.Kind.FORBIDDEN, refusal.get());
    }
    return CompletableFuture.completedFuture(ApiResponse.rawJson(200, "{}"));
  }

  private static CanaryRule parseCanary(String text) {
    try {
      return CanaryRule.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(ControlException.Kind.INVALID, "canary: " + e.getMessage());
    }
  }

  /// Returns how long the leader waits for the stack's URLs to respond well, or zero if the request
  /// asks for no check of the URLs.
  public static Duration urlTimeout(Call call) {
    try {
      var timeout = call.request().query("urlTimeout").map(GoDuration::parse).orElse(Duration.ZERO);
      if (timeout.isNegative()) {
        throw new IllegalArgumentException("it must not be negative");
      }
      return timeout;
    } catch (IllegalArgumentException e) {
      throw new ControlException(ControlException.Kind.INVALID, "urlTimeout: " + e.getMessage());
    }
  }

  /// Returns whether the request may stop a member of a database cluster while other members are
  /// unhealthy. A dry run ignores the flag.
  static boolean ignoresClusters(Call call) {
    return call.flag("ignoreClusters") && !call.flag("dryRun");
  }

  /// Deploys the networks, secrets, configs and services in the request body as one stack, and
  /// responds with the list of changes.

  private static CompletableFuture<ApiResponse> deployStack(ClusterWrites writes, Call call) {
    var document = call.body(StackDocument.class);
    return call.flag("dryRun")
        ? deployStack(writes, call, document)
        : BlameRecorder.record(writes.manager(), BlameRecorder.inStack(call.id()))
            .thenCompose(_ -> deployStack(writes, call, document));
  }

  private static CompletableFuture<ApiResponse> deployStack(
      ClusterWrites writes, Call call, StackDocument document) {
    var request =
        new ControlRequest.DeployStack(
            call.id(),
            document.networks().values().stream().map(NetworkEndpoints::spec).toList(),
            List.copyOf(document.secrets().values()),
            List.copyOf(document.configs().values()),
            List.copyOf(document.services().values()),
            call.flag("prune"),
            List.of(call.request().query().getOrDefault("spare", "").split(",", -1)),
            document.project(),
            document.origin(),
            new ControlRequest.DeployTerms(
                call.request().query("basis"),
                call.flag("interrupt"),
                call.flag("changeSite"),
                List.of(call.request().query("useFile").orElse("").split(",", -1)),
                call.request().query("canary").map(StackEndpoints::parseCanary),
                new VisitorTerms(urlTimeout(call), call.flag("takeBack")),
                call.flag("edit"),
                document.images(),
                ignoresClusters(call)));
    var before = writes.manager().state();
    var changes =
        call.flag("dryRun")
            ? writes.manager().preview(call, request).thenApply(AffectedVolumes::ofStack)
            : writes
                .manager()
                .submit(call, request)
                .thenApply(json -> AffectedVolumes.ofStack(json, before, writes.manager().state()));
    return ClusterWrites.limited(changes.thenApply(result -> ApiResponse.json(200, result)));
  }
}
