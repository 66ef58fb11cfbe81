package skep.shell.project;

import static skep.view.ProjectStatus.StatusState.GAP;
import static skep.view.ProjectStatus.StatusState.UNKNOWN;
import static skep.view.ProjectStatus.StatusTopic.RELEASE;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.DataWarning;
import skep.client.IngressPort;
import skep.client.NetworkProblem;
import skep.client.PushedImages.ImageUse;
import skep.client.RevisionInfo;
import skep.client.RouteInfo;
import skep.client.StatsHistory;
import skep.client.SwarmStatus;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Certificate;
import skep.model.ClusterObject;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.VolumeInfo;
import skep.project.env.DeployedProject;
import skep.project.stack.Stacks;
import skep.project.volume.VolumeClient;
import skep.shell.command.CommandContext;
import skep.view.ProjectStatus;
import skep.view.ProjectStatus.StatusEntry;
import skep.view.ProjectStatus.StatusTopic;
import skep.view.StackHealth;
import skep.view.SwarmObjects;
import skep.watch.ProjectCheck;
import skep.watch.ProjectRecords;
import skep.watch.SwarmData;
import skep.watch.SwarmView;
import skep.watch.SwarmView.DaemonConnection;
import skep.watch.SwarmView.SwarmNews;

/// Reads the input of [ProjectCheck] once. One project takes one round trip; all projects take a
/// second one for their revisions.
final class StatusReader {
  private static final int NOT_FOUND = 404;

  private final CommandContext context;
  private final SortedMap<StatusTopic, String> unread = new TreeMap<>();

  private StatusReader(CommandContext context) {
    this.context = context;
  }

  /// @param project empty: all
  /// @param screen its width, if a person reads the status
  /// @return by name; none if there is no such project
  static List<ProjectStatus> read(
      CommandContext context, Optional<String> project, OptionalInt screen) {
    return new StatusReader(context).read(project, screen);
  }

  private List<ProjectStatus> read(Optional<String> project, OptionalInt screen) {
    var services = project.map(Stacks::servicesOf).orElse(ApiPath.of("services"));
    var tasks = project.map(Stacks::tasksOf).orElse(ApiPath.of("tasks"));
    // Without a range it is the last hour, by the manager's clock.
    var history =
        ApiPath.of("skep", "stats", "history").with("name", project.orElse("")).with("points", "1");
    var api = context.api();
    api.prefetch(
        services,
        tasks,
        nodesPath(),
        statusPath(),
        certificatesPath(),
        portsPath(),
        routesPath(),
        networksPath(),
        networkProblemsPath());
    api.prefetch(VolumeClient.pathWithFiles(), warningsPath(), imagesPath(), history, userPath());
    project.ifPresent(name -> api.prefetch(revisions(name)));

    var swarm = view(services, tasks);
    var stacks =
        StackHealth.of(swarm.health().services()).stream()
            .filter(stack -> project.isEmpty() || project.get().equals(stack.name()))
            .toList();
    var stale = ProjectCheck.staleness(swarm);
    if (stacks.isEmpty() && stale.isPresent()) {
      throw new UserError(
          Exit.PARTLY_FAILED,
          "%s, so it is not known whether %s exists"
              .formatted(stale.get(), project.map(name -> "project " + name).orElse("a project")),
          "see `skep swarm status`");
    }
    if (stacks.isEmpty() && project.isEmpty()) {
      var split = ProjectCheck.splitData(swarm, swarm.asOf());
      if (split.isPresent()) {
        throw new UserError(Exit.FAILED, split.get().text(), "see `skep doctor`");
      }
    }
    var numbers =
        attempt(StatusTopic.ERRORS, unread, () -> context.get(StatsHistory.class, history));
    // Refused requests would fill the history.
    var user = user();
    var granted =
        stacks.stream()
            .map(StackHealth::name)
            .filter(name -> project.isPresent() || may(user, UserRole.VIEW, name))
            .toList();
    granted.forEach(name -> api.prefetch(revisions(name)));
    granted.stream()
        .filter(name -> project.isEmpty() && may(user, UserRole.DEPLOY, name))
        .forEach(name -> api.prefetch(DeployedProject.readsOf(name, Optional.empty())));

    var all = new ArrayList<ProjectStatus>();
    for (var stack : stacks) {
      var own = new TreeMap<>(unread);
      List<RevisionInfo> revisions = List.of();
      if (granted.contains(stack.name())) {
        var path = revisions(stack.name());
        revisions =
            attempt(RELEASE, own, () -> context.list(RevisionInfo.class, path)).orElse(List.of());
      } else {
        own.put(RELEASE, "the project is not granted to " + user.orElseThrow().name());
      }
      var records =
          new ProjectRecords(revisions, numbers, own, variables(user, stack.name(), revisions));
      all.add(ProjectCheck.of(stack, swarm, records, swarm.asOf(), screen));
    }
    return all;
  }

