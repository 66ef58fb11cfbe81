package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.cluster.api.json.DockerJson;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.store.Draft;
import skep.core.store.TaskReason;
import skep.model.Node.NodeState;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;

/// Stored causes of tasks. `DataWorld.run` fails if a task is rewritten without end.
class TaskCausesTest {
  private static final TaskCause LOST = TaskCause.of(CauseKind.CONTACT_LOST, "data");

  private final DataWorld data = new DataWorld();

  private void given() {
    data.deploy(
        DataWorld.on("n1", DataWorld.spec("db", 1, "data")),
        DataWorld.where("node.labels.a==b", DataWorld.spec("web", 1)));
    data.run();
  }

  private Task task(String service) {
    return data.live(service).getFirst();
  }

  /// @return whether the report changes the store
  private boolean report(TaskStatus status) {
    var draft = new Draft(data.world.state());
    new Observations(draft, data.world.now()).task("n1", new Observed(task("db").id(), status));
    data.world.commit(draft);
    return !draft.batch().isEmpty();
  }

  @Test
  void tasks_that_were_stored_without_causes_keep_their_meaning_and_are_not_rewritten() {
    given();
    data.set("n1", NodeState.DOWN);
    assertThat(task("db").status().storedCause()).contains(LOST);

    data.world
        .state()
        .tasks()
        .values()
        .forEach(task -> data.world.put(task.withStatus(task.status().withoutCause())));
    var tasks = data.world.state().tasks();
    data.run();

    assertThat(data.world.state().tasks()).isEqualTo(tasks);
    assertThat(task("db").status().cause()).isEqualTo(LOST);
    assertThat(task("web").status().cause().kind()).isEqualTo(CauseKind.CONSTRAINTS);
    data.set("n1", NodeState.READY);
    assertThat(task("db").status().cause().kind()).isEqualTo(CauseKind.NONE);
  }

  @Test
  void a_repeated_report_is_written_once() {
    given();
    var status = TaskReason.of(CauseKind.OTHER, "odd").in(task("db").status());

    assertThat(report(status)).isTrue();
    assertThat(report(status)).isFalse();
  }

  @Test
  void an_agents_cause_is_stored_unless_it_is_too_large() {
    given();
    var running = task("db").status();

    report(TaskReason.of(CauseKind.OTHER, "large", "x".repeat(1 << 20)).in(running));
    assertThat(task("db").status().err()).isEqualTo("large");
    assertThat(task("db").status().storedCause()).isEmpty();

    var id = task("db").id();
    report(TaskReason.of(CauseKind.EXITED, "reworded").in(running.withState(TaskState.FAILED)));
    assertThat(data.world.state().task(id).flatMap(task -> task.status().storedCause()))
        .isEqualTo(Optional.of(TaskCause.of(CauseKind.EXITED)));
  }

  /// Every pass of a `World` is repeated with other wording, and must decide the same.
  @Test
  void an_update_that_waits_for_a_volume_stops_no_replica_whatever_the_wording() {
    for (var node : List.of("n1", "n2")) {
      data.disk(node).put("d1", DataWorld.UNMARKED);
      data.disk(node).put("d2", DataWorld.UNMARKED);
    }
    data.deploy(DataWorld.spec("app", 2));
    data.deploy(DataWorld.spec("app", 2, "d{{.Task.Slot}}"));
    data.run();

    assertThat(data.live("app"))
        .extracting(task -> task.state() + " " + task.status().cause().kind())
        .containsExactlyInAnyOrder("PENDING VOLUME_BLOCKED", "RUNNING NONE", "RUNNING NONE");
  }

  @Test
  void only_skeps_clients_get_the_cause() {
    given();

    assertThat(DockerJson.write(task("web"))).contains("\"SkepCause\":{\"Kind\":\"constraints\"");
    assertThat(DockerJson.writeForDocker(task("web"))).doesNotContain("SkepCause");
  }
}
