package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.SafeText;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.ServiceRollout;
import skep.model.UrlCheck;
import skep.shell.command.CommandContext;
import skep.shell.terminal.LiveTable.RowState;
import skep.shell.terminal.LiveTable.TableRow;

/// The part of a wait that concerns the visitors: the leader's comparisons and its check of the
/// URLs. Used for one wait.
public final class VisitorWait {
  /// Time for the leader's last requests, and for old tasks that stay in doubt.
  private static final Duration MARGIN = Duration.ofMinutes(1);

  /// How long a command that does not need the verdict still waits for it.
  private static final Duration COURTESY = Duration.ofSeconds(3);

  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");

  private final CommandContext context;
  private final boolean isNeeded;
  private final Optional<Duration> limit;

  /// The leader's deadlines that were seen. Its clock may differ from this machine's.
  private final Set<Instant> deadlines = new HashSet<>();

  private Instant waitsUntil = Instant.EPOCH;

  /// @param isNeeded whether the command's exit code depends on the visitors
  /// @param limit the command's timeout, if it is binding
  public VisitorWait(CommandContext context, boolean isNeeded, Optional<Duration> limit) {
    this.context = context;
    this.isNeeded = isNeeded;
    this.limit = limit;
  }

  /// @return whether the command has waited enough, although there is no verdict
  public boolean observe(Deployment deployment) {
    for (var rollout : deployment.services()) {
      rollout.comparison().filter(it -> isAwaited(it.urlTimeout())).ifPresent(this::observe);
    }
    var check = deployment.urlCheck().filter(UrlCheck::isRunning);
    check
        .filter(it -> isAwaited(it.timeout()))
        .ifPresent(it -> extend(it.deadline(), isNeeded ? it.timeout().plus(MARGIN) : COURTESY));
    return !isNeeded && check.filter(it -> !it.reason().isEmpty() || !isAhead()).isPresent();
  }

  /// A check that may take longer than this command's timeout was asked for by another command.
  private boolean isAwaited(Duration checkTimeout) {
    return !isNeeded || limit.filter(own -> own.compareTo(checkTimeout) < 0).isEmpty();
  }

  private void observe(Comparison comparison) {
    extend(comparison.urlDeadline(), comparison.urlTimeout().plus(MARGIN));
    extend(comparison.doubtedUntil(), MARGIN);
  }

  private void extend(Optional<Instant> deadline, Duration length) {
    var end = context.pacer().now().plus(length);
    if (deadline.filter(deadlines::add).isPresent() && end.isAfter(waitsUntil)) {
      waitsUntil = end;
    }
  }

  /// Whether the leader is within the time of a check, so that the command's timeout does not
  /// count.
  public boolean isAhead() {
    return context.pacer().now().isBefore(waitsUntil);
  }

  /// What the line of a service says about its comparison and its deadline.
  public String note(ServiceRollout rollout) {
    var why = RolloutText.doubt(rollout).map("  "::concat).orElse("");
    return SafeText.line(why) + rollout.waitsUntil().map(this::until).orElse("");
  }

  /// The line about a URL that has not responded well yet.
  public Optional<String> line(Deployment deployment) {
    return deployment
        .urlCheck()
        .filter(check -> isNeeded && check.isRunning() && !check.reason().isEmpty())
        .map(check -> SafeText.line(check.reason()) + until(check.deadline().orElseThrow()));
  }

  /// The table's row for the check of the project's URL.
  public Optional<TableRow> row(Deployment deployment) {
    return deployment
        .urlCheck()
        .filter(check -> check.isRunning() && !check.reason().isEmpty())
        .map(check ->
            new TableRow(
                deployment.stack(), "checking", check.reason(), check.deadline(), RowState.ACTIVE));
  }

  private String until(Instant deadline) {
    return " (until %s)".formatted(TIME.format(deadline.atZone(context.pacer().zone())));
  }

  /// Ends a wait in which every service has run.
  ///
  /// @param advice adds a rollback to a hint, if one helps
  /// @throws UserError if the deployment has failed its visitors, and the command depends on that
  public void finish(Deployment deployment, UnaryOperator<String> advice) {
    var stack = deployment.stack();
    if (deployment.hasFailedVisitors()) {
      var logs = deployment.urlCheck().map(UrlCheck::hint).filter(it -> !it.isEmpty());
      var hint = advice.apply(logs.orElse("see `skep logs`"));
      if (isNeeded) {
        throw new UserError(Exit.FAILED, deployment.reason(), hint);
      }
      context.warn("warning: %s; %s".formatted(SafeText.line(deployment.reason()), hint));
    } else if (deployment
        .urlCheck()
        .filter(it -> it.isRunning() && !it.reason().isEmpty())
        .isPresent()) {
      context.warn(
          "note: the swarm is %s; `skep stack wait %s` tells the verdict"
              .formatted(SafeText.line(deployment.urlCheck().get().reason()), stack));
    }
  }
}
