package skep.core.deployments;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.urls.ProbeReply;
import skep.core.urls.UrlTargets;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.UrlWatch;
import skep.model.Deployment;
import skep.model.Service;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlBaseline;

/// The URLs that failed the leader's last requests. The newest check of each stack has them, and
/// the leader asks them again until they respond well.
public final class DownUrls {
  private DownUrls() {}

  /// @param target empty if the stack no longer has the URL, or it is not checked
  public record DownUrl(String deploymentId, UrlBaseline baseline, Optional<UrlTarget> target) {
    /// Whether the reply to the target's request shows that the URL works again.
    public boolean worksWith(ProbeReply reply) {
      return target.orElseThrow().request().judged(reply, Optional.of(baseline)).isGood();
    }
  }

  /// What the leader's last requests got, if they have failed.
  public static Optional<String> failure(ClusterState state, String stack, String url) {
    return lastChecked(state, stack).flatMap(it -> baseline(it, url)).flatMap(UrlBaseline::failure);
  }

  /// Those that no open release asks.
  public static List<DownUrl> unwatched(ClusterState state) {
    var down = new ArrayList<DownUrl>();
    for (var deployment : state.all(Deployment.KIND).values()) {
      var stack = deployment.stack();
      for (var known : baselines(deployment)) {
        if (known.failure().isPresent()
            && !deployment.isRunning()
            && lastChecked(state, stack).equals(Optional.of(deployment))) {
          var names = Revisions.servicesOf(state, stack).stream().map(Service::name).toList();
          var target =
              UrlTargets.of(state, names).stream().filter(it -> it.name().equals(known.url()));
          down.add(new DownUrl(deployment.id(), known, target.findFirst()));
        }
      }
    }
    return down;
  }

  /// The deployment without the failure of this URL; empty if it is gone.
  public static Optional<Deployment> recovered(ClusterState state, DownUrl down) {
    return state
        .object(Deployment.KIND, down.deploymentId())
        .map(deployment -> {
          var next =
              baselines(deployment).stream()
                  .map(it -> it.url().equals(down.baseline().url()) ? UrlWatch.recovered(it) : it)
                  .toList();
          return deployment.withUrlCheck(deployment.urlCheck().map(it -> it.withBaselines(next)));
        });
  }

  static Optional<UrlBaseline> baseline(Deployment deployment, String url) {
    return baselines(deployment).stream().filter(it -> it.url().equals(url)).findFirst();
  }

  private static List<UrlBaseline> baselines(Deployment deployment) {
    return deployment.urlCheck().map(UrlCheck::baselines).orElse(List.of());
  }

  private static Optional<Deployment> lastChecked(ClusterState state, String stack) {
    return Deployments.of(state, stack).reversed().stream()
        .filter(it -> it.urlCheck().isPresent())
        .findFirst();
  }
}
