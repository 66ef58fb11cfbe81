package skep.health;

import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;

/// State of the manager group in one word, the same in commands, prompts and logs.
public enum QuorumState {
  /// There is a leader and every voting manager answers.
  HEALTHY("HEALTHY"),
  /// Changes are possible, or will be after the election, but a manager is missing.
  DEGRADED("DEGRADED"),
  /// There is a leader and a majority, but no write is acknowledged.
  STALLED("STALLED"),
  /// Changes are not possible.
  NO_QUORUM("NO QUORUM"),
  /// The manager that was asked takes no part in the group.
  NOT_RUNNING("NOT RUNNING"),
  /// No manager answers the node that was asked, which is a worker.
  UNREACHABLE("UNREACHABLE");

  /// An election that takes longer will not succeed.
  private static final Duration ELECTION_LIMIT = Duration.ofSeconds(10);

  /// An idle leader writes a probe every 5 s. The limit is twice that, plus a margin for busy
  /// hosts.
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(12);

  private final String word;

  QuorumState(String word) {
    this.word = word;
  }

  /// The word that people see.
  public String word() {
    return word;
  }

  /// The state with this word. An unknown word, from a newer manager, counts as [#UNREACHABLE].
  public static QuorumState of(String word) {
    return Arrays.stream(values())
        .filter(state -> state.word.equals(word))
        .findFirst()
        .orElse(UNREACHABLE);
  }

  public Tone tone() {
    return switch (this) {
      case HEALTHY -> Tone.GOOD;
      case DEGRADED -> Tone.WARNING;
      case STALLED, NO_QUORUM, NOT_RUNNING, UNREACHABLE -> Tone.BAD;
    };
  }

  /// The state of a group with a leader.
  ///
  /// @param sinceWrite time since the last acknowledged write; empty when unknown, as on followers
  public static QuorumState led(Quorum quorum, Optional<Duration> sinceWrite) {
    if (!quorum.isHeld()) {
      return NO_QUORUM;
    }
    if (sinceWrite.filter(age -> age.compareTo(WRITE_LIMIT) > 0).isPresent()) {
      return STALLED;
    }
    return quorum.reachable() == quorum.voters() ? HEALTHY : DEGRADED;
  }

  public static QuorumState of(GroupView sight) {
    return switch (LeaderStatus.of(sight)) {
      case LeaderStatus.Led _ -> led(sight.quorum(), sight.sinceWrite());
      case LeaderStatus.Electing(var _, var since) ->
          since.compareTo(ELECTION_LIMIT) < 0 ? DEGRADED : NO_QUORUM;
      case LeaderStatus.Lost _ -> NO_QUORUM;
      case LeaderStatus.Out _ -> NOT_RUNNING;
    };
  }
}
