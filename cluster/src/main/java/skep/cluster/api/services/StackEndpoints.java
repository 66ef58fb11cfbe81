package skep.cluster.api.services;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.client.ProjectChange.ServicesSource;
import skep.client.StackDocument;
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
import skep.text.GoDuration;

/// `/skep/stacks`: deploys a whole stack in one change.
public final class StackEndpoints {
  /// Beginning of the paths that take whole stacks.
  public static final String PATH = "/skep/stacks/";

  private StackEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.write("POST", PATH + "{id}", StackEndpoints::deployStack),
        Route.of(
            "POST",
            PATH + "{id}/access",
            WorkerAccess.FULL,
            new Route.Answerer.Leader(StackEndpoints::foresee)),
        Route.write("DELETE", PATH + "{id}/kept-images", StackEndpoints::forgetImages),
        secret("kept-images", StackEndpoints::keptImages),
        secret("variables", StackEndpoints::variables),
        secret("sources", StackEndpoints::sources));
  }

  private static Route secret(String part, Route.ReadHandler handler) {
    return Route.of(
        "GET", PATH + "{id}/" + part, WorkerAccess.FULL, new Route.Answerer.Read(handler));
  }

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

  /// Those of the stack's current specs. With `of`, those of a revision or of `now`, each with its
  /// services. A label cannot lead to another stack's source.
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

  /// Refuses the services of a document as far as it is known that their deployment would be. With
  /// `as`, an administrator asks about services that this user's variables have shaped.
  private static CompletableFuture<ApiResponse> foresee(ManagerAccess manager, Call call) {
    var draft = new Draft(manager.state());
    // A deployment inherits nothing from the services that are removed before it.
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
    var limited = call.caller().limited();
    var refusal =
        limited.isPresent()
            ? AccessRules.foresee(
                limited.get(), state, call.id(), specs, built, call.flag("pushes"))
            : call.request()
                .query("as")
                .map(name -> DeployerInputs.rightsOf(state, name, call.id()))
                .flatMap(
                    user ->
                        AccessRules.foreseeShaped(user, state, specs, built, call.flag("whole")));
    if (refusal.isPresent()) {
      throw new ControlException(ControlException.Kind.FORBIDDEN, refusal.get());
    }
    return CompletableFuture.completedFuture(ApiResponse.rawJson(200, "{}"));
  }

  private static CanaryRule canary(String text) {
    try {
      return CanaryRule.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(ControlException.Kind.INVALID, "canary: " + e.getMessage());
    }
  }

  /// Zero if the request asks for no check of the stack's URLs.
  static Duration urlTimeout(Call call) {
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

  static boolean ignoresClusters(Call call) {
    return call.flag("ignoreClusters") && !call.flag("dryRun");
  }

  /// Makes a stack have the objects of a document, and answers with the changes.
  private static CompletableFuture<ApiResponse> deployStack(ClusterWrites writes, Call call) {
    var given = call.body(StackDocument.class);
    return call.flag("dryRun")
        ? deployStack(writes, call, given, 0)
        : RollbackBlame.read(writes.manager(), call.id(), true)
            .thenCompose(blamedAt -> deployStack(writes, call, given, blamedAt));
  }

  private static CompletableFuture<ApiResponse> deployStack(
      ClusterWrites writes, Call call, StackDocument given, long blamedAt) {
    var request =
        new ControlRequest.DeployStack(
            call.id(),
            given.networks().values().stream().map(NetworkEndpoints::spec).toList(),
            List.copyOf(given.secrets().values()),
            List.copyOf(given.configs().values()),
            List.copyOf(given.services().values()),
            call.flag("prune"),
            List.of(call.request().query().getOrDefault("spare", "").split(",", -1)),
            given.project(),
            given.origin(),
            new ControlRequest.DeployTerms(
                call.request().query("basis"),
                call.flag("interrupt"),
                call.flag("changeSite"),
                call.request().query("canary").map(StackEndpoints::canary),
                new VisitorTerms(urlTimeout(call), call.flag("takeBack")),
                call.flag("edit"),
                given.images(),
                blamedAt,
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
