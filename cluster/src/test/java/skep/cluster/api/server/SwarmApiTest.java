package skep.cluster.api.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.api.SampleSwarm.request;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ApiClient;
import skep.client.SwarmStatus;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.local.NodeApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.manager.StoreException;
import skep.cluster.overlay.Overlay;
import skep.core.overlay.table.OverlayTable;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.model.ClusterObject;
import skep.model.ClusterSpec.RaftConfig;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;
import skep.text.JsonText;

/// The API in one thread against a manager that does as told.
class SwarmApiTest {
  private static final Instant NOW = Instant.parse("2026-02-02T00:00:00Z");

  private final FakeNode node = new FakeNode();
  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final List<ApiRequest> forwarded = new ArrayList<>();
  private CompletableFuture<ApiResponse> leaderResponse =
      CompletableFuture.completedFuture(ApiResponse.plain(200, "from the leader"));
  private CompletableFuture<ApiResponse> managersReport =
      CompletableFuture.completedFuture(ApiResponse.json(200, ledReport()));
  private final SwarmApi api =
      new SwarmApi(
          node,
          (_, request, _) -> {
            if (request.path().equals("/skep/manager")) {
              return managersReport;
            }
            forwarded.add(request);
            return leaderResponse;
          },
          InstantSource.fixed(NOW),
          Runnable::run,
          "0.1",
          LoginAccount.NONE,
          Duration.ofMillis(200));

  private static ManagerReport ledReport() {
    return new ManagerReport(
        "n2",
        "leader",
        "led",
        7,
        Optional.of("n2"),
        42,
        43,
        NOW,
        NOW,
        NOW,
        List.of(),
        Optional.empty(),
        List.of(),
        HeardNodes.NONE);
  }

