package skep.cluster.api.swarm;

import static skep.shell.Views.NOW;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.client.SwarmStatus.Manager;
import skep.cluster.api.swarm.ManagerReports.Reply;
import skep.core.orchestrator.Capacity;
import skep.core.reconcile.World;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.health.Problem;
import skep.health.QuorumState;
import skep.health.problems.ReportedProblems;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;

/// The problems that [StatusProblems] finds in a swarm whose managers have every fault.
public final class ManagerFaults {
  private static final Instant VALID = NOW.plus(Duration.ofDays(60));

  private ManagerFaults() {}

  public static List<Problem> problems() {
    var managers =
        List.of(
            manager("stalled", true, VALID, Optional.empty()),
            manager("unusable", true, VALID, Optional.of("it gets no current data")),
            manager("absent", false, VALID, Optional.empty()),
            manager("expired", true, NOW.minusSeconds(1), Optional.empty()));
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(
        ModelJson.read(Cluster.class, "{\"ID\":\"id\",\"Spec\":{\"SkepEncryptPorts\":true}}"));
    draft.put(World.node("n1"));
    draft.put(World.node("n2"));
    var leader = Optional.of("stalled");
    var sight =
        new GroupView(
            "stalled",
            RaftRole.LEADER,
            1,
            leader,
            Duration.ZERO,
            1,
            1,
            List.of(),
            Optional.empty());
    var report =
        new ManagerReport(
            "stalled",
            "leader",
            "led",
            1,
            leader,
            1,
            1,
            NOW,
            NOW,
            VALID,
            List.of(),
            Optional.empty(),
            List.of("fetching files fails"),
            HeardNodes.NONE);
    var table =
        new StatusTable(
            draft.state(),
            sight,
            new TreeMap<>(Map.of("stalled", new Reply.Reported(report, Duration.ZERO))),
            new TreeMap<>(),
            new TreeMap<>(),
            new StatusTable.Moment(NOW, NOW, true),
            List.of());
    var full = new Capacity(Optional.empty(), 1, 1L << 30, 0, 0, 0);
    return StatusProblems.of(table, managers, QuorumState.STALLED, full).stream()
        .map(ReportedProblems::toProblem)
        .toList();
  }

  /// Its clock is a minute ahead.
  private static Manager manager(
      String name, boolean isReachable, Instant certificateEnd, Optional<String> problem) {
    return new Manager(
        name,
        name,
        "",
        "voter",
        true,
        isReachable,
        name.equals("stalled"),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(certificateEnd),
        Optional.of(60_000L),
        problem);
  }
}
