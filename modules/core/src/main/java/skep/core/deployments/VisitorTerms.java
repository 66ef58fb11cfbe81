package skep.core.deployments;

import java.time.Duration;

/// How the visitors count for a deployment. Their requests are always compared.
///
/// @param urlTimeout how long a URL may take for its first good response; zero: no URL is checked
/// @param takesBack whether a version that is worse than its old tasks is stopped
public record VisitorTerms(Duration urlTimeout, boolean takesBack) {
  public static final Duration DEFAULT_URL_TIMEOUT = Duration.ofMinutes(2);

  /// For requests that name no terms.
  public static final VisitorTerms NONE = new VisitorTerms(Duration.ZERO, false);

  /// For Docker's commands, whose exit codes do not depend on the application's responses.
  public static final VisitorTerms VERDICT_ONLY = new VisitorTerms(DEFAULT_URL_TIMEOUT, false);
}
