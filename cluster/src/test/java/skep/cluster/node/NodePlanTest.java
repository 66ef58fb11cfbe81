package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.node.NodePlan.NodeStep;
import skep.cluster.node.NodePlan.Part;
import skep.cluster.session.AgentMessage;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// What is on disk, what runs and what the swarm says, and the step that follows. Managers are
/// written with their raft id, `manager:r1`, and with the epoch they run in, `runs@2`.
class NodePlanTest {
  private static final String TABLE =
      """
      SAVED      | LOST | AGENT  | MANAGER     | EPOCH | ANNOUNCED  | GRANTED    | STEP
      worker     |      | runs   | absent      | 1     |            |            | rest
      worker     |      | runs   | absent      | 1     | worker     |            | rest
      worker     |      | runs   | absent      | 1     | manager:r1 |            | ask_leader
      worker     |      | runs   | absent      | 1     | manager:r1 | manager:r1 | become_manager
      worker     |      | runs   | absent      | 1     | manager:r1 | worker     | become_worker
      manager:r1 |      | runs   | runs@1      | 1     | manager:r1 |            | rest
      manager:r1 |      | runs   | runs@1      | 1     | manager:r2 |            | ask_leader
      manager:r1 |      | runs   | runs@1      | 1     |            | manager:r1 | keep_certificate
      manager:r1 |      | runs   | runs@1      | 1     | worker     |            | ask_leader
      manager:r1 |      | runs   | runs@1      | 1     | worker     | worker     | become_worker
      manager:r1 |      | runs   | runs@1      | 1     | worker     | manager:r1 | keep_certificate
      # stopped between its notes and its certificate
      manager:r1 |      | runs   | absent      | 1     | worker     |            | ask_leader
      # a damaged log: a new id is needed
      manager:r1 | r1   | runs   | read_only@1 | 1     | manager:r1 |            | ask_leader
      manager:r1 | r1   | runs   | read_only@1 | 1     | manager:r1 | manager:r1 | wait
      manager:r1 | r1   | runs   | read_only@1 | 1     | manager:r1 | manager:r2 | become_manager
      manager:r1 | r1   | runs   | absent      | 1     | manager:r1 | manager:r2 | become_manager
      # the swarm goes on without this manager
      manager:r1 |      | runs   | runs@1      | 2     |            |            | retire_manager
      manager:r1 |      | runs   | runs@1      | 2     | worker     | worker     | retire_manager
      manager:r1 |      | runs   | outdated    | 2     | worker     | worker     | rest
      manager:r1 |      | runs   | runs@2      | 2     |            |            | rest
      # a log that could not be written
      manager:r1 |      | runs   | disk_full@1 | 1     | manager:r1 |            | wait
      manager:r1 |      | runs   | disk_full@1 | 2     |            |            | retire_manager
      # bugs
      manager:r1 |      | runs   | failed@1    | 1     |            |            | stop_failed_manager
      manager:r1 |      | runs   | pauses      | 1     | manager:r1 |            | rest
      manager:r1 |      | runs   | pauses      | 1     | worker     |            | ask_leader
      manager:r1 |      | runs   | due         | 1     | worker     |            | start_manager
      worker     |      | failed | absent      | 1     | manager:r1 |            | stop_failed_agent
      worker     |      | pauses | absent      | 1     | manager:r1 |            | ask_leader
      worker     |      | due    | absent      | 1     |            |            | start_agent
      """;

  @ParameterizedTest
  @CsvSource(textBlock = TABLE, delimiter = '|', useHeadersInDisplayName = true, nullValues = "-")
  void next_step(
      String saved,
      String lost,
      String agent,
      String manager,
      long epoch,
      String announced,
      String granted,
      String step) {
    var role = role(saved).orElseThrow();
    var part = manager.split("@");

    var next =
        NodePlan.next(
            new NodePlan.Saved(role.role(), role.raftId(), Optional.ofNullable(lost).orElse("")),
            new NodePlan.Running(
                part(agent), part(part[0]), epoch(part.length > 1 ? part[1] : "1")),
            new NodePlan.Wanted(epoch("" + epoch), false, role(announced), role(granted)));

    assertThat(next).isEqualTo(NodeStep.valueOf(step.toUpperCase(Locale.ROOT)));
  }

  @Test
  void a_node_that_was_removed_leaves_whatever_else_is_reported() {
    for (var part : Part.values()) {
      var next =
          NodePlan.next(
              new NodePlan.Saved(NodeRole.MANAGER, "r1", ""),
              new NodePlan.Running(part, part, epoch("1")),
              new NodePlan.Wanted(epoch("2"), true, role("manager:r2"), role("worker")));

      assertThat(next).isEqualTo(NodeStep.LEAVE);
    }
  }

  @Test
  void every_step_is_in_the_table() {
    var steps = new TreeSet<String>();
    TABLE
        .lines()
        .filter(line -> line.contains("|"))
        .skip(1)
        .forEach(line -> steps.add(line.substring(line.lastIndexOf('|') + 1).strip()));

    for (var step : NodeStep.values()) {
      if (step != NodeStep.LEAVE) {
        assertThat(steps).contains(step.name().toLowerCase(Locale.ROOT));
      }
    }
  }

  private static Part part(String text) {
    return Part.valueOf(text.toUpperCase(Locale.ROOT));
  }

  private static Epoch epoch(String number) {
    return new Epoch(Long.parseLong(number), "id");
  }

  private static Optional<AgentMessage.Role> role(String text) {
    return Optional.ofNullable(text)
        .map(given -> given.split(":"))
        .map(given ->
            new AgentMessage.Role(
                NodeRole.valueOf(given[0].toUpperCase(Locale.ROOT)),
                given.length > 1 ? given[1] : "",
                ""));
  }
}