  /// Only a rollback brings back a replaced value. A project needs no further request if all of its
  /// kept releases have come from its files.
  private List<StatusEntry> variables(
      Optional<User> user, String stack, List<RevisionInfo> revisions) {
    var causes = revisions.stream().map(it -> it.deployment().map(Deployment::cause));
    boolean isFromFiles =
        causes.allMatch(Optional.of(DeploymentCause.FILES)::equals)
            && revisions.stream().noneMatch(it -> it.source().isRollback());
    if (isFromFiles || !may(user, UserRole.DEPLOY, stack)) {
      return List.of();
    }
    try {
      return DeployedProject.replacedIn(context, stack, Optional.empty()).stream()
          .map(it -> new StatusEntry(RELEASE, it.name(), GAP, it.text("is"), it.repair()))
          .toList();
    } catch (ApiException e) {
      var text = "the variables could not be read: " + ApiException.reason(e);
      return List.of(new StatusEntry(RELEASE, "", UNKNOWN, text, "skep env ls -p " + stack));
    }
  }

  /// Its time is the manager's, so that a wrong clock on this machine makes nothing overdue.
  private SwarmView view(ApiPath services, ApiPath tasks) {
    var objects = new ArrayList<ClusterObject>(context.list(Service.class, services));
    objects.addAll(context.list(Task.class, tasks));
    objects.addAll(context.list(Node.class, nodesPath()));
    objects.addAll(list(StatusTopic.CERTIFICATE, Certificate.class, certificatesPath()));
    objects.addAll(list(StatusTopic.HEALTH, Network.class, networksPath()));
    var status = context.get(SwarmStatus.class, statusPath());
    var observed =
        new SwarmNews.Observed(
            status,
            list(StatusTopic.URL, IngressPort.class, portsPath()),
            list(StatusTopic.URL, RouteInfo.class, routesPath()),
            list(StatusTopic.HEALTH, NetworkProblem.class, networkProblemsPath()),
            new DaemonConnection.Live(status.source(), Duration.ZERO, ""));
    var data =
        new SwarmData(
            list(StatusTopic.DATA, VolumeInfo.class, VolumeClient.pathWithFiles()),
            list(StatusTopic.DATA, DataWarning.class, warningsPath()),
            list(StatusTopic.HEALTH, ImageUse.class, imagesPath()));
    var loaded = new SwarmNews.Loaded(SwarmObjects.of(1, objects));
    return SwarmView.UNKNOWN.after(
        List.of(observed, loaded, new SwarmNews.DataRead(data)), status.now());
  }

  private static ApiPath revisions(String project) {
    return ApiPath.of("skep", "stacks", project, "revisions");
  }

  private static boolean may(Optional<User> user, UserRole role, String stack) {
    return user.isEmpty() || user.get().has(role, stack);
  }

  private Optional<User> user() {
    try {
      return Optional.of(context.get(User.class, userPath()));
    } catch (ApiException _) {
      return Optional.empty(); // Earlier versions have no users.
    }
  }

  /// A version that lacks the list has none of its objects.
  private <T> List<T> list(StatusTopic topic, Class<T> type, ApiPath path) {
    try {
      return context.list(type, path);
    } catch (ApiException e) {
      if (e.status() != NOT_FOUND) {
        unread.putIfAbsent(topic, ApiException.reason(e));
      }
      return List.of();
    }
  }

  private static <T> Optional<T> attempt(
      StatusTopic topic, SortedMap<StatusTopic, String> unread, Supplier<T> request) {
    try {
      return Optional.of(request.get());
    } catch (ApiException e) {
      boolean isOlder = e.status() == NOT_FOUND && e.kind().isEmpty();
      unread.put(
          topic,
          isOlder ? "the managers need a newer skep to report this" : ApiException.reason(e));
      return Optional.empty();
    }
  }

  private static ApiPath statusPath() {
    return ApiPath.of("skep", "status");
  }

  private static ApiPath nodesPath() {
    return ApiPath.of("nodes");
  }

  private static ApiPath certificatesPath() {
    return ApiPath.of("certificates");
  }

  private static ApiPath portsPath() {
    return ApiPath.of("skep", "ingress");
  }

  private static ApiPath routesPath() {
    return ApiPath.of("skep", "routes");
  }

  private static ApiPath networksPath() {
    return ApiPath.of("skep", "networks");
  }

  private static ApiPath networkProblemsPath() {
    return ApiPath.of("skep", "networks", "problems");
  }

  private static ApiPath warningsPath() {
    return ApiPath.of("skep", "data-warnings");
  }

  private static ApiPath imagesPath() {
    return ApiPath.of("skep", "images");
  }

  private static ApiPath userPath() {
    return ApiPath.of("skep", "whoami");
  }
}
