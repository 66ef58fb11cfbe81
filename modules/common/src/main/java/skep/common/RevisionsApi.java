package skep.common;

import java.time.Duration;
import java.util.List;
import skep.protocol.RevisionInfo;
import skep.protocol.StackDocument.StackChanges;
import skep.text.GoDuration;

/// The routes about the stored versions of a service or a stack.
///
/// @param noun `service` or `stack`
public record RevisionsApi(String noun, String name) {
  /// Lists the revisions, oldest first.
  public ApiRead<List<RevisionInfo>> list() {
    return CallPath.of("skep", noun + "s", name, "revisions").list(RevisionInfo.class);
  }

  /// Requests the changes that a rollback would make.
  ///
  /// @param isPlain whether the leader refuses the revision unless it is still the last good one
  public ApiRead<StackChanges> preview(long revision, boolean isPlain) {
    return rollbackTo(revision).flag("plain", isPlain).one(StackChanges.class);
  }

  /// @param urlTimeout how long the rollback's URLs may take to respond
  public StackRequest rollback(long revision, Duration urlTimeout) {
    return new StackRequest(rollbackTo(revision))
        .with(StackRequest.StackParameter.URL_TIMEOUT, GoDuration.format(urlTimeout));
  }

  private CallPath rollbackTo(long revision) {
    return CallPath.of("skep", noun + "s", name, "rollback").with("to", revision);
  }
}
