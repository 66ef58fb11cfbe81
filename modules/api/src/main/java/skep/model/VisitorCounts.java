package skep.model;

import io.avaje.jsonb.Json;

/// The visitors that chance has sent to the new or the old version. A client without cookies is a
/// new visitor with each request. A visitor has failed if any of its requests has.
///
/// @param drawn visitors of the new version
/// @param shares the sum, over all failed visitors, of the percentage that the new version had
@Json
public record VisitorCounts(
    @Json.Property("Drawn") long drawn,
    @Json.Property("Failed") long failed,
    @Json.Property("OldFailed") long oldFailed,
    @Json.Property("Shares") long shares) {
  public static final VisitorCounts NONE = new VisitorCounts(0, 0, 0, 0);

  /// One visitor that has failed.
  public static VisitorCounts ofFailure(boolean isOfNew, int percent) {
    return new VisitorCounts(0, isOfNew ? 1 : 0, isOfNew ? 0 : 1, percent);
  }

  public VisitorCounts plus(VisitorCounts other) {
    return new VisitorCounts(
        drawn + other.drawn,
        failed + other.failed,
        oldFailed + other.oldFailed,
        shares + other.shares);
  }
}
