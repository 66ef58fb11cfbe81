package skep.cluster.api.images;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.client.ServiceCreated;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.images.LoginNeed;
import skep.core.images.RegistryLogins;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.LoginRequests;
import skep.core.requests.Lookup;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.RegistryLogin;
import skep.protocol.RegistryRequests;
import skep.protocol.RegistryRequests.CheckedLogins;
import skep.protocol.RegistryRequests.RegistryAction;
import skep.protocol.RegistryRequests.RegistryCall;
import skep.protocol.RegistryRequests.RegistryResponse;
import skep.text.ImageName;
import skep.text.JsonText;

/// The swarm's registry logins, see {@link RegistryRequests}. No response has a password: the
/// leader's own Engine asks the registries.
public final class RegistryEndpoints {
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CALL_SLACK = Duration.ofMillis(500);

  private RegistryEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.of(
            "GET",
            RegistryRequests.PATH,
            WorkerAccess.FULL,
            new Answerer.Read((reads, _) -> list(reads))),
        Route.write("POST", RegistryRequests.PATH, RegistryEndpoints::login),
        Route.write(
            "DELETE",
            RegistryRequests.PATH + "/{id}",
            (writes, call) ->
                writes.submit(
                    call, new ControlRequest.RemoveLogin(call.id()), _ -> ApiResponse.empty(204))),
        Route.of(
            "GET",
            RegistryRequests.DISTRIBUTION_PATH,
            WorkerAccess.FULL,
            new Answerer.Leader(RegistryEndpoints::describe)),
        Route.of(
            "POST",
            RegistryRequests.PULL_PATH,
            WorkerAccess.FULL,
            new Answerer.Leader(RegistryEndpoints::preparePull)),
        Route.of(
            "POST",
            RegistryRequests.CHECK_PATH,
            WorkerAccess.FULL,
            new Answerer.Leader(RegistryEndpoints::checkAll)));
  }

  private static CompletableFuture<ApiResponse> checkAll(ManagerAccess manager, Call call) {
    return new LoginChecks(manager, CHECK_TIMEOUT)
        .check(LoginNeed.all(manager.state()), call.identified().requestId())
        .thenApply(result -> {
          var unchecked = result.unchecked().stream().map(LoginNeed::registry).distinct();
          return ApiResponse.json(200, new CheckedLogins(result.isChanged(), unchecked.toList()));
        });
  }

  private static ApiResponse list(ClusterReads reads) {
    return ApiResponse.json(
        200,
        reads.state().all(RegistryLogin.KIND).values().stream()
            .map(RegistryLogin::redacted)
            .toList());
  }

  private static CompletableFuture<ApiResponse> login(ClusterWrites writes, Call call) {
    var login = LoginRequests.checked(call.body(RegistryLogin.class));
    var manager = writes.manager();
    return ask(
            manager, asker(manager), RegistryAction.CHECK, "", login.registryAuth(), CHECK_TIMEOUT)
        .thenCompose(response -> {
          if (response.isRefusal()) {
            throw new ControlException(
                Kind.INVALID,
                "%s refused the login: %s".formatted(login.id(), response.text()),
                "check the username and the password; nothing was changed");
          }
          var warnings =
              response.status() == 200
                  ? List.<String>of()
                  : List.of("the login could not be checked: " + response.text());
          return writes.submit(
              call,
              new ControlRequest.PutLogin(login),
              warnings,
              id -> ApiResponse.json(201, new ServiceCreated(id, warnings)));
        });
  }

  private static CompletableFuture<ApiResponse> describe(ManagerAccess manager, Call call) {
    var timeout =
        call.request()
            .query("timeoutMs")
            .filter(text -> text.matches("[1-9][0-9]{0,4}"))
            .map(text -> Duration.ofMillis(Long.parseLong(text)))
            .orElse(DESCRIBE_TIMEOUT);
    return withLogin(manager, call, asker(manager), RegistryAction.DESCRIBE, timeout);
  }

  private static CompletableFuture<ApiResponse> preparePull(ManagerAccess manager, Call call) {
    var node = Lookup.node(manager.state(), call.request().query("node").orElse(""));
    return withLogin(manager, call, node, RegistryAction.PULL, CHECK_TIMEOUT);
  }

  private static CompletableFuture<ApiResponse> withLogin(
      ManagerAccess manager, Call call, Node node, RegistryAction action, Duration timeout) {
    var image = call.request().query("image").orElse("");
    return RegistryLogins.of(manager.state(), image)
        .filter(_ -> ImageName.isValid(image))
        .map(login ->
            ask(manager, node, action, image, login.registryAuth(), timeout)
                .thenApply(response -> ApiResponse.json(200, response)))
        .orElseGet(() -> CompletableFuture.completedFuture(ApiResponse.empty(204)));
  }

  /// The node whose Engine asks the registry: this one, or else another manager that takes work.
  static Node asker(ManagerAccess manager) {
    var self =
        manager.state().manager(manager.group().self()).orElseThrow(ControlException::noLeader);
    return Stream.concat(
            Stream.of(self),
            manager.state().nodes().values().stream().filter(Node::isWantedManager))
        .filter(node -> NodeAbility.of(node).takesWork())
        .findFirst()
        .orElse(self);
  }

  static CompletableFuture<RegistryResponse> ask(
      ManagerAccess manager,
      Node node,
      RegistryAction action,
      String image,
      String registryAuth,
      Duration timeout) {
    var body = ModelJson.write(new RegistryCall(action, image, registryAuth, timeout.toMillis()));
    return manager
        .nodeCalls()
        .call(
            node.id(),
            NodeRequests.post(RegistryRequests.LOCAL_PATH, new TreeMap<>(), body),
            timeout.plus(CALL_SLACK))
        .thenApply(response ->
            response.status() == 200
                ? ModelJson.read(RegistryResponse.class, response.text())
                : new RegistryResponse(503, JsonText.read(response.text()).get("message").text()))
        .exceptionally(failure -> new RegistryResponse(503, NodeRequests.reason(failure)));
  }
}
