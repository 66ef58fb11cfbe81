package skep.core.urls;

import java.time.Instant;
import java.util.Optional;
import skep.model.UrlCheck.UrlBaseline;

/// What [ReleaseJudge] makes of the evidence so far. Each reason is for people.
public sealed interface ReleaseDecision {
  /// The old tasks stay, and there is no verdict.
  ///
  /// @param reason empty for the waits that every release has
  record WaitUntil(WaitCause cause, String service, Instant until, String reason)
      implements ReleaseDecision {}

  /// What a release waits for, the most important first.
  enum WaitCause {
    /// The new tasks seem to fail more visitors than the old ones.
    COMPARISON,
    URL,
    OBSERVATION,
    /// A service is still starting, or has a canary.
    SERVICE
  }

  /// The old tasks may stop.
  record Proceed() implements ReleaseDecision {}

  /// The release fails: it is worse than the last good one, or has left its own URL down.
  ///
  /// @param service whose tasks or URL have shown it
  /// @param hint the next step, with the label that turns the check off
  /// @param baseline of the URL that fails, for the releases after this one
  /// @param takesBack false if the old tasks are no better
  record Worse(
      String service, String reason, String hint, Optional<UrlBaseline> baseline, boolean takesBack)
      implements ReleaseDecision {}

  /// All services run, but another program has the port of a URL. The release fails, and its
  /// versions stay, because they are not at fault.
  record PortTaken(String reason) implements ReleaseDecision {}

  /// All services run, and the release is no worse.
  ///
  /// @param reason what skep saw; empty if the project has no URL
  record Succeeded(String reason) implements ReleaseDecision {}
}
