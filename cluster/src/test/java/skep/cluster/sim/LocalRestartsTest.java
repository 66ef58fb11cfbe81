package skep.cluster.sim;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.sim.SimCluster.Host;
import skep.core.requests.ControlRequest;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.UpdateService;
import skep.ingress.table.IngressTable.Backend;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Three managers and the worker `h4`, whose containers crash while it has no leader.
class LocalRestartsTest {
  private static final String ON_WORKER = "'Placement':{'Constraints':['node.hostname==h4']}";
  private static final String UP = "'skep.compose':'true'";
  private static final String IN_PLACE = UP + ",'skep.compose.in-place':'/srv'";

  private SimScheduler world = new SimScheduler(1);
  private SimCluster cluster = new SimCluster(world, 4);
  private final List<Instant> starts = new ArrayList<>();
  private Health healthAtStart = Health.NONE;
  private String taskId = "";
  private int requests;

  private Host worker() {
    return host("h4");
  }

  private Host host(String name) {
    return Objects.requireNonNull(cluster.hosts().get(name));
  }

  private void ask(ControlRequest request) {
    var leader = host(cluster.group().leader().orElseThrow()).manager().orElseThrow();
    var author = Optional.of(Author.of("root", "", "h1"));
    var response = leader.leader().submit("request " + ++requests, request, author);
    assertThat(world.runUntil(response::isDone, ofSeconds(5))).isTrue();
    response.join();
  }

  private static ServiceSpec spec(String labels, String policy, String placement) {
    var json =
        """
        {'Name':'web','Labels':{'skep.route.web.test':'80/http'%s},'Mode':{'Replicated':{'Replicas':1}},
         'TaskTemplate':{'ContainerSpec':{'Image':'app'},'RestartPolicy':{%s},%s},
         'EndpointSpec':{'Ports':[{'Protocol':'tcp','TargetPort':80,'PublishMode':'ingress'}]}}
        """
            .formatted(labels.isEmpty() ? "" : "," + labels, policy, placement);
    return ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
  }

  private void deploy(String labels, String policy) {
    cluster.group().loseNoResponses();
    cluster.network().delayNoMessages();
    worker().engine.onStart(this::started);
    world.runFor(ofSeconds(5));
    ask(new CreateService(spec(labels, policy, ON_WORKER)));
    world.runFor(ofSeconds(40));
    assertThat(task().state()).isEqualTo(TaskState.RUNNING);
    starts.clear();
  }

  /// As in Docker, each run has another process and address.
  private void started(String id) {
    taskId = id;
    starts.add(world.now());
    int run = worker().engine.calls.getOrDefault("start", 0);
    put(container().withPid(run).withAddress("172.17.0." + run).withHealth(healthAtStart));
  }

  private void put(TaskContainer container) {
    worker().engine.all().put(container.containerId(), container);
  }

  private TaskContainer container() {
    return worker().engine.all().values().stream()
        .filter(it -> it.taskId().equals(taskId))
        .findFirst()
        .orElseThrow();
  }

  private Task task() {
    return cluster.committed().task(taskId).orElseThrow();
  }

  private Stream<Task> liveTasks() {
    return cluster.committed().tasks().values().stream().filter(Task::isLive);
  }

  /// The addresses to which both the port and the route lead.
  private static List<String> served(Host host) {
    var table = host.ingress().table();
    var ofPort = table.routes().getFirst().backends().stream().map(Backend::localAddress).toList();
    assertThat(table.httpRoutes().getFirst().backends())
        .map(Backend::localAddress)
        .isEqualTo(ofPort);
    return ofPort;
  }

  private Stream<Host> managers() {
    return cluster.hosts().values().stream().filter(host -> host.isManager);
  }

  private void loseQuorum() {
    managers().limit(2).forEach(host -> host.die(false));
    world.runFor(ofSeconds(30));
  }

  private void heal() {
    cluster.network().healAll();
    cluster.hosts().values().forEach(Host::start);
    world.runFor(ofSeconds(60));
  }

  private void isolateWorker() {
    managers()
        .forEach(host -> {
          cluster.network().cut(host.name, "h4");
          cluster.network().cut("h4", host.name);
        });
  }

