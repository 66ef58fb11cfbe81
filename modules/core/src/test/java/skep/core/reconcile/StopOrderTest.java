package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleRecords;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.StopOrder;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.model.ClusterObject;
import skep.model.Network;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// In which order the tasks of a stack are told to stop.
final class StopOrderTest {
  private static final Duration GATHER_TIME = Duration.ofSeconds(2);

  /// The default grace period and a minute.
  private static final Duration OVERDUE = Duration.ofSeconds(70);

  private final World world = new World().nodes("n1").network("net", "10.0.1.0/24", false);

  private static ServiceSpec spec(String name) {
    var labels = new TreeMap<String, String>();
    labels.put(ClusterObject.STACK_LABEL, "shop");
    var spec = World.in("net", name, 1).withLabels(labels);
    var once = new RestartPolicy(RestartCondition.NONE, Optional.empty(), 0, Optional.empty());
    return name.equals("migrate")
        ? spec.withTaskTemplate(spec.taskTemplate().withRestartPolicy(once))
        : spec;
  }

  /// Runs the services of `web>db worker>db` on n1, and then adds n2. `migrate` has completed.
  private void deploy(String edges) {
    for (var name : edges.split("[ >]")) {
      if (world.state().service(name).isEmpty()) {
        world.service(spec(name));
      }
    }
    world.run();
    for (var edge : edges.split(" ")) {
      var ends = edge.split(">");
      var service = world.state().service(ends[0]).orElseThrow();
      var dependencies = new TreeMap<>(service.spec().dependsOn());
      dependencies.put(ends[1], DependencyCondition.SERVICE_STARTED);
      world.put(service.withSpec(service.spec().withDependsOn(dependencies)).withIsReleased(true));
    }
    world
        .state()
        .tasksOfService("migrate")
        .keySet()
        .forEach(id -> world.report(id, TaskState.COMPLETE, ""));
    world.nodes("n2").run();
  }

  private void act(String actions) {
    for (var action : actions.split(", ")) {
      var words = action.split(" ");
      switch (words[0]) {
        case "rm" -> world.ask(new ControlRequest.Remove(Service.KIND, words[1]));
        case "stop" -> world.scale(words[1], 0);
        case "drain" -> world.availability(words[1], Availability.DRAIN);
        case "update" -> world.image(words[1], "next");
        case "move" -> move(words[1]);
        default -> throw new IllegalArgumentException(action);
      }
    }
    world.settle();
  }

  /// To n2.
  private void move(String service) {
    world.availability("n1", Availability.PAUSE);
    world.image(service, "moved");
    world.run();
  }

  private List<Task> stopping() {
    return world.state().tasks().values().stream()
        .filter(task -> task.state() == TaskState.RUNNING && !task.isLive())
        .toList();
  }

