package skep.shell.project;

import static java.util.stream.Collectors.joining;
import static skep.health.ProjectStatus.StatusState.GAP;
import static skep.health.ProjectStatus.StatusState.UNKNOWN;
import static skep.health.ProjectStatus.StatusTopic.RELEASE;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.ApiRead;
import skep.common.Exit;
import skep.common.FilesApi;
import skep.common.StacksApi;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.common.watch.SwarmViews;
import skep.health.Problem;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.StackHealth;
import skep.health.problems.ProjectCheck;
import skep.health.problems.ProjectRecords;
import skep.health.problems.SwarmView;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.User;
import skep.model.User.UserRole;
import skep.project.env.DeployedProject;
import skep.protocol.RevisionInfo;
import skep.shell.command.CommandContext;

/// Reads the input of [ProjectCheck] once. One project takes one round trip; all projects take a
/// second one for their revisions.
final class StatusReader {

  private final CommandContext context;

  private StatusReader(CommandContext context) {
    this.context = context;
  }

  /// @param project empty: all
  /// @param screen its width, if a person reads the status
  /// @return by name, and last the failing services outside projects; none if there is no such
  ///   project
  static List<ProjectStatus> read(
      CommandContext context, Optional<String> project, OptionalInt screen) {
    return new StatusReader(context).read(project, screen);
  }

  private List<ProjectStatus> read(Optional<String> project, OptionalInt screen) {
    var history = SystemApi.lastHour(project.orElse(""));
    context.prefetch(history, UsersApi.caller());
    project.ifPresent(name -> context.prefetch(StacksApi.revisions(name)));
    var filter = project.map(StacksApi::filter).orElse(Map.of());
    var secrets = FilesApi.SECRETS.list().filtered(filter);
    var configs = FilesApi.CONFIGS.list().filtered(filter);
    context.prefetch(secrets, configs);
    var swarm = new SwarmViews(context.api()).of(project);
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
    // The view of one project has no other services.
    var outside = ProjectCheck.outsideProjects(swarm);
    if (stacks.isEmpty() && project.isEmpty() && outside.isEmpty()) {
      requireHealthy(swarm);
    }
    var unread = new TreeMap<StatusTopic, String>();
    var numbers = attempt(StatusTopic.ERRORS, unread, history);
    var files = new ArrayList<StoredFile>();
    var fileGaps = new ArrayList<StatusEntry>();
    try {
      files.addAll(context.get(secrets));
      files.addAll(context.get(configs));
    } catch (ApiException e) {
      var text = "the secrets and configs could not be read: " + ApiException.reason(e);
      fileGaps.add(new StatusEntry(RELEASE, "", UNKNOWN, text, "skep secret ls"));
    }
    // Refused requests would fill the history.
    var user = user();
    var granted =
        stacks.stream()
            .map(StackHealth::name)
            .filter(name -> project.isPresent() || may(user, UserRole.VIEW, name))
            .toList();
    granted.forEach(name -> context.prefetch(StacksApi.revisions(name)));
    granted.stream()
        .filter(name -> project.isEmpty() && may(user, UserRole.DEPLOY, name))
        .forEach(name -> DeployedProject.prefetchReplaced(context, name, Optional.empty()));

    var all = new ArrayList<ProjectStatus>();
    for (var stack : stacks) {
      var own = new TreeMap<>(unread);
      List<RevisionInfo> revisions = List.of();
      if (granted.contains(stack.name())) {
        revisions = attempt(RELEASE, own, StacksApi.revisions(stack.name())).orElse(List.of());
      } else {
        own.put(RELEASE, "the project is not granted to " + user.orElseThrow().name());
      }
      var gaps = new ArrayList<>(variables(user, stack.name(), revisions));
      gaps.addAll(fileGaps);
      boolean hasFailed =
          !revisions.isEmpty() && RevisionInfo.lastJudged(revisions).takenBack().isPresent();
      files.forEach(file -> olderData(stack, file, hasFailed).ifPresent(gaps::add));
      var records = new ProjectRecords(revisions, numbers, own, gaps);
      all.add(ProjectCheck.of(stack, swarm, records, swarm.asOf(), screen));
    }
    outside.ifPresent(all::add);
    return all;
  }

  /// Returns an entry if services of the project lack the data that a command has set in `file`.
  ///
  /// @param hasFailed whether the last release was taken back, so that the data may be at fault
  private static Optional<StatusEntry> olderData(
      StackHealth stack, StoredFile file, boolean hasFailed) {
    var users =
        stack.services().stream()
            .map(row -> row.service())
            .filter(service ->
                service.taskSpec().containerSpec().files().stream()
                    .anyMatch(use ->
                        use.id().equals(file.id()) && !use.dataId().equals(file.versionId())))
            .map(Service::name)
            .collect(joining(", "));
    if (!file.isSetByCommand() || users.isEmpty()) {
      return Optional.empty();
    }
    var kind = file.kind().word();
    var text =
        "%s %s was replaced, but its earlier data is still in %s"
            .formatted(kind, file.name(), users);
    var repair =
        "skep %s update --roll %s%s".formatted(kind, file.name(), hasFailed ? " FILE" : "");
    return Optional.of(new StatusEntry(RELEASE, file.name(), GAP, text, repair));
  }

  /// Returns an entry for each replaced variable whose earlier value is deployed. Only a rollback
  /// causes that, so no request is needed if all kept releases were deployed from the project's
  /// files.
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

  /// Fails the command if the swarm has errors, because without a project there is no status to
  /// show them in. The exit code is the one that a project's status would give.
  private void requireHealthy(SwarmView swarm) {
    var split = ProjectCheck.splitData(swarm, swarm.asOf());
    if (split.isPresent()) {
      throw new UserError(Exit.FAILED, split.get().text(), "see `skep doctor`");
    }
    var problems = swarm.problemList(swarm.asOf());
    var errors = problems.stream().filter(ProjectCheck::isErrorOfSwarm).toList();
    var unread = swarm.unreadWarnings();
    if (!errors.isEmpty() || !unread.isEmpty()) {
      var texts = Stream.concat(unread.stream(), errors.stream()).map(Problem::text).toList();
      throw new UserError(
          unread.isEmpty() ? Exit.CHANGES_PENDING : Exit.PARTLY_FAILED,
          "no project is deployed, and " + String.join("; ", texts),
          "see `skep doctor`");
    }
    if (!problems.isEmpty()) {
      context.warn("note: the swarm has problems outside of projects; see `skep doctor`");
    }
  }

  private static boolean may(Optional<User> user, UserRole role, String stack) {
    return user.isEmpty() || user.get().has(role, stack);
  }

  private Optional<User> user() {
    try {
      return Optional.of(context.get(UsersApi.caller()));
    } catch (ApiException _) {
      return Optional.empty(); // The requests that follow report their own refusals.
    }
  }

  private <T> Optional<T> attempt(
      StatusTopic topic, SortedMap<StatusTopic, String> unread, ApiRead<T> read) {
    try {
      return Optional.of(context.get(read));
    } catch (ApiException e) {
      unread.put(topic, ApiException.reason(e));
      return Optional.empty();
    }
  }
}
