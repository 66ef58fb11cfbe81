package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import skep.base.text.ShellWords;
import skep.client.SwarmStatus;
import skep.health.Quorum;
import skep.health.QuorumText;
import skep.health.problems.ReportedProblems;
import skep.health.problems.SwarmView;
import skep.tui.cells.Style;
import skep.tui.resources.ProposedAction;

/// Ways to recover from a lost quorum, safest first.
public final class RecoveryAdvice {
  /// Without the flag, the command goes on to ask whether to recover.
  static final String SURVEY = "swarm recover --dry-run";

  /// @param number to press
  /// @param command that does it; empty: it is done elsewhere
  /// @param proposal what is asked before
  public record Way(int number, String text, String command, ProposedAction proposal) {}

  private RecoveryAdvice() {}

  /// Empty while there is a quorum, or nothing is known.
  public static List<Way> of(SwarmView swarm, DashModel.Settings settings) {
    var name = settings.context().isEmpty() ? swarm.objects().clusterName() : settings.context();
    return swarm
        .status()
        .filter(_ -> swarm.isWithoutQuorum())
        .map(status -> ways(status, name))
        .orElse(List.of());
  }

  private static List<Way> ways(SwarmStatus status, String cluster) {
    var quorum = new Quorum(status.voters(), status.reachable());
    var instead = QuorumText.withoutRecovery(quorum, status.distantLeader());
    if (instead.isPresent()) {
      var text =
          ReportedProblems.brokenLinks(status).stream()
              .map(it -> it.text() + "; " + it.fix())
              .findFirst()
              .orElse(instead.get());
      return List.of(
          new Way(
              1,
              text,
              "",
              new ProposedAction("reach a leader", List.of(instead.get()), List.of(), "")));
    }
    var missing =
        status.managers().stream()
            .filter(manager -> manager.voter() && !manager.reachable())
            .map(SwarmStatus.Manager::name)
            .collect(Collectors.joining(", "));
    var any = missing.replace(", ", " or ");
    var ways = new ArrayList<Way>();
    var enough = quorum.missing() == 1 ? "one is enough" : quorum.missing() + " are needed";
    ways.add(
        new Way(
            1,
            "bring %s back (%s): power, network, `skep daemon`".formatted(any, enough),
            "",
            new ProposedAction(
                "bring %s back".formatted(any),
                List.of(
                    "It is done on the host: see that it runs, that this host reaches it, and that",
                    "`skep daemon` runs on it. This screen continues when it answers."),
                List.of(),
                "")));
    ways.add(
        new Way(
            2,
            "ask every manager what it knows; changes nothing",
            SURVEY,
            new ProposedAction(
                    "ask every manager what it knows",
                    List.of("Shows who answers and whose log is newest. Changes nothing."),
                    List.of(SURVEY),
                    "")
                .watched()));
    ways.add(
        new Way(
            3,
            "gone for good: %s; go on with %s alone".formatted(missing, status.source()),
            "swarm recover --from " + status.source(),
            new ProposedAction(
                    "go on with %s alone".formatted(status.source()),
                    List.of(
                        "Makes it the only manager, with the state that it has now.",
                        "May lose: writes %s never saw. `skep bootstrap apply` brings %s back later."
                            .formatted(status.source(), missing)),
                    List.of(
                        "swarm recover --from %s --confirm %s"
                            .formatted(
                                ShellWords.quoted(status.source()), ShellWords.quoted(cluster))),
                    cluster.isEmpty() ? "recover" : cluster)
                .watched()));
    return List.copyOf(ways);
  }

  /// Closes the question of a way out once the quorum is back.
  static DashModel settled(DashModel before, DashModel model) {
    boolean isObsolete =
        model.popup() instanceof Popup.Confirm confirm
            && !model.swarm().isWithoutQuorum()
            && of(before.swarm(), before.settings()).stream()
                .anyMatch(way -> way.proposal().title().equals(confirm.proposal().title()));
    return isObsolete
        ? model.withPopup(Popup.NONE).saying("the quorum is back", Style.GOOD)
        : model;
  }
}
