package skep.cluster.api.server;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.api.SampleSwarm.request;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.manager.StoreException;
import skep.core.SampleGroup;
import skep.core.reconcile.World;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.model.ClusterSpec;
import skep.model.ModelJson;
import skep.model.TunnelUse;
import skep.model.Webhook;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.RegistryRequests;

/// What each node answers while managers are missing. The manager here is n1, a follower or alone;
/// the other manager is n2.
class QuorumLossTest {
  private static final Instant NOW = Instant.parse("2026-02-02T00:00:00Z");

  private final FakeNode node = new FakeNode();
  private final FakeManager manager = new FakeManager(SampleSwarm.leaderless());
  private final List<ApiRequest> forwarded = new ArrayList<>();

  /// Answers of other managers, by `address path`; who has none cannot be reached.
  private final TreeMap<String, CompletableFuture<ApiResponse>> peers = new TreeMap<>();

  /// Waits for a leader far longer than any test here takes.
  private final SwarmApi api = api(Await.LIMIT.multipliedBy(10));

  /// The sample's nodes are of an earlier release, so a pending switch would be in each list of
  /// problems.
  @BeforeEach
  void turnEncryptionOff() {
    var cluster = manager.state().cluster().orElseThrow();
    var labels = new TreeMap<>(Map.of(ClusterSpec.ENCRYPT_LABEL, "false"));
    manager.write(draft -> draft.put(cluster.withSpec(cluster.spec().withLabels(labels))));
  }

  private SwarmApi api(Duration timeout) {
    return new SwarmApi(
        node,
        this::call,
        InstantSource.fixed(NOW),
        Runnable::run,
        "0.1",
        LoginAccount.NONE,
        timeout);
  }

  private CompletableFuture<ApiResponse> call(String address, ApiRequest request, Duration limit) {
    if (!request.path().equals("/skep/manager")) {
      forwarded.add(request);
    }
    return peers.getOrDefault(
        address + " " + request.path(),
        CompletableFuture.failedFuture(
            new ControlException(Kind.NO_MANAGER, address + ": connection refused")));
  }

