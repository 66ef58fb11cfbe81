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
  public ApiRead<StackChanges> preview(long revision) {
    return rollbackTo(revision).one(StackChanges.class);
  }

  /// @param urlTimeout how long the rollback's URLs may take to respond
  /// @param isPlain whether the leader refuses the revision unless it is still the last good one
  public StackRequest rollback(long revision, Duration urlTimeout, boolean isPlain) {
    return new StackRequest(rollbackTo(revision).flag("plain", isPlain))
        .with(StackRequest.StackParameter.URL_TIMEOUT, GoDuration.format(urlTimeout));
  }

  private CallPath rollbackTo(long revision) {
    return CallPath.of("skep", noun + "s", name, "rollback").with("to", revision);
  }
}
