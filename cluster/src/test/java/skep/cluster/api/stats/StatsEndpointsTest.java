package skep.cluster.api.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.stats.StatsFrame.startOf;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.stats.Measures;
import skep.cluster.stats.Quantity;
import skep.cluster.stats.SampleFrames;
import skep.cluster.stats.StatsCalls;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsRow;
import skep.cluster.stats.StatsStore;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.health.problems.PastProblem;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Task;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;
import skep.protocol.StatsHistory;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

class StatsEndpointsTest {
  private static final long M = StatsFrame.minuteOf(SampleSwarm.T);
  private static final InstantSource CLOCK = InstantSource.fixed(startOf(M + 5));

  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final SwarmRecorder recorder = new SwarmRecorder(manager);
  private final StatsStore store;
  private final SwarmApi api;

  StatsEndpointsTest(@TempDir Path directory) {
    store = SampleFrames.store(directory, CLOCK);
    manager.stats = Optional.of(store);
    manager.write(SampleSwarm::fill);
    manager.write(draft -> {
      var web = draft.state().service("s1").orElseThrow();
      var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
      draft.put(web.withSpec(web.spec().withLabels(labels)));
    });
    var node = new FakeNode();
    node.manager = Optional.of(manager);
    api =
        new SwarmApi(
            node,
            (_, request, _) -> from("n2", request),
            CLOCK,
            Runnable::run,
            "0.1",
            LoginAccount.NONE);
  }

  private CompletableFuture<ApiResponse> from(String node, ApiRequest sent) {
    var role = node.startsWith("w") ? NodeRole.WORKER : NodeRole.MANAGER;
    return api.handle(
        new ApiRequest(
            sent.method(),
            sent.path(),
            sent.query(),
            sent.headers(),
            sent.body(),
            new Origin.Forwarded(node, role)));
  }

  private int post(String node, String body) {
    return from(node, SampleSwarm.request("POST", StatsCalls.FRAME, body)).join().status();
  }

  private ApiResponse get(String path) {
    return api.handle(SampleSwarm.request("GET", path, "")).join();
  }

  private PastMinute minute(long minute) {
    var path = PastMinute.PATH + "?at=" + startOf(minute).getEpochSecond();
    return ModelJson.read(PastMinute.class, get(path).text());
  }

  private void tick(long minute, int second) throws IOException {
    store.append(recorder.tick(startOf(minute).plusSeconds(second)).stream().toList());
  }

  private void setState(String nodeId, String state) {
    manager.write(draft -> {
      var node = draft.state().node(nodeId).orElseThrow();
      var json = "{\"State\":\"%s\"}".formatted(state);
      draft.put(node.withStatus(ModelJson.read(Node.NodeStatus.class, json)));
    });
  }

  @Test
  void a_node_speaks_only_for_itself_and_once_for_each_minute() {
    var claims = new Measures().set(Quantity.RESTARTS, 2).set(Quantity.WANTED, 9);
    var frame = SampleFrames.node(M, "n1", StatsRow.ofService("web", "other", claims)).text();

    assertThat(post("w1", frame)).isEqualTo(204);
    assertThat(post("w1", frame)).isEqualTo(204);

    var minute = minute(M);
    assertThat(minute.series()).map(StatsSeries::name).containsExactly("", "shop", "web", "gamma");
    var web = minute.numbers(SeriesKind.SERVICE, "web").orElseThrow();
    assertThat(web.restarts()).contains(2L);
    assertThat(web.wanted()).isEmpty();
    assertThat(minute.numbers(SeriesKind.NODE, "gamma").orElseThrow().restarts()).contains(2L);
  }

  @Test
  void bad_requests_are_refused() {
    var frame = SampleFrames.node(M, "w1");

    assertThat(List.of("", "%", "AAAA", frame.at(M + 7).text(), frame.at(M - 200).text()))
        .allMatch(body -> post("w1", body) == 400);
    assertThat(
            api.handle(SampleSwarm.request("POST", StatsCalls.FRAME, frame.text())).join().status())
        .isEqualTo(403);
    assertThat(List.of("?points=0", "?points=x", "?since=yesterday", "?until=1e9"))
        .allMatch(query -> get(StatsHistory.PATH + query).status() == 400);
    assertThat(List.of("?since=0&until=0", "?since=9999999999", "?until=5&points=999999"))
        .allMatch(query -> get(StatsHistory.PATH + query).status() == 200);
  }