  @BeforeEach
  void member() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
  }

  private ApiResponse call(String method, String path) {
    return api.handle(request(method, path, "")).join();
  }

  private static CompletableFuture<ApiResponse> says(Object json) {
    return CompletableFuture.completedFuture(ApiResponse.json(200, json));
  }

  private static ManagerReport report(String id, String role, String standing) {
    return report(id, role, standing, Duration.ofSeconds(3));
  }

  private static ManagerReport report(
      String id, String role, String standing, Duration sinceWrite) {
    return new ManagerReport(
        id,
        role,
        standing,
        7,
        standing.equals("led") ? Optional.of(id) : Optional.empty(),
        42,
        50,
        NOW.plusSeconds(9),
        NOW.minus(Duration.ofDays(80)),
        NOW.plus(Duration.ofDays(2)),
        List.of(
            new ManagerReport.Member("n1", true, Optional.of(48L), Optional.of(30L), false),
            new ManagerReport.Member("n2", true, Optional.of(50L), Optional.of(0L), false)),
        Optional.of(sinceWrite.toMillis()).filter(_ -> role.equals("leader")),
        List.of(),
        HeardNodes.NONE);
  }

  @ParameterizedTest
  @CsvSource({"60, 60, true", "60, 2, false", "2, 60, false"})
  void a_request_waits_only_for_an_election_that_can_still_end(
      int leaderlessSeconds, long linkSeconds, boolean isOverdue) {
    manager.setGroup(electing());
    manager.leaderless = Duration.ofSeconds(leaderlessSeconds);
    manager.contacts =
        new HeardNodes(new TreeMap<>(Map.of("n2", linkSeconds * 1_000)), new TreeMap<>());

    var waiting = isOverdue ? api : api(Duration.ofMillis(100));
    var response = waiting.handle(request("DELETE", "/services/web", "")).join();

    assertThat(response.text())
        .contains(isOverdue ? "has reached no leader for" : "None was elected");
  }

  @Test
  void a_checked_status_names_a_manager_that_cannot_run_commands() {
    var both = List.of(SampleGroup.member("n1", true, true), SampleGroup.member("n2", true, true));
    manager.setGroup(SampleGroup.group("n1", RaftRole.LEADER, 7, Optional.of("n1"), 42, both));
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "follower", "led")));
    var asWorker = ApiResponse.refused(new ControlException(Kind.NOT_A_MANAGER, "a worker"));
    var fresh = ApiResponse.json(200, List.of()).withHeader("Skep-Linearizable", "true");

    assertThat(status().state()).isEqualTo("HEALTHY");
    assertThat(forwarded).as("only on request").isEmpty();
    assertProblem("beta cannot run commands: the request to 10.0.0.1:2377 failed");
    checkGets("10.0.0.1:2377", asWorker);
    assertProblem("beta cannot run commands: the leader treats it as a worker");
    checkGets("10.0.0.1:2377", fresh.withHeader("Skep-Linearizable", "false"));
    assertProblem("beta cannot run commands: it gets no current data from the leader");
    peers.put("10.0.0.1:2377 " + RegistryRequests.PATH, new CompletableFuture<>());
    assertProblem("beta cannot run commands: no response from 10.0.0.1:2377 within 2500 ms");
    checkGets("10.0.0.1:2377", fresh);
    assertThat(checkedStatus().state()).isEqualTo("HEALTHY");

    manager.setGroup(SampleSwarm.ledBy("n2"));
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "leader", "led")));
    checkGets("10.0.0.1:2377", asWorker);
    assertProblem("alpha cannot run commands: the leader treats it as a worker");
  }

  @ParameterizedTest
  @CsvSource({
    "true,  false, skep swarm transfer-leader beta",
    "true,  true,  'on alpha: systemctl restart skep'",
    "false, false, 'on alpha: systemctl restart skep'"
  })
  void a_voter_that_is_behind_is_no_reserve_and_no_reason_to_recover(
      boolean isBetaUp, boolean isBetaBehind, String fix) {
    var beta = isBetaBehind ? SampleGroup.behind("n2") : SampleGroup.member("n2", true, isBetaUp);
    var all = List.of(SampleGroup.member("n1", true, true), beta, SampleGroup.behind("n9"));
    manager.setGroup(SampleGroup.group("n1", RaftRole.LEADER, 7, Optional.of("n1"), 42, all));

    var status = status();

    assertThat(status.state()).isEqualTo("DEGRADED");
    assertThat(status.tolerance()).isZero();
    assertThat(manager.group().hasQuorum()).isTrue();
    assertThat(status.warnings()).noneMatch(text -> text.contains("recover"));
    assertThat(status.problems())
        .filteredOn(problem -> problem.id().equals("n9"))
        .map(problem -> problem.kind() + ": " + problem.fix())
        .containsExactly("manager-behind: " + fix);
  }

  @Test
  void a_failing_background_job_is_a_problem() {
    node.failingJobs = List.of("fetching project files fails: no space");

    assertThat(status().warnings()).contains("alpha: fetching project files fails: no space");
    assertThat(kinds(status())).contains("background-job");
    assertThat(
            ModelJson.read(ManagerReport.class, call("GET", "/skep/manager").text()).failingJobs())
        .isEqualTo(node.failingJobs);
    assertThat(call("GET", "/info").text()).contains("WARNING: fetching project files fails");
  }

  @Test
  void undelivered_notices_are_a_problem_also_for_the_leaders_own_jobs() {
    assertThat(status().health().orElseThrow().waitingNotices()).isEmpty();

    manager.write(
        draft -> draft.put(Webhook.of("http://hook/secret", NOW, 1).withProblem("refused")));

    assertThat(status().health().orElseThrow().waitingNotices()).contains(0L);
    assertThat(kinds(status())).containsExactly("manager-unreachable", "webhook-failing");
    assertThat(api.problems(manager).join()).isEqualTo(status().problems());
    assertThat(call("GET", "/skep/status").text())
        .contains("http://hook/...")
        .doesNotContain("secret");
  }

  @Test
  void a_node_without_a_tunnel_is_a_problem_once_the_swarm_is_encrypted() {
    assertThat(kinds(status())).doesNotContain("tunnel-missing");
    var cluster = manager.state().cluster().orElseThrow();

    manager.write(draft -> {
      draft.put(cluster.withSpec(ClusterSpec.defaults()).withTunnelUse(TunnelUse.ALL));
      draft.put(World.node("bare"));
    });

    assertThat(kinds(status())).contains("tunnel-missing");
  }

  private static List<String> kinds(SwarmStatus status) {
    return status.problems().stream().map(ReportedProblem::kind).toList();
  }

  private void checkGets(String address, ApiResponse response) {
    peers.put(address + " " + RegistryRequests.PATH, CompletableFuture.completedFuture(response));
  }

  private SwarmStatus checkedStatus() {
    return ModelJson.read(SwarmStatus.class, call("GET", "/skep/status?check=1").text());
  }

  private void assertProblem(String problem) {
    var status = checkedStatus();
    assertThat(status.state()).isEqualTo("DEGRADED");
    assertThat(status.warnings()).contains(problem);
    assertThat(kinds(status)).contains("manager-unusable");
    assertThat(status.managers().stream().flatMap(each -> each.problem().stream()))
        .containsExactly(problem);
  }

  @Test
  void without_a_quorum_a_write_is_refused_at_once_with_the_reason_and_the_way_out() {
    var response = call("DELETE", "/services/web");

    assertThat(LeaderRetry.refusal(response)).contains(Kind.NO_QUORUM);
    assertThat(response.text())
        .contains("The swarm does not have a leader")
        .contains("1 of 2 managers answer, 2 are needed: beta unreachable (not seen since this")
        .contains("Nothing was done.")
        .contains("`skep swarm status`")
        .doesNotContain("recover", "--force-new-cluster");
    assertThat(forwarded).isEmpty();
  }

  @Test
  void during_an_election_a_write_waits_and_is_done_once() {
    manager.setGroup(electing());
    var response = api.handle(request("DELETE", "/services/web", ""));
    assertThat(response).isNotDone();

    manager.setGroup(SampleSwarm.ledBy("n1"));

    assertThat(response.join().status()).isEqualTo(200);
    assertThat(manager.submitted).hasSize(1);
  }

  @Test
  void an_election_without_an_end_is_refused_in_the_end() {
    manager.setGroup(electing());

    var response =
        api(Duration.ofMillis(400)).handle(request("DELETE", "/services/web", "")).join();

    assertThat(LeaderRetry.refusal(response)).contains(Kind.NO_LEADER);
    assertThat(response.text()).contains("nothing was done");
  }

  @Test
  void what_became_of_a_write_whose_leader_was_lost_is_reported_as_unknown() {
    manager.setGroup(SampleSwarm.ledBy("n1"));
    manager.refusal = Optional.of(new StoreException.OutcomeUnknown("lost its majority"));
    var pending = api.handle(request("DELETE", "/services/web", ""));
    Await.await("the write is tried again", () -> manager.requestIds.size() > 1);

    manager.setGroup(SampleSwarm.leaderless());
    var response = pending.join();

    assertThat(LeaderRetry.refusal(response)).contains(Kind.OUTCOME_UNKNOWN);
    assertThat(response.text()).contains("it is not known whether it was done");
    assertThat(new TreeSet<>(manager.requestIds)).as("ids of the tries").hasSize(1);
  }

  @Test
  void reads_are_answered_and_marked_with_age_and_source() {
    var response = call("GET", "/nodes");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.headers())
        .containsEntry("Skep-Linearizable", "false")
        .containsEntry("Skep-Quorum", "NO QUORUM 1/2")
        .containsEntry("Skep-Source", "alpha")
        .containsEntry(
            "Skep-Age-Ms", String.valueOf(Duration.between(FakeManager.AS_OF, NOW).toMillis()));
  }

  @Test
  void what_a_manager_without_a_leader_does_not_have_is_not_reported_as_missing() {
    var response = call("GET", "/services/nosuch");

    assertThat(LeaderRetry.refusal(response)).contains(Kind.NO_QUORUM);
    assertThat(response.text())
        .contains("alpha does not know whether this exists: it reaches no leader")
        .contains("service nosuch not found");
    assertThat(response.headers())
        .containsEntry("Skep-Linearizable", "false")
        .containsEntry("Skep-Quorum", "NO QUORUM 1/2");
  }

  @Test
  void a_leader_that_writes_nothing_is_not_healthy_wherever_one_asks() {
    manager.setGroup(SampleSwarm.ledBy("n2"));
    var stalled = report("n2", "leader", "led", Duration.ofSeconds(14));
    peers.put("10.0.0.1:2377 /skep/manager", says(stalled));

    var status = status();

    assertThat(status.state()).isEqualTo("STALLED");
    assertThat(status.writable()).isFalse();
    assertThat(kinds(status)).contains("leader-stalled");
    assertThat(status.warnings())
        .contains(
            "beta leads and acknowledges no write; it steps down after 20s. If this stays,"
                + " restart the daemon there: `systemctl restart skep`; containers go on");
  }

  @Test
  void while_the_leader_does_not_say_whether_it_can_write_nobody_calls_the_group_healthy() {
    manager.setGroup(SampleSwarm.ledBy("n2"));

    var status = status();

    assertThat(status.state()).isEqualTo("DEGRADED");
    assertThat(status.warnings())
        .contains("beta leads and does not say whether it can write: is it very busy?");
  }

  @Test
  void status_without_a_quorum_is_what_this_manager_sees() {
    var status = status();

    assertThat(status.state()).isEqualTo("NO QUORUM");
    assertThat(status.self()).isEqualTo("n1");
    assertThat(status.source()).isEqualTo("alpha");
    assertThat(status.leader()).isEmpty();
    assertThat(status.leaderlessMs()).isEqualTo(41_000);
    assertThat(status.warnings())
        .containsExactly(
            "beta unreachable (not seen since alpha started)",
            "bring one more manager back (`skep swarm status` shows which are missing); if they are"
                + " gone for good: `skep swarm recover`"
                + " on a manager that still runs",
            "2 managers tolerate no more losses than 1: add one or demote one");
  }

  /// The report does not list the nodes that its manager hears.
  @Test
  void no_recovery_is_advised_while_another_manager_reports_a_leader() {
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "leader", "led")));

    assertThat(status().state()).isEqualTo("NO QUORUM");
    assertThat(String.join("\n", status().warnings()))
        .contains("beta leads a majority")
        .doesNotContain("recover", "election");
  }

  @Test
  void no_manager_is_called_back_while_enough_answer() {
    var both = List.of(SampleGroup.member("n1", true, true), SampleGroup.member("n2", true, true));
    manager.setGroup(SampleGroup.group("n1", RaftRole.FOLLOWER, 7, Optional.empty(), 42, both));

    assertThat(String.join("\n", status().warnings()))
        .contains("elect no leader")
        .doesNotContain("recover", "bring");
  }

  @Test
  void a_follower_shows_what_its_leader_knows_and_every_managers_own_word() {
    manager.setGroup(SampleSwarm.ledBy("n2"));
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "leader", "led")));

    var status = status();

    assertThat(status.state()).isEqualTo("HEALTHY");
    var own = status.managers().getFirst();
    assertThat(own.lastIndex()).contains(48L);
    assertThat(own.lag()).contains(2L);
    assertThat(own.certificateExpires()).contains(FakeManager.AS_OF.plus(Duration.ofDays(90)));
    var leader = status.managers().getLast();
    assertThat(leader.role()).isEqualTo("leader");
    assertThat(leader.certificateExpires()).contains(NOW.plus(Duration.ofDays(2)));
    assertThat(status.warnings())
        .contains(
            "beta has a certificate that expires in 2d and should have been renewed by now",
            "the clock of alpha is 9s behind the leader's");
    assertThat(kinds(status)).containsExactly("manager-certificate", "clock-skew");
  }

  @Test
  void a_worker_asks_the_manager_that_knows_a_leader() {
    node.manager = Optional.empty();
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "leader", "led")));
    peers.put("10.0.0.1:2377 /tasks", says(List.of("a task")));

    assertThat(call("GET", "/tasks").text()).isEqualTo("[\"a task\"]");
    assertThat(forwarded).hasSize(1);
  }

  @Test
  void a_worker_waits_for_a_manager_that_is_always_slow() {
    node.manager = Optional.empty();
    var slow = RequestLimits.PROMPT.plusMillis(150).toMillis();
    peers.put(
        "10.0.0.1:2377 /skep/manager",
        new CompletableFuture<ApiResponse>()
            .completeOnTimeout(
                ApiResponse.json(200, report("n2", "leader", "led")), slow, TimeUnit.MILLISECONDS));
    peers.put("10.0.0.1:2377 /tasks", says(List.of("a task")));

    assertThat(call("GET", "/tasks").text()).isEqualTo("[\"a task\"]");
  }

  @Test
  void during_an_election_a_question_for_the_leader_waits() {
    manager.setGroup(electing());
    var response = api.handle(request("POST", "/skep/mount-sources", "{}"));
    assertThat(response).isNotDone();

    manager.setGroup(SampleSwarm.ledBy("n1"));

    assertThat(response.join().status()).isEqualTo(200);
  }

  @Test
  void a_worker_says_so_when_no_manager_answers() {
    node.manager = Optional.empty();

    var refused = call("DELETE", "/services/web");

    assertThat(LeaderRetry.refusal(refused)).contains(Kind.NO_MANAGER);
    assertThat(refused.text()).contains("10.0.0.1:2377: connection refused");
    assertThat(forwarded).as("nothing was sent").isEmpty();
    var status = status();
    assertThat(status.state()).isEqualTo("UNREACHABLE");
    assertThat(status.role()).isEqualTo("worker");
    assertThat(status.managers())
        .extracting(SwarmStatus.Manager::addr)
        .containsExactly("10.0.0.1:2377");
  }

  @Test
  void a_worker_remembers_the_last_status() {
    var status = call("GET", "/skep/status");
    node.manager = Optional.empty();
    peers.put("10.0.0.1:2377 /skep/manager", says(report("n2", "leader", "led")));
    peers.put("10.0.0.1:2377 /skep/status", CompletableFuture.completedFuture(status));
    call("GET", "/skep/status");
    peers.clear();

    assertThat(status().managers())
        .extracting(SwarmStatus.Manager::hostname)
        .containsExactly("alpha", "beta");
  }

  private SwarmStatus status() {
    return ModelJson.read(SwarmStatus.class, call("GET", "/skep/status").text());
  }

  private static GroupView electing() {
    return SampleGroup.group(
        "n1",
        RaftRole.CANDIDATE,
        8,
        Optional.empty(),
        42,
        List.of(SampleGroup.member("n1", true, true), SampleGroup.member("n2", true, true)));
  }
}
