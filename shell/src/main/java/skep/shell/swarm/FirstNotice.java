package skep.shell.swarm;

import java.time.Duration;
import skep.client.SwarmStatus;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.ProblemKind;
import skep.shell.command.CommandContext;

/// Waits until a webhook that was just set has received its first notice.
final class FirstNotice {
  /// The leader gives a receiver 10 s, and an election may come between.
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Duration POLL = Duration.ofMillis(300);

  static final String NOT_AWAITED =
      "It gets a first notice now; `skep swarm status` says if that fails.";

  private FirstNotice() {}

  /// @param revision of the state that has the new webhook
  static Exit await(CommandContext context, long revision) {
    return new Wait(context.pacer(), TIMEOUT, POLL)
        .until(
            context,
            NOT_AWAITED,
            () -> isSettled(context, revision),
            () -> {
              throw new UserError(
                  Exit.FAILED,
                  "the webhook is set, but its first notice has not arrived within %ds"
                      .formatted(TIMEOUT.toSeconds()),
                  "skep keeps trying; see `skep swarm status`");
            });
  }

  private static boolean isSettled(CommandContext context, long revision) {
    var status = context.get(ManagersApi.status());
    if (status.revision() < revision) {
      return false; // A follower still has the previous webhook.
    }
    for (var problem : status.problems()) {
      if (ProblemKind.of(problem.kind()) == ProblemKind.WEBHOOK_FAILING) {
        throw new UserError(
            Exit.FAILED, problem.text(), "it is set, and skep keeps trying; " + problem.fix());
      }
    }
    var waiting = status.health().flatMap(SwarmStatus.ReportedHealth::waitingNotices);
    if (waiting.filter(count -> count > 0).isPresent()) {
      return false;
    }
    // The count is absent if somebody has removed the webhook meanwhile.
    context.line(waiting.isPresent() ? "The webhook has received its first notice." : NOT_AWAITED);
    return true;
  }
}