  private String stoppingNames() {
    world.settle();
    assertThat(world.reconcileAll()).as("a new leader decides the same").isEmpty();
    return stopping().stream().map(Task::serviceName).sorted().collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          worker>db                   | rm worker, rm db                   | worker, db
          worker>db                   | rm db, rm worker                   | worker, db
          worker>db                   | stop worker, stop db               | worker, db
          worker>db                   | stop worker, rm db                 | worker, db
          worker>db                   | drain n1                           | worker, db
          web>api api>db worker>db    | drain n1                           | web worker, api, db
          worker>migrate migrate>db   | rm migrate, rm db, rm worker       | worker, db
          worker>migrate migrate>db   | stop worker, stop db               | worker, db
          worker>migrate migrate>db   | drain n1                           | worker, db
          web>api api>db              | stop web, stop db                  | web, db
          worker>db                   | rm db                              | db
          worker>db                   | stop db                            | db
          worker>db                   | update worker, stop db             | db worker
          worker>db                   | move worker, drain n1              | db
          a>b b>a                     | rm a, rm b                         | a b
          web>a a>b b>a b>db          | drain n1                           | web, a b, db
          """)
  void dependents_that_leave_end_first(String edges, String actions, String order) {
    deploy(edges);
    act(actions);
    world.pass(GATHER_TIME);

    var waves = new ArrayList<String>();
    for (var wave = stoppingNames(); !wave.isEmpty(); wave = stoppingNames()) {
      waves.add(wave);
      stopping().forEach(task -> world.report(task.id(), TaskState.SHUTDOWN, ""));
    }

    assertThat(String.join(", ", waves)).isEqualTo(order);
    assertThat(world.state().all(RemovedService.KIND)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"'rm worker, rm db'", "'stop worker, stop db'", "drain n1"})
  void a_dependent_that_does_not_end_holds_for_its_grace_period_and_a_minute(String actions) {
    deploy("worker>db");
    act(actions);

    world.pass(OVERDUE.minusMillis(1));
    assertThat(stoppingNames()).isEqualTo("worker");
    world.pass(Duration.ofMillis(1));
    assertThat(stoppingNames()).isEqualTo("db worker");
  }

  @Test
  void a_dependent_on_a_node_that_is_down_holds_nothing() {
    deploy("worker>db");
    act("move worker, stop worker, stop db");
    assertThat(stoppingNames()).isEqualTo("worker");

    world.nodeState("n2", NodeState.DOWN);
    assertThat(stoppingNames()).isEqualTo("db");
  }

  @Test
  void a_service_that_is_started_again_while_it_waits_keeps_its_task() {
    deploy("worker>db");
    var before = world.state().tasksOfService("db");
    act("stop worker, stop db");
    var task = before.firstEntry().getValue();
    assertThat(StopOrder.isMarked(world.state(), task)).isTrue();

    world.scale("db", 1);
    world.run();
    assertThat(world.state().tasksOfService("db")).isEqualTo(before);
    assertThat(StopOrder.isMarked(world.state(), task)).isFalse();
  }

  private List<OverlayService> inTable(String name) {
    return OverlayRouter.table(world.state()).networks().stream()
        .flatMap(network -> network.services().stream())
        .filter(service -> service.name().equals(name))
        .toList();
  }

  @Test
  void a_removed_service_keeps_its_names_and_addresses_and_its_network_goes_last() {
    deploy("worker>db");
    var before = inTable("db");
    act("rm worker, rm db");
    world.ask(new ControlRequest.Remove(Network.KIND, "net"));
    world.pass(GATHER_TIME);

    assertThat(stoppingNames()).isEqualTo("worker");
    assertThat(inTable("db")).hasSize(1).isEqualTo(before);

    world.run();
    assertThat(world.state().tasks()).isEmpty();
    assertThat(world.state().all(Network.KIND)).isEmpty();
  }

  @Test
  void no_new_service_gets_the_address_of_one_that_waits() {
    world.network("small", "10.0.2.0/29", false);
    var targets = List.of(SampleRecords.networkTarget("small"));
    deploy("worker>db");
    world.template("db", template -> template.withNetworks(targets));
    world.run();
    var address = inTable("db").getFirst().virtualIps().getFirst();
    act("rm worker, rm db");

    for (var name : List.of("one", "two", "three")) {
      world.service(World.in("small", name, 0)).settle();
      assertThat(inTable(name)).noneMatch(service -> service.virtualIps().contains(address));
    }
  }

  @Test
  void a_new_service_takes_the_name_over() {
    deploy("worker>db");
    act("rm worker, rm db");

    world.put(Service.created("db2", world.now(), spec("db"), new ClusterObject.Version(1)));

    assertThat(stoppingNames()).isEqualTo("db worker");
    assertThat(inTable("db")).extracting(OverlayService::id).containsExactly("db2");
  }

  @Test
  void a_preview_has_the_stops_that_wait() {
    deploy("web>api api>db");
    var before = world.state();
    var draft = new Draft(before);
    var node = before.node("n1").orElseThrow();
    draft.put(node.withSpec(node.spec().withAvailability(Availability.DRAIN)));
    var ids = List.of("p1", "p2", "p3").iterator();

    var plan =
        Pass.preview(
            before, draft, Dirty.of(before, draft.state(), draft.batch()), world.now(), ids::next);

    assertThat(String.join("\n", plan.decisions().stream().map(Plan.Decision::cause).toList()))
        .containsSubsequence("web.1 -> shutdown", "api.1 -> shutdown", "db.1 -> shutdown");
  }
}
