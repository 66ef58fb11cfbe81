package skep.cluster.api.images;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.api.ManagerAccess;
import skep.cluster.engine.RegistryLimits;
import skep.core.images.LoginNeed;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.health.ProblemKind;
import skep.protocol.RegistryRequests.RegistryAction;
import skep.protocol.RegistryRequests.RegistryResponse;

/// Has the leader's Engine ask registries whether they still accept logins, and stores the result.
///
/// The Engine has the proxies and CAs that pulls use, but no call for a `HEAD` of a manifest. So it
/// is asked for a tag that does not exist, and 404 accepts the login. A registry that responds with
/// 404 to a bad login is never found to refuse.
///
/// @param timeout for each login
public record LoginChecks(ManagerAccess manager, Duration timeout) {
  /// An Engine downloads each manifest that it finds, which counts as a pull. For a tag that does
  /// not exist, a registry checks the login's access to the repository, and then responds with 404.
  private static final String MISSING_TAG = ":skep-login-check";

  /// @param unchecked those whose registry was away, slow or limiting its rate
  record CheckResult(boolean isChanged, List<LoginNeed> unchecked) {}

  CompletableFuture<CheckResult> check(List<LoginNeed> needs, String requestId) {
    var replies = needs.stream().map(need -> isRefused(need, 0)).toList();
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenCompose(_ -> {
          var known = new TreeMap<String, Boolean>();
          var unchecked = new ArrayList<LoginNeed>();
          for (int i = 0; i < needs.size(); i++) {
            var need = needs.get(i);
            replies
                .get(i)
                .join()
                .ifPresentOrElse(it -> known.put(need.key(), it), () -> unchecked.add(need));
          }
          var changed = LoginNeed.checked(manager.state(), known, manager.asOf());
          var result = new CheckResult(changed.isPresent(), unchecked);
          return changed.isEmpty()
              ? CompletableFuture.completedFuture(result)
              : manager
                  .submit(requestId, new ControlRequest.StoreResult(List.of(changed.get())))
                  .thenApply(_ -> result);
        });
  }

  private CompletableFuture<Optional<Boolean>> isRefused(LoginNeed need, int index) {
    if (index == need.logins().size()) {
      return CompletableFuture.completedFuture(Optional.of(true));
    }
    var image = need.repository() + MISSING_TAG;
    var self = RegistryEndpoints.asker(manager);
    return RegistryEndpoints.ask(
            manager, self, RegistryAction.DESCRIBE, image, need.logins().get(index), timeout)
        .thenCompose(response -> {
          if (isAccepted(response)) {
            return CompletableFuture.completedFuture(Optional.of(false));
          }
          // The asking node itself gives 503 when it or its Engine does not respond.
          if (response.status() == 503 || !RegistryLimits.triesNextLogin(response.text())) {
            return CompletableFuture.completedFuture(Optional.empty());
          }
          return isRefused(need, index + 1)
              .thenApply(rest -> rest.filter(refused -> !refused || response.isRefusal()));
        });
  }

  /// The Engine passes on Harbor's code for a missing tag with status 500.
  private static boolean isAccepted(RegistryResponse response) {
    return !response.isRefusal()
        && (response.status() == 200
            || response.status() == 404
            || response.text().contains("manifest unknown")
            || (response.status() == 500
                && response.text().matches("(?s).*" + MISSING_TAG + ":? not found.*")));
  }

  /// One for each registry that refuses.
  public static List<ReportedProblem> problems(ClusterState state) {
    var services = new TreeMap<String, List<String>>();
    LoginNeed.refusing(state)
        .forEach((name, from) -> services.computeIfAbsent(from, _ -> new ArrayList<>()).add(name));
    return services.entrySet().stream().map(it -> problem(it.getKey(), it.getValue())).toList();
  }

  private static ReportedProblem problem(String registry, List<String> services) {
    var cause = "refuses the login for the images of " + String.join(", ", services);
    return new ReportedProblem(
        ProblemKind.LOGIN_REFUSED.word(),
        registry + " login",
        registry,
        true,
        cause,
        "%s %s, so no task can start on a node that lacks its image".formatted(registry, cause),
        LoginNeed.fix(registry),
        services);
  }
}
