package skep.model;

import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A `redirectregex` middleware of Traefik that may add or remove `www.`. A route can redirect only
/// to another host name, so the expression is tried on sample URLs of each route.
///
/// @param label that names it in notes
record TraefikWwwRedirect(String label, Pattern regex, String replacement) {
  private static final String WWW = "www.";
  private static final int LENGTH_MAX = 400;
  private static final List<String> SAMPLE_PATHS = List.of("/", "/some/path?and=query");

  /// Expressions that treat all paths alike and cannot make a matcher backtrack for long: a scheme,
  /// perhaps `www.`, a host name, and the rest.
  private static final Pattern USUAL =
      Pattern.compile(
          """
          \\^? (https?\\?? | \\((\\?:)? (https\\? | https?\\|https?) \\)) ://
          (www\\. | \\((\\?:)? www\\. \\)\\??)?
          ([\\w.-]+ | \\([\\w.-]+\\) | \\(\\[\\^/]\\+\\))?
          (/\\??)? \\(\\.[*+]\\) \\$?
          """,
          Pattern.COMMENTS);

  /// `$1` or `${1}`. Go reads `$1x` as the name of a group.
  private static final Pattern GROUP = Pattern.compile("\\$(?:(\\d)\\b|\\{(\\d)})");

  /// Empty if the expression is not one of the usual forms.
  static Optional<TraefikWwwRedirect> of(String label, String regex, String replacement) {
    boolean isUsual =
        regex.length() + replacement.length() <= LENGTH_MAX
            && USUAL.matcher(regex.replace("\\.", ".").replace("\\/", "/")).matches();
    return isUsual
        ? Optional.of(new TraefikWwwRedirect(label, Pattern.compile(regex), replacement))
        : Optional.empty();
  }

  /// The route with its redirect, or unchanged if Traefik serves it; empty if Traefik does
  /// something else.
  Optional<RouteSpec> applyTo(RouteSpec route) {
    var host = route.match().host();
    if (host.startsWith("*")) {
      return Optional.empty();
    }
    var scheme = route.wantsTls() ? "https://" : "http://";
    if (leadsTo(scheme + host, scheme + host)) {
      return Optional.of(route);
    }
    var other = host.startsWith(WWW) ? host.substring(WWW.length()) : WWW + host;
    // A plain route keeps its scheme. The other host name then redirects to HTTPS.
    return leadsTo(scheme + host, scheme + other) || leadsTo(scheme + host, "https://" + other)
        ? Optional.of(route.withRedirect(other))
        : Optional.empty();
  }

  private boolean leadsTo(String origin, String target) {
    return SAMPLE_PATHS.stream().allMatch(path -> replaced(origin + path).equals(target + path));
  }

  private String replaced(String url) {
    return regex.matcher(url).replaceAll(found -> Matcher.quoteReplacement(expanded(found)));
  }

  private String expanded(MatchResult found) {
    return GROUP
        .matcher(replacement)
        .replaceAll(reference -> {
          int group = Integer.parseInt(reference.group(reference.start(1) >= 0 ? 1 : 2));
          return group > found.groupCount() || found.start(group) < 0
              ? ""
              : Matcher.quoteReplacement(found.group(group));
        });
  }
}
