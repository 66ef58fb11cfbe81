package skep.model;

import io.avaje.jsonb.Json;
import java.util.Optional;

/// The requests that a canary and the old tasks got in the same period. A request has failed if its
/// status is 500 or more, or if the connection to its task failed.
///
/// @param visitors absent in counts that were stored before 0.6.0
@Json
public record CanaryCounts(
    @Json.Property("Requests") long requests,
    @Json.Property("Failed") long failed,
    @Json.Property("OldRequests") long oldRequests,
    @Json.Property("OldFailed") long oldFailed,
    @Json.Property("Visitors") Optional<VisitorCounts> visitors) {
  public static final CanaryCounts NONE = new CanaryCounts(0, 0, 0, 0, Optional.empty());

  public CanaryCounts {
    visitors = Fields.option(visitors);
  }

  public CanaryCounts withVisitors(Optional<VisitorCounts> other) {
    return new CanaryCounts(requests, failed, oldRequests, oldFailed, other);
  }

  /// The visitors. Without their counts, each request is taken for one visitor.
  ///
  /// @param percent the canary's share
  public VisitorCounts visitors(int percent) {
    return visitors.orElseGet(
        () -> new VisitorCounts(requests, failed, oldFailed, (failed + oldFailed) * percent));
  }

  public CanaryCounts plus(CanaryCounts other) {
    return new CanaryCounts(
        requests + other.requests,
        failed + other.failed,
        oldRequests + other.oldRequests,
        oldFailed + other.oldFailed,
        visitors
            .map(own -> own.plus(other.visitors.orElse(VisitorCounts.NONE)))
            .or(() -> other.visitors));
  }

  public long total() {
    return requests + oldRequests;
  }

  /// `the canary failed 6 of 11 requests, the old tasks 0 of 97`.
  public String text() {
    return text("the canary");
  }

  /// Whether the new tasks have failed a larger share of their requests than the old ones.
  public boolean hasMoreFailures() {
    return failed * Math.max(1, oldRequests) > oldFailed * requests;
  }

  /// Why the new tasks are worse. The requests of one client can hide that on the old side.
  public String failureText(String subject) {
    return hasMoreFailures()
        ? text(subject)
        : "%s failed the requests of %d visitors, the old tasks those of %d"
            .formatted(subject, visitors(0).failed(), visitors(0).oldFailed());
  }

  /// Like [#text()], with another name for the new tasks.
  public String text(String subject) {
    return "%s failed %d of %d requests, the old tasks %d of %d"
        .formatted(subject, failed, requests, oldFailed, oldRequests);
  }
}
