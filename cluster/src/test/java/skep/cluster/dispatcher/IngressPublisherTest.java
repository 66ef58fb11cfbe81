package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.manager.FakeStore;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.session.AgentMessage.Assignments;
import skep.cluster.session.AgentMessage.Heartbeat;
import skep.cluster.session.AgentMessage.Hello;
import skep.cluster.session.AgentMessage.IngressRoutes;
import skep.cluster.session.AgentMessage.IngressServed;
import skep.cluster.session.AgentMessage.IngressTraffic;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.ingress.table.ErrorSpell.SpellReport;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.RouteOutcomes;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.Feature;
import skep.model.Maintenance;
import skep.model.Maintenance.MaintenanceScope;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.Middleware;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.protocol.model.Epoch;
import skep.spec.ClientAddress;

/// How nodes get the ingress table, and how a task that is to stop waits until none of them sends
/// it anything.
class IngressPublisherTest {
  private static final PortConfig PORT = PortConfig.of("tcp", 80, 8080, "ingress");
  private static final EndpointSpec ENDPOINT = new EndpointSpec("vip", List.of(PORT));

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);
  private final LeaderLoop leader = new LeaderLoop(loop, store, () -> "id");
  private final Dispatcher dispatcher = new Dispatcher(loop, store, leader, Epoch.FIRST);

  /// Nodes n1 and n2; the service web of two tasks, t1 on n1 and t2 on n2, both running.
  @BeforeEach
  void swarm() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));
    draft.put(StoredObjects.node("n2", NodeRole.WORKER));
    draft.put(web(2));
    draft.put(task("t1", "n1", 1));
    draft.put(task("t2", "n2", 2));
    store.write(draft.batch());
    store.lead(true);
    settle();
  }

  private static Service web(long replicas) {
    var spec = StoredObjects.spec("web", replicas).withEndpointSpec(ENDPOINT);
    return StoredObjects.service("s1", "web")
        .withSpec(spec)
        .withEndpoint(Optional.of(new Endpoint(ENDPOINT, List.of(PORT))));
  }

  private static Task task(String id, String node, int slot) {
    var ports = List.of(PortConfig.of("tcp", 80, 32_000 + slot, "ingress"));
    var status =
        TaskStatus.of(StoredObjects.T, TaskState.RUNNING, "")
            .withPortStatus(
                Optional.of(
                    new PortStatus(
                        List.of(), Optional.of(new IngressAddress("172.17.0." + slot, ports)))));
    var plain =
        StoredObjects.task(
            id, "s1", Optional.of(node), TaskState.RUNNING, TaskState.RUNNING, ENDPOINT);
    return TaskBuilder.builder()
        .id(id)
        .version(plain.version())
        .createdAt(plain.createdAt())
        .updatedAt(plain.updatedAt())
        .serviceId("s1")
        .serviceName("web")
        .slot(slot)
        .nodeId(Optional.of(node))
        .spec(web(2).spec().taskTemplate())
        .endpoint(ENDPOINT)
        .specVersion(plain.specVersion())
        .status(status)
        .build();
  }

  @Test
  void nodes_hear_from_where_the_others_come() {
    var link = new FakeLink("n1", loop, dispatcher);
    link.say(new Hello(described("192.0.2.1/24", "10.0.0.1/8")));
    settle();
    assertThat(link.addresses().getLast()).contains("192.0.2.1", "10.0.0.1");

    var labelled = node("n2");
    var labels = new TreeMap<>(Map.of("skep.address", "203.0.113.9, fd00::9"));
    put(
        labelled
            .withDescription(described("192.0.2.2/24"))
            .withNumber(2)
            .withSpec(labelled.spec().withLabels(labels)));

    assertThat(link.addresses().getLast())
        .contains("192.0.2.1", "10.0.0.1", "192.0.2.2", "203.0.113.9", "fd00::9")
        .doesNotContain("", "198.18.0.2");

    var cluster = StoredObjects.cluster();
    put(cluster.withSpec(cluster.spec().withEncryptPorts(Optional.of(false))));
    assertThat(link.addresses().getLast()).contains("198.18.0.2");
  }

  @Test
  void a_new_leader_knows_from_the_first_report_since_when_a_route_fails() {
    var match = new Match("a.test", "/");
    var counters =
        new RouteCounters(match, 0, List.of(), 0, 0, 0, List.of(), Optional.empty())
            .withSpell(Optional.of(new SpellReport(90_000, 0, 60, 15)));
    joined("n1").say(new IngressTraffic(List.of(), List.of(), List.of(counters)));
    settle();
    var facts = dispatcher.ingress();
    settle();

    var outcomes = facts.join().outcomes().getOrDefault(match, RouteOutcomes.NONE);
    assertThat(outcomes.shownFailure(Instant.MIN, loop.now(), 5)).isPresent();
    assertThat(outcomes.spell().orElseThrow().since()).isBefore(loop.now().minusSeconds(89));
  }

  @Test
  void a_route_whose_responses_have_only_begun_has_visitors() {
    var match = new Match("a.test", "/");
    var link = joined("n1");
    for (long begun : List.of(0L, 3L)) {
      var counters =
          new RouteCounters(match, begun, List.of(), 0, 0, 0, List.of(begun), Optional.empty());
      link.say(new IngressTraffic(List.of(), List.of(), List.of(counters)));
      settle();
      world.runFor(Duration.ofSeconds(1));
    }
    var facts = dispatcher.ingress();
    settle();

    assertThat(facts.join().outcomes().getOrDefault(match, RouteOutcomes.NONE).reports())
        .extracting(RouteOutcomes.Outcome::requests)
        .containsExactly(0L);
  }

  @Test
  void a_new_leader_does_not_take_all_earlier_traffic_for_a_rate() {
    var port = new PortCounters(new PublishedPort(80, "tcp"), 9000, 0, 0, 0, 0, List.of());
    var responses = List.of(0L, 9000L, 0L, 0L, 0L);
    var route =
        new RouteCounters(
            new Match("a.test", "/"), 0, responses, 0, 0, 0, List.of(), Optional.empty());
    joined("n1").say(new IngressTraffic(List.of(port), List.of(), List.of(route)));
    settle();
    var facts = dispatcher.ingress();
    settle();

    var node = List.copyOf(facts.join().nodes().values()).getFirst();
    assertThat(node.rates().values()).containsExactly(0.0);
    assertThat(node.recent().routes()).extracting(RouteCounters::requests).containsExactly(0L);
  }

  @Test
  void a_joining_node_is_added_to_the_known_addresses() {
    put(node("n2").withDescription(described("192.0.2.2/24")));
    var link = new FakeLink("n1", loop, dispatcher);
    link.say(new Hello(described("192.0.2.1/24")));
    settle();

    put(
        node("n2")
            .withDescription(described())
            .withStatus(new Node.NodeStatus(Node.NodeState.UNKNOWN, "", "192.0.2.3")));

    assertThat(link.addresses().getLast()).contains("192.0.2.1", "192.0.2.3");
  }

  @Test
  void the_subnet_of_a_bridge_is_no_address_of_a_node() {
    put(node("n2").withDescription(described("192.0.2.2/31", "192.0.2.8/32", "2001:db8::/64")));
    var link = new FakeLink("n1", loop, dispatcher);
    link.say(new Hello(described("192.0.2.1/24", "172.17.0.0/16")));
    settle();

    assertThat(link.addresses().getLast())
        .contains("192.0.2.1", "192.0.2.2", "192.0.2.8", "2001:db8::")
        .doesNotContain("172.17.0.0");
  }

  @Test
  void a_route_is_closed_until_its_middleware_exists() {
    var current = new FakeLink("n1", loop, dispatcher);
    current.say(new Hello(described()));
    var labels =
        Map.of(
            "traefik.http.routers.r.rule", "Host(`a.test`)",
            "traefik.http.routers.r.middlewares", "lan@file",
            "traefik.http.services.r.loadbalancer.server.port", "80");
    put(web(2).withSpec(web(2).spec().withLabels(new TreeMap<>(labels))));
    assertThat(lastHttp(current).routes().getFirst().spec().closed()).contains("lan@file");

    put(
        new Middleware(
            "lan",
            Version.NONE,
            StoredObjects.T,
            new TreeMap<>(Map.of("ipallowlist.sourcerange", "10.0.0.0/8"))));

    var guarded = lastHttp(current).routes().getFirst().spec();
    assertThat(guarded.closed()).isEmpty();
    assertThat(guarded.guards().allowLists()).hasSize(1);
  }

  @Test
  void a_page_is_sent_once_and_again_when_it_changes() {
    var current = new FakeLink("n1", loop, dispatcher);
    current.say(new Hello(described()));
    var stack = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
    var labels = new TreeMap<>(stack);
    labels.putAll(Map.of("skep.route.a.test", "80/http", "skep.page.503", "page"));
    var file = new FileSpec("page", stack, "b25l", Optional.empty(), Optional.empty());
    var config = new Config("c1", StoredObjects.T, file);
    put(config);
    put(web(2).withSpec(web(2).spec().withLabels(labels)));
    assertThat(lastHttp(current).pages()).isEqualTo(Map.of("c1", "b25l"));

    var spec = new MaintenanceSpec("soon", List.of(), Duration.ofMinutes(1));
    var now = StoredObjects.T;
    put(new Maintenance("shop", Version.NONE, now, now, MaintenanceScope.PROJECT, spec));
    var change = lastHttp(current);
    assertThat(change.routes().getFirst().maintenance()).contains(spec);
    assertThat(change.pages()).isEmpty();

    put(config.withSpec(file.withData("dHdv"), "v2", now));
    assertThat(lastHttp(current).pages()).isEqualTo(Map.of("v2", "dHdv"));
    var again = new FakeLink("n1", loop, dispatcher);
    again.say(new Hello(described()));
    settle();
    assertThat(lastHttp(again).pages()).isEqualTo(Map.of("v2", "dHdv"));
  }

  @Test
  void nodes_hear_of_trusted_proxies_with_every_change() {
    var link = joined("n1");
    var cluster = StoredObjects.cluster();
    var config =
        new IngressConfig(Optional.empty(), Optional.empty(), List.of("10.0.0.0/8"), List.of());

    put(cluster.withSpec(cluster.spec().withIngress(Optional.of(config))));
    assertThat(lastHttp(link).ports().proxies()).isEqualTo(config.proxies());
    stop("t1");
    assertThat(lastHttp(link).ports().proxies()).isEqualTo(config.proxies());
  }

  private static HttpChange lastHttp(FakeLink link) {
    return link.tables().getLast().http();
  }

  private static NodeDescription described(String... addresses) {
    return NodeDescription.ofLevel(Feature.LEVEL).withAddresses(List.of(addresses));
  }

  private Node node(String id) {
    return store.state().node(id).orElseThrow();
  }

  private void settle() {
    world.runFor(Duration.ofMillis(50));
  }

  private void put(ClusterObject object) {
    var draft = new Draft(store.state());
    draft.put(object);
    store.write(draft.batch());
    settle();
  }

  private void stop(String id) {
    put(store.state().task(id).orElseThrow().withDesiredState(TaskState.SHUTDOWN));
  }

  /// Connects a node, which confirms every overlay table.
  private FakeLink joined(String nodeId) {
    var link = new FakeLink(nodeId, loop, dispatcher);
    link.say(new Hello(described()));
    link.say(new OverlayServed(Long.MAX_VALUE, new TreeMap<>()));
    settle();
    return link;
  }

  private FakeLink serving(String nodeId) {
    var link = joined(nodeId);
    serves(link);
    link.received();
    return link;
  }

  /// Says that it serves the last table it received.
  ///
  /// @param awaited tasks that still answer its HTTP requests
  /// @return the version of the table
  private long serves(FakeLink link, String... awaited) {
    long version = link.tables().getLast().version();
    link.say(new IngressServed(version, List.of(), List.of(awaited)));
    settle();
    return version;
  }

  private void runWithHeartbeats(int seconds, FakeLink... links) {
    for (int i = 0; i < seconds; i++) {
      world.runFor(Duration.ofSeconds(1));
      for (var link : links) {
        link.say(new Heartbeat(true));
      }
    }
  }

  private static List<Assignments> assignments(FakeLink link) {
    return link.received().stream()
        .filter(Assignments.class::isInstance)
        .map(Assignments.class::cast)
        .toList();
  }

  private static boolean isAssigned(FakeLink link, String task, TaskState desired) {
    return assignments(link).stream()
        .flatMap(message -> message.tasks().stream())
        .anyMatch(sent -> sent.id().equals(task) && sent.desiredState() == desired);
  }

  private static List<String> tasks(PortRoute route) {
    return route.backends().stream().map(Backend::taskId).toList();
  }

  @Test
  void a_node_is_sent_the_whole_table_then_changes() {
    var link = joined("n1");

    var sent = link.tables();
    assertThat(sent.getFirst().base()).as("the whole").isZero();
    assertThat(sent.getLast().base()).as("n1's address").isEqualTo(sent.getFirst().version());
    var route = sent.getLast().routes().getFirst();
    assertThat(route.published()).isEqualTo(PublishedPort.tcp(8080));
    assertThat(route.backends())
        .containsExactly(
            new Backend("t1", "n1", "10.0.0.7", 32_001, "172.17.0.1", 80, ClientAddress.GATEWAY),
            new Backend("t2", "n2", "10.0.0.1", 32_002, "172.17.0.2", 80, ClientAddress.GATEWAY));

    stop("t2");

    var change = link.tables();
    assertThat(change).hasSize(1);
    assertThat(change.getFirst().base()).isEqualTo(sent.getLast().version());
    assertThat(tasks(change.getFirst().routes().getFirst())).containsExactly("t1");
  }

  @Test
  void what_does_not_concern_the_ingress_is_not_sent() {
    var link = serving("n1");

    put(StoredObjects.service("s2", "quiet"));

    assertThat(link.tables()).isEmpty();
  }

  @Test
  void a_task_that_answers_http_requests_is_not_stopped_until_it_has() {
    var one = serving("n1");
    var other = serving("n2");

    stop("t1");
    serves(one);
    long version = serves(other, "t1");
    runWithHeartbeats(20, one, other);
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isFalse();

    other.say(new IngressServed(version, List.of(), List.of()));
    settle();
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  /// The service gets a route and a new image. Its update is paused, so the test sets the pace.
  private void deployNewVersion() {
    var labels = new TreeMap<>(Map.of("skep.route.a.test", "80/http"));
    var template = web(2).spec().taskTemplate().withImage("web:2");
    put(
        web(2)
            .withSpec(web(2).spec().withLabels(labels).withTaskTemplate(template))
            .withSpecVersion(new Version(90))
            .withUpdateStatus(
                Optional.of(UpdateStatus.updating(StoredObjects.T, 2).paused("by the test"))));
  }

  /// The task `newN` of the new version runs in slot N, so the orchestrator stops `tN`.
  private void replace(int slot) {
    var service = store.state().service("s1").orElseThrow();
    put(
        task("new" + slot, "n" + slot, slot)
            .withCreatedAt(StoredObjects.T.plusSeconds(1))
            .withSpec(service.taskSpec())
            .withSpecVersion(service.specVersion()));
  }

  /// Confirms the last table, and returns the tasks that it offers for missing files.
  private List<String> servesVersions(FakeLink link, String... awaited) {
    var table = link.tables().getLast();
    link.say(new IngressServed(table.version(), List.of(), List.of(awaited)));
    settle();
    return table.http().routes().getFirst().versions().stream()
        .flatMap(version -> version.backends().stream())
        .map(Backend::taskId)
        .toList();
  }

  /// Replaces t2 and then t1, so that t1 is the last task of its version.
  private void replaceBoth(FakeLink one, FakeLink other) {
    deployNewVersion();
    replace(2);
    assertThat(servesVersions(one)).containsExactly("t1", "new2");
    serves(other);
    runWithHeartbeats(1, one, other);
    assertThat(isAssigned(other, "t2", TaskState.SHUTDOWN)).isTrue();
    replace(1);
  }

  @Test
  void the_last_task_of_a_version_lingers_and_then_drains_its_requests_for_files() {
    var one = serving("n1");
    var other = serving("n2");
    replaceBoth(one, other);
    assertThat(servesVersions(one)).containsExactly("t1", "new1", "new2");
    runWithHeartbeats(2, one, other);
    serves(other);

    runWithHeartbeats(5, one, other);
    assertThat(one.tables()).isEmpty();
    runWithHeartbeats(1, one, other);
    assertThat(servesVersions(one)).isEmpty();
    long version = serves(other, "t1");
    runWithHeartbeats(10, one, other);
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isFalse();

    other.say(new IngressServed(version, List.of(), List.of()));
    settle();
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_task_lingers_from_the_end_of_its_last_page() {
    var one = serving("n1");
    var other = serving("n2");
    replaceBoth(one, other);
    serves(one);
    long version = serves(other, "t1");
    runWithHeartbeats(10, one, other);

    other.say(new IngressServed(version, List.of(), List.of()));
    runWithHeartbeats(5, one, other);
    assertThat(one.tables()).isEmpty();
    runWithHeartbeats(1, one, other);
    assertThat(servesVersions(one)).isEmpty();
  }

  @Test
  void an_endless_response_keeps_a_lingering_task_no_longer_than_others() {
    var one = serving("n1");
    var other = serving("n2");
    replaceBoth(one, other);
    serves(one, "t1");
    serves(other);

    runWithHeartbeats(31, one, other);

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
    assertThat(servesVersions(one)).isEmpty();
  }

  @Test
  void a_task_stops_lingering_when_its_successor_has_to_stop() {
    var one = serving("n1");
    var other = serving("n2");
    replaceBoth(one, other);

    stop("new1");
    assertThat(servesVersions(one)).isEmpty();
    serves(other);
    runWithHeartbeats(1, one, other);

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_task_that_was_told_to_stop_does_not_return_with_the_last_task_of_its_version() {
    var one = serving("n1");
    var other = serving("n2");
    deployNewVersion();
    replace(1);
    serves(one);
    serves(other);
    runWithHeartbeats(1, one, other);
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();

    replace(2);

    assertThat(servesVersions(one)).containsExactly("t2", "new1", "new2");
  }

  @Test
  void an_answer_that_never_ends_delays_a_stop_for_a_while_only() {
    var one = serving("n1");
    var other = serving("n2");

    stop("t1");
    serves(one, "t1");
    serves(other);
    runWithHeartbeats(31, one, other);

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_task_is_told_to_stop_when_every_node_has_let_go_of_it_and_the_grace_is_over() {
    var one = serving("n1");
    var other = serving("n2");

    stop("t1");
    serves(one);
    world.runFor(Duration.ofSeconds(1));
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isFalse();

    serves(other);
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).as("within the grace").isFalse();
    world.runFor(Duration.ofMillis(500));
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_node_that_says_nothing_holds_a_task_up_no_longer_than_the_deadline() {
    var one = serving("n1");
    serving("n2");
    stop("t1");
    serves(one);
    for (int i = 0; i < 9; i++) {
      one.say(new Heartbeat(true));
      world.runFor(Duration.ofMillis(500));
    }
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isFalse();

    world.runFor(Duration.ofMillis(1_200));

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_node_whose_session_broke_is_not_waited_for() {
    var one = serving("n1");
    var other = serving("n2");
    stop("t1");
    serves(one);

    other.breakOff();
    world.runFor(Duration.ofMillis(700));

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_node_that_is_back_within_the_grace_is_waited_for_again() {
    var one = serving("n1");
    var other = serving("n2");
    stop("t1");
    serves(one);
    other.breakOff();
    settle();

    var again = joined("n2");
    world.runFor(Duration.ofSeconds(1));
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).as("n2 has not let go").isFalse();

    serves(again);
    world.runFor(Duration.ofMillis(500));
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_task_whose_node_was_away_waits_until_that_node_has_let_go_of_it() {
    var one = serving("n1");
    var other = serving("n2");
    stop("t1");
    serves(other);
    one.breakOff();
    world.runFor(Duration.ofSeconds(1));

    var again = joined("n1");
    assertThat(isAssigned(again, "t1", TaskState.RUNNING)).as("not to stop yet").isTrue();
    serves(again);
    assertThat(isAssigned(again, "t1", TaskState.SHUTDOWN)).as("within the grace").isFalse();
    world.runFor(Duration.ofMillis(500));
    assertThat(isAssigned(again, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_new_leader_waits_for_nodes_that_have_not_found_it_yet() {
    store.lead(false);
    settle();
    stop("t1");
    store.lead(true);
    settle();
    var one = joined("n1");
    serves(one);

    assertThat(isAssigned(one, "t1", TaskState.RUNNING)).as("not to stop yet").isTrue();
    world.runFor(Duration.ofSeconds(1));
    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isFalse();

    serving("n2");
    world.runFor(Duration.ofMillis(700));

    assertThat(isAssigned(one, "t1", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_task_that_no_ingress_reaches_stops_at_once() {
    put(StoredObjects.task("t0", "n1"));
    var one = serving("n1");

    stop("t0");

    assertThat(isAssigned(one, "t0", TaskState.SHUTDOWN)).isTrue();
  }

  @Test
  void a_port_that_is_published_no_more_leaves_the_table() {
    var link = serving("n1");
    var draft = new Draft(store.state());
    draft.remove(Service.KIND, "s1");
    store.write(draft.batch());
    settle();

    assertThat(link.tables())
        .extracting(IngressRoutes::removed)
        .containsExactly(List.of(PublishedPort.tcp(8080)));
  }
}
