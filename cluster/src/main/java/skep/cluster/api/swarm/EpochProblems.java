package skep.cluster.api.swarm;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import skep.client.ReportedProblem;
import skep.core.history.OldSideWrites;
import skep.core.store.ClusterState;
import skep.health.ProblemKind;
import skep.model.KeptWrites;

/// The problems of a swarm that was recovered while its other side went on. Pure.
final class EpochProblems {
  private EpochProblems() {}

  /// @param rivals addresses of the managers of a second swarm
  static List<ReportedProblem> of(ClusterState state, List<String> rivals) {
    return Stream.concat(
            rivals.stream().map(EpochProblems::word).map(EpochProblems::twoSwarms),
            state.all(KeptWrites.KIND).values().stream()
                .flatMap(kept -> OldSideWrites.lacked(state, kept).stream())
                .map(kept -> writes(kept, OldSideWrites.nodesOf(state, kept).findAny().isEmpty())))
        .toList();
  }

  private static ReportedProblem twoSwarms(String address) {
    var text =
        "there are two swarms: the manager at %s runs a recovered or restored copy of this one"
            .formatted(address);
    var fix =
        "if that is a drill or a clone, run `skep swarm leave --force` on that host; otherwise run `skep bootstrap apply` to keep one swarm";
    return problem(ProblemKind.TWO_SWARMS, "swarm at " + address, text, fix);
  }

  private static ReportedProblem writes(KeptWrites kept, boolean isRemoved) {
    var host = word(kept.name());
    var volumes = kept.volumes().stream().map(EpochProblems::word).toList();
    var facts = new ArrayList<String>();
    var steps = new ArrayList<String>();
    if (!volumes.isEmpty()) {
      facts.add(
          "%s may hold writes that this swarm lacks, in volume %s"
              .formatted(host, listed(volumes)));
      if (isRemoved) {
        steps.add(
            "on %s, run the command that `skep swarm join-token worker` prints".formatted(host));
      }
      for (var volume : volumes) {
        steps.add(
            "save the data with `skep volume backup --copy %1$s %2$s %2$s-%1$s.tar`"
                .formatted(host, volume));
      }
    }
    if (!kept.changes().isEmpty()) {
      facts.add("the old log of %s holds changes that this swarm lacks".formatted(host));
      var changes = listed(kept.changes().values()).replaceAll("[`\\p{C}]", "_");
      steps.add("repeat the changes that you need (%s)".formatted(changes));
    }
    steps.add(
        "then run `skep node forget %s`"
            .formatted(host.equals(kept.name()) ? host : word(kept.id())));
    return problem(
        ProblemKind.WRITES_LEFT_BEHIND,
        "writes on " + host,
        "after the recovery, " + String.join(", and ", facts),
        String.join("; ", steps));
  }

  /// Replaces the characters that are unsafe in a command. The text may come from a removed node,
  /// and the operator copies it into a shell.
  private static String word(String text) {
    return text.replaceAll("^-|[^\\w.:/\\[\\]-]", "_");
  }

  private static String listed(Collection<String> items) {
    return String.join(", ", items)
        + (items.size() < OldSideWrites.LISTED_MAX ? "" : " and possibly more");
  }

  private static ReportedProblem problem(ProblemKind kind, String name, String text, String fix) {
    return ReportedProblem.of(kind.word(), name, name, true, text, text, fix);
  }
}
