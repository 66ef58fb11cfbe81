package skep.cluster.api.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.LIMIT_SECONDS;
import static skep.cluster.api.SampleSwarm.request;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.core.access.Caller;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.protocol.AnsweredRequest;
import skep.protocol.LogLine;

/// The leader's part of logs: `web.1` runs on n1 (alpha), `web.2` on w1 (gamma).
@Timeout(LIMIT_SECONDS)
class TaskLogsTest {
  private static final Instant T = Instant.parse("2026-01-01T00:00:00Z");

  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final FakeNode node = new FakeNode();
  private final List<String> asked = new CopyOnWriteArrayList<>();

  /// What each node answers, in turn.
  private final Map<String, Deque<LineSource>> responses = new ConcurrentHashMap<>();

  private final SwarmApi api =
      new SwarmApi(
          node,
          (_, _, _) -> CompletableFuture.failedFuture(ControlException.noLeader()),
          InstantSource.system(),
          Thread::startVirtualThread,
          "0.1",
          LoginAccount.NONE);

  @BeforeEach
  void lead() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
    manager.nodes =
        (id, request, _) -> {
          asked.add(id + " " + request.path() + " " + request.query());
          var next = Optional.ofNullable(responses.get(id)).map(Deque::poll);
          return next.isPresent()
              ? CompletableFuture.completedFuture(ApiResponse.lines(next.get()))
              : CompletableFuture.failedFuture(
                  new ControlException(Kind.PRECONDITION, "the node is not connected"));
        };
  }

  private static String line(int second, String task, String text) {
    return ModelJson.write(LogLine.of(T.plusSeconds(second), task, false, text, false, false));
  }

  private static String end() {
    return ModelJson.write(LogLine.end(T, List.of()));
  }

  private void answers(String nodeId, String... lines) {
    responses
        .computeIfAbsent(nodeId, _ -> new ArrayDeque<>())
        .add(new Scripted(new ArrayDeque<>(List.of(lines))));
  }

  private LineSource open(String path) {
    var response = api.handle(request("GET", path, "")).join();
    if (response.body() instanceof ApiResponse.Body.Lines(var lines)) {
      return lines;
    }
    throw new AssertionError(response);
  }

  /// `alpha web.1 text` for each line, until the end.
  private static List<String> read(LineSource lines) throws InterruptedException {
    var found = new ArrayList<String>();
    try (lines) {
      var poll = Duration.ofSeconds(1);
      for (var next = lines.next(poll); next.isPresent(); next = lines.next(poll)) {
        next.get().forEach(line -> found.add(shown(ModelJson.read(LogLine.class, line))));
      }
    }
    return found;
  }

  private static String shown(LogLine line) {
    return switch (line.stream()) {
      case LogLine.OUT, LogLine.ERR -> line.node() + " " + line.task() + " " + line.text();
      case LogLine.REQUEST ->
          "request %s %s %d"
              .formatted(line.node(), line.task(), line.request().orElseThrow().status());
      default -> (line.stream() + " " + line.node() + " " + line.text()).strip();
    };
  }

  @Test
  void lines_of_all_nodes_come_in_the_order_of_time() throws Exception {
    answers("n1", line(1, "t1", "a"), line(4, "t1", "d"), end());
    answers("w1", line(2, "t2", "b"), line(3, "t2", "c"), line(5, "t2", "e"), end());

    var lines = read(open("/services/web/logs?stdout=1&stderr=1&format=json&tail=5"));

    assertThat(lines)
        .containsExactly(
            "alpha web.1 a",
            "gamma web.2 b",
            "gamma web.2 c",
            "alpha web.1 d",
            "gamma web.2 e",
            "end");
    assertThat(asked)
        .containsExactlyInAnyOrder(
            "n1 /local/logs {follow=0, stderr=1, stdout=1, tail=5, tasks=t1}",
            "w1 /local/logs {follow=0, stderr=1, stdout=1, tail=5, tasks=t2}");
  }

  @Test
  void a_pattern_is_searched_for_in_the_logs_of_all_tasks() throws Exception {
    answers("n1", line(3, "t1", "Connection REFUSED"), end());
    answers("w1", line(2, "t2", "refused: no route"), end());

    var lines = read(open("/skep/logs?stdout=1&match=refused|timeout"));

    assertThat(lines)
        .containsExactly("gamma web.2 refused: no route", "alpha web.1 Connection REFUSED", "end");
    assertThat(asked)
        .contains("n1 /local/logs {follow=0, match=refused|timeout, stderr=0, stdout=1, tasks=t1}");
    var wrong = api.handle(request("GET", "/skep/logs?stdout=1&match=(", "")).join();
    assertThat(wrong.status()).isEqualTo(400);
    assertThat(wrong.text()).contains("'(' is not a regular expression: Unclosed group");
  }

  @Test
  void the_logs_of_some_tasks_are_merged() throws Exception {
    answers("w1", line(2, "t2", "b"), end());

    assertThat(read(open("/skep/logs?stdout=1&of=t2"))).containsExactly("gamma web.2 b", "end");
  }

  @Test
  void a_node_that_does_not_answer_is_named() throws Exception {
    answers("n1", line(1, "t1", "a"), end());

    var lines = read(open("/services/web/logs?stdout=1&format=json"));

    assertThat(lines)
        .containsExactlyInAnyOrder("alpha web.1 a", "gap gamma the node is not connected", "end");
  }

  @Test
  void a_node_that_is_down_is_not_asked() throws Exception {
    markDown("w1");
    answers("n1", end());

    var lines = read(open("/services/web/logs?stdout=1&format=json"));

    assertThat(lines).containsExactly("gap gamma the node is down: heartbeat failure", "end");
    assertThat(asked).hasSize(1);
  }

  @Test
  void an_answer_that_breaks_off_leaves_a_gap_and_is_taken_up_again_when_followed()
      throws Exception {
    answers("n1", line(1, "t1", "a"), end());
    answers("w1", line(2, "t2", "b"));
    answers("w1", line(3, "t2", "c"), end());

    var found = new ArrayList<String>();
    try (var lines = open("/services/web/logs?stdout=1&follow=1&format=json")) {
      while (!found.contains("gamma web.2 c")) {
        lines
            .next(Duration.ofSeconds(1))
            .orElseThrow()
            .forEach(line -> found.add(shown(ModelJson.read(LogLine.class, line))));
      }
    }

    assertThat(found)
        .containsSubsequence(
            "gamma web.2 b",
            "gap gamma the node's answer broke off",
            "back gamma the node answers again",
            "gamma web.2 c");
    assertThat(asked.getLast()).contains("since=2026-01-01T00:00:02.000000001Z");
  }

  private void markDown(String nodeId) {
    manager.write(draft ->
        draft.put(
            draft
                .state()
                .node(nodeId)
                .orElseThrow()
                .withStatus(new NodeStatus(NodeState.DOWN, "heartbeat failure", ""))));
  }

  @Test
  void a_removed_node_is_only_a_note() throws Exception {
    manager.write(draft -> draft.put(SampleSwarm.task("t2", "s1", 2, "old")));
    answers("n1", end());

    assertThat(read(open("/services/web/logs?stdout=1&format=json")))
        .containsExactly("note old earlier logs are gone: it was removed from the swarm", "end");
  }

  @Test
  void a_replaced_node_is_only_a_note() throws Exception {
    markDown("w1");
    var again = SampleSwarm.node("w2", "gamma", "worker", false).withCreatedAt(T.plusSeconds(9));
    manager.write(draft -> draft.put(again));
    answers("n1", end());

    assertThat(read(open("/services/web/logs?stdout=1&format=json")))
        .containsExactly("note gamma earlier logs are gone: its host has joined again", "end");
  }

  @Test
  void a_part_that_matches_is_not_continued_by_the_next_match() throws Exception {
    var part = ModelJson.write(LogLine.of(T, "t2", false, "error, and", false, true));
    answers("w1", part, line(1, "t2", "last error"), end());

    try (var lines = open("/skep/logs?stdout=1&of=t2&match=error")) {
      var first = ModelJson.read(LogLine.class, lines.next(Await.LIMIT).orElseThrow().getFirst());
      assertThat(first.text()).isEqualTo("error, and");
      assertThat(first.isPartial()).isFalse();
    }
  }

  @Test
  void a_name_is_followed_to_a_service_that_is_created_later_from_its_first_line()
      throws Exception {
    answers("w1", line(2, "t3", "born"), end());

    var found = new ArrayList<String>();
    try (var lines = open("/skep/logs?stdout=1&follow=1&tail=0&of=gone&names=service:api")) {
      assertThat(lines.next(Duration.ZERO)).contains(List.of());
      manager.write(draft -> {
        draft.put(SampleSwarm.service("s2", "api", 1));
        draft.put(SampleSwarm.task("t3", "s2", 1, "w1"));
      });
      while (found.isEmpty()) {
        found.addAll(lines.next(Duration.ofSeconds(1)).orElseThrow());
      }
    }

    assertThat(found.getFirst()).contains("born");
    assertThat(asked).containsExactly("w1 /local/logs {follow=1, stderr=0, stdout=1, tasks=t3}");
  }

  @ParameterizedTest
  @CsvSource({
    "s1, SHUTDOWN, false",
    "service:web, SHUTDOWN, true",
    "service:web, COMPLETE, false",
    "*, FAILED, false",
    "stack:none, COMPLETE, true"
  })
  void a_followed_name_ends_only_with_services_that_have_ended_by_themselves(
      String name, TaskState state, boolean awaits) {
    manager.write(draft ->
        List.copyOf(draft.state().tasks().values())
            .forEach(task -> draft.put(task.withStatus(TaskStatus.of(T, state, "")))));

    assertThat(new LogTargets(List.of(name), Caller.OPERATOR).awaitsTasks(manager.state()))
        .isEqualTo(awaits);
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "service:web,service:api", "stack:shop,stack:", "s1,s2", "t1,t3"})
  void a_user_gets_only_the_tasks_of_granted_stacks(String names) {
    var own = SampleSwarm.service("s2", "api", 1);
    var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
    manager.write(draft -> {
      draft.put(own.withSpec(own.spec().withLabels(labels)));
      draft.put(SampleSwarm.task("t3", "s2", 1, "w1"));
    });
    var grants = new UserGrants(List.of("shop"), List.of(), List.of(), List.of(), List.of());
    var user = new User("ann", Version.NONE, T, UserRole.VIEW, List.of(), grants);

    var targets = new LogTargets(List.of(names.split(",")), new Caller(Optional.of(user)));

    assertThat(targets.tasks(manager.state())).map(task -> task.id()).containsExactly("t3");
  }

  @Test
  void one_tasks_log_is_asked_of_its_node_only() throws Exception {
    answers("w1", line(2, "t2", "b"), end());

    assertThat(read(open("/tasks/t2/logs?stdout=1&stderr=1&format=json")))
        .containsExactly("gamma web.2 b", "end");
  }

  @Test
  void requests_of_a_route_are_asked_of_all_nodes_and_have_their_tasks_names() throws Exception {
    var request = new AnsweredRequest("10.1.1.1", "GET", "a.test", "/", 200, 5, 5, false);
    answers("n1", ModelJson.write(LogLine.of(T.plusSeconds(1), "t2", request)), end());
    answers("w1", ModelJson.write(LogLine.of(T, "t1", request)), end());

    var lines = read(open("/skep/routes/logs?route=a.test&tail=5"));

    assertThat(lines)
        .contains("request gamma web.1 200", "request alpha web.2 200")
        .containsSubsequence("request gamma web.1 200", "request alpha web.2 200", "end");
    assertThat(asked)
        .contains(
            "n1 /local/requests {follow=0, route=a.test, tail=5}",
            "w1 /local/requests {follow=0, route=a.test, tail=5}");
  }

  @Test
  void saved_logs_are_asked_of_all_nodes_and_those_that_are_away_are_named() throws Exception {
    var saved =
        LogLine.of(T.plusSeconds(1), "t0", false, "old", false, false).of("", "", "s1", "web.2");
    answers("n1", ModelJson.write(saved), end());
    answers("w1", line(2, "t2", "b"), end());

    var lines = read(open("/tasks/t2/logs?stdout=1&format=json&saved=web.2"));

    assertThat(lines)
        .containsSubsequence("alpha web.2 old", "gamma web.2 b", "end")
        .contains("begin", "note beta its saved logs are missing: the node is not connected")
        .noneMatch(line -> line.startsWith("gap"));
    assertThat(asked)
        .contains(
            "n1 /local/logs {follow=0, later=, saved=web.2, stderr=0, stdout=1, tasks=}",
            "w1 /local/logs {follow=0, later=, saved=web.2, stderr=0, stdout=1, tasks=t2}");
  }

  @Test
  void no_stream_and_no_service_are_refused() {
    assertThat(api.handle(request("GET", "/services/web/logs", "")).join().status()).isEqualTo(400);
    assertThat(api.handle(request("GET", "/services/nope/logs?stdout=1", "")).join().status())
        .isEqualTo(404);
  }

  /// Some lines and the end, which is a broken answer when no `end` is among the lines.
  private record Scripted(Deque<String> lines) implements LineSource {
    @Override
    public synchronized Optional<List<String>> next(Duration atMost) {
      return Optional.ofNullable(lines.poll()).map(List::of);
    }

    @Override
    public void close() {}
  }
}