  @Test
  void a_viewer_sees_the_causes_of_granted_stacks_and_of_hosts_only() throws IOException {
    var failing = new PastProblem("service", "web", true, "unhealthy: token=abc", List.of("web"));
    var down = new PastProblem("node", "beta", true, "DOWN", List.of("web"));
    store.append(List.of(SampleFrames.swarm(M, "n1", List.of(), failing, down)));
    var key = new UserKey("ssh-ed25519", "AAAA", "", Optional.empty());
    long at = startOf(M).getEpochSecond();

    for (var stack : List.of("shop", "blog")) {
      var grants = new UserGrants(List.of(stack), List.of(), List.of(), List.of(), List.of());
      manager.write(draft ->
          draft.put(
              new User(
                  "ann",
                  draft.state().object(User.KIND, "ann").map(User::version).orElse(Version.NONE),
                  SampleSwarm.T,
                  UserRole.VIEW,
                  List.of(key),
                  grants)));
      for (var path : List.of(PastMinute.PATH + "?at=" + at, Incident.PATH)) {
        var request =
            SampleSwarm.request("GET", path, "").withHeader(ApiRequest.KEY, key.fingerprint());
        var text = api.handle(request).join().text();

        assertThat(text).contains("\"web\"", "DOWN");
        assertThat(text.contains("token")).as(stack).isEqualTo(stack.equals("shop"));
      }
    }
  }

  @Test
  void a_node_that_was_recorded_before_it_had_a_name_is_shown_with_its_name() throws IOException {
    var silent = new PastProblem("node", "n2", false, "n2 is silent", List.of());
    store.append(List.of(SampleFrames.swarm(M, "n1", List.of(), silent)));

    assertThat(get(Incident.PATH).text()).contains("\"Name\":\"beta\"").doesNotContain("n2");
  }

  @Test
  void all_managers_receive_frames() {
    var receivers =
        ModelJson.read(StatsCalls.StatsReceivers.class, get(StatsCalls.RECEIVERS).text());

    assertThat(receivers.addresses()).hasSize(2);
  }

  @Test
  void a_node_owes_the_minute_in_which_it_died_and_no_later_one() throws IOException {
    tick(M, 0);
    setState("w1", "down");
    tick(M, 15);
    tick(M + 1, 0);
    tick(M + 2, 0);

    assertThat(minute(M).leader()).isEqualTo("alpha");
    assertThat(minute(M).problems()).map(PastProblem::name).contains("gamma");
    assertThat(minute(M).silentNodes()).containsExactly("alpha", "beta", "gamma");
    assertThat(minute(M + 1).silentNodes()).containsExactly("alpha", "beta");
  }

  @Test
  void a_problem_that_ends_within_its_minute_is_recorded() throws IOException {
    setState("n2", "down");
    tick(M, 15);
    setState("n2", "ready");
    tick(M + 1, 0);
    tick(M + 2, 0);

    assertThat(minute(M).problems()).map(PastProblem::name).containsExactly("beta");
    assertThat(minute(M + 1).problems()).isEmpty();
  }

  @Test
  void a_recorded_cause_has_no_value_of_a_variable() throws IOException {
    manager.write(draft -> {
      var task = draft.state().task("t1").orElseThrow();
      var container = task.spec().containerSpec().withEnv(List.of("DSN=hush-hush"));
      var status = "{\"State\":\"rejected\",\"Err\":\"invalid variable hush-hush\"}";
      draft.put(
          task.withSpec(task.spec().withContainerSpec(container))
              .withStatus(ModelJson.read(Task.TaskStatus.class, status)));
    });
    tick(M, 0);
    tick(M + 1, 0);

    assertThat(minute(M).problems())
        .map(PastProblem::cause)
        .containsExactly("invalid variable *** (on alpha)");
  }

  @Test
  void a_follower_records_the_swarm_only_without_a_leader() throws IOException {
    manager.setGroup(SampleSwarm.ledBy("n2"));
    tick(M, 0);
    tick(M + 1, 0);
    manager.setGroup(SampleSwarm.leaderless());
    tick(M + 2, 0);

    assertThat(minute(M).hasState()).isFalse();
    assertThat(minute(M + 1).leader()).isEmpty();
    assertThat(minute(M + 1).problems())
        .map(PastProblem::cause)
        .containsExactly("no leader: 1 of 2 managers answer");
  }

  @Test
  void a_manager_gets_what_it_lacks_and_then_is_only_asked(@TempDir Path others)
      throws IOException {
    var full = SampleFrames.store(others, CLOCK);
    var frames = new ArrayList<StatsFrame>();
    for (long minute = M - 150; minute < M; minute++) {
      frames.add(SampleFrames.node(minute, "w1"));
    }
    full.append(frames);
    store.append(List.of(frames.get(70), SampleFrames.node(M - 1, "n1")));
    var paths = new ArrayList<String>();
    var copier =
        new StatsCopier(
            full,
            (_, request, _) -> {
              paths.add(request.path());
              return from("n2", request);
            });

    copier.fill("n1");
    copier.fill("n1");
    paths.clear();
    copier.fill("n1");

    assertThat(paths).containsExactly(StatsCalls.HOURS);
    assertThat(store.hours()).hasSize(3).isEqualTo(full.hours());
    for (long hour : full.hours()) {
      assertThat(store.ids(hour)).containsAll(full.ids(hour));
    }
  }
}
