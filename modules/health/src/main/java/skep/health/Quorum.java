package skep.health;

/// Quorum arithmetic of the manager group: a change needs more than half of the voters.
///
/// @param voters managers with a vote; 0 when the group is unknown
/// @param reachable voters that answer, this manager included
public record Quorum(int voters, int reachable) {

  public Quorum {
    if (voters < 0 || reachable < 0 || reachable > voters) {
      throw new IllegalArgumentException("%d of %d managers".formatted(reachable, voters));
    }
  }

  /// How many managers must answer before anything can be changed.
  public int needed() {
    return voters / 2 + 1;
  }

  /// Whether enough managers answer.
  public boolean isHeld() {
    return reachable >= needed();
  }

  /// How many more managers may fail before changes stop; 0 if they have stopped.
  public int tolerates() {
    return Math.max(0, reachable - needed());
  }

  /// How many more managers must come back before changes are possible; 0 if they are.
  public int missing() {
    return Math.max(0, needed() - reachable);
  }

  /// An even number of managers tolerates no more failures than the odd number below it.
  public boolean isEven() {
    return voters % 2 == 0;
  }

  /// With one more voter.
  public Quorum plus(boolean isReachable) {
    return new Quorum(voters + 1, reachable + (isReachable ? 1 : 0));
  }

  /// With one voter less.
  public Quorum minus(boolean isReachable) {
    return new Quorum(voters - 1, reachable - (isReachable ? 1 : 0));
  }
}
