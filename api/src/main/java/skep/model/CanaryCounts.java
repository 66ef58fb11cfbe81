package skep.model;

import io.avaje.jsonb.Json;

/// The requests that a canary and the old tasks got in the same period. A request has failed if its
/// status is 500 or more, or if the connection to its task failed.
@Json
public record CanaryCounts(
    @Json.Property("Requests") long requests,
    @Json.Property("Failed") long failed,
    @Json.Property("OldRequests") long oldRequests,
    @Json.Property("OldFailed") long oldFailed) {
  public static final CanaryCounts NONE = new CanaryCounts(0, 0, 0, 0);

  public CanaryCounts plus(CanaryCounts other) {
    return new CanaryCounts(
        requests + other.requests,
        failed + other.failed,
        oldRequests + other.oldRequests,
        oldFailed + other.oldFailed);
  }

  public long total() {
    return requests + oldRequests;
  }

  /// `the canary failed 6 of 11 requests, the old tasks 0 of 97`.
  public String text() {
    return "the canary failed %d of %d requests, the old tasks %d of %d"
        .formatted(failed, requests, oldFailed, oldRequests);
  }
}
