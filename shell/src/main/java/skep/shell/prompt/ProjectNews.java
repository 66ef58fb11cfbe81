package skep.shell.prompt;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import skep.client.ApiException;
import skep.client.RouteInfo;
import skep.client.UnreachableException;
import skep.core.deployments.RolloutJudge;
import skep.health.problems.SwarmView;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.protocol.RevisionInfo;

/// Finds the news that cause no event: a route begins to fail or recovers, or a release gets its
/// verdict. Each is reported once. Used by one thread, for one swarm.
final class ProjectNews {
  private static final Duration POLL = Duration.ofSeconds(2);

  /// A project that changed this long before the shell started may still wait for its verdict.
  private static final Duration RECENT = Duration.ofHours(1);

  private final Instant start;
  private final Function<String, List<RevisionInfo>> releases;
  private final Set<String> failingRoutes = new HashSet<>();
  private final Set<String> toldDeployments = new HashSet<>();

  /// By project, the newest version of its services that was seen.
  private final Map<String, Long> versions = new TreeMap<>();

  /// By project, when to read its releases next.
  private final Map<String, Instant> due = new TreeMap<>();

  private boolean hasSeenRoutes;

  /// @param start earlier verdicts are not news
  /// @param releases reads those of a project from the swarm
  ProjectNews(Instant start, Function<String, List<RevisionInfo>> releases) {
    this.start = start;
    this.releases = releases;
  }

  /// The new sentences. Sends at most one request, so that the next view does not wait long.
  List<String> after(SwarmView view, Instant now) {
    var news = ofRoutes(view.routes());
    hasSeenRoutes |= view.status().filter(status -> status.writable()).isPresent();
    var newest = new TreeMap<String, Long>();
    for (var service : view.objects().services().values()) {
      if (!service.stack().isEmpty() && service.updatedAt().isAfter(start.minus(RECENT))) {
        newest.merge(service.stack(), service.version().index(), Math::max);
      }
    }
    // After a restore, a changed service can have a lower version than before.
    newest.forEach((stack, version) -> {
      if (!version.equals(versions.put(stack, version))) {
        due.putIfAbsent(stack, now);
      }
    });
    due.entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .filter(next -> !next.getValue().isAfter(now))
        .ifPresent(next -> news.addAll(verdicts(next.getKey(), now)));
    return news;
  }

  /// A view without a leader has no routes, and that is no recovery.
  private List<String> ofRoutes(List<RouteInfo> routes) {
    var news = new ArrayList<String>();
    for (var route : routes) {
      var name = route.route();
      if (route.state().equals(RouteInfo.FAILING) && failingRoutes.add(name) && hasSeenRoutes) {
        news.add(because("route " + name + " is failing", String.join("; ", route.notes())));
      } else if (route.state().equals(RouteInfo.SERVING)
          && !route.notes().contains(RouteInfo.NO_TASK)
          && failingRoutes.remove(name)) {
        news.add("route " + name + " is no longer failing");
      }
    }
    return news;
  }

  private List<String> verdicts(String stack, Instant now) {
    due.put(stack, now.plus(POLL));
    List<Deployment> all;
    try {
      all = releases.apply(stack).stream().flatMap(each -> each.deployment().stream()).toList();
    } catch (UnreachableException _) {
      return List.of();
    } catch (ApiException e) {
      if (e.status() < 500) {
        due.remove(stack); // The project is gone, or this user may not read it.
      }
      return List.of();
    }
    if (all.stream().noneMatch(Deployment::isRunning)) {
      due.remove(stack);
    }
    var news = new ArrayList<String>();
    for (var each : all) {
      if (each.endedAt().filter(start::isBefore).isPresent()
          && each.verdict() != DeploymentVerdict.REPLACED
          && toldDeployments.add(each.id())) {
        news.add(sentence(each));
      }
    }
    return List.copyOf(news);
  }

  private static String sentence(Deployment ended) {
    // An `up` that changes no service judges the running release again, which keeps its commit.
    var commit = ended.changesServices() ? ended.source().shortCommit() : "";
    var verdict =
        ended.verdict() == DeploymentVerdict.ROLLED_BACK
            ? "was rolled back"
            : ended.verdict().wire();
    return because(
        "release %d%s of %s %s"
            .formatted(
                ended.revision(),
                commit.isEmpty() ? "" : " (" + commit + ")",
                ended.stack(),
                verdict),
        reason(ended));
  }

  /// The failed service with its cause, or else the verdict's own reason, as after a URL check.
  private static String reason(Deployment ended) {
    return ended.services().stream()
        .filter(it -> it.phase().isFailure() && it.phase() != RolloutPhase.BLOCKED)
        .filter(it -> !it.isOptional() && !RolloutJudge.cause(it).isEmpty())
        .findFirst()
        .map(it -> it.name() + ": " + RolloutJudge.cause(it))
        .orElse(ended.reason());
  }

  private static String because(String what, String reason) {
    return reason.isEmpty() ? what : what + ": " + reason;
  }
}
