package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.cluster.StackFile;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.JsonList;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SampleSwarm;
import skep.common.watch.SwarmWatch;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.text.JsonText;

/// A whole swarm in this process: three managers and two workers.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class DemoTest {
  private static final int LAST_WORKER = 5;
  @AutoClose private static Demo demo;

  @TempDir private Path directory;

  @BeforeAll
  static void start() throws IOException {
    demo = openToWorkers();
  }

  /// A demo whose workers take all requests.
  static Demo openToWorkers() throws IOException {
    var demo = Demo.start(false, "test", CommandHandler.NONE);
    var cluster = demo.daemon(1).node().manager().orElseThrow().state().cluster().orElseThrow();
    var spec = cluster.spec().withWorkerAccess(Optional.of(WorkerAccess.FULL));
    ApiClient.unix(demo.socket(1))
        .withTimeout(Await.LIMIT)
        .post(
            "/swarm/update?version=" + cluster.version().index(), ModelJson.write(spec), "access");
    return demo;
  }

  @Nested
  final class Transferring extends TransferCases {
    Transferring() {
      super(demo);
    }
  }

  private static Daemon daemon(int number) {
    return demo.daemon(number);
  }

  private static ApiClient api(int number) {
    return ApiClient.unix(demo.socket(number)).withTimeout(Await.LIMIT);
  }

  private static void createAt(int node, String name, int replicas) {
    var spec = ModelJson.write(SampleSwarm.service("-", name, replicas).spec());
    assertThat(api(node).post("/services/create", spec, "create-" + name).status()).isEqualTo(201);
    await(name + " runs", () -> running(name) == replicas);
  }

  private static long running(String name) {
    var state = daemon(1).node().manager().orElseThrow().state();
    return state.tasksOfService(state.serviceIds().getOrDefault(name, "")).values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .count();
  }

  /// It comes last, because its service stays and fills a node.
  @Test
  @Order(Integer.MAX_VALUE)
  void a_long_list_is_streamed_through_a_worker_and_large_specs_do_not_fill_a_session() {
    var variables =
        IntStream.range(0, 16).mapToObj(i -> "\"V%d=%s\"".formatted(i, "x".repeat(30_000)));
    var spec =
        """
        {"Name":"large","Mode":{"Replicated":{"Replicas":18}},"TaskTemplate":{
        "ContainerSpec":{"Image":"nginx","Env":[%s]},"Placement":{"Constraints":["node.hostname==node4"]}}}
        """
            .formatted(variables.collect(Collectors.joining(",")));
    assertThat(api(1).post("/services/create", spec, "create-large").status()).isEqualTo(201);
    await("the node has 8 MB of specs", () -> running("large") == 16);

    var list = api(LAST_WORKER).get(ApiPath.of("tasks").filter("service", "large").toString());

    assertThat(list.header(JsonList.STREAM)).isPresent();
    assertThat(ModelJson.readList(Task.class, list.body()))
        .hasSize(18)
        .allMatch(task -> task.spec().containerSpec().env().size() == 16)
        .filteredOn(task -> task.status().err().contains("limit of 8 MB of task specs"))
        .hasSize(2);
    assertThat(daemon(2).node().manager().orElseThrow().state().level())
        .isGreaterThanOrEqualTo(Feature.OLDEST_LEVEL);
  }

  @Test
  void all_nodes_are_ready_and_nothing_is_written_while_nothing_happens() {
    await(
        "all nodes are ready",
        () ->
            daemon(1).node().manager().orElseThrow().state().nodes().values().stream()
                    .filter(node -> node.status().state() == NodeState.READY)
                    .count()
                == LAST_WORKER);
    assertThat(api(1).get("/nodes").body()).contains("node1", "node5");
    assertThat(daemon(1).node().manager().orElseThrow().group().quorum().voters()).isEqualTo(3);
    await("nothing more is written", DemoTest::isQuiet);
  }

  private static long revision() {
    return daemon(1).node().manager().orElseThrow().state().revision();
  }

  /// Whether nothing is written for a second, in which liveness is checked four times.
  private static boolean isQuiet() {
    long before = revision();
    LockSupport.parkNanos(1_000_000_000);
    return revision() == before;
  }

  @Test
  void a_daemon_that_restarts_is_waited_for() {
    for (int number : List.of(1, LAST_WORKER)) {
      daemon(number).announceStop(false);

      var id = daemon(number).node().info().join().nodeId();
      var node = daemon(1).node().manager().orElseThrow().state().node(id).orElseThrow();
      assertThat(node.status().isAwaited(Instant.now().plusSeconds(20))).isTrue();
    }
  }

  @Test
  void every_node_takes_requests() {
    createAt(1, "at-leader", 3);
    createAt(2, "at-manager", 1);
    createAt(LAST_WORKER, "at-worker", 2);
  }

  @Test
  void a_service_is_scaled() {
    createAt(1, "web", 1);
    var service =
        daemon(1).node().manager().orElseThrow().state().services().values().stream()
            .filter(each -> each.spec().name().equals("web"))
            .findFirst()
            .orElseThrow();
    var spec = ModelJson.write(SampleSwarm.service("-", "web", 3).spec());
    var path = "/services/web/update?version=" + service.version().index();
    api(1).post(path, spec, "scale");
    await("web is scaled", () -> running("web") == 3);
  }

  /// What a deployment changes: `create service shop_web`.
  private static List<String> deploy(String how, String yaml) throws ComposeException {
    var document =
        yaml.isEmpty()
            ? "{}"
            : JsonText.write(
                StackSpecs.read("shop", ProjectOptions.of(StackFile.of(yaml))).toValue());
    var id = "deploy-" + how + yaml.hashCode();
    var response = api(2).post("/skep/stacks/shop?" + how, document, id).body();
    return ModelJson.read(StackChanges.class, response).changes().stream()
        .map(change -> "%s %s %s".formatted(change.action(), change.kind(), change.name()))
        .toList();
  }

  @Test
  void a_stack_is_compared_and_changed_as_a_whole() throws Exception {
    var file =
        """
        services:
          web: {image: nginx, configs: [site], environment: {B: 2, A: 1}}
          old: {image: redis, networks: [back]}
        networks: {back: {}}
        configs: {site: {content: hello}}
        """;
    var created = List.of("create network shop_back", "create network shop_default");
    assertThat(deploy("dryRun=1", file)).hasSize(5).containsAll(created);
    assertThat(deploy("", file))
        .containsExactly(
            "create network shop_back",
            "create network shop_default",
            "create config shop_site",
            "create service shop_old",
            "create service shop_web");
    await("the stack runs", () -> running("shop_web") + running("shop_old") == 2);
    assertThat(deploy("dryRun=1&prune=1", file.replace("B: 2, A: 1", "A: 1, B: 2"))).isEmpty();

    var smaller = "services: {web: {image: nginx, environment: {A: 1}}}";
    assertThat(deploy("prune=1", smaller))
        .containsExactly(
            "remove service shop_old",
            "update service shop_web",
            "remove network shop_back",
            "remove config shop_site");

    assertThat(deploy("prune=1", "")).hasSize(2);
    assertThat(api(1).get("/networks").body()).doesNotContain("shop_");
    await(
        "the last task takes its network along",
        () ->
            daemon(1).node().manager().orElseThrow().state().all(Network.KIND).values().stream()
                .noneMatch(network -> network.name().startsWith("shop_")));
  }

  /// The file has 50 services of 22 lines each.
  @Test
  void a_file_of_1100_lines_is_planned_whole() throws Exception {
    var file = new StringBuilder("services:\n");
    for (int i = 0; i < 50; i++) {
      file.append(
          """
            service%1$d:
              image: registry.example.com/team/service%1$d:1.2.3
              command: ["serve", "--port", "8080"]
              environment:
                DATABASE_URL: postgres://db/service%1$d
                LOG_LEVEL: info
                WORKERS: 4
              labels:
                traefik.enable: "true"
              volumes:
                - /srv/data:/var/lib/service
                - type: tmpfs
                  target: /tmp
              healthcheck:
                test: curl -f localhost:8080
                interval: 10s
              deploy:
                replicas: 2
                update_config:
                  order: start-first
                resources: {limits: {memory: 64M}}
                restart_policy: {condition: any}
          """
              .formatted(i));
    }
    assertThat(file.toString().lines().count()).isGreaterThan(1_100);
    assertThat(deploy("dryRun=1", file.toString())).hasSize(51);
  }

  @Test
  void a_stack_with_faults_changes_nothing_and_all_of_them_are_reported() throws Exception {
    var before = api(1).get("/services").body();

    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() ->
            deploy(
                "",
                """
                services:
                  a: {image: nginx, networks: [no], secrets: [s]}
                  b: {image: nginx}
                networks: {no: {external: true}}
                secrets: {s: {external: true}}
                """))
        .withMessage("declared as external, but not found: network no, secret s")
        .satisfies(e ->
            assertThat(e.hint().orElse(""))
                .contains("`skep network create --driver overlay no`, `skep secret create s")
                .endsWith("nothing was changed"));
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() ->
            deploy(
                "",
                """
                services:
                  a: {image: nginx, deploy: {placement: {constraints: [nonsense]}}}
                  b: {image: nginx}
                  c: {image: nginx, ports: ["99:1", "99:2"]}
                """))
        .withMessageContaining("service shop_a: ")
        .withMessageContaining("\nservice shop_c: ");
    assertThat(api(1).get("/services").body()).isEqualTo(before);
  }

  @Test
  void interfaces_read_all_objects_networks_too() {
    api(1).post("/networks/create", "{\"Name\":\"app\",\"Driver\":\"overlay\"}", "create-app");

    assertThat(SwarmWatch.objects(api(1)).networks().values())
        .extracting(Network::name)
        .containsExactly("app");
    assertThat(ModelJson.readList(Node.class, api(1).get("/nodes").body()))
        .allMatch(node -> node.description().dataPath().isPresent());
  }

  @Test
  void a_certificate_is_renewed_by_the_leader_for_the_node_that_asks() throws Exception {
    for (int number : List.of(1, 2, LAST_WORKER)) {
      var node = daemon(number).node();
      var before = node.tls().orElseThrow().identity();
      node.member.parts().orElseThrow().renewal().renew();
      var after = node.tls().orElseThrow().identity();
      assertThat(after.self()).isEqualTo(before.self());
      assertThat(after.key()).isNotEqualTo(before.key());
    }
    createAt(LAST_WORKER, "after-renewal", 1);
  }

  @Test
  void a_wrong_token_and_a_malformed_one_leave_the_node_outside() throws IOException {
    var socket = directory.resolve("s");
    var settings = EmbeddedNodes.settings(directory.resolve("state"), socket, "outsider");
    var manager = daemon(1).node().info().join().remoteManagers().getFirst().addr();
    var good =
        daemon(1).node().manager().orElseThrow().state().cluster().orElseThrow().joinTokens();
    var worker = good.orElseThrow().worker();
    var wrong = worker.substring(0, worker.length() - 5) + "00000";
    try (var outsider = new Daemon(settings)) {
      assertRefused(socket, manager, wrong, "join token is necessary");
      assertRefused(socket, manager, "SKEPTKN-nonsense", "invalid join token");
      assertThat(outsider.node().info().join().state()).isEqualTo(LocalState.INACTIVE);
    }
  }

  private static void assertRefused(Path socket, String manager, String token, String text) {
    var request = new JoinRequest("", "127.0.0.1", List.of(manager), token, Optional.empty(), "");
    assertThatExceptionOfType(ApiException.class)
        .isThrownBy(() ->
            ApiClient.unix(socket)
                .withTimeout(Await.LIMIT)
                .post("/swarm/join", ModelJson.write(request), token))
        .withMessageContaining(text);
  }
}
