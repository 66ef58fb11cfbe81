package skep.shell.project;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.UserError;
import skep.core.urls.ProbeReply;
import skep.core.urls.WebPorts.Expectation;
import skep.text.GoDuration;

/// Waits until an application gives a good response to a request. All waits of one instance share
/// its time limit.
final class AnswerWait {
  private static final Duration PAUSE = Duration.ofMillis(500);

  /// A port that may speak anything gets this long to respond.
  static final Duration SHORT = Duration.ofSeconds(5);

  /// A web application's first response may compile or fill caches.
  private static final Duration LONG = Duration.ofSeconds(30);

  /// A port that stays closed for this long, while another of the service works, is not in use.
  private static final Duration UNUSED_AFTER = Duration.ofSeconds(10);

  /// @param url what would be printed
  /// @param port inside the containers
  /// @param probe sends a request, with a timeout
  record ProbeTarget(
      String service,
      String url,
      int port,
      Expectation expected,
      Function<Duration, ProbeReply> probe) {}

  private final Pacer pacer;
  private final Duration limit;
  private final Instant deadline;
  private final Consumer<String> progress;
  private final BooleanSupplier isJudged;

  /// @param isJudged whether the leader has seen the URLs work, so that no reply fails the command
  AnswerWait(Pacer pacer, Duration limit, Consumer<String> progress, BooleanSupplier isJudged) {
    this.isJudged = isJudged;
    this.pacer = pacer;
    this.limit = limit;
    this.deadline = pacer.now().plus(limit);
    this.progress = progress;
  }

  /// @param siblings the service's other ports
  /// @return a good status, a reply that shows that this is no web server, or any after a verdict
  /// @throws UserError if it does not answer in time
  ProbeReply await(ProbeTarget target, List<ProbeTarget> siblings) {
    var start = pacer.now();
    for (boolean isFirst = true; ; isFirst = false) {
      var reply = target.probe().apply(target.expected() == Expectation.UNKNOWN ? SHORT : LONG);
      var waited = Duration.between(start, pacer.now());
      boolean isLate = !pacer.now().isBefore(deadline);
      boolean isRoute = target.expected() == Expectation.ROUTE;
      boolean isFinal =
          switch (reply) {
            case ProbeReply.Status _ -> reply.isGood();
            case ProbeReply.NotHttp _, ProbeReply.NoSite _ -> !isRoute;
            case ProbeReply.Closed _ -> !isRoute && (isLate || waited.compareTo(SHORT) >= 0);
            case ProbeReply.Silent _ -> target.expected().compareTo(Expectation.STANDARD) < 0;
            case ProbeReply.NoConnection _ ->
                (isLate || waited.compareTo(UNUSED_AFTER) >= 0)
                    && siblings.stream().anyMatch(other -> standsIn(other, target));
          };
      if (isFinal
          || ((isRoute || isLate || waited.compareTo(SHORT) >= 0) && isJudged.getAsBoolean())) {
        return reply;
      }
      if (isLate) {
        throw failure(target, reply);
      }
      if (isFirst) {
        progress.accept("waiting for %s to answer: %s".formatted(target.service(), reply.text()));
      }
      pause();
    }
  }

  /// An SSH or database port does not excuse a web server's port.
  private static boolean standsIn(ProbeTarget other, ProbeTarget closed) {
    var reply = other.probe().apply(SHORT);
    return reply instanceof ProbeReply.Status
        ? reply.isGood()
        : closed.expected() == Expectation.UNKNOWN && !(reply instanceof ProbeReply.NoConnection);
  }

  private UserError failure(ProbeTarget target, ProbeReply reply) {
    return new UserError(
        Exit.FAILED,
        "%s runs, but %s does not work after %s: %s"
            .formatted(target.service(), target.url(), GoDuration.format(limit), reply.text()),
        reply.hint(target.port())
            + "see `skep service logs %s`; --timeout waits longer".formatted(target.service()));
  }

  private void pause() {
    try {
      pacer.pause(PAUSE);
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "the services run");
    }
  }
}
