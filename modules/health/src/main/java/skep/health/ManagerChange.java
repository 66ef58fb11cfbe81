package skep.health;

/// Effect of a role change on the manager group, in words.
///
/// @param before the current managers, with pending changes included
/// @param after the managers after this change
public record ManagerChange(Quorum before, Quorum after) {

  public static ManagerChange promotion(Quorum before, boolean isReachable) {
    return new ManagerChange(before, before.plus(isReachable));
  }

  public static ManagerChange demotion(Quorum before, boolean isReachable) {
    return new ManagerChange(before, before.minus(isReachable));
  }

  /// The loss of a manager that was not demoted first: the group still counts its vote.
  public static ManagerChange absence(Quorum before) {
    return new ManagerChange(before, new Quorum(before.voters(), before.reachable() - 1));
  }

  /// One line for people: `managers 3 -> 2, can lose 1 -> 0`.
  public String effect() {
    var count =
        before.voters() == after.voters()
            ? "%d, answering %d -> %d"
                .formatted(before.voters(), before.reachable(), after.reachable())
            : "%d -> %d".formatted(before.voters(), after.voters());
    return "managers %s, can lose %s -> %s".formatted(count, loss(before), loss(after));
  }

  private static String loss(Quorum quorum) {
    return quorum.voters() > 0 && !quorum.isHeld()
        ? "0 (%d of %d answer, %d needed)"
            .formatted(quorum.reachable(), quorum.voters(), quorum.needed())
        : Integer.toString(quorum.tolerates());
  }
}
