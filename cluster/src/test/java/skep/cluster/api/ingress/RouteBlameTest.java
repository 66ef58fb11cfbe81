package skep.cluster.api.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.ReportedProblem;
import skep.client.RouteInfo;
import skep.cluster.manager.jobs.RouteOnsets;
import skep.core.notices.NoticeReconciler;
import skep.core.notices.NoticeReconciler.TroubleChange;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.core.revisions.BadReleases;
import skep.core.store.StoredObjects;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.Diagnosis;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.ingress.table.ErrorSpell.SpellReport;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.RouteOutcomes;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.RouteSpec.Match;
import skep.model.ServiceMode;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Webhook;
import skep.protocol.model.VolumeInfo;

/// A quarter of a route's requests fail after release 2 of its project.
final class RouteBlameTest {
  private final World world = new World().nodes("n1");
  private List<String> sessions = List.of("n1");
  private List<ReportedProblem> reported = List.of();
  private SwarmData data = SwarmData.NONE;
  private boolean hasEnded;

  /// The requests and failures of release 1, as its stored statistics have them.
  private List<Integer> recorded = List.of(600, 0);

  private Duration failingFor = Duration.ofSeconds(8);

  @BeforeEach
  void deploy() {
    world.put(StoredObjects.cluster());
    var labels = Map.of(ClusterObject.STACK_LABEL, "shop", "skep.route.a.test", "80/http");
    var web = World.spec("shop_web", ServiceMode.replicated(1)).withLabels(new TreeMap<>(labels));
    for (var image : List.of("web:1", "web:2")) {
      var specs = List.of(web.withTaskTemplate(web.taskTemplate().withImage(image)));
      world.ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), specs, false));
      settle();
    }
  }

  private void settle() {
    world.run().pass(Duration.ofSeconds(10));
    world.run().pass(Duration.ofMinutes(1));
  }

  private SwarmReports reports() {
    var now = world.now();
    var nodes = new TreeMap<String, NodeFacts>();
    var quiet =
        new NodeFacts(
            1, List.of(), List.of(), new TreeMap<>(), List.of(), List.of(), RecentRequests.NONE);
    sessions.forEach(id -> nodes.put(id, quiet));
    var outcomes = RouteOutcomes.NONE.with(new SpellReport(failingFor.toMillis(), 0, 24, 6), now);
    if (hasEnded) {
      var earlier = List.of(new RouteOutcomes.Outcome(now.minusSeconds(5), 24, 20));
      outcomes = new RouteOutcomes(earlier, outcomes.windows(), Optional.empty());
    }
    var route = new Match("a.test", "/");
    var minute = new RouteOutcomes.Outcome(Instant.EPOCH, recorded.getFirst(), recorded.getLast());
    var facts =
        new IngressFacts(
            1,
            nodes,
            new TreeMap<>(Map.of(route, outcomes)),
            new TreeMap<>(Map.of(route, List.of(minute))));
    var routes = new RouteView(world.state(), facts).routes(now);
    var releases = Optional.of(BadReleases.suspects(world.state(), now));
    return new SwarmReports(List.of(), List.of(), routes, List.of(), data, reported, releases);
  }

  private List<Problem> problems(List<ServiceHealth> services) {
    var nodes = world.state().nodes().values();
    return ProblemList.of(services, nodes, List.of(), reports(), world.now());
  }

  private void restore(Instant end) {
    var json =
        """
        {"Name":"shop_db","Type":"local","State":"ok","Services":["shop_web"],"Move":{"ID":"m",
         "UpdatedAt":"%s","Cause":"restore","Phase":"done","Target":{"NodeID":"n1","ID":"c"}}}
        """
            .formatted(end);
    data = new SwarmData(List.of(ModelJson.read(VolumeInfo.class, json)), List.of(), List.of());
  }

  private void scale(long replicas) {
    var web = world.state().services().values().iterator().next();
    var labels = new TreeMap<>(web.spec().labels());
    labels.compute(ServiceMode.STOPPED_LABEL, (_, _) -> replicas == 0 ? "1" : null);
    var spec = web.spec().withMode(ServiceMode.replicated(replicas)).withLabels(labels);
    world.ask(new ControlRequest.UpdateService(web.id(), web.version().index(), spec));
    world.run().pass(Duration.ofSeconds(5));
  }

  private void rollBack() {
    world.ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));
    settle();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          nothing             | the trouble began with | rollback -p shop
          it lasts for hours  | the trouble began with | rollback -p shop
          an idle host dies   | the trouble began with | rollback -p shop
          an earlier restore  | the trouble began with | rollback -p shop
          a few errors before | the trouble began with | rollback -p shop
          as many before      | does not know why      | service logs shop_web
          few visitors before | does not know why      | service logs shop_web
          it begins late      | does not know why      | service logs shop_web
          it began before     | does not know why      | service logs shop_web
          a rollback          | does not know why      | service logs shop_web
          a closed session    | does not know why      | service logs shop_web
          a silent host       | n1 does not answer     | node wait n1
          a missing manager   | n1 does not answer     | swarm status
          a host has died     | does not know why      | service logs shop_web
          it was stopped      | shop_web is stopped    | start shop_web
          it has just started | does not know why      | service logs shop_web
          it has ended        | does not know why      | service logs shop_web
          a restore           | is being replaced      | volume inspect --pretty shop_db
          """)
  void the_release_is_blamed_only_if_nothing_else_explains_the_errors(
      String event, String cause, String command) {
    switch (event) {
      case "it lasts for hours" -> {
        failingFor = Duration.ofHours(3);
        world.pass(failingFor);
      }
      case "an idle host dies" -> world.nodes("n2").nodeState("n2", NodeState.DOWN);
      case "an earlier restore" -> restore(world.now().minusSeconds(600));
      case "a few errors before" -> recorded = List.of(600, 6);
      case "as many before" -> recorded = List.of(600, 120);
      case "few visitors before" -> recorded = List.of(10, 0);
      case "it begins late" -> world.pass(Duration.ofMinutes(16));
      case "it began before" -> failingFor = Duration.ofMinutes(2);
      case "a rollback" -> rollBack();
      case "a closed session" -> sessions = List.of();
      case "a silent host" -> world.nodeState("n1", NodeState.UNKNOWN);
      case "a missing manager" -> {
        var kind = ProblemKind.MANAGER_UNREACHABLE.word();
        reported =
            List.of(
                new ReportedProblem(
                    kind, "r1", "n1", true, "", "", "skep swarm status", List.of()));
      }
      case "a host has died" -> {
        world.nodes("n2").nodeState("n1", NodeState.DOWN);
        sessions = List.of("n2");
        settle();
      }
      case "it was stopped" -> scale(0);
      case "it has just started" -> {
        scale(0);
        scale(1);
      }
      case "it has ended" -> hasEnded = true;
      case "a restore" -> restore(world.now().minusSeconds(5));
      default -> {}
    }
    var state = world.state();
    var nodes = List.copyOf(state.nodes().values());
    var services =
        state.services().values().stream()
            .map(it ->
                ServiceHealth.of(it, state.tasksOfService(it.id()).values(), nodes, world.now()))
            .toList();
    var problems = problems(services);

    var found = Diagnosis.of(services, List.of(), problems, nodes, data, List.of(), world.now());

    assertThat(found).hasSize(1);
    assertThat(found.getFirst().cause()).contains(cause);
    assertThat(found.getFirst().command()).isEqualTo("skep " + command);
    assertThat(problems.stream().anyMatch(it -> it.text().endsWith("; after release 2")))
        .isEqualTo(command.startsWith("rollback"));
  }

  @Test
  void the_errors_of_a_version_that_was_taken_back_are_over() {
    var web = world.state().services().values().iterator().next();
    var returns =
        new UpdateConfig(1, Optional.empty(), "rollback", Optional.empty(), 0, "start-first");
    var spec =
        web.spec()
            .withUpdateConfig(Optional.of(returns))
            .withTaskTemplate(web.spec().taskTemplate().withImage("web:3"));
    var outcomes = RouteOutcomes.NONE.with(new SpellReport(8_000, 0, 24, 6), world.now());
    var facts =
        new IngressFacts(
            1, new TreeMap<>(), new TreeMap<>(Map.of(new Match("a.test", "/"), outcomes)));
    var before = new RouteView(world.state(), facts).routes(world.now()).getFirst();

    world.broken(List.of("n1"));
    world.pass(Duration.ofSeconds(1));
    world.ask(new ControlRequest.UpdateService(web.id(), web.version().index(), spec));
    world.run();

    assertThat(before.state()).isEqualTo(RouteInfo.FAILING);
    assertThat(world.state().service(web.id()).orElseThrow().rollout().isRollback()).isTrue();
    assertThat(new RouteView(world.state(), facts).routes(world.now()).getFirst().state())
        .isNotEqualTo(RouteInfo.FAILING);
  }

  @Test
  void a_failing_route_marks_the_release() {
    var state = world.state();
    var services = List.copyOf(state.services().values());
    var rows =
        services.stream()
            .map(it ->
                ServiceHealth.of(
                    it,
                    TaskHealth.of(state.tasksOfService(it.id()).values(), state::node),
                    state::node,
                    world.now()))
            .toList();

    assertThat(BadReleases.marks(state, services, problems(rows), world.now()))
        .singleElement()
        .matches(ServiceRevision::isBlamed);
  }

  @ParameterizedTest
  @CsvSource({"8, 22", "600, 10"})
  void a_new_leader_counts_the_time_towards_the_notice_from_the_first_error(int age, int delay) {
    failingFor = Duration.ofSeconds(age);
    var webhook = Webhook.of("http://hook", world.now(), world.state().revision());
    SortedMap<String, TroubleChange> changes = new TreeMap<>();
    int seconds = -1;
    while (webhook.waiting().isEmpty() && seconds++ < 60) {
      var known = RouteOnsets.added(changes, reports().routes(), world.now());
      var plan =
          NoticeReconciler.plan(
              world.state(), webhook, known, world.now(), () -> "n", this::problems);
      webhook = plan.webhook();
      changes = plan.changes();
      world.pass(Duration.ofSeconds(1));
    }

    assertThat(seconds).isEqualTo(delay);
    assertThat(webhook.waiting().getFirst().text()).contains("6 of the last 24 requests failed");
  }
}
