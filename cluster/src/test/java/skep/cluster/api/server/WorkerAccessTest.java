package skep.cluster.api.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.Cluster;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node.NodeRole;
import skep.model.Service.UpdateStatus;

/// What a worker's certificate may ask of a manager, for each setting of the swarm.
class WorkerAccessTest {
  private final FakeNode node = new FakeNode();
  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final List<ApiRequest> handedOn = new ArrayList<>();
  private final SwarmApi api =
      new SwarmApi(
          node,
          (_, request, _) -> {
            handedOn.add(request);
            return CompletableFuture.completedFuture(ApiResponse.plain(200, "from the leader"));
          },
          InstantSource.system(),
          Runnable::run,
          "0.1",
          LoginAccount.NONE);

  @BeforeEach
  void lead() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
    manager.nodes =
        (_, _, _) ->
            CompletableFuture.failedFuture(new ControlException(Kind.PRECONDITION, "not there"));
  }

  private void allow(WorkerAccess access) {
    manager.write(draft -> {
      Cluster cluster = draft.state().cluster().orElseThrow();
      draft.put(cluster.withSpec(cluster.spec().withWorkerAccess(Optional.of(access))));
    });
  }

  private ApiResponse asked(String line, String nodeId, NodeRole role) {
    var words = line.split(" ");
    var request = SampleSwarm.request(words[0], words[1], "{}");
    return api.handle(
            new ApiRequest(
                request.method(),
                request.path(),
                request.query(),
                request.headers(),
                request.body(),
                new Origin.Forwarded(nodeId, role)))
        .join();
  }

  /// Those of `lines` that a worker is refused for its lack of access.
  private List<String> refused(List<String> lines) {
    return lines.stream()
        .filter(line -> asked(line, "w1", NodeRole.WORKER).text().contains("NOT_A_MANAGER"))
        .toList();
  }

  @Test
  void a_reading_worker_gets_no_value_of_a_variable_but_the_labels_of_proxies()
      throws InterruptedException {
    var paused = UpdateStatus.updating(SampleSwarm.T, 1).paused("cannot run hush-hush");
    var web = SampleSwarm.service("s9", "db", 1).withUpdateStatus(Optional.of(paused));
    var template = web.spec().taskTemplate();
    var container =
        template
            .containerSpec()
            .withEnv(List.of("PASSWORD=hush", "VIRTUAL_HOST=a.test"))
            .withArgs(List.of("hush-hush"))
            .withLabels(new TreeMap<>(Map.of("traefik.port", "80", "skep.backup.command", "hush")));
    manager.write(draft ->
        draft.put(
            web.withSpec(web.spec().withTaskTemplate(template.withContainerSpec(container)))));
    allow(WorkerAccess.READ);

    assertThat(asked("GET /services", "w1", NodeRole.WORKER).text())
        .contains("\"PASSWORD=\"", "VIRTUAL_HOST=a.test", "traefik.port")
        .doesNotContain("hush");
    assertThat(asked("GET /services", "n2", NodeRole.MANAGER).text()).contains("PASSWORD=hush");
    var events =
        (ApiResponse.Body.Lines) asked("GET /skep/events?from=0", "w1", NodeRole.WORKER).body();
    try (var source = events.source()) {
      assertThat(String.join("\n", source.next(Duration.ZERO).orElseThrow()))
          .contains("\"PASSWORD=\"")
          .doesNotContain("hush", "worker-token", "private key");
    }
  }

  @Test
  void metrics_that_everybody_may_read_are_for_workers_too() {
    allow(WorkerAccess.NONE);
    assertThat(refused(List.of("GET /metrics"))).hasSize(1);
    manager.write(draft -> {
      var cluster = draft.state().cluster().orElseThrow();
      var spec = cluster.spec().withMetricsAddress(Optional.of("0.0.0.0:9323"));
      draft.put(cluster.withSpec(spec));
    });

    assertThat(refused(List.of("GET /metrics", "GET /swarm"))).containsExactly("GET /swarm");
  }

  private static final List<String> ALWAYS =
      List.of(
          "GET /skep/manager",
          "POST /skep/image-reports",
          "POST /skep/stats/frame",
          "GET /skep/stats/receivers",
          "GET /skep/status",
          "GET /nodes/w1",
          "POST /skep/nodes/w1/await");

  private static final List<String> READS =
      List.of(
          "GET /swarm",
          "GET /nodes",
          "GET /nodes/n1",
          "GET /services",
          "GET /services/web",
          "GET /tasks",
          "GET /tasks/t1",
          "GET /skep/events",
          "GET /skep/ingress",
          "GET /skep/images",
          "GET /skep/image-sources/0123456789ab",
          "GET /skep/networks",
          "GET /skep/networks/problems",
          "GET /skep/probes",
          "GET /skep/blocked-ports",
          "GET /skep/stats",
          "GET /skep/stats/history",
          "GET /skep/volumes",
          "GET /skep/volumes/data",
          "GET /skep/volume-homes",
          "GET /skep/volume-sizes",
          "GET /skep/data-warnings",
          "GET /skep/file-users",
          "GET /skep/services/web/data-warnings",
          "GET /skep/services/web/last-nodes",
          "GET /skep/engine-sockets",
          "GET /skep/outgoing",
          "GET /services/web/logs",
          "GET /tasks/t1/logs");

  private static final List<String> ALL =
      List.of(
          "GET /swarm/unlockkey",
          "POST /swarm/update",
          "POST /skep/transfer-leader",
          "POST /skep/stats/copies",
          "POST /skep/transfers",
          "POST /skep/images",
          "DELETE /skep/images",
          "POST /nodes/w1/update",
          "DELETE /nodes/w1",
          "POST /skep/nodes/n1/await",
          "DELETE /skep/nodes/n1/writes",
          "POST /skep/tasks/t1/restart",
          "POST /skep/volumes/create",
          "POST /skep/volumes/data/update",
          "POST /skep/volumes/data/home",
          "DELETE /skep/volumes/data",
          "POST /services/create",
          "POST /services/web/update",
          "DELETE /services/web",
          "POST /skep/tasks/t1/exec",
          "GET /skep/tasks/t1/exec",
          "POST /skep/tasks/t1/exec/input",
          "POST /skep/tasks/t1/exec/resize");

  @Test
  void a_worker_without_access_asks_only_about_managers_and_itself() {
    allow(WorkerAccess.NONE);

    assertThat(refused(ALWAYS)).isEmpty();
    assertThat(refused(READS)).isEqualTo(READS);
    assertThat(refused(ALL)).isEqualTo(ALL);
  }

  @Test
  void a_worker_that_may_read_sees_no_token_and_no_key_and_changes_nothing() {
    allow(WorkerAccess.READ);

    assertThat(refused(READS)).isEmpty();
    assertThat(refused(ALL)).isEqualTo(ALL);
    for (var line : READS) {
      assertThat(asked(line, "w1", NodeRole.WORKER).text()).doesNotContain("-token", "private key");
    }
  }

  @Test
  void in_a_swarm_of_an_earlier_version_workers_may_do_everything() {
    assertThat(refused(READS)).isEmpty();
    assertThat(refused(ALL)).isEmpty();
    assertThat(asked("GET /swarm", "w1", NodeRole.WORKER).text()).contains("manager-token");

    manager.setGroup(SampleSwarm.ledBy("n2"));
    assertThat(api.handle(SampleSwarm.request("GET", "/skep/status", "")).join().text())
        .contains("skep swarm update --worker-access none");
  }

  @Test
  void a_refusal_names_the_managers() {
    allow(WorkerAccess.NONE);

    var refusal = asked("GET /nodes", "w1", NodeRole.WORKER);

    assertThat(refusal.status()).isEqualTo(503);
    assertThat(refusal.text())
        .contains("This node is not a swarm manager. Worker nodes can't be used to view or modify")
        .contains("alpha (10.0.0.1:2377), beta (10.0.0.1:2377)");
  }

  @Test
  void a_demoted_manager_is_a_worker_whatever_its_certificate_says() {
    allow(WorkerAccess.NONE);

    assertThat(asked("GET /swarm", "w1", NodeRole.MANAGER).status()).isEqualTo(503);
    assertThat(asked("GET /swarm", "n2", NodeRole.MANAGER).status()).isEqualTo(200);
  }

  @Test
  void a_follower_lets_the_leader_decide_for_the_worker_that_asked() {
    allow(WorkerAccess.NONE);
    manager.setGroup(SampleSwarm.ledBy("n2"));
    var request = SampleSwarm.request("GET", "/swarm", "").withHeader("Skep-Hops", "1");
    var origin = new Origin.Forwarded("w1", NodeRole.WORKER);

    api.handle(
            new ApiRequest(
                request.method(), request.path(), request.query(), request.headers(), "", origin))
        .join();

    assertThat(handedOn).extracting(ApiRequest::origin).containsExactly(origin);
  }
}