  @BeforeEach
  void lead() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
  }

  private ApiResponse call(String method, String path, String body) {
    return api.handle(request(method, path, body)).join();
  }

  private ApiResponse get(String path) {
    return call("GET", path, "");
  }

  @Test
  void ping_tells_versions_and_the_part_in_the_swarm() {
    var response = call("HEAD", "/_ping", "");

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.headers())
        .containsEntry("Api-Version", "1.51")
        .containsEntry("Swarm", "active/manager")
        .containsEntry("Ostype", "linux");
    assertThat(get("/_ping").text()).isEqualTo("OK");
  }

  @Test
  void a_container_is_attached_by_its_own_node_and_only_where_that_is_allowed() {
    var spec = ModelJson.read(NetworkSpec.class, "{\"Name\":\"closed\"}");
    manager.write(draft -> draft.put(Network.created("net1", NOW, spec, 5000, List.of())));
    var asked = new ArrayList<Connection>();
    node.overlay =
        Optional.of(
            new Overlay() {
              @Override
              public Optional<NodeDescription.DataPath> dataPath() {
                return Optional.empty();
              }

              @Override
              public CompletableFuture<SortedMap<String, String>> serve(OverlayTable table) {
                return CompletableFuture.completedFuture(new TreeMap<>());
              }

              @Override
              public CompletableFuture<TaskNetworks> join(Task task) {
                return CompletableFuture.completedFuture(TaskNetworks.NONE);
              }

              @Override
              public CompletableFuture<Void> connect(Connection connection) {
                asked.add(connection);
                return connection.network().equals("tools")
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(
                        new EngineException(
                            EngineException.Kind.NOT_FOUND,
                            "network " + connection.network() + " not found"));
              }
            });
    var body =
        """
        {"Container":"pg","EndpointConfig":{"Aliases":["db"],"Links":null,\
        "IPAMConfig":{"IPv4Address":"10.0.1.129"}}}\
        """;

    assertThat(call("POST", "/v1.41/networks/tools/connect", body).status()).isEqualTo(200);
    assertThat(asked)
        .containsExactly(new Connection("tools", "pg", List.of("db"), List.of("10.0.1.129")));
    assertThat(call("POST", "/networks/closed/connect", body).text())
        .contains("network closed not manually attachable");
    assertThat(call("POST", "/networks/closed/connect", body).status()).isEqualTo(403);
    assertThat(call("POST", "/networks/moon/connect", body).status()).isEqualTo(404);
  }

  @Test
  void a_version_newer_or_older_than_spoken_is_refused_in_dockers_words() {
    assertThat(get("/v1.52/nodes").text())
        .isEqualTo(
            "{\"message\":\"client version 1.52 is too new. Maximum supported API version is"
                + " 1.51\"}");
    assertThat(get("/v1.23/nodes").text())
        .contains("client version 1.23 is too old. Minimum supported API version is 1.24,");
    assertThat(get("/v1.44/nodes").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({"6000, false", "7000, true"})
  void the_status_shows_the_capacity_and_warns_at_80_percent(int replicas, boolean isWarning) {
    manager.write(draft -> draft.put(SampleSwarm.service("big", "big", replicas)));

    var status = ModelJson.read(SwarmStatus.class, get("/skep/status").text());

    assertThat(status.capacity().orElseThrow().tasks()).isGreaterThanOrEqualTo(replicas);
    assertThat(status.capacity().orElseThrow().possibleTasks()).isBetween(8_300L, 8_400L);
    assertThat(status.warnings().stream().anyMatch(text -> text.contains("SKEP_HEAP")))
        .isEqualTo(isWarning);
  }

  @Test
  void a_streamed_list_has_no_values_of_variables_on_the_socket_for_reading() throws Exception {
    var service = SampleSwarm.service("big", "big", 0);
    var template = service.spec().taskTemplate();
    var container = template.containerSpec().withEnv(List.of("KEY=" + "hunter2".repeat(200_000)));
    manager.write(draft ->
        draft.put(
            service.withSpec(
                service.spec().withTaskTemplate(template.withContainerSpec(container)))));
    var socket = new NodeApi(api, EngineDialer.NONE, Runnable::run, CommandHandler.NONE);

    var body = (ApiResponse.Body.Bytes) socket.read(request("GET", "/services", "")).join().body();

    var text = new StringBuilder();
    for (var lines = body.source().next(Duration.ZERO);
        lines.isPresent();
        lines = body.source().next(Duration.ZERO)) {
      lines.get().forEach(line -> text.append(new String(body.bytes().apply(line), UTF_8)));
    }
    assertThat(text).contains("\"KEY=\"").doesNotContain("hunter2");
    assertThat(JsonText.read(text.toString()).items())
        .hasSameSizeAs(manager.state().services().values());
  }

  @Test
  void an_unknown_path_is_not_found() {
    assertThat(get("/v1.44/hello").status()).isEqualTo(404);
    assertThat(get("/hello").text()).isEqualTo("{\"message\":\"page not found\"}");
    assertThat(get("/v1.44/containers/json").text())
        .contains("no Docker Engine answers here: ask for containers at the socket");
  }

  @Test
  void a_node_shows_leadership_and_reachability_as_they_are_now() {
    var nodes = ModelJson.readList(Node.class, get("/nodes").text());

    assertThat(nodes).extracting(Node::hostname).containsExactly("alpha", "beta", "gamma");
    assertThat(nodes.get(0).managerStatus().orElseThrow().leader()).isTrue();
    assertThat(nodes.get(0).managerStatus().orElseThrow().reachability().wire())
        .isEqualTo("reachable");
    assertThat(nodes.get(1).managerStatus().orElseThrow().leader()).isFalse();
    assertThat(nodes.get(1).managerStatus().orElseThrow().reachability().wire())
        .isEqualTo("unreachable");
    assertThat(nodes.get(2).managerStatus()).isEmpty();
  }

  @Test
  void json_of_a_node() {
    assertThat(get("/nodes/alpha").text())
        .isEqualTo(
            """
            {"ID":"n1","Version":{"Index":1},"CreatedAt":"2026-01-01T00:00:00Z",\
            "UpdatedAt":"2026-01-01T00:00:00Z","Spec":{"Labels":{"disk":"ssd"},\
            "Role":"manager","Availability":"active"},"Description":{"Hostname":"alpha",\
            "Platform":{"Architecture":"x86_64","OS":"linux"},"Resources":{"NanoCPUs":2000000000,\
            "MemoryBytes":1024},"Engine":{"EngineVersion":"28.2.2","Labels":{"rack":"r1"}},"TLSInfo":{}},\
            "Status":{"State":"ready","Addr":"10.0.0.1"},\
            "ManagerStatus":{"Leader":true,"Reachability":"reachable","Addr":"10.0.0.1:2377",\
            "RaftID":"n1","RaftAddr":"10.0.0.1:7900",\
            "Voter":true}}\
            """);
  }

  @Test
  void json_of_the_swarm_section_of_info() {
    node.description = manager.state().node("n1").orElseThrow().description();

    var info = get("/info").text();

    assertThat(info)
        .startsWith(
            """
            {"ID":"n1","Name":"alpha","ServerVersion":"28.2.2","OSType":"linux",\
            "Architecture":"x86_64","NCPU":2,"MemTotal":1024,"Swarm":{"NodeID":"n1",\
            "NodeAddr":"10.0.0.1","LocalNodeState":"active","ControlAvailable":true,"Error":"",\
            "RemoteManagers":[{"NodeID":"n1","Addr":"10.0.0.1:2377"}],"Nodes":3,"Managers":2,\
            "Cluster":{"ID":"c1","Version":{"Index":1},\
            """)
        .contains("two-manager configuration")
        .doesNotContain("token");
  }

  @Test
  void info_names_raft_settings_that_have_no_effect() {
    assertThat(get("/info").text()).doesNotContain("Raft settings have no effect");
    var raft = new RaftConfig(5000, Optional.of(1L), 500, 1, 10);
    manager.write(draft -> {
      var cluster = draft.state().cluster().orElseThrow();
      draft.put(cluster.withSpec(cluster.spec().withRaft(raft)));
    });

    assertThat(get("/info").text())
        .contains(
            "WARNING: Raft settings have no effect in skep: KeepOldSnapshots=1, SnapshotInterval=5000");
  }

  @Test
  void json_of_a_service_and_a_task() {
    assertThat(get("/services/web").text())
        .startsWith(
            """
            {"ID":"s1","Version":{"Index":1},"CreatedAt":"2026-01-01T00:00:00Z",\
            "UpdatedAt":"2026-01-01T00:00:00Z","Spec":{"Name":"web","Labels":{"tier":"front"},\
            "TaskTemplate":{"ContainerSpec":{"Image":"nginx:1.27","Isolation":"default"},\
            """)
        .contains("\"Mode\":{\"Replicated\":{\"Replicas\":2}}");
    assertThat(get("/tasks/t1").text())
        .startsWith(
            """
            {"ID":"t1","Version":{"Index":1},"CreatedAt":"2026-01-01T00:00:00Z",\
            "UpdatedAt":"2026-01-01T00:00:00Z","ServiceID":"s1","ServiceName":"web","Slot":1,\
            "NodeID":"n1","Spec":{"ContainerSpec":{"Image":"nginx:1.27","Isolation":"default"},\
            """)
        .contains("\"State\":\"running\"")
        .contains("\"DesiredState\":\"running\"");
  }

  @Test
  void defaults_are_inserted_only_when_asked_for() {
    assertThat(get("/services/web").text()).doesNotContain("StopGracePeriod");
    assertThat(get("/services/web?insertDefaults=true").text())
        .contains("\"StopGracePeriod\":10000000000")
        .contains("\"UpdateConfig\":{\"Parallelism\":1,\"FailureAction\":\"pause\"");
  }

  @Test
  void services_count_their_tasks_when_asked() {
    var counted = ModelJson.readList(Service.class, get("/services?status=true").text());
    var plain = ModelJson.readList(Service.class, get("/services").text());

    assertThat(counted.getFirst().serviceStatus().orElseThrow().runningTasks()).isEqualTo(2);
    assertThat(counted.getFirst().serviceStatus().orElseThrow().desiredTasks()).isEqualTo(2);
    assertThat(plain.getFirst().serviceStatus()).isEmpty();
  }

  @Test
  void filters_are_read_in_both_of_dockers_forms() {
    assertThat(nodeIds("{\"role\":[\"worker\"]}")).containsExactly("w1");
    assertThat(nodeIds("{\"name\":{\"al\":true,\"be\":true}}")).containsExactly("n1", "n2");
    assertThat(nodeIds("{\"node.label\":[\"disk=hdd\"]}")).isEmpty();
    assertThat(nodeIds("{\"label\":[\"rack\"],\"id\":[\"n\"]}")).containsExactly("n1", "n2");
    assertThat(get("/nodes?filters={\"colour\":[\"red\"]}").text())
        .contains("invalid filter 'colour'");
    assertThat(get("/nodes?filters={").status()).isEqualTo(400);
    assertThat(get("/nodes?filters={\"name\":" + "[".repeat(7_500)).status()).isEqualTo(400);
  }

  @Test
  void a_filter_that_has_neither_form_is_refused() {
    for (var value : List.of("null", "1", "true", "\"n1\"")) {
      var response = get("/nodes?filters={\"id\":%s}".formatted(value));

      assertThat(response.status()).as(value).isEqualTo(400);
      assertThat(response.text()).contains("invalid filter 'id'");
    }
  }

  private List<String> nodeIds(String filters) {
    return ModelJson.readList(Node.class, get("/nodes?filters=" + filters).text()).stream()
        .map(Node::id)
        .toList();
  }

  @Test
  void tasks_are_found_by_service_node_and_state() {
    manager.write(d -> d.put(SampleSwarm.service("s2", "other", 0)));

    assertThat(taskIds("{\"service\":[\"web\"]}")).containsExactly("t1", "t2");
    assertThat(taskIds("{\"service\":[\"other\"]}")).isEmpty();
    assertThat(taskIds("{\"node\":[\"gamma\"]}")).containsExactly("t2");
    assertThat(taskIds("{\"service\":{\"s1\":true},\"_up-to-date\":{\"true\":true}}"))
        .containsExactly("t1", "t2");
    assertThat(taskIds("{\"desired-state\":[\"shutdown\"]}")).isEmpty();
    assertThat(taskIds("{\"label\":[\"tier=front\"]}")).containsExactly("t1", "t2");
    assertThat(get("/tasks?filters={\"service\":[\"nope\"]}").status()).isEqualTo(404);
  }

  private List<String> taskIds(String filters) {
    return ModelJson.readList(Task.class, get("/tasks?filters=" + filters).text()).stream()
        .map(Task::id)
        .toList();
  }

  @Test
  void objects_are_looked_up_by_id_then_name_then_beginning_of_the_id() {
    assertThat(get("/nodes/w").text()).contains("\"Hostname\":\"gamma\"");
    assertThat(get("/nodes/n").status()).isEqualTo(400);
    assertThat(get("/nodes/n").text()).contains("node n is ambiguous (2 matches found)");
    assertThat(get("/nodes/zz").status()).isEqualTo(404);
    assertThat(get("/nodes/zz").text()).contains("node zz not found");
  }

  @Test
  void join_tokens_are_only_in_the_swarm_and_the_root_key_is_nowhere() {
    assertThat(get("/swarm").text()).contains("worker-token");
    for (var path : List.of("/nodes", "/services", "/tasks", "/info", "/swarm", "/skep/status")) {
      assertThat(get(path).text()).doesNotContain("private key");
    }
    assertThat(get("/swarm/unlockkey").text()).isEqualTo("{\"UnlockKey\":\"\"}");
  }

  @Test
  void a_service_is_created_once_per_request_id() {
    var spec = ModelJson.write(SampleSwarm.service("x", "new", 1).spec());
    var request = request("POST", "/services/create", spec).withHeader("Skep-Request-Id", "r1");

    var response = api.handle(request).join();

    assertThat(response.status()).isEqualTo(201);
    assertThat(response.text()).isEqualTo("{\"ID\":\"made-id\",\"Warnings\":[]}");
    assertThat(manager.requestIds).containsExactly("r1");
    assertThat(manager.submitted.getFirst()).isInstanceOf(ControlRequest.CreateService.class);
  }

  @Test
  void a_move_with_the_id_of_another_request_is_refused_at_once() {
    var response = call("POST", "/skep/volumes/data/cancel-move", "");

    assertThat(response.status()).isBetween(400, 499);
    assertThat(response.text()).contains("request id was used before");
    assertThat(manager.submitted).hasSize(1);
  }

  @Test
  void create_and_update_warn_of_a_closed_route() {
    var labels =
        Map.of(
            "traefik.http.routers.r.rule",
            "Host(`a.test`)",
            "traefik.http.routers.r.middlewares",
            "m",
            "traefik.http.middlewares.m.digestauth.users",
            "me:realm:hash",
            "traefik.http.services.s.loadbalancer.server.port",
            "80");
    var spec =
        ModelJson.write(
            SampleSwarm.service("x", "web", 1).spec().withLabels(new TreeMap<>(labels)));

    for (var path : List.of("/services/create", "/services/web/update?version=1")) {
      assertThat(call("POST", path, spec).text())
          .contains("m.digestauth.users may protect", "service web: route a.test is closed");
    }
  }

  @Test
  void the_version_of_an_update_is_not_sent_to_dockers_clients() {
    var spec = ModelJson.write(SampleSwarm.service("x", "web", 1).spec());
    var update = request("POST", "/services/web/update?version=1", spec);
    manager.write(draft -> draft.put(SampleSwarm.service("made-id", "written", 1)));

    assertThat(api.handle(update).join().text()).contains("SkepSpecVersion");
    assertThat(api.handle(update.withHeader(ApiClient.FOR_DOCKER, "1")).join().text())
        .contains("Warnings")
        .doesNotContain("Skep");
  }

  @Test
  void a_secret_is_stored_and_its_data_never_shown() {
    var spec = "{\"Name\":\"token\",\"Labels\":null,\"Data\":\"aHVudGVyMg==\"}";

    assertThat(api.handle(request("POST", "/secrets/create", spec)).join().status()).isEqualTo(201);

    var asked = (ControlRequest.CreateFile) manager.submitted.getFirst();
    assertThat(asked.kind()).isEqualTo(Secret.KIND);
    assertThat(asked.spec().bytes()).isEqualTo("hunter2".getBytes(UTF_8));
    assertThat(asked.toString()).doesNotContain("aHVudGVy");
    manager.write(draft -> draft.put(new Secret("s", Instant.EPOCH, asked.spec())));
    assertThat(get("/secrets").text()).contains("token").doesNotContain("aHVudGVy");
    assertThat(get("/secrets/token").text()).contains("token").doesNotContain("aHVudGVy");

    var changed = request("POST", "/secrets/token/update?version=0", "{\"Labels\":{\"a\":\"b\"}}");
    assertThat(api.handle(changed).join().status()).isEqualTo(200);
    var update = (ControlRequest.UpdateFile) manager.submitted.getLast();
    assertThat(update.spec().bytes()).as("absent data stays").isEqualTo(asked.spec().bytes());
    assertThat(api.handle(request("DELETE", "/secrets/token", "")).join().status()).isEqualTo(204);
  }

  @Test
  void registry_credentials_come_beside_the_spec_and_are_never_shown() {
    var spec = ModelJson.write(SampleSwarm.service("x", "", 1).spec());
    var request = request("POST", "/services/create", spec).withHeader("X-Registry-Auth", "e30=");

    api.handle(request).join();

    var created = ((ControlRequest.CreateService) manager.submitted.getFirst()).spec();
    assertThat(created.taskTemplate().containerSpec().pullOptions()).isPresent();
    assertThat(created.name()).as("chosen").isNotEmpty();
    assertThat(get("/services").text()).doesNotContain("e30=");
  }

  @Test
  void settings_of_the_swarm_are_shown_as_they_hold() {
    for (var path : List.of("/swarm", "/info")) {
      assertThat(get(path).text())
          .contains("\"TaskHistoryRetentionLimit\":5")
          .contains("\"HeartbeatPeriod\":1000000000")
          .contains("\"NodeCertExpiry\":7776000000000000");
    }
  }

  @Test
  void a_body_that_is_no_spec_is_the_askers_fault() {
    assertThat(call("POST", "/services/create", "{").status()).isEqualTo(400);
    assertThat(call("POST", "/services/create", "").status()).isEqualTo(400);
    assertThat(call("POST", "/services/create", "{}").text()).contains("TaskTemplate");
    assertThat(call("POST", "/nodes/n1/update?version=x", "{}").text())
        .contains("invalid node version 'x'");
  }

  @Test
  void every_kind_of_refusal_has_its_status() {
    var statuses = new ArrayList<String>();
    for (var kind : Kind.values()) {
      manager.refusal = Optional.of(new ControlException(kind, "because"));
      statuses.add(kind + " " + call("DELETE", "/services/web", "").status());
    }

    assertThat(statuses)
        .containsExactly(
            "INVALID 400",
            "NOT_FOUND 404",
            "EXISTS 409",
            "PRECONDITION 400",
            "NEEDS_CONSENT 400",
            "OUT_OF_SEQUENCE 409",
            "UNIMPLEMENTED 501",
            "UNAUTHENTICATED 401",
            "FORBIDDEN 403",
            "NO_LEADER 503",
            "NO_QUORUM 503",
            "NO_MANAGER 503",
            "OUTCOME_UNKNOWN 504",
            "NOT_IN_SWARM 503",
            "NOT_A_MANAGER 503");
  }

  @Test
  void a_leader_deposed_under_a_write_says_there_is_none() {
    manager.refusal = Optional.of(new StoreException.NotLeader("deposed"));

    var response = call("DELETE", "/nodes/w1?force=1", "");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.text()).contains("The swarm does not have a leader");
    assertThat(manager.submitted)
        .as("tried again while a leader is elected")
        .hasSizeGreaterThan(1)
        .containsOnly(new ControlRequest.RemoveNode("w1", true));
    assertThat(manager.requestIds).as("under one id").hasSizeGreaterThan(1);
    assertThat(new TreeSet<>(manager.requestIds)).hasSize(1);
  }

  @Test
  void tokens_are_made_here_and_written_only_as_asked() {
    call("POST", "/swarm/update?version=1&rotateWorkerToken=true", "{}");

    var request = (ControlRequest.UpdateCluster) manager.submitted.getFirst();
    assertThat(request.secrets().workerToken()).contains("new-worker-token");
    assertThat(request.secrets().managerToken()).isEmpty();
  }

  @Test
  void only_a_rollback_with_a_named_target_works_while_the_blame_is_unknown() {
    var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
    var web = SampleSwarm.service("s9", "shop_web", 1);
    var spec = web.spec().withLabels(labels);
    manager.write(draft -> {
      draft.put(web.withSpec(spec));
      draft.put(ServiceRevision.of("s9", 1, 1, NOW, spec));
    });
    manager.reportsFail = true;

    var refused = call("POST", "/skep/stacks/shop/rollback?to=1&plain=1", "");

    assertThat(refused.text()).contains("cannot check which releases are bad", "--to");
    assertThat(manager.submitted).isEmpty();
    call("POST", "/skep/stacks/shop/rollback?to=1", "");
    assertThat(manager.submitted).hasSize(1);
  }

  @Test
  void rollback_needs_a_previous_spec() {
    var response = call("POST", "/services/web/update?version=1&rollback=previous", "{}");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains("service web does not have a previous spec");
  }

  @Test
  void the_leader_answers_after_a_barrier_and_marks_the_response() {
    var response = get("/nodes");

    assertThat(response.headers())
        .containsEntry("Skep-Linearizable", "true")
        .containsEntry("Skep-As-Of", NOW.toString())
        .containsEntry("Skep-Source", "alpha")
        .containsEntry("Skep-Revision", "1");
  }

  @Test
  void without_a_confirmed_leader_reads_are_answered_and_marked_as_old() {
    manager.barrierFails = true;
    var deposed = get("/nodes");
    manager.setGroup(SampleSwarm.leaderless());
    var leaderless = get("/nodes");

    assertThat(List.of(deposed, leaderless))
        .allSatisfy(response -> {
          assertThat(response.status()).isEqualTo(200);
          assertThat(response.headers())
              .containsEntry("Skep-Linearizable", "false")
              .containsEntry("Skep-As-Of", FakeManager.AS_OF.toString());
        });
  }

  @Test
  void without_a_leader_writes_are_refused_in_swarms_words() {
    manager.setGroup(SampleSwarm.leaderless());

    var response = call("DELETE", "/services/web", "");

    assertThat(response.status()).isEqualTo(503);
    assertThat(response.text())
        .contains(
            "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that"
                + " too few managers are online. Make sure more than half of the managers are"
                + " online.");
    assertThat(forwarded).isEmpty();
  }

  @Test
  void a_follower_hands_everything_to_the_leader() {
    manager.setGroup(SampleSwarm.ledBy("n2"));

    assertThat(get("/nodes").text()).isEqualTo("from the leader");
    assertThat(call("DELETE", "/services/web", "").text()).isEqualTo("from the leader");

    assertThat(forwarded).hasSize(2);
    assertThat(forwarded.getLast().header("Skep-Request-Id")).isPresent();
    assertThat(forwarded.getLast().header("Skep-Hops")).contains("1");
  }

  @Test
  void a_follower_whose_leader_is_gone_answers_reads_itself() {
    manager.setGroup(SampleSwarm.ledBy("n2"));
    leaderResponse =
        CompletableFuture.failedFuture(new ControlException(Kind.NO_LEADER, "nobody there"));

    assertThat(get("/nodes").headers()).containsEntry("Skep-Linearizable", "false");
    assertThat(call("DELETE", "/services/web", "").text()).contains("None was elected within");
  }

  @Test
  void a_request_handed_on_twice_goes_no_further() {
    manager.setGroup(SampleSwarm.ledBy("n2"));
    var request =
        new ApiRequest(
            "DELETE",
            "/services/web",
            new java.util.TreeMap<>(),
            new java.util.TreeMap<>(java.util.Map.of("Skep-Hops", "2")),
            "",
            new Origin.Forwarded("n2", NodeRole.MANAGER));

    assertThat(api.handle(request).join().text()).contains("does not have a leader");
    assertThat(forwarded).isEmpty();
  }

  @Test
  void a_worker_hands_everything_to_a_manager() {
    node.manager = Optional.empty();

    assertThat(get("/tasks").text()).isEqualTo("from the leader");
    assertThat(call("HEAD", "/_ping", "").headers()).containsEntry("Swarm", "active/worker");
  }

  @Test
  void outside_a_swarm_every_swarm_endpoint_says_so() {
    node.manager = Optional.empty();
    node.localState = NodeInfo.LocalState.INACTIVE;

    assertThat(get("/nodes").status()).isEqualTo(503);
    assertThat(get("/nodes").text())
        .contains("Use \\\"skep swarm init\\\" or \\\"skep swarm join\\\"");
    assertThat(get("/info").text()).contains("\"LocalNodeState\":\"inactive\"");
    assertThat(call("POST", "/swarm/init?dryRun=1", "{}").text()).contains("\"Name\":\"Init\"");
    assertThat(call("POST", "/swarm/leave?dryRun=1", "").text()).contains("\"Name\":\"Leave\"");
    for (var path : List.of("/swarm/unlock", "/skep/recover", "/skep/restore")) {
      var refused = call("POST", path + "?dryRun=1", "{\"UnlockKey\":\"k\"}");
      assertThat(refused.status()).isEqualTo(400);
      assertThat(refused.text()).contains("has no dry run; nothing was done");
    }
    assertThat(node.asked).isEmpty();
    assertThat(call("POST", "/swarm/init", "{}").text()).isEqualTo("\"n1\"");
    assertThat(call("POST", "/swarm/unlock", "{\"UnlockKey\":\"k\"}").status()).isEqualTo(200);
    assertThat(call("POST", "/swarm/join", "{}").text()).contains("at least 1 RemoteAddr");
    assertThat(call("POST", "/swarm/leave?force=1", "").status()).isEqualTo(200);
    assertThat(node.asked).hasSize(3).contains("k", true);
  }

  @Test
  void another_node_may_not_ask_what_only_an_operator_may() {
    var request =
        new ApiRequest(
            "POST",
            "/swarm/leave",
            new java.util.TreeMap<>(),
            new java.util.TreeMap<>(),
            "",
            new Origin.Forwarded("w1", NodeRole.WORKER));

    assertThat(api.handle(request).join().status()).isEqualTo(403);
    assertThat(node.asked).isEmpty();
  }

  @Test
  void changes_no_longer_kept_are_gone() {
    manager.installSnapshot();

    var response = get("/skep/events?since=0");

    assertThat(response.status()).isEqualTo(410);
    assertThat(response.text()).contains("no longer kept").contains("hint");
    assertThat(get("/skep/events?since=one").status()).isEqualTo(400);
  }
}
