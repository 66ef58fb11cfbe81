package skep.model;

import io.avaje.jsonb.Json;
import java.util.Optional;

/// What made a revision.
///
/// @param commit of git; empty: none is known
/// @param isUncommitted whether the files differed from that commit
/// @param author of the commit; of uncommitted files, the user who deployed them
/// @param subject the first line of the commit's message
@Json
public record RevisionSource(
    @Json.Property("Commit") String commit,
    @Json.Property("Uncommitted") boolean isUncommitted,
    @Json.Property("Author") String author,
    @Json.Property("Rollback") boolean isRollback,
    @Json.Property("Subject") Optional<String> subject) {
  public static final RevisionSource NONE =
      new RevisionSource("", false, "", false, Optional.empty());

  public RevisionSource {
    commit = Fields.text(commit);
    author = Fields.text(author);
    subject = Fields.option(subject);
  }

  public RevisionSource withRollback(boolean is) {
    return new RevisionSource(commit, isUncommitted, author, is, subject);
  }

  /// As `git describe` writes it: `1a2b3c4-dirty`.
  public String shortCommit() {
    return commit.isEmpty()
        ? ""
        : commit.substring(0, Math.min(7, commit.length())) + (isUncommitted ? "-dirty" : "");
  }
}
