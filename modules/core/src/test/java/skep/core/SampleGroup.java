package skep.core;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;

/// Manager groups as tests describe them.
public final class SampleGroup {
  private SampleGroup() {}

  public static GroupView group(
      String self,
      RaftRole role,
      long term,
      Optional<String> leader,
      long commitIndex,
      List<GroupView.Member> members) {
    return new GroupView(
        self,
        role,
        term,
        leader,
        Duration.ZERO,
        commitIndex,
        commitIndex,
        members,
        Optional.empty());
  }

  /// @param answers whether the others hear it
  public static GroupView.Member member(String id, boolean isVoter, boolean answers) {
    var sinceContact = Optional.of(Duration.ZERO).filter(_ -> answers);
    return new GroupView.Member(
        id, isVoter, answers, sinceContact, sinceContact, Optional.empty(), false);
  }

  /// A voter that is heard, but whose log does not advance.
  public static GroupView.Member behind(String id) {
    var now = Optional.of(Duration.ZERO);
    return new GroupView.Member(id, true, true, now, now, Optional.of(1L), true);
  }

  /// The manager r1, which leads a group of one.
  public static GroupView alone() {
    return group("r1", RaftRole.LEADER, 1, Optional.of("r1"), 1, List.of(member("r1", true, true)));
  }
}
