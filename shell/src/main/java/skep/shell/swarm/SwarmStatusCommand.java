package skep.shell.swarm;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.SwarmStatus;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.health.Quorum;
import skep.health.QuorumState;
import skep.health.QuorumText;
import skep.health.problems.ReportedProblems;
import skep.model.ModelJson;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.shell.format.TextTable.Lines;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;

/// `skep swarm status`: how the manager group is, from any node and without a quorum too.
public final class SwarmStatusCommand {

  private SwarmStatusCommand() {}

  static Command command() {
    return Command.of("swarm status", "Show the managers, their quorum and how many may be lost")
        .flags(OutputFlags.INSPECT_FORMAT)
        .examples("skep swarm status", "skep swarm status --format '{{.State}}'")
        .reads()
        .runs(SwarmStatusCommand::run);
  }

  /// The quorum in one line; gives the reason when it is unknown.
  public static String line(CommandContext context) {
    try {
      return SwarmStatusText.summary(context.get(ManagersApi.status()));
    } catch (ApiException e) {
      return "not known: " + ApiException.reason(e);
    } catch (UnreachableException e) {
      return "not known: " + e.getMessage();
    }
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var json = context.get(ManagersApi.checkedStatus().json());
    var status = ModelJson.read(SwarmStatus.class, JsonText.write(json));
    var format = arguments.text("--format");
    if (!format.isEmpty()) {
      context.console().data(OutputFlags.document(format, SwarmStatus.class, json));
    } else {
      context.console().out().print(SwarmStatusText.of(status));
      status.warnings().forEach(warning -> context.warn("warning: " + warning));
      ReportedProblems.brokenLinks(status).forEach(link -> context.warn("hint:  " + link.fix()));
    }
    return exit(status.state());
  }

  private static Exit exit(String word) {
    for (var state : QuorumState.values()) {
      if (state.word().equals(word)) {
        return switch (state) {
          case HEALTHY, DEGRADED -> Exit.OK;
          case STALLED, NO_QUORUM -> Exit.NO_LEADER;
          case NOT_RUNNING -> Exit.FAILED;
          case UNREACHABLE -> Exit.UNREACHABLE;
        };
      }
    }
    // A newer daemon's word.
    return Exit.OK;
  }

  /// Output of `swarm status`, and the line of it that `info` shows.
  static final class SwarmStatusText {
    private SwarmStatusText() {}

    /// `HEALTHY 3/3 managers, can lose 1`
    static String summary(SwarmStatus status) {
      if (status.state().equals(QuorumState.UNREACHABLE.word())) {
        return status.state() + "  no manager answers this worker";
      }
      return status.state()
          + "  "
          + QuorumText.count(new Quorum(status.voters(), status.reachable()), status.tolerance());
    }

    static String of(SwarmStatus status) {
      var lines =
          new Lines()
              .add("Quorum:  " + summary(status))
              .add("Leader:  " + leader(status))
              .add(
                  "Index:   %d committed, %d last"
                      .formatted(status.commitIndex(), status.lastIndex()));
      status.capacity().ifPresent(capacity -> lines.add("Tasks:   " + capacity(capacity)));
      return lines.add("As of:   " + asOf(status)).add("").toString() + table(status);
    }

    private static String capacity(SwarmStatus.TaskCapacity capacity) {
      return "%d of about %d (%d %% of capacity), limited by the %d MiB heap of %s"
          .formatted(
              capacity.tasks(),
              capacity.possibleTasks(),
              capacity.percent(),
              capacity.heapBytes() >> 20,
              capacity.manager());
    }

    private static String leader(SwarmStatus status) {
      return status
          .leader()
          .map(id -> status.nameOf(id) + ", term " + status.term())
          .orElseGet(() ->
              status.leaderlessMs() > 0
                  ? "none for %s, term %d"
                      .formatted(
                          QuorumText.age(Duration.ofMillis(status.leaderlessMs())), status.term())
                  : "not known");
    }

    private static String asOf(SwarmStatus status) {
      if (status.linearizable()) {
        return "now, from " + status.source();
      }
      return status.asOf().equals(Instant.EPOCH)
          ? "never, from " + status.source()
          : ago(status.asOf(), status.now()) + ", from " + status.source();
    }

    private static String table(SwarmStatus status) {
      var lines =
          new TextTable("MANAGER  ADDRESS  ROLE  REACHABLE  INDEX  LAG  LAST CONTACT  CERTIFICATE");
      for (var manager : status.managers()) {
        boolean isSelf = !status.self().isEmpty() && manager.id().equals(status.self());
        lines.row(
            manager.name() + (isSelf ? " *" : ""),
            manager.addr().isEmpty() ? "-" : manager.addr(),
            manager.role(),
            manager.reachable() ? "yes" : "NO",
            number(manager.lastIndex()),
            number(manager.lag()),
            manager.lastContact().map(at -> ago(at, status.now())).orElse("-"),
            manager.certificateExpires().map(at -> left(at, status.now())).orElse("-"));
      }
      return lines.toString();
    }

    @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
    private static String number(Optional<Long> number) {
      return number.map(String::valueOf).orElse("-");
    }

    private static String ago(Instant at, Instant now) {
      var age = Duration.between(at, now);
      return age.toMillis() < 100 ? "now" : QuorumText.age(age) + " ago";
    }

    private static String left(Instant end, Instant now) {
      return end.isBefore(now)
          ? "EXPIRED"
          : "expires in " + QuorumText.age(Duration.between(now, end));
    }
  }
}
