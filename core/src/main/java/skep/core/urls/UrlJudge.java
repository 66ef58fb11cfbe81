package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.urls.UrlSample.SampleResult;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlOutcome;
import skep.text.GoDuration;

/// Turns the samples of one round of requests into the next state of a check.
public final class UrlJudge {
  private UrlJudge() {}

  /// A complete sample of one URL.
  public record Sampled(UrlTarget target, UrlSample sample) {
    public SampleResult result() {
      return sample.result(target);
    }

    private String waiting() {
      return "waiting for %s to answer: %s".formatted(target.service(), sample.text());
    }
  }

  /// Empty if every URL works. A mix comes first, because waiting does not change it.
  public static Optional<Sampled> worst(List<Sampled> samples) {
    return samples.stream()
        .filter(each -> each.result().isBad())
        .min(Comparator.comparing(each -> each.result() != SampleResult.MIXED));
  }

  /// The deployment with what the samples add to its check; empty if they add nothing.
  public static Optional<Deployment> judged(
      Deployment deployment, List<Sampled> samples, Instant now) {
    var check = deployment.urlCheck().orElseThrow();
    var next = judged(check, samples, now);
    return next.equals(check)
        ? Optional.empty()
        : Optional.of(deployment.withUrlCheck(Optional.of(next)));
  }

  private static UrlCheck judged(UrlCheck check, List<Sampled> samples, Instant now) {
    var worst = worst(samples);
    if (worst.isEmpty()) {
      boolean hasUrl = samples.stream().anyMatch(each -> each.result() == SampleResult.PASSED);
      return check.withOutcome(hasUrl ? UrlOutcome.PASSED : UrlOutcome.NO_URL).withReason("");
    }
    var bad = worst.get();
    var target = bad.target();
    var logs = "see `skep service logs %s`".formatted(target.service());
    var runs = "%s runs, but %s does not work".formatted(target.service(), target.name());
    if (bad.result() == SampleResult.MIXED) {
      return failed(check, runs + ": " + bad.sample().text(), logs);
    }
    var deadline = check.deadline().orElseThrow();
    // A deadline too far ahead was written by a leader with a wrong clock.
    if (now.isBefore(deadline) && !deadline.isAfter(now.plus(check.timeout()))) {
      return check.reason().isEmpty() ? check.withReason(bad.waiting()) : check;
    }
    var listen =
        bad.sample().lastBad() instanceof ProbeReply.NoConnection
            ? "it must listen on port %d of all addresses (0.0.0.0); ".formatted(target.port())
            : "";
    return failed(
        check,
        "%s after %s: %s".formatted(runs, GoDuration.format(check.timeout()), bad.sample().text()),
        listen + logs + "; --timeout waits longer");
  }

  /// The deployment whose URLs work, and whose route has begun to fail its visitors.
  public static Deployment regressed(Deployment deployment, String why) {
    return deployment.withUrlCheck(
        deployment.urlCheck().map(check -> failed(check, why, "see `skep logs`")));
  }

  private static UrlCheck failed(UrlCheck check, String reason, String hint) {
    return check.withOutcome(UrlOutcome.FAILED).withReason(reason).withHint(hint);
  }

  /// Whether waiting longer for the new version is of no use.
  public static boolean isFinal(Sampled bad, Comparison comparison, Instant now) {
    return bad.result() == SampleResult.MIXED
        || comparison
            .urlDeadline()
            .filter(end -> !now.isBefore(end) || end.isAfter(now.plus(comparison.urlTimeout())))
            .isPresent();
  }

  /// The comparison after a bad sample of the new version. Old tasks that are no better need not
  /// stay.
  ///
  /// @param isProven whether the new version has had its time, and was worse before too
  public static Comparison compared(
      Comparison comparison, Sampled bad, Sampled ofOld, boolean isProven, Instant now) {
    if (ofOld.result() != SampleResult.PASSED) {
      return comparison.withoutUrlWait();
    }
    if (isProven) {
      return comparison.failed(
          "%s works with the old tasks, but not with the new version: %s"
              .formatted(bad.target().name(), bad.sample().text()));
    }
    return comparison
        .withReason(bad.waiting())
        .withUrlDeadline(
            comparison.urlDeadline().or(() -> Optional.of(now.plus(patience(comparison, bad)))));
  }

  /// A version that responds with 500 already gets visitors, and is unlikely to be starting.
  private static Duration patience(Comparison comparison, Sampled bad) {
    boolean isError =
        bad.sample().lastBad() instanceof ProbeReply.Status(int code, _) && code == 500;
    return isError ? comparison.urlTimeout().dividedBy(6) : comparison.urlTimeout();
  }
}
