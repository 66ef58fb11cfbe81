package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;

/// How services, nodes and tasks are, as a table. A task is written `SLOT:STATE`, with `!` behind
/// the state when it is to stop, `@n2` when it is on the node that is down, `?` when an error is
/// known, `~` when it is of an older spec with another image, `=` of an older one that is the same.
class SwarmHealthTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant NOW = START.plus(Duration.ofHours(1));
  private static final String[] STATES = {
    "running", "running!", "running@n2", "failed", "failed!~", "pending?", "preparing", "complete"
  };

  @ParameterizedTest
  @CsvSource({
    // replicas, update, tasks, word, count
    "2, '', 1:running 2:running, running, 2/2",
    "2, '', 1:running, starting, 1/2",
    "2, '', 1:running 2:preparing, starting, 1/2",
    "0, '', '', stopped, 0/0",
    "0, '', 1:running, stopping, 1/0",
    "0, '', 1:running!, stopped, 0/0",
    "2, '', 1:running 2:running 3:running, stopping, 3/2",
    "1, '', 1:complete, complete, 0/1",
    "2, '', 1:complete, starting, 0/2",
    "2, '', 1:running 2:pending?, PENDING, 1/2",
    "2, '', 1:running 2:pending, starting, 1/2",
    "2, '', 1:running 2:failed, FAILING, 1/2",
    "2, '', 1:running 2:failed! 2:preparing, FAILING, 1/2",
    "2, '', 1:running 2:failed! 2:running, running, 2/2",
    // what failed was of another spec: the new one has its chance
    "2, '', 1:running 2:failed!~ 2:preparing, starting, 1/2",
    // nobody knows whether a task on a node that is down runs
    "2, '', 1:running 2:running@n2, starting, 1/2",
    "2, '', 1:running 2:running@n2 2:running, running, 2/2",
    "2, updating, 1:running 2:running~, UPDATING, 2/2",
    "2, updating, 1:running 2:preparing 2:running~, UPDATING, 2/2",
    "2, updating, 1:running 2:failed, FAILING, 1/2",
    "2, paused, 1:running 2:running~, PAUSED, 2/2",
    "2, completed, 1:running 2:running, running, 2/2",
    // tasks that were never replaced keep the version of the spec they were made from
    "2, rollback_completed, 1:running 2:running=, running, 2/2",
    "2, rollback_started, 1:running 2:running~, UPDATING, 2/2",
    // a global service wants as many tasks as there are nodes with one
    "-1, '', 0:running, running, 1/1",
    "-1, '', 0:running 0:running?@n2, running, 1/1",
    // a task that cannot leave a node that is down
    "1, '', 1:running?@n2, PENDING, 0/1",
    "1, updating, 1:failed! 1:running?@n2, PENDING, 0/1",
    "-1, '', '', stopped, 0/0",
  })
  void a_service_is_in_one_state(
      int replicas, String update, String tasks, String word, String count) {
    var row = health(replicas, update, tasks).services().getFirst();

    assertThat(row.word() + " " + row.count()).isEqualTo(word + " " + count);
  }

  /// A run is written `START-END` in seconds; the last one has not ended.
  @ParameterizedTest
  @CsvSource({
    // lives, now, word
    "0-1 6, 7, running",
    "0-1 6-7 17, 18, FAILING",
    "0-1 6-7 17, 31, FAILING",
    "0-1 6-7 17, 32, running",
    // each run takes two minutes: only a longer one shows that the next does not fail
    "0-120 125-245 255, 400, FAILING",
    "0-120 125-245 255, 500, running",
    // once a day is not a loop
    "0-86400 86405-172800 172805, 172806, running",
  })
  void a_task_that_starts_and_fails_again_and_again_makes_its_service_fail(
      String runs, int now, String word) {
    var objects = new ArrayList<ClusterObject>(List.of(node("n1", "ready")));
    objects.add(
        ModelJson.read(
            Service.class,
            """
            {"ID":"s","Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{"ContainerSpec":{"Image":"new"}}}}\
            """));
    for (var run : runs.split(" ")) {
      var ends = run.split("-");
      boolean hasEnded = ends.length > 1;
      objects.add(
          ModelJson.read(
              Task.class,
              """
              {"ID":"t%d","CreatedAt":"%s","ServiceID":"s","ServiceName":"web","Slot":1,
               "NodeID":"n1","DesiredState":"%s","Spec":{"ContainerSpec":{"Image":"new"}},
               "Status":{"State":"%s","Timestamp":"%s"}}\
              """
                  .formatted(
                      objects.size(),
                      at(ends[0]),
                      hasEnded ? "shutdown" : "running",
                      hasEnded ? "failed" : "running",
                      at(ends[ends.length - 1]))));
    }

    var health = SwarmHealth.of(SwarmObjects.of(1, objects), "", START.plusSeconds(now)).services();

    assertThat(health.getFirst().word() + " " + health.getFirst().count()).isEqualTo(word + " 1/1");
  }

  private static Instant at(String seconds) {
    return START.plusSeconds(Long.parseLong(seconds));
  }

  @ParameterizedTest
  @CsvSource({
    "1:running 2:running~, 1",
    "1:running 2:running=, 2",
    "1:running~ 2:preparing, 0",
  })
  void tasks_that_are_as_the_spec_wants_them_count_as_updated(String tasks, int updated) {
    assertThat(health(2, "updating", tasks).services().getFirst().updated()).isEqualTo(updated);
  }

  @ParameterizedTest
  @CsvSource({
    "running, running, ●",
    "running!, stopping, ◐",
    "running@n2, LOST, ✖",
    "preparing@n2, LOST, ✖",
    "failed@n2, FAILED, ✖",
    "pending, PENDING, ◌",
    "starting, starting, ◐",
    "complete!, complete, ○",
  })
  void a_task_has_a_word_and_a_mark(String task, String word, String mark) {
    var row = health(1, "", "1:" + task).tasks().getFirst();

    assertThat(row.word() + " " + row.mark()).isEqualTo(word + " " + mark);
  }

  @ParameterizedTest
  @CsvSource({
    // role, manager, state, availability, shown role, word, tone
    "worker, '', ready, active, worker, ready, GOOD",
    "worker, '', ready, drain, worker, DRAIN, WARNING",
    "worker, '', down, active, worker, DOWN, BAD",
    "worker, '', down, pause, worker, DOWN PAUSE, BAD",
    "worker, '', disconnected, active, worker, DISCONNECTED, WARNING",
    "manager, '', ready, active, joining, ready, GOOD",
    "manager, r1, ready, active, leader, ready, GOOD",
    "manager, r2, ready, active, manager, ready, GOOD",
    "worker, r2, ready, active, leaving, ready, GOOD",
  })
  void a_node_has_a_role_and_a_state(
      String role,
      String raftId,
      String state,
      String availability,
      String shown,
      String word,
      String tone) {
    var manager = raftId.isEmpty() ? "" : ",\"ManagerStatus\":{\"RaftID\":\"" + raftId + "\"}";
    var node =
        ModelJson.read(
            Node.class,
            """
            {"ID":"n1","Spec":{"Role":"%s","Availability":"%s"},"Status":{"State":"%s"}%s}\
            """
                .formatted(role, availability, state, manager));

    var row = SwarmHealth.of(SwarmObjects.of(1, List.of(node)), "r1", NOW).nodes().getFirst();

    assertThat(List.of(row.role(), row.word(), row.tone().name()))
        .containsExactly(shown, word, tone);
  }

  @Test
  void a_task_tells_how_much_of_its_image_its_node_has() {
    var task = task(1, "s", "1:preparing");
    var message = "preparing: downloading 3.1 of 12 MB (25%)";
    var loading = task.withStatus(task.status().withMessage(message));

    var rows = SwarmHealth.of(SwarmObjects.of(1, List.of(loading)), "", NOW).tasks();

    assertThat(rows.getFirst().download()).isEqualTo("downloading 3.1 of 12 MB (25%)");
  }

  /// Whatever happens to services and tasks, in whatever order.
  @Test
  void health_after_changes_is_the_health_of_the_objects() {
    var random = new Random(7);
    var objects = SwarmObjects.of(1, List.of(node("n1", "ready"), node("n2", "down")));
    var health = SwarmHealth.of(objects, "", NOW);
    for (int revision = 2; revision < 400; revision++) {
      int service = random.nextInt(5);
      var object =
          random.nextInt(8) == 0
              ? service("s" + service, random.nextInt(4), "")
              : task(
                  random.nextInt(30) * 5 + service,
                  "s" + service,
                  random.nextInt(4) + 1 + ":" + STATES[random.nextInt(STATES.length)]);
      boolean isRemoval = random.nextInt(4) == 0;
      var change = new ObjectChange(revision, Instant.EPOCH, isRemoval, object, "");
      objects = objects.with(change);
      health = health.after(objects, List.of(change), "", NOW);

      assertThat(health).isEqualTo(SwarmHealth.of(objects, "", NOW));
    }
  }

  private static SwarmHealth health(int replicas, String update, String tasks) {
    var objects = new ArrayList<ClusterObject>();
    objects.add(node("n1", "ready"));
    objects.add(node("n2", "down"));
    objects.add(service("s", replicas, update));
    for (var task : tasks.isEmpty() ? new String[0] : tasks.split(" ")) {
      objects.add(task(objects.size(), "s", task));
    }
    return SwarmHealth.of(SwarmObjects.of(1, objects), "", NOW);
  }

  /// @param replicas less than 0: a global service
  private static Service service(String id, int replicas, String update) {
    var mode = replicas < 0 ? "\"Global\":{}" : "\"Replicated\":{\"Replicas\":" + replicas + "}";
    return ModelJson.read(
        Service.class,
        """
        {"ID":"%s","SpecVersion":{"Index":9},"UpdateStatus":{"State":"%s"},
         "Spec":{"Name":"web","Mode":{%s},"TaskTemplate":{"ContainerSpec":{"Image":"new"}}}}\
        """
            .formatted(id, update, mode));
  }

  private static Node node(String id, String state) {
    return ModelJson.read(
        Node.class,
        "{\"ID\":\"%s\",\"Spec\":{},\"Status\":{\"State\":\"%s\"}}".formatted(id, state));
  }

  /// Each is younger than those before it.
  private static Task task(int number, String service, String text) {
    var parts = text.split("[:!?~=@]", 3);
    return ModelJson.read(
        Task.class,
        """
        {"ID":"t%d","CreatedAt":"2026-01-01T00:00:%02dZ","ServiceID":"%s","ServiceName":"web",
         "Slot":%s,"NodeID":"%s","DesiredState":"%s","SpecVersion":{"Index":%d},
         "Spec":{"ContainerSpec":{"Image":"%s"}},"Status":{"State":"%s","Err":"%s"}}\
        """
            .formatted(
                number,
                number % 60,
                service,
                parts[0],
                text.contains("@n2") ? "n2" : "n1",
                text.contains("!") ? "shutdown" : "running",
                text.contains("~") || text.contains("=") ? 4 : 9,
                text.contains("~") ? "old" : "new",
                parts[1].toLowerCase(Locale.ROOT),
                text.contains("?") ? "no suitable node" : ""));
  }
}
