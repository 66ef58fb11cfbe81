package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.cluster.manager.FakeStore;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.Assignments;
import skep.cluster.session.AgentMessage.Heartbeat;
import skep.cluster.session.AgentMessage.HeartbeatTaken;
import skep.cluster.session.AgentMessage.Hello;
import skep.cluster.session.AgentMessage.NodeRemoved;
import skep.cluster.session.AgentMessage.NotLeader;
import skep.cluster.session.AgentMessage.Welcome;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.core.images.RegistryLogins;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.ContainerSpec.PullOptions;
import skep.model.Feature;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeAbility;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.RegistryLogin;
import skep.model.Service;
import skep.model.SocketAccess;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.FileVersion;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.protocol.model.Epoch;

class DispatcherTest {
  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);
  private int idsMade;
  private final LeaderLoop leader =
      new LeaderLoop(loop, store, () -> "id%04d".formatted(++idsMade));
  private final Dispatcher dispatcher = new Dispatcher(loop, store, leader, Epoch.FIRST);

  /// Managers m1 and m2, and the worker n1 that has not connected yet.
  DispatcherTest() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    for (var id : List.of("m1", "m2")) {
      var status = ManagerStatus.of(id + ":2377", id, id + ":7900");
      draft.put(StoredObjects.node(id, NodeRole.MANAGER).withManagerStatus(Optional.of(status)));
    }
    draft.put(
        StoredObjects.node("n1", NodeRole.WORKER)
            .withStatus(new NodeStatus(NodeState.UNKNOWN, "", "")));
    store.write(draft.batch());
  }

  private void settle() {
    world.runFor(Duration.ofMillis(100));
  }

  /// Takes over from another leader.
  private void lead() {
    store.lead(false);
    store.lead(true);
    settle();
  }

  private FakeLink link(String nodeId) {
    return new FakeLink(nodeId, loop, dispatcher);
  }

  private Hello hello(String nodeId) {
    return new Hello(
        StoredObjects.node(nodeId, NodeRole.WORKER).description().withLevel(Feature.LEVEL));
  }

  private FakeLink welcomed(String nodeId) {
    var link = link(nodeId);
    link.say(hello(nodeId));
    settle();
    link.received();
    return link;
  }

  private NodeStatus status(String nodeId) {
    return store.state().node(nodeId).orElseThrow().status();
  }

  private void put(ClusterObject object) {
    var draft = new Draft(store.state());
    draft.put(object);
    store.write(draft.batch());
  }

  @Test
  void a_link_outlasts_the_silence_after_which_its_node_is_down() {
    lead();
    var link = welcomed("n1");
    assertThat(link.allowedSilence).isGreaterThan(Duration.ofSeconds(30));

    var cluster = store.state().cluster().orElseThrow();
    var slow = new ClusterSpec.DispatcherConfig(Optional.of(Duration.ofSeconds(10)));
    put(cluster.withSpec(cluster.spec().withDispatcher(slow)));
    settle();

    assertThat(link.allowedSilence).isGreaterThan(Duration.ofMinutes(5));
  }

  @Test
  void a_call_waits_for_a_ready_node_to_find_the_new_leader_unless_its_caller_gave_up() {
    lead();
    var awaited = new AgentMessage.Call("1", "GET", "/a", new TreeMap<>(), "");
    var givenUp = new AgentMessage.Call("2", "GET", "/b", new TreeMap<>(), "");
    var sent = dispatcher.call("m2", awaited);
    var late = dispatcher.call("m2", givenUp);
    var notReady = dispatcher.call("n1", awaited);
    settle();
    assertThat(notReady).isCompletedWithValue(false);
    assertThat(sent).isNotDone();

    late.complete(false);
    var link = welcomed("m2");
    world.runFor(Duration.ofMillis(300));

    assertThat(sent).isCompletedWithValue(true);
    assertThat(link.received()).contains(awaited).doesNotContain(givenUp);
  }

  /// A heartbeat a second.
  private void beat(FakeLink link, boolean isEngineUp, int seconds) {
    for (int i = 0; i < seconds; i++) {
      link.say(new Heartbeat(isEngineUp));
      world.runFor(Duration.ofSeconds(1));
    }
  }

  @Test
  void a_message_that_meets_a_bug_costs_only_its_own_session() {
    lead();
    loop.expectBugs();
    var good = welcomed("m2");
    var bad = welcomed("n1");

    bad.isPoisoned = true;
    bad.say(new Heartbeat(true));
    good.say(new Heartbeat(true));
    settle();

    assertThat(bad.isClosed()).isTrue();
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
    assertThat(good.received()).containsExactly(new HeartbeatTaken());
    assertThat(welcomed("n1").isClosed()).isFalse();
    assertThat(status("n1").state()).isEqualTo(NodeState.READY);
  }

  @Test
  void a_manager_that_does_not_lead_sends_agents_on_to_the_leader() {
    var link = link("n1");
    settle();

    assertThat(link.received())
        .containsExactly(new NotLeader(Optional.of("m2:2377"), List.of("m1:2377", "m2:2377")));
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_leader_that_has_not_caught_up_tells_nobody_anything() {
    store.lead(true);
    var link = link("n1");
    link.say(hello("n1"));
    var unknown = link("unknown");
    unknown.say(hello("unknown"));
    world.runFor(Duration.ofMillis(1));

    assertThat(link.received()).hasOnlyElementsOfType(NotLeader.class).hasSize(1);
    assertThat(unknown.received()).hasOnlyElementsOfType(NotLeader.class).hasSize(1);
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_node_that_is_not_in_the_swarm_is_told_that_it_was_removed() {
    lead();

    var link = link("unknown");
    link.say(hello("unknown"));
    settle();

    assertThat(link.received()).containsExactly(new NodeRemoved());
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_node_is_welcomed_then_given_all_its_tasks_and_is_ready() {
    put(StoredObjects.service("s1", "web"));
    put(StoredObjects.task("t1", "n1"));
    put(StoredObjects.task("t2", "m2"));
    lead();
    var link = link("n1");
    link.say(hello("n1"));
    settle();

    var received = link.received();
    assertThat(received.getFirst())
        .isEqualTo(
            new Welcome(Duration.ofSeconds(1), List.of("m1:2377", "m2:2377"), Feature.LEVEL, ""));
    assertThat(received)
        .filteredOn(Assignments.class::isInstance)
        .first()
        .isInstanceOfSatisfying(
            Assignments.class,
            all -> {
              assertThat(all.whole()).isTrue();
              assertThat(all.number()).isEqualTo(1);
              assertThat(all.tasks()).extracting(Task::id).containsExactly("t1");
            });
    assertThat(status("n1")).isEqualTo(new NodeStatus(NodeState.READY, "", "10.0.0.7"));
  }

  @Test
  void nodes_are_told_where_to_answer_metrics() {
    lead();
    var link = link("n1");
    link.say(hello("n1"));
    settle();
    link.received();
    var cluster = store.state().cluster().orElseThrow();
    for (var address : List.of("0.0.0.0:9323", "")) {
      put(cluster.withSpec(cluster.spec().withMetricsAddress(Optional.of(address))));
      settle();
      assertThat(link.received())
          .containsExactly(
              new Welcome(
                  Duration.ofSeconds(1), List.of("m1:2377", "m2:2377"), Feature.LEVEL, address));
    }
  }

  @Test
  void a_node_learns_when_up_marks_a_service_or_changes_its_settings() {
    put(StoredObjects.service("s1", "web"));
    lead();
    var link = welcomed("n1");
    for (var manager : List.of("m1", "m2")) {
      var node = store.state().node(manager).orElseThrow();
      put(node.withSpec(node.spec().withAvailability(Availability.DRAIN)));
    }
    settle();
    assertThat(assignments(link)).isNotEmpty();

    var labels = new TreeMap<String, String>();
    for (var label : List.of("team", ComposeLabels.MARK, ComposeLabels.MARK + ".other")) {
      labels.put(label, "true");
      var service = store.state().service("s1").orElseThrow();
      put(service.withSpec(service.spec().withLabels(labels)));
      settle();

      var sent = assignments(link).stream().flatMap(each -> each.tasks().stream()).toList();
      var withOrders = new TreeMap<>(labels);
      withOrders.putAll(Map.of("skep.health-order", "REPORT", "skep.restart-order", ""));
      assertThat(sent.stream().map(Task::serviceLabels).distinct())
          .isEqualTo(label.equals("team") ? List.of() : List.of(withOrders));
    }
  }

  @Test
  void a_task_that_mounts_the_socket_has_the_swarms_setting_unless_its_service_has_a_label() {
    var cluster = StoredObjects.cluster();
    put(cluster.withSpec(cluster.spec().withSocketAccess(Optional.of(SocketAccess.FULL))));
    var mount = Mount.ofFile("/var/run/docker.sock", "/var/run/docker.sock");
    var reader = StoredObjects.spec("reader", 1);
    var template = reader.taskTemplate();
    var asking =
        reader.withTaskTemplate(
            template.withContainerSpec(template.containerSpec().withMounts(List.of(mount))));
    var labelled = new TreeMap<>(Map.of(SocketAccess.LABEL, "read"));
    put(Service.created("s1", StoredObjects.T, asking, Version.NONE));
    put(
        Service.created(
            "s2", StoredObjects.T, asking.withName("labelled").withLabels(labelled), Version.NONE));
    put(StoredObjects.service("s3", "web"));
    lead();
    var link = link("n1");
    link.say(hello("n1"));
    settle();
    for (var manager : List.of("m1", "m2")) {
      var node = store.state().node(manager).orElseThrow();
      put(node.withSpec(node.spec().withAvailability(Availability.DRAIN)));
    }
    settle();

    var given = new TreeMap<String, String>();
    for (var assigned : assignments(link)) {
      assigned
          .tasks()
          .forEach(task -> given.put(task.serviceName(), task.serviceLabels().toString()));
    }
    assertThat(given)
        .containsEntry("reader", "{skep.restart-order=, skep.socket-access=full}")
        .containsEntry("labelled", "{skep.restart-order=, skep.socket-access=read}")
        .containsEntry("web", "{skep.restart-order=}");
  }

  @Test
  void only_news_is_sent_and_numbers_rise_by_one() {
    lead();
    var link = welcomed("n1");
    for (var manager : List.of("m1", "m2")) {
      var node = store.state().node(manager).orElseThrow();
      put(node.withSpec(node.spec().withAvailability(Availability.DRAIN)));
    }
    put(StoredObjects.service("s1", "web"));
    settle();
    var first = assignments(link);
    assertThat(first).extracting(Assignments::number).containsExactly(2L);
    var made = first.getFirst().tasks().getFirst();
    assertThat(first.getFirst().whole()).isFalse();

    link.say(report(made, TaskState.RUNNING));
    settle();
    assertThat(assignments(link)).as("its own report is no news").isEmpty();

    var _ = leader.submit("r1", new ControlRequest.Remove(Service.KIND, "web"));
    settle();
    var second = assignments(link);
    assertThat(second).extracting(Assignments::number).containsExactly(3L);
    assertThat(second.getFirst().tasks())
        .extracting(Task::desiredState)
        .containsExactly(TaskState.REMOVE);

    link.say(report(made, TaskState.SHUTDOWN));
    settle();
    var third = assignments(link);
    assertThat(third).extracting(Assignments::number).containsExactly(4L);
    assertThat(third.getFirst().tasks()).isEmpty();
    assertThat(third.getFirst().removed()).containsExactly(made.id());
  }

  @Test
  void a_task_bound_to_its_node_but_not_scheduled_is_not_sent_until_it_is() {
    lead();
    put(StoredObjects.service("s1", "web"));
    var bound = StoredObjects.task("t1", "n1");
    put(bound.withStatus(TaskStatus.of(StoredObjects.T, TaskState.PENDING, "waits for room")));
    var link = link("n1");
    link.say(hello("n1"));
    world.runFor(Duration.ofMillis(1));
    var whole = assignments(link);

    put(bound.withStatus(TaskStatus.of(StoredObjects.T, TaskState.ASSIGNED, "fits now")));
    world.runFor(Duration.ofMillis(1));
    var then = assignments(link);

    assertThat(whole.getFirst().tasks()).isEmpty();
    assertThat(then.getFirst().tasks()).extracting(Task::id).contains("t1");
  }

  private static List<Assignments> assignments(FakeLink link) {
    return link.received().stream()
        .filter(Assignments.class::isInstance)
        .map(Assignments.class::cast)
        .toList();
  }

  private AgentMessage report(Task task, TaskState state) {
    return new AgentMessage.Report(
        1, List.of(new AgentMessage.Observed(task.id(), TaskStatus.of(loop.now(), state, ""))));
  }

  @Test
  void heartbeats_and_reports_are_answered() {
    lead();
    var link = welcomed("n1");

    link.say(new Heartbeat(true));
    link.say(new AgentMessage.Report(9, List.of()));
    settle();

    assertThat(link.received())
        .containsExactly(new HeartbeatTaken(), new AgentMessage.ReportTaken(9));
  }

  @Test
  void a_node_that_is_silent_for_five_heartbeats_is_down_and_its_link_is_closed() {
    lead();
    var link = welcomed("n1");
    beat(link, true, 2);

    world.runFor(Duration.ofMillis(3_500));
    assertThat(status("n1").state()).isEqualTo(NodeState.READY);
    world.runFor(Duration.ofSeconds(1));

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
    assertThat(status("n1").message()).isEqualTo("heartbeat failure");
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_node_whose_daemon_ended_has_time_to_start_another() {
    lead();
    var link = welcomed("n1");

    link.breakOff();
    settle();
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);

    world.runFor(Duration.ofMillis(14_500));
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
    world.runFor(Duration.ofSeconds(1));
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_leader_that_stops_does_not_blame_the_nodes_for_their_sessions() {
    lead();
    var link = welcomed("n1");

    dispatcher.stopping();
    link.breakOff();
    settle();

    assertThat(status("n1").state()).isEqualTo(NodeState.READY);
  }

  private void await(String nodeId, int seconds) {
    var _ = leader.submit("r1", new ControlRequest.AwaitNode(nodeId, Duration.ofSeconds(seconds)));
    settle();
  }

  @Test
  void a_node_whose_restart_was_announced_is_not_down_before_its_time_is_over() {
    lead();
    var link = welcomed("n1");
    await("n1", 20);

    link.breakOff();
    world.runFor(Duration.ofSeconds(19));
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
    world.runFor(Duration.ofSeconds(2));

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
    assertThat(status("n1").awaitedUntil()).isEmpty();
  }

  @Test
  void a_node_that_is_back_from_its_restart_is_as_any_other() {
    lead();
    welcomed("n1").breakOff();
    settle();
    await("n1", 60);
    var back = welcomed("n1");
    assertThat(status("n1")).isEqualTo(new NodeStatus(NodeState.READY, "", "10.0.0.7"));
    beat(back, true, 10);

    back.breakOff();
    world.runFor(Duration.ofSeconds(16));

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_new_session_before_the_restart_does_not_end_the_waiting() {
    lead();
    welcomed("n1");
    await("n1", 20);
    var second = welcomed("n1");

    second.breakOff();
    world.runFor(Duration.ofSeconds(10));

    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
  }

  @Test
  void nor_do_sessions_that_the_stopping_daemon_loses_and_opens_again() {
    lead();
    var link = welcomed("n1");
    await("n1", 60);
    for (int attempt = 0; attempt < 2; attempt++) {
      link.breakOff();
      settle();
      link = welcomed("n1");
      beat(link, true, 3);
    }

    link.breakOff();
    world.runFor(Duration.ofSeconds(50));
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
    world.runFor(Duration.ofSeconds(5));

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_new_leader_waits_for_a_restart_that_was_announced_to_the_one_before() {
    lead();
    welcomed("n1").breakOff();
    await("n1", 20);
    store.lead(false);
    settle();

    lead();
    welcomed("m1");

    world.runFor(Duration.ofSeconds(12));
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);
    world.runFor(Duration.ofSeconds(10));
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_node_that_never_finds_the_new_leader_is_down() {
    lead();

    world.runFor(Duration.ofMillis(4_500));
    assertThat(status("m2").state()).isEqualTo(NodeState.READY);
    world.runFor(Duration.ofSeconds(1));

    assertThat(status("m2").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_second_session_of_a_node_replaces_the_first() {
    lead();
    var first = welcomed("n1");
    var second = welcomed("n1");
    settle();

    assertThat(first.isClosed()).isTrue();
    assertThat(second.isClosed()).isFalse();
    assertThat(status("n1").state()).isEqualTo(NodeState.READY);

    first.say(new Heartbeat(true));
    second.say(new Heartbeat(true));
    settle();
    assertThat(first.received()).isEmpty();
    assertThat(second.received()).containsExactly(new HeartbeatTaken());
  }

  @Test
  void a_node_that_says_goodbye_is_down_at_once() {
    lead();
    var link = welcomed("n1");

    link.say(new AgentMessage.Goodbye());
    settle();

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
    assertThat(status("n1").message()).isEqualTo("node left the swarm");
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_node_without_an_engine_is_down_until_it_has_one_again() {
    lead();
    var link = welcomed("n1");

    beat(link, false, 4);
    assertThat(status("n1").state()).isEqualTo(NodeState.READY);
    beat(link, false, 2);
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
    assertThat(status("n1").message()).isEqualTo("the node's container engine does not answer");
    assertThat(link.isClosed()).isFalse();

    beat(link, true, 1);
    assertThat(status("n1")).isEqualTo(new NodeStatus(NodeState.READY, "", "10.0.0.7"));
  }

  @Test
  void a_node_whose_engine_was_stopped_says_so() {
    lead();
    var link = welcomed("n1");
    beat(link, false, 6);

    var stopped =
        NodeDescription.ofLevel(Feature.LEVEL).withEngineOutage(Optional.of(EngineOutage.STOPPED));
    link.say(new AgentMessage.Described(stopped));
    beat(link, false, 1);

    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
    assertThat(status("n1").message()).isEqualTo(NodeAbility.ENGINE_STOPPED.reason());
  }

  @Test
  void an_engine_that_restarts_in_time_is_no_trouble() {
    lead();
    var link = welcomed("n1");

    beat(link, false, 4);
    beat(link, true, 1);
    beat(link, false, 4);

    assertThat(status("n1").state()).isEqualTo(NodeState.READY);
  }

  @Test
  void who_loses_the_leadership_sends_everybody_on() {
    lead();
    var one = welcomed("n1");
    var two = welcomed("m2");

    store.lead(false);
    settle();

    for (var link : List.of(one, two)) {
      assertThat(link.received())
          .containsExactly(new NotLeader(Optional.of("m2:2377"), List.of("m1:2377", "m2:2377")));
      assertThat(link.isClosed()).isTrue();
    }
    assertThat(status("n1").state()).as("nobody leads here").isEqualTo(NodeState.READY);
  }

  @Test
  void a_node_that_is_removed_is_told_so() {
    lead();
    var link = welcomed("n1");

    var _ = leader.submit("r1", new ControlRequest.RemoveNode("n1", true));
    settle();

    assertThat(link.received()).contains(new NodeRemoved());
    assertThat(link.isClosed()).isTrue();
  }

  @Test
  void a_session_that_begins_with_anything_but_hello_is_closed() {
    lead();
    var mute = link("n1");
    mute.say(new Heartbeat(true));
    var imposter = link("n1");
    imposter.say(new NodeRemoved());
    settle();

    assertThat(mute.isClosed()).isTrue();
    assertThat(imposter.isClosed()).isTrue();
  }

  @Test
  void only_the_node_of_a_task_gets_the_login_for_its_image() {
    var login = new RegistryLogin("docker.io", Version.NONE, StoredObjects.T, "me", "hush");
    var task = StoredObjects.task("t1", "n1");
    put(login);
    put(StoredObjects.service("s1", "web"));
    put(task.withStatus(TaskStatus.of(StoredObjects.T, TaskState.ASSIGNED, "")));
    lead();

    assertThat(logins(greeted("n1"))).containsExactly(login.registryAuth());
    assertThat(logins(greeted("m1"))).isEmpty();
  }

  @Test
  void the_stored_login_follows_a_service_s_own() {
    var stored = new RegistryLogin("docker.io", Version.NONE, StoredObjects.T, "me", "hush");
    var own = new RegistryLogin("docker.io", Version.NONE, StoredObjects.T, "ci", "token");
    var task = StoredObjects.task("t1", "n1");
    put(stored);
    put(StoredObjects.service("s1", "web"));
    put(
        task.withSpec(RegistryLogins.withLogin(task.spec(), own.registryAuth()))
            .withStatus(TaskStatus.of(StoredObjects.T, TaskState.ASSIGNED, "")));
    lead();

    assertThat(logins(greeted("n1")))
        .containsExactly(own.registryAuth() + "," + stored.registryAuth());
  }

  private static List<String> logins(List<AgentMessage> received) {
    return received.stream()
        .flatMap(message ->
            message instanceof Assignments given ? given.tasks().stream() : Stream.<Task>empty())
        .flatMap(task -> task.spec().containerSpec().pullOptions().stream())
        .map(PullOptions::registryAuth)
        .distinct()
        .toList();
  }

  @Test
  void a_node_gets_the_data_of_secrets_only_for_tasks_without_a_container() {
    var data = StoredObjects.file("pw", "aGk=");
    put(new FileVersion("v1", Version.NONE, StoredObjects.T, "pw1", data));
    put(new Secret("pw1", StoredObjects.T, StoredObjects.file("pw", "bmV3")));
    var place = new FileTarget("pw", "0", "0", 0444);
    var task = StoredObjects.task("t1", "n1");
    var container =
        task.spec()
            .containerSpec()
            .withSecrets(List.of(new SecretReference(place, "pw1", "pw", "v1")));
    var using = task.withSpec(task.spec().withContainerSpec(container));
    put(
        StoredObjects.service("s1", "web")
            .withSpec(StoredObjects.service("s1", "web").spec().withTaskTemplate(using.spec())));
    put(using.withStatus(TaskStatus.of(StoredObjects.T, TaskState.ASSIGNED, "")));
    lead();
    var file = new AgentMessage.FileData("v1", data);

    for (var other : List.of("m1", "m2")) {
      assertThat(greeted(other)).doesNotContain(file);
    }
    var received = greeted("n1");
    assertThat(received)
        .filteredOn(message -> message.equals(file) || message instanceof Assignments)
        .first()
        .as("before its task")
        .isEqualTo(file);
    assertThat(file.toString()).doesNotContain("aGk=");

    put(using.withStatus(TaskStatus.of(StoredObjects.T, TaskState.RUNNING, "")));
    assertThat(greeted("n1")).as("it has a container").doesNotContain(file);
  }

  private List<AgentMessage> greeted(String nodeId) {
    var link = link(nodeId);
    link.say(new Hello(hello(nodeId).description().withLevel(Feature.LEVEL)));
    settle();
    return link.received();
  }

  @Test
  void after_a_cold_start_time_counts_from_the_latest_session() {
    store.lead(true);
    world.runFor(Duration.ofSeconds(60));
    var own = welcomed("m1");
    beat(own, true, 29);
    assertThat(status("m2").state()).isEqualTo(NodeState.DISCONNECTED);
    beat(own, true, 2);
    assertThat(status("m2").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_node_is_not_ready_while_a_new_leader_waits_longer_than_usual_for_it() {
    store.lead(true);
    settle();
    var own = welcomed("m1");
    beat(own, true, 4);
    assertThat(status("m2").state()).isEqualTo(NodeState.READY);

    beat(own, true, 2);
    assertThat(status("m2").state()).isEqualTo(NodeState.DISCONNECTED);
    assertThat(status("m2").message()).isEqualTo("it has not connected to the new leader");

    welcomed("m2");
    assertThat(status("m2").state()).isEqualTo(NodeState.READY);
  }

  @Test
  void a_node_that_joins_after_a_cold_start_fails_over_as_usual() {
    store.lead(true);
    settle();
    welcomed("n1");
    world.runFor(Duration.ofMillis(5_500));
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_restarted_daemon_may_pause_until_it_has_sent_ten_heartbeats() {
    lead();
    await("n1", 60);
    world.runFor(Duration.ofSeconds(50));
    welcomed("n1").breakOff();
    world.runFor(Duration.ofSeconds(25));
    assertThat(status("n1").state()).isEqualTo(NodeState.DISCONNECTED);

    var link = welcomed("n1");
    world.runFor(Duration.ofSeconds(25));
    beat(link, false, 25);
    assertThat(status("n1").state()).isEqualTo(NodeState.READY);

    beat(link, true, 10);
    world.runFor(Duration.ofMillis(4_500));
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void workers_are_not_blamed_while_a_new_leader_accepts_no_session() {
    lead();
    world.runFor(Duration.ofSeconds(40));
    assertThat(status("m1").state())
        .as("in contact through Raft")
        .isEqualTo(NodeState.DISCONNECTED);
    var own = welcomed("m1");
    beat(own, true, 4);
    assertThat(status("n1").state()).isEqualTo(NodeState.UNKNOWN);
    beat(own, true, 2);
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void workers_have_longer_to_find_the_successor_of_a_restarting_leader() {
    lead();
    await("m2", 60);
    var own = welcomed("m1");
    beat(own, true, 29);
    assertThat(status("n1").state()).isEqualTo(NodeState.UNKNOWN);
    beat(own, true, 2);
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_manager_whose_agent_never_connects_is_down_in_the_end() {
    lead();
    world.runFor(Duration.ofSeconds(96));
    assertThat(status("m1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_hundred_workers_have_longer_to_find_a_new_leader() {
    workers(100);
    lead();
    var own = welcomed("m1");
    beat(own, true, 24);
    assertThat(status("w1").state()).isEqualTo(NodeState.READY);
    beat(own, true, 2);
    assertThat(status("w1").state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void heartbeats_may_be_late_only_while_many_sessions_are_new() {
    var ids = workers(100);
    lead();
    var links = ids.stream().map(this::link).toList();
    links.forEach(link -> link.say(hello(link.peerNodeId())));
    world.runFor(Duration.ofSeconds(20));
    assertThat(ids).allMatch(id -> status(id).state() == NodeState.READY);

    for (int second = 0; second < 11; second++) {
      links.forEach(link -> link.say(new Heartbeat(true)));
      world.runFor(Duration.ofSeconds(1));
    }
    assertThat(status("w1").state()).isEqualTo(NodeState.READY);
    for (int step = 0; step < 3; step++) {
      links.stream().skip(1).forEach(link -> link.say(new Heartbeat(true)));
      world.runFor(Duration.ofMillis(1_500));
    }
    assertThat(status("w1").state()).isEqualTo(NodeState.DOWN);
  }

  private List<String> workers(int count) {
    var ids = IntStream.rangeClosed(1, count).mapToObj(number -> "w" + number).toList();
    ids.forEach(id -> put(StoredObjects.node(id, NodeRole.WORKER)));
    return ids;
  }

  @Test
  void a_stall_of_the_leader_does_not_count_as_silence() {
    var liveness = new Liveness(loop, store, () -> Duration.ofSeconds(1), false);
    var node = store.state().node("m2").orElseThrow();
    assertThat(liveness.isOverdue(node)).isFalse();
    world.runFor(Duration.ofMinutes(1));
    assertThat(liveness.isOverdue(node)).isFalse();
  }

  @Test
  void a_host_that_dies_right_after_a_fast_restart_fails_over_as_usual() {
    lead();
    welcomed("n1").breakOff();
    await("n1", 110);
    world.runFor(Duration.ofSeconds(4));
    welcomed("n1");
    world.runFor(Duration.ofMillis(5_500));
    assertThat(status("n1").state()).isEqualTo(NodeState.DOWN);
  }
}
