package skep.cluster.api.swarm;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.client.ReportedProblem;
import skep.core.history.OldSideWrites;
import skep.core.store.ClusterState;
import skep.model.KeptWrites;
import skep.view.ProblemKind;

/// The problems of a swarm that was recovered while its other side went on. Pure.
final class EpochProblems {
  private EpochProblems() {}

  /// @param rivals addresses of the managers of a second swarm
  static List<ReportedProblem> of(ClusterState state, List<String> rivals) {
    return Stream.concat(
            rivals.stream().map(EpochProblems::twoSwarms),
            state.all(KeptWrites.KIND).values().stream()
                .flatMap(kept -> OldSideWrites.lacked(state, kept).stream())
                .map(kept -> writes(kept, state.node(kept.id()).isEmpty())))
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
    var host = kept.name();
    var facts = new ArrayList<String>();
    var steps = new ArrayList<String>();
    if (!kept.volumes().isEmpty()) {
      facts.add(
          "%s may hold writes that this swarm lacks, in volume %s"
              .formatted(host, String.join(", ", kept.volumes())));
      if (isRemoved) {
        steps.add(
            "on %s, run the command that `skep swarm join-token worker` prints".formatted(host));
      }
      for (var volume : kept.volumes()) {
        steps.add(
            "save the data with `skep volume backup --copy %1$s %2$s %2$s-%1$s.tar`"
                .formatted(host, volume));
      }
    }
    if (!kept.changes().isEmpty()) {
      facts.add("the old log of %s holds changes that this swarm lacks".formatted(host));
      steps.add(
          "repeat the changes that you need (%s%s)"
              .formatted(
                  kept.changes().size() < OldSideWrites.LISTED_MAX
                      ? ""
                      : "only the last are listed: ",
                  String.join(", ", kept.changes().values())));
    }
    steps.add("then run `skep node forget %s`".formatted(host));
    return problem(
        ProblemKind.WRITES_LEFT_BEHIND,
        "writes on " + host,
        "after the recovery, " + String.join(", and ", facts),
        String.join("; ", steps));
  }

  private static ReportedProblem problem(ProblemKind kind, String name, String text, String fix) {
    return new ReportedProblem(kind.word(), name, name, true, text, text, fix);
  }
}
