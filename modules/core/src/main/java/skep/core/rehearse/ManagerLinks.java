package skep.core.rehearse;

import java.util.List;

/// What broken links mean for the quorum, in `swarm status` and in rehearsals alike.
public interface ManagerLinks {
  /// Whether the link between two managers is broken. No manager is separated from itself.
  boolean separates(String one, String other);

  /// Whether one of `voters` reaches `needed` of them, itself included, and so can lead.
  default boolean hasQuorum(List<String> voters, int needed) {
    return voters.stream()
        .anyMatch(one -> voters.stream().filter(other -> !separates(one, other)).count() >= needed);
  }
}
