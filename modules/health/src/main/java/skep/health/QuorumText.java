package skep.health;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Sentences about a manager group.
public final class QuorumText {
  private QuorumText() {}

  /// `2/3 managers, can lose 0`, `1/3 managers, 2 needed`.
  ///
  /// @param tolerance less than that of `quorum` while a link is broken
  public static String count(Quorum quorum, int tolerance) {
    var managers = "%d/%d managers".formatted(quorum.reachable(), quorum.voters());
    return quorum.isHeld()
        ? managers + ", can lose " + tolerance
        : managers + ", " + quorum.needed() + " needed";
  }

  /// What to do on a manager without a leader, if a recovery is no way out; otherwise empty.
  ///
  /// @param elsewhere the name of a leader that only other managers reach
  public static Optional<String> withoutRecovery(Quorum quorum, Optional<String> elsewhere) {
    if (elsewhere.isPresent()) {
      return Optional.of(
          "%1$s leads a majority, but this manager does not reach it: check the network between them, and run commands on %1$s meanwhile"
              .formatted(elsewhere.get()));
    }
    return quorum.isHeld()
        ? Optional.of("enough managers answer, but they elect no leader: run `skep doctor` on each")
        : Optional.empty();
  }

  /// What to do when the quorum is lost, safest option first.
  public static String waysOut(Quorum quorum, Optional<String> elsewhere) {
    return withoutRecovery(quorum, elsewhere).orElseGet(() -> waysOut(quorum));
  }

  /// What to do when the quorum is lost and no manager has a leader.
  public static String waysOut(Quorum quorum) {
    var some =
        switch (quorum.missing()) {
          case 1 -> "one more manager";
          default -> quorum.missing() + " more managers";
        };
    return "bring "
        + some
        + " back (`skep swarm status` shows which are missing); if they are gone for good: `skep"
        + " swarm recover` on a manager that still runs";
  }

  /// What to do when the leader gets no write acknowledged.
  ///
  /// @param leader its name for people
  public static String stalled(String leader) {
    return leader
        + " leads and acknowledges no write; it steps down after 20s. If this stays,"
        + " restart the daemon there: `systemctl restart skep`; containers go on";
  }

  /// Returns the fix for a manager that takes part in the group, but cannot run commands.
  public static String unusableManagerFix(String name) {
    return "if the managers reach each other's swarm port, on %s: systemctl restart skep"
        .formatted(name);
  }

  /// The log line for a changed state of the group: `quorum DEGRADED 2/3: m3 unreachable (last seen
  /// 3s ago)`.
  ///
  /// @param nameOf the name for people of a raft id
  public static String line(GroupView sight, Function<String, String> nameOf) {
    var quorum = sight.quorum();
    var what =
        "quorum %s %d/%d"
            .formatted(QuorumState.of(sight).word(), quorum.reachable(), quorum.voters());
    return switch (LeaderStatus.of(sight)) {
      case LeaderStatus.Led(var leader) when QuorumState.of(sight) == QuorumState.STALLED ->
          "%s: leader %s has written nothing for %s"
              .formatted(what, nameOf.apply(leader), age(sight.sinceWrite().orElse(Duration.ZERO)));
      case LeaderStatus.Led(var leader) ->
          sight.missing().isEmpty()
              ? what + ": leader " + nameOf.apply(leader)
              : what + ": " + missing(sight.missing(), nameOf);
      case LeaderStatus.Electing _ ->
          sight.missing().isEmpty()
              ? what + ": no leader, an election is under way"
              : what + ": " + missing(sight.missing(), nameOf) + "; an election is under way";
      case LeaderStatus.Lost(var _, var missing) -> what + ": " + missing(missing, nameOf);
      case LeaderStatus.Out _ -> what + ": this manager takes no part in the group";
    };
  }

  /// `m2 unreachable (last seen 41s ago), m3 unreachable (not seen since this manager started)`.
  public static String missing(List<GroupView.Member> missing, Function<String, String> nameOf) {
    return missing.stream()
        .map(member ->
            nameOf.apply(member.id())
                + (isConnected(member)
                    ? " is connected, but takes no part"
                    : " unreachable (" + seen(member.sinceHeard()) + ")"))
        .collect(Collectors.joining(", "));
  }

  /// Whether its transport still answers, as after its log has failed.
  private static boolean isConnected(GroupView.Member member) {
    return member.isLinked() && member.sinceHeard().filter(age -> age.toSeconds() < 1).isPresent();
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static String seen(Optional<Duration> age) {
    return age.map(known -> "last seen " + age(known) + " ago")
        .orElse("not seen since this manager started");
  }

  /// `0.4s`, `41s`, `12m`, `3h`, `5d`.
  public static String age(Duration age) {
    if (age.compareTo(Duration.ofSeconds(1)) < 0) {
      return "0.%ds".formatted(Math.max(0, age.toMillis()) / 100);
    }
    if (age.toMinutes() < 2) {
      return age.toSeconds() + "s";
    }
    if (age.toHours() < 2) {
      return age.toMinutes() + "m";
    }
    return age.toDays() < 2 ? age.toHours() + "h" : age.toDays() + "d";
  }
}