  /// @return whole seconds until a container has started; -1 if none does
  private long crash(int exitCode) {
    int known = starts.size();
    var exitAt = world.now();
    worker().engine.end(container().containerId(), exitCode);
    if (!world.runUntil(() -> starts.size() > known, Duration.ofMinutes(6))) {
      return -1;
    }
    long delay = Duration.between(exitAt, world.now()).toSeconds();
    world.runFor(ofSeconds(4));
    return delay;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", UP, IN_PLACE})
  void the_same_container_serves_again_and_the_leader_learns_of_it(String labels) {
    deploy(labels, "");
    var first = taskId;
    loseQuorum();

    assertThat(List.of(crash(1), crash(1), crash(3))).containsExactly(5L, 10L, 20L);
    assertThat(served(worker())).containsExactly("172.17.0.4");

    heal();
    assertThat(liveTasks()).map(Task::id).containsExactly(first);
    assertThat(task().status().restarts().count()).isEqualTo(3);
    assertThat(cluster.hosts().values()).allMatch(it -> served(it).equals(List.of("172.17.0.4")));
    assertThat(cluster.committed().all(HistoryEntry.KIND).values())
        .filteredOn(entry -> entry.action().equals("restarted without a leader"))
        .singleElement()
        .returns(3L, HistoryEntry::count)
        .returns(List.of("non-zero exit (3)"), HistoryEntry::details);

    crash(1);
    assertThat(taskId).as("a leader replaces the task").isNotEqualTo(first);
  }

  @Test
  void the_delay_goes_on_from_the_leaders_and_starts_over_after_a_long_run() {
    deploy("", "'Delay':20000000000");
    assertThat(crash(1)).isBetween(20L, 22L);
    loseQuorum();

    assertThat(crash(1)).isEqualTo(40);
    world.runFor(ofSeconds(200));
    assertThat(crash(1)).isEqualTo(20);
  }

  @ParameterizedTest
  @CsvSource({"any, 0, 5", "on-failure, 0, -1", "on-failure, 2, 5", "none, 2, -1"})
  void the_condition_holds(String condition, int exitCode, long delay) {
    deploy("", "'Condition':'%s'".formatted(condition));
    loseQuorum();

    assertThat(crash(exitCode)).isEqualTo(delay);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void leader_and_node_share_the_attempts(boolean isLeaderBack) {
    deploy("", "'MaxAttempts':3");
    assertThat(crash(1)).isPositive();
    loseQuorum();
    assertThat(List.of(crash(1), crash(1))).allMatch(delay -> delay > 0);
    if (isLeaderBack) {
      heal();
    }

    assertThat(crash(1)).isEqualTo(-1);

    heal();
    assertThat(liveTasks()).isEmpty();
    assertThat(task().status().restarts().count()).isEqualTo(2);
  }

  @Test
  void attempts_outside_the_window_do_not_count() {
    deploy("", "'MaxAttempts':1,'Window':60000000000");
    loseQuorum();

    assertThat(crash(1)).isPositive();
    world.runFor(ofSeconds(60));
    assertThat(crash(1)).isPositive();
    assertThat(crash(1)).isEqualTo(-1);
  }

  @Test
  void a_crash_whose_report_is_lost_is_restarted_and_the_task_does_not_end() {
    deploy("", "");
    var first = taskId;
    isolateWorker();

    assertThat(crash(1)).isBetween(5L, 30L);

    heal();
    assertThat(liveTasks()).map(Task::id).containsExactly(first);
  }

  /// The cut may come before the report, between its commit and the response, or after both.
  @ParameterizedTest
  @ValueSource(ints = {0, 5, 10, 15, 20, 30, 45, 60, 120})
  void one_task_runs_in_the_end_wherever_the_cut_falls(int millis) {
    world = new SimScheduler(millis);
    cluster = new SimCluster(world, 4);
    deploy(UP, "");
    worker().engine.end(container().containerId(), 1);
    world.runFor(Duration.ofMillis(millis));
    isolateWorker();
    world.runFor(ofSeconds(60));

    heal();

    assertThat(worker().engine.all().values())
        .filteredOn(it -> it.phase() == Phase.RUNNING)
        .map(TaskContainer::taskId)
        .hasSize(1)
        .isEqualTo(liveTasks().map(Task::id).toList());
  }

  @Test
  void a_leader_that_returns_during_the_delay_replaces_the_task() {
    deploy("", "'Delay':120000000000");
    loseQuorum();
    worker().engine.end(container().containerId(), 1);

    heal();

    assertThat(task().state().isTerminal()).isTrue();
    assertThat(task().status().restarts().count()).isZero();
    assertThat(liveTasks()).hasSize(1);
  }

  @Test
  void a_node_that_was_cut_off_stops_the_task_that_runs_elsewhere_by_now() {
    deploy("", "");
    var service = cluster.committed().services().values().iterator().next();
    var anywhere = spec("", "", "'Placement':{}");
    ask(new UpdateService(service.id(), service.version().index(), anywhere, false));
    world.runFor(ofSeconds(20));
    isolateWorker();
    world.runFor(ofSeconds(60));
    assertThat(crash(1)).isEqualTo(5);

    heal();

    assertThat(container().phase()).isEqualTo(Phase.EXITED);
    assertThat(liveTasks()).singleElement().matches(it -> !it.id().equals(taskId));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", UP, IN_PLACE})
  void a_restarted_container_gets_requests_only_once_it_is_healthy(String labels) {
    deploy(labels, "");
    loseQuorum();
    healthAtStart = Health.STARTING;

    crash(1);
    assertThat(served(worker())).isEmpty();
    heal();
    assertThat(cluster.hosts().values()).allMatch(host -> served(host).isEmpty());

    worker().engine.setHealth(container().containerId(), Health.HEALTHY);
    world.runFor(ofSeconds(5));
    assertThat(cluster.hosts().values()).allMatch(it -> served(it).equals(List.of("172.17.0.2")));
  }

  @Test
  void a_container_that_is_stopped_for_its_health_is_started_again() {
    deploy("", "");
    loseQuorum();

    worker().engine.setHealth(container().containerId(), Health.UNHEALTHY);
    worker()
        .engine
        .run(
            new SimEngine.Programs() {
              @Override
              public void ended(String containerId, int exitCode) {
                put(container().withFailedCheck("health check exited with 1: hush"));
              }
            });
    world.runFor(ofSeconds(30));

    assertThat(starts).hasSize(1);
    assertThat(served(worker())).containsExactly("172.17.0.2");
    heal();
    assertThat(task().status().restarts().lastExit()).endsWith("health check exited with 1");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      delimiter = '|',
      value = {"\"\" | true", IN_PLACE + " | true", "\"\" | false"})
  void a_container_that_was_stopped_by_hand_or_with_its_engine_stays_down(
      String labels, boolean isByHand) {
    deploy(labels, "");
    loseQuorum();

    worker().engine.end(container().containerId(), 143);
    put(container().withIsStoppedByHand(isByHand).withIsInterrupted(!isByHand));
    world.runFor(ofSeconds(60));

    assertThat(starts).isEmpty();
    assertThat(served(worker())).isEmpty();
  }

  @Test
  void nothing_starts_after_a_reboot() {
    deploy("", "");
    loseQuorum();

    worker().die(true);
    worker().start();
    world.runFor(ofSeconds(60));

    assertThat(starts).isEmpty();
  }

  @Test
  void nothing_starts_after_a_reboot_although_a_leader_has_renewed_the_order() {
    deploy("", "");
    worker().die(true);
    worker().engine.setUp(false);
    worker().start();
    world.runFor(ofSeconds(2));
    loseQuorum();

    worker().engine.setUp(true);
    world.runFor(ofSeconds(60));

    assertThat(starts).isEmpty();
  }

  @Test
  void the_next_daemon_reports_the_new_address_of_a_restarted_container() {
    deploy("", "");
    loseQuorum();
    crash(1);
    worker().die(false);

    heal();

    assertThat(cluster.hosts().values()).allMatch(it -> served(it).equals(List.of("172.17.0.2")));
  }
}
