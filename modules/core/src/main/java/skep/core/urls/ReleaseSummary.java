package skep.core.urls;

import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.core.urls.WebPorts.Expectation;

/// Says what skep saw of a release that has succeeded.
final class ReleaseSummary {
  private ReleaseSummary() {}

  /// Empty if the project has no URL.
  static String of(ReleaseEvidence release) {
    var down =
        release.urls().stream()
            .filter(ReleaseEvidence.UrlEvidence::isStillDown)
            .map(url ->
                "%s was down before this release, and still is: %s"
                    .formatted(url.target().name(), url.baseline().failure().orElseThrow()));
    return Stream.concat(Stream.of(responses(release)), down)
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("; "));
  }

  private static String responses(ReleaseEvidence release) {
    var urls =
        release.urls().stream()
            .filter(url -> !url.probes().isEmpty() && url.takenPort().isEmpty())
            .toList();
    if (urls.isEmpty()) {
      return "";
    }
    var which =
        release.urls().stream().anyMatch(ReleaseEvidence.UrlEvidence::isStillDown)
            ? "its other"
            : "its";
    var answered = which + (urls.size() > 1 ? " URLs answered" : " URL answered");
    var compared = urls.stream().flatMap(url -> release.sides(url).stream()).distinct().toList();
    var counted =
        urls.stream()
            .filter(url -> release.sides(url).isEmpty())
            .flatMap(url -> url.visits().stream())
            .toList();
    long requests =
        compared.stream().mapToLong(it -> it.sides().requests()).sum()
            + counted.stream().mapToLong(UrlSample::requests).sum();
    long failed =
        compared.stream().mapToLong(it -> it.sides().failed()).sum()
            + counted.stream().mapToLong(UrlSample::failed).sum();
    if (requests > 0) {
      return failed < requests
          ? "%s, and so did %d of %d requests".formatted(answered, requests - failed, requests)
          : "%s, but 0 of %d requests did".formatted(answered, requests);
    }
    var routes = urls.stream().filter(url -> url.target().expected() == Expectation.ROUTE).toList();
    if (routes.isEmpty()) {
      return answered + "; skep does not see the requests of a published port";
    }
    boolean isQuiet =
        compared.isEmpty()
            && routes.stream()
                .noneMatch(url -> url.hasVisitors() || release.now().isBefore(reportedAt(url)));
    return isQuiet ? answered + "; no visitors came" : answered;
  }

  /// Returns the time by which the nodes have reported the URL's requests. A new route takes
  /// longer, because the proxy may have to start, and its first report only begins the count.
  private static Instant reportedAt(ReleaseEvidence.UrlEvidence url) {
    boolean isNew = url.before().isEmpty() && url.baseline().response().isEmpty();
    return url.since().plus(ReleaseJudge.REPORT_TIME.multipliedBy(isNew ? 2 : 1));
  }
}
