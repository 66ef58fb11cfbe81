package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.model.ServiceSpec.DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY;
import static skep.model.ServiceSpec.DependencyCondition.SERVICE_HEALTHY;
import static skep.model.ServiceSpec.DependencyCondition.SERVICE_STARTED;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.orchestrator.RestartOrder;
import skep.core.overlay.table.OverlayRouter;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.core.revisions.RevisionKeeper;
import skep.core.routing.IngressRouter;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.core.store.TaskReason;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.DeployHold;
import skep.model.JobSchedule;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// The order in which the services of `skep up` start, and what serves meanwhile.
final class OrderedDeploysTest {
  private final World world = new World().nodes("n1", "n2");
  private int ids;

  @BeforeEach
  void formSwarm() {
    world.put(StoredObjects.cluster());
  }

  private String ask(ControlRequest request) {
    var draft = new Draft(world.state());
    var result =
        new ControlHandler(draft, world.now(), () -> "s" + ++ids, SampleGroup.alone())
            .handle(request);
    RevisionKeeper.record(world.state(), draft, world.now(), _ -> false, Optional.empty());
    world.commit(draft);
    world.settle();
    return result;
  }

  private String up(ServiceSpec... specs) {
    return ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(specs), false));
  }

  private void update(String name, UnaryOperator<ServiceSpec> change) {
    var service = service(name);
    ask(
        new ControlRequest.UpdateService(
            service.id(), service.version().index(), change.apply(service.spec())));
  }

  /// Lets restart delays and monitor times pass.
  private void later() {
    for (int i = 0; i < 4; i++) {
      world.run();
      world.pass(Duration.ofMinutes(1));
    }
    world.run();
    assertThat(world.reconcileAll()).isEmpty();
  }

  private static ServiceSpec spec(String name, int version) {
    var spec = World.spec(name, ServiceMode.replicated(1));
    var policy =
        new RestartPolicy(RestartCondition.ON_FAILURE, Optional.empty(), 0, Optional.empty());
    spec =
        spec.withTaskTemplate(
            spec.taskTemplate().withImage(name + ":" + version).withRestartPolicy(policy));
    return label(label(spec, ClusterObject.STACK_LABEL, "shop"), ComposeLabels.MARK, "true");
  }

  private static ServiceSpec label(ServiceSpec spec, String key, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(key, value);
    return spec.withLabels(labels);
  }

  private static ServiceSpec needs(ServiceSpec spec, String other, DependencyCondition condition) {
    var all = new TreeMap<>(spec.dependsOn());
    all.put(other, condition);
    return spec.withDependsOn(all);
  }

  private static ServiceSpec again(ServiceSpec spec, long count) {
    return spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(count));
  }

  private static ServiceSpec migrate(int version) {
    return label(spec("migrate", version), ComposeOrder.ONE_SHOT, ComposeOrder.ONCE);
  }

  private static ServiceSpec web(int version) {
    return needs(spec("web", version), "migrate", SERVICE_COMPLETED_SUCCESSFULLY);
  }

  private Service service(String name) {
    return world.state().service(world.state().serviceIds().getOrDefault(name, "")).orElseThrow();
  }

  private List<Task> tasks(String name) {
    return world.state().tasksOfService(service(name).id()).values().stream()
        .sorted(Comparator.comparing(Task::createdAt).thenComparingInt(Task::slot))
        .toList();
  }

  /// Images of the tasks that should run and have a node.
  private List<String> images(String name) {
    return tasks(name).stream()
        .filter(task -> task.isLive() && task.nodeId().isPresent())
        .map(task -> task.spec().containerSpec().image())
        .toList();
  }

  private String hold(String name) {
    return service(name).hold().map(DeployHold::message).orElse("");
  }

  private void end(String name, TaskState state) {
    later();
    world.report(
        tasks(name).stream().filter(Task::isLive).toList().getLast().id(),
        state,
        state == TaskState.FAILED ? "task: non-zero exit (1)" : "");
    later();
  }

  private void firstRelease() {
    up(web(1), migrate(1));
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:1");
  }

  private void failedRelease() {
    firstRelease();
    up(web(2), migrate(2));
    end("migrate", TaskState.FAILED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_update_waits_for_this_version_of_a_one_shot_which_runs_once(boolean isJob) {
    var mode = isJob ? SampleRecords.jobMode(1, 1) : ServiceMode.replicated(1);
    up(web(1), migrate(1).withMode(mode));
    later();
    assertThat(images("web")).isEmpty();
    end("migrate", TaskState.COMPLETE);
    var old = tasks("web");

    up(web(2), migrate(2).withMode(mode));
    later();
    assertThat(hold("web")).isEqualTo("waits for migrate to complete successfully");
    end("migrate", TaskState.FAILED);
    assertThat(hold("web")).isEqualTo("waits for migrate, which failed");
    assertThat(images("migrate")).isEmpty();
    assertThat(tasks("web")).isEqualTo(old);

    up(web(2), again(migrate(2), 1).withMode(mode));
    assertThat(hold("web")).isEqualTo("waits for migrate to complete successfully");
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:2");
    assertThat(service("web").hold()).isEmpty();
  }

  @Test
  void a_one_shot_with_a_policy_of_its_own_is_retried_and_never_rolled_back() {
    firstRelease();
    var rollback =
        new ServiceSpec.UpdateConfig(1, Optional.empty(), "rollback", Optional.empty(), 0, "");
    up(
        web(2),
        label(migrate(2), ComposeOrder.ONE_SHOT, ComposeOrder.RETRY)
            .withUpdateConfig(Optional.of(rollback)));
    world.run();
    world.report(tasks("migrate").getLast().id(), TaskState.FAILED, "task: non-zero exit (1)");
    later();

    assertThat(images("migrate")).containsExactly("migrate:2");
    assertThat(service("web").hold().orElseThrow().hasFailed()).isFalse();
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:2");
  }

  /// A one-shot with `restart: always`.
  private static ServiceSpec inheriting(int version) {
    var spec = label(migrate(version), ComposeOrder.ONE_SHOT, ComposeOrder.RETRY);
    var policy = new RestartPolicy(RestartCondition.ANY, Optional.empty(), 0, Optional.empty());
    return spec.withTaskTemplate(spec.taskTemplate().withRestartPolicy(policy));
  }

  @Test
  void a_one_shot_that_always_restarts_is_retried_only_until_it_succeeds() {
    for (int version = 1; version <= 2; version++) {
      up(web(version), inheriting(version));
      end("migrate", TaskState.FAILED);
      assertThat(images("migrate")).containsExactly("migrate:" + version);
      assertThat(RestartOrder.of(world.state(), service("migrate"), tasks("migrate").getLast()))
          .as("a node without a leader may not restart it")
          .isEmpty();

      end("migrate", TaskState.COMPLETE);
      assertThat(images("migrate")).isEmpty();
      assertThat(images("web")).containsExactly("web:" + version);
    }
  }

  @Test
  void a_one_shot_that_an_earlier_leader_kept_restarting_ends_after_one_more_run() {
    up(web(1), inheriting(1));
    var first = tasks("migrate").getFirst();
    var draft = new Draft(world.state());
    draft.remove(Task.KIND, first.id());
    draft.put(first.withId("old").withVersion(Version.NONE).withSpec(inheriting(1).taskTemplate()));
    world.commit(draft);
    end("migrate", TaskState.COMPLETE);
    var serving = tasks("web");

    end("migrate", TaskState.COMPLETE);
    assertThat(images("migrate")).isEmpty();
    assertThat(tasks("web")).isEqualTo(serving).hasSize(1);
  }

  @Test
  void a_one_shot_that_has_succeeded_stays_current_when_only_its_placement_changes() {
    up(web(1), inheriting(1));
    end("migrate", TaskState.COMPLETE);
    var template = inheriting(1).taskTemplate();
    var placed =
        template.withPlacement(template.placement().withConstraints(List.of("node.id!=n9")));
    update("migrate", spec -> spec.withTaskTemplate(placed));
    later();

    assertThat(images("migrate")).isEmpty();
  }

  @Test
  void only_a_movable_one_shot_gets_another_policy_than_its_template() {
    var inPlace = label(inheriting(1), ComposeLabels.IN_PLACE, "/srv/shop");
    var ofSwarm = label(inheriting(1), ComposeLabels.MARK, "false");
    var server = web(1).withTaskTemplate(inheriting(1).taskTemplate());

    for (var spec : List.of(inPlace, ofSwarm, server)) {
      assertThat(Service.created("s", world.now(), spec, Version.NONE).taskSpec())
          .isEqualTo(spec.taskTemplate());
    }
  }

  @Test
  void crashes_lost_nodes_and_scaling_during_a_hold_start_the_old_version() {
    failedRelease();
    up(web(3), again(migrate(2), 1));
    end("migrate", TaskState.FAILED);

    end("web", TaskState.FAILED);
    assertThat(images("web")).as("although nothing else runs").containsExactly("web:1");
    world.nodeState(tasks("web").getLast().nodeId().orElseThrow(), NodeState.DOWN);
    later();
    assertThat(images("web")).containsExactly("web:1");
    update("web", spec -> spec.withMode(ServiceMode.replicated(0)));
    later();
    update("web", spec -> spec.withMode(ServiceMode.replicated(2)));
    later();
    assertThat(images("web")).containsExactly("web:1", "web:1");
    assertThat(service("web").previousSpec().map(ServiceSpec::taskTemplate))
        .isEqualTo(service("web").rollout().keptByHold().map(ServiceSpec::taskTemplate));
  }

  @Test
  void a_service_that_was_stopped_for_the_migration_starts_only_after_it() {
    firstRelease();
    update("web", spec -> spec.withMode(ServiceMode.replicated(0)));
    later();
    up(web(2), migrate(2));
    later();
    up(web(3), migrate(3));
    end("migrate", TaskState.COMPLETE);

    assertThat(images("web")).isEmpty();
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:3");
  }

  @Test
  void the_old_version_keeps_its_ports_while_it_serves() {
    var port80 = new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, 8080, "ingress")));
    var port81 = new EndpointSpec("vip", List.of(PortConfig.of("tcp", 81, 8080, "ingress")));
    up(web(1).withEndpointSpec(port80), migrate(1));
    end("migrate", TaskState.COMPLETE);

    up(web(2).withEndpointSpec(port81), migrate(2));
    end("web", TaskState.FAILED);
    assertThat(service("web").ports()).isEqualTo(port80.ports());
    assertThat(tasks("web").getLast().endpoint()).isEqualTo(port80);
    end("migrate", TaskState.COMPLETE);
    assertThat(service("web").ports()).isEqualTo(port81.ports());
  }

  @Test
  void a_hold_after_a_failed_update_keeps_the_task_that_serves() {
    failedUpdate();
    var old = tasks("web").getFirst().id();

    up(web(3), migrate(3));
    later();
    assertThat(tasks("web")).filteredOn(Task::isLive).extracting(Task::id).containsExactly(old);
    end("web", TaskState.FAILED);
    assertThat(images("web")).containsExactly("web:1");
  }

  /// Version 2 of `web` cannot start, and version 1 still serves.
  private void failedUpdate() {
    firstRelease();
    up(web(2), migrate(1));
    for (var _ : world.state().nodes().keySet()) {
      world.report(tasks("web").getLast().id(), TaskState.REJECTED, "no such image");
      world.settle();
    }
    later();
  }

  @Test
  void a_failed_update_is_tried_again_only_after_the_next_migration() {
    failedUpdate();

    up(web(2), migrate(2));
    later();
    assertThat(images("web")).containsExactly("web:1");
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:2");
  }

  @Test
  void a_hold_after_a_failed_update_starts_and_returns_to_the_version_that_serves() {
    failedUpdate();
    up(web(3), migrate(3));
    end("migrate", TaskState.FAILED);

    update("web", spec -> spec.withMode(ServiceMode.replicated(0)));
    later();
    update("web", spec -> spec.withMode(ServiceMode.replicated(1)));
    later();
    assertThat(images("web")).containsExactly("web:1");
    assertThat(service("web").hold().orElseThrow().stackRevision()).isEqualTo(1);
  }

  @Test
  void a_rollback_skips_a_version_that_was_replaced_before_it_got_ready() {
    up(spec("web", 1));
    later();
    up(spec("web", 2));
    up(spec("web", 3));

    assertThat(service("web").previousSpec().orElseThrow().taskTemplate().containerSpec().image())
        .isEqualTo("web:1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stopping_a_one_shot_does_not_count_as_its_completion(boolean isWholeProject) {
    failedRelease();
    UnaryOperator<ServiceSpec> scale = spec -> spec.withMode(ServiceMode.replicated(0));
    if (isWholeProject) {
      update("migrate", spec -> label(scale.apply(spec), ServiceMode.STOPPED_LABEL, "1"));
      update("web", scale);
      later();
      update("web", spec -> spec.withMode(ServiceMode.replicated(1)));
    } else {
      update("migrate", scale);
    }
    later();
    assertThat(images("web")).containsExactly("web:1");
    assertThat(hold("web")).isEqualTo("waits for migrate, which is stopped");

    up(web(2), scale.apply(migrate(2)));
    later();
    assertThat(images("web")).as("the file turns it off").containsExactly("web:2");
  }

  @Test
  void a_rollback_past_the_version_that_serves_ends_the_hold() {
    firstRelease();
    up(web(2), migrate(2));
    end("migrate", TaskState.COMPLETE);
    up(web(3), migrate(3));
    end("migrate", TaskState.FAILED);

    ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));
    later();
    assertThat(images("web")).containsExactly("web:1");
  }

  private static ServiceSpec report(int version) {
    return label(
        needs(spec("report", version), "migrate", SERVICE_COMPLETED_SUCCESSFULLY)
            .withMode(SampleRecords.jobMode(1, 1)),
        JobSchedule.LABEL,
        "0 * * * *");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_run_that_a_hold_delays_has_the_version_that_is_released(boolean isRollback) {
    up(report(1), migrate(1));
    end("migrate", TaskState.COMPLETE);
    up(report(2), migrate(2));
    end("migrate", TaskState.FAILED);
    world.pass(Duration.ofHours(1));
    later();
    assertThat(images("report")).isEmpty();

    if (isRollback) {
      ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));
    } else {
      up(report(3), migrate(3));
    }
    end("migrate", TaskState.COMPLETE);
    assertThat(images("report")).containsExactly(isRollback ? "report:1" : "report:3");
  }

  private static ServiceSpec in(String network, ServiceSpec spec) {
    var networks = World.in(network, spec.name(), 1).taskTemplate().networks();
    return spec.withTaskTemplate(spec.taskTemplate().withNetworks(networks));
  }

  @Test
  void the_old_version_keeps_its_names_while_it_serves() {
    world.network("a", "10.0.1.0/24", false).network("b", "10.0.2.0/24", false);
    up(in("a", web(1)), migrate(1));
    end("migrate", TaskState.COMPLETE);
    var before = OverlayRouter.places(world.state(), service("web").id());

    up(in("b", web(2)), migrate(2));
    end("migrate", TaskState.FAILED);
    assertThat(OverlayRouter.places(world.state(), service("web").id())).isEqualTo(before);
  }

  @Test
  void the_old_version_keeps_a_route_that_moves_to_a_held_service() {
    UnaryOperator<ServiceSpec> routed = spec -> label(spec, "skep.route.shop.test", "80");
    up(routed.apply(web(1)), migrate(1));
    end("migrate", TaskState.COMPLETE);

    up(web(2), routed.apply(needs(spec("proxy", 1), "web", SERVICE_STARTED)), migrate(2));
    end("migrate", TaskState.FAILED);
    assertThat(IngressRouter.wantedRoutes(world.state()))
        .singleElement()
        .satisfies(route -> assertThat(route.serviceId()).isEqualTo(service("web").id()));
  }

  @Test
  void a_chain_waits_through_services_that_did_not_change() {
    UnaryOperator<ServiceSpec> afterWeb = spec -> label(spec, ComposeOrder.AFTER, "web");
    up(afterWeb.apply(spec("proxy", 1)), web(1), migrate(1));
    end("migrate", TaskState.COMPLETE);

    up(afterWeb.apply(spec("proxy", 2)), web(1), migrate(2));
    later();
    assertThat(hold("proxy")).isEqualTo("waits for migrate to complete successfully");
    end("migrate", TaskState.COMPLETE);
    assertThat(images("proxy")).containsExactly("proxy:2");
  }

  @Test
  void waiting_for_a_dependency_that_starts_is_no_problem_for_ten_minutes() {
    up(web(1), migrate(1));
    world.run();
    assertThat(problems()).isEmpty();

    world.pass(Duration.ofMinutes(10));
    assertThat(problems()).singleElement().asString().startsWith("web waits");
  }

  private List<String> problems() {
    var nodes = List.copyOf(world.state().nodes().values());
    var services =
        world.state().services().values().stream()
            .map(service -> ServiceHealth.of(service, tasks(service.name()), nodes, world.now()))
            .toList();
    return ProblemList.of(services, nodes, List.of(), SwarmReports.NONE, world.now()).stream()
        .map(Problem::text)
        .toList();
  }

  @Test
  void a_failed_hold_is_a_problem_and_a_rollback_ends_it_without_replacing_a_task() {
    failedRelease();
    var nodes = List.copyOf(world.state().nodes().values());
    var health = ServiceHealth.of(service("web"), tasks("web"), nodes, world.now());
    assertThat(ProblemList.of(List.of(health), nodes, List.of(), SwarmReports.NONE, world.now()))
        .singleElement()
        .satisfies(problem ->
            assertThat(problem.text()).contains("the update waits for migrate, which failed"));
    var old = tasks("web");

    ask(
        new ControlRequest.RollBack(
            "shop",
            true,
            service("web").hold().orElseThrow().stackRevision(),
            Duration.ZERO,
            false,
            false));
    end("migrate", TaskState.FAILED);

    assertThat(service("web").hold()).isEmpty();
    assertThat(tasks("web")).isEqualTo(old);
  }

  @Test
  void no_rollback_releases_code_whose_migration_has_not_completed() {
    failedRelease();
    ask(new ControlRequest.RollBack("migrate", false, 1, Duration.ZERO, false, false));
    end("migrate", TaskState.COMPLETE);
    assertThat(hold("web")).isEqualTo("waits for migrate, which was rolled back");

    up(web(3), migrate(3));
    end("migrate", TaskState.FAILED);
    ask(new ControlRequest.RollBack("shop", true, 2, Duration.ZERO, false, false));
    later();
    assertThat(service("web").spec().taskTemplate().containerSpec().image()).isEqualTo("web:2");
    assertThat(images("web")).containsExactly("web:1");
  }

  @Test
  void a_deployment_without_the_dependencies_does_not_wait_for_them() {
    failedRelease();
    up(web(3));
    later();

    assertThat(images("web")).containsExactly("web:3");
  }

  @Test
  void started_is_met_by_a_container_that_is_not_healthy_yet() {
    up(
        spec("db", 1),
        needs(spec("setup", 1), "db", SERVICE_STARTED),
        needs(spec("app", 1), "db", SERVICE_HEALTHY));
    assertThat(images("setup")).isEmpty();

    world.report(tasks("db").getLast().id(), TaskState.STARTING, "");
    world.settle();
    assertThat(images("setup")).containsExactly("setup:1");
    assertThat(hold("app")).isEqualTo("waits for db to be healthy");
  }

  @Test
  void an_optional_dependency_is_awaited_until_it_fails_or_is_unhealthy() {
    var web = label(needs(web(1), "db", SERVICE_HEALTHY), ComposeOrder.OPTIONAL, "db,migrate");
    up(web, migrate(1), spec("db", 1));
    world.report(tasks("migrate").getLast().id(), TaskState.FAILED, "task: non-zero exit (1)");
    var db = tasks("db").getLast();
    var starting = db.status().withState(TaskState.STARTING);
    var text = "not healthy yet: exit 1";
    world.put(db.withStatus(TaskReason.of(CauseKind.NOT_HEALTHY_YET, text).in(starting)));
    world.settle();
    assertThat(hold("web")).isEqualTo("waits for db to be healthy");

    world.put(
        tasks("db")
            .getLast()
            .withStatus(
                TaskReason.of(CauseKind.NOT_HEALTHY_YET, text, TaskCause.RETRIES_USED)
                    .in(starting)));
    world.settle();
    assertThat(images("web")).containsExactly("web:1");
  }

  @Test
  void a_dead_database_does_not_keep_a_crashed_task_from_being_replaced() {
    up(spec("db", 1), needs(spec("app", 1), "db", SERVICE_HEALTHY));
    later();
    world.report(tasks("db").getLast().id(), TaskState.FAILED, "task: non-zero exit (1)");
    world.report(tasks("app").getLast().id(), TaskState.FAILED, "task: non-zero exit (1)");
    world.settle();

    assertThat(images("app")).containsExactly("app:1");
  }

  @Test
  void a_dependent_restarts_after_an_update_or_restart_of_its_dependency() {
    var app = label(needs(spec("app", 1), "db", SERVICE_HEALTHY), ComposeOrder.RESTART_WITH, "db");
    var proxy =
        label(needs(spec("proxy", 1), "app", SERVICE_STARTED), ComposeOrder.RESTART_WITH, "app");
    up(spec("db", 1), app, proxy);
    later();

    assertThat(up(spec("db", 2), app, proxy)).contains("restarts after db");
    assertThat(hold("app")).isEqualTo("waits for db to be healthy");
    later();
    assertThat(List.of(tasks("app").size(), tasks("proxy").size())).containsExactly(2, 1);

    update("db", spec -> again(spec, 1));
    assertThat(hold("proxy")).isEqualTo("waits for db to be healthy");
    later();
    assertThat(List.of(tasks("app").size(), tasks("proxy").size())).containsExactly(3, 2);

    end("db", TaskState.FAILED);
    up(spec("db", 3));
    later();
    assertThat(tasks("app")).as("after a crash, and a deployment of db alone").hasSize(3);
  }

  @Test
  void adding_the_labels_replaces_no_task() {
    var plain = new TreeMap<String, String>();
    plain.put(ClusterObject.STACK_LABEL, "shop");
    up(web(1).withLabels(plain), migrate(1).withLabels(plain));
    end("migrate", TaskState.COMPLETE);
    var before = world.tasks();

    up(label(web(1), ComposeOrder.RESTART_WITH, "migrate"), migrate(1));
    later();

    assertThat(world.tasks()).isEqualTo(before);
    assertThat(service("web").hold()).isEmpty();
  }

  @Test
  void wrong_labels_are_refused() {
    assertThatThrownBy(() -> up(label(spec("a", 1), ComposeOrder.ONE_SHOT, "yes")))
        .hasMessageContaining("must be once or retry");
    assertThatThrownBy(() -> up(label(spec("a", 1), ComposeOrder.AFTER, "b, c")))
        .hasMessageContaining("must list other services");
  }
}
