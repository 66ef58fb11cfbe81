package skep.core.deployments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.model.ServiceSpec.DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY;
import static skep.model.ServiceSpec.DependencyCondition.SERVICE_HEALTHY;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.requests.ControlRequest.DeployTerms;
import skep.core.requests.SampleDeploys;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;
import skep.protocol.ProjectChange;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;

/// What the leader stores of a deployment, and what overlapping changes do to each other.
final class DeploymentsTest {
  private final World world = new World().nodes("n1", "n2");

  @BeforeEach
  void formSwarm() {
    world.put(StoredObjects.cluster());
  }

  private static ServiceSpec spec(String name, int version) {
    var spec = World.spec(name, ServiceMode.replicated(1));
    spec = spec.withTaskTemplate(spec.taskTemplate().withImage(name + ":" + version));
    return label(label(spec, ClusterObject.STACK_LABEL, "shop"), ComposeLabels.MARK, "true");
  }

  private static ServiceSpec label(ServiceSpec spec, String key, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(key, value);
    return spec.withLabels(labels);
  }

  private static ServiceSpec needs(ServiceSpec spec, String other, DependencyCondition condition) {
    return spec.withDependsOn(new TreeMap<>(Map.of(other, condition)));
  }

  private static ServiceSpec migrate(int version) {
    var spec = label(spec("migrate", version), ComposeOrder.ONE_SHOT, ComposeOrder.ONCE);
    var never = new RestartPolicy(RestartCondition.NONE, Optional.empty(), 0, Optional.empty());
    return spec.withTaskTemplate(spec.taskTemplate().withRestartPolicy(never));
  }

  private static ServiceSpec migrated(int version) {
    return needs(spec("web", version), "migrate", SERVICE_COMPLETED_SUCCESSFULLY);
  }

  private static ServiceSpec updated(ServiceSpec spec, String config) {
    return spec.withUpdateConfig(Optional.of(ModelJson.read(UpdateConfig.class, config)));
  }

  private static ServiceSpec api(int version) {
    return updated(
        spec("api", version), "{\"FailureAction\":\"rollback\",\"Order\":\"start-first\"}");
  }

  private static ServiceSpec web(int version) {
    return needs(spec("web", version), "api", SERVICE_HEALTHY);
  }

  private StackChanges up(ServiceSpec... specs) {
    return up(SampleDeploys.TERMS, Optional.empty(), specs);
  }

  private StackChanges up(
      DeployTerms terms, Optional<ProjectChange> project, ServiceSpec... specs) {
    var request =
        new ControlRequest.DeployStack(
            "shop",
            List.of(),
            List.of(),
            List.of(),
            List.of(specs),
            false,
            List.of(),
            project,
            Optional.empty(),
            terms);
    return ModelJson.read(StackChanges.class, world.ask(request));
  }

  /// As `env set` does.
  private void setVariable(String name) {
    var read = new TreeMap<String, Version>();
    world.state().services().values().forEach(each -> read.put(each.name(), each.version()));
    var change =
        new ProjectChange(
            Optional.empty(),
            read,
            new TreeMap<>(Map.of("A", "1")),
            List.of(),
            List.of(),
            new TreeMap<>());
    var spec = service(name).spec();
    var container = spec.taskTemplate().containerSpec().withEnv(List.of("A=1"));
    up(
        SampleDeploys.TERMS,
        Optional.of(change),
        spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container)));
  }

  private void update(String name, UnaryOperator<ServiceSpec> change) {
    var service = service(name);
    world.ask(
        new ControlRequest.UpdateService(
            service.id(), service.version().index(), change.apply(service.spec())));
  }

  private void scale(String name, int replicas) {
    update(name, spec -> spec.withMode(ServiceMode.replicated(replicas)));
  }

  private void restart(String name) {
    update(
        name,
        spec ->
            spec.withTaskTemplate(
                spec.taskTemplate().withForceUpdate(spec.taskTemplate().forceUpdate() + 1)));
  }

  private void setImage(String name, String image) {
    update(name, spec -> spec.withTaskTemplate(spec.taskTemplate().withImage(image)));
  }

  private void later() {
    for (int i = 0; i < 4; i++) {
      world.run();
      world.pass(Duration.ofSeconds(10));
    }
    world.run();
    assertThat(world.reconcileAll()).isEmpty();
  }

  private Service service(String name) {
    return world.state().service(world.state().serviceIds().getOrDefault(name, "")).orElseThrow();
  }

  private List<Task> live(String name) {
    return world.state().tasksOfService(service(name).id()).values().stream()
        .filter(task -> task.isLive() && task.nodeId().isPresent())
        .sorted(Comparator.comparing(Task::createdAt))
        .toList();
  }

  private List<String> images(String name) {
    return live(name).stream().map(task -> task.spec().containerSpec().image()).distinct().toList();
  }

  private void end(String name, TaskState state) {
    world.report(
        live(name).getLast().id(),
        state,
        state == TaskState.FAILED ? "task: non-zero exit (1)" : "");
    later();
  }

  private Deployment of(StackChanges changes) {
    return world.state().object(Deployment.KIND, changes.deployment().orElseThrow()).orElseThrow();
  }

  private List<String> phases(StackChanges changes) {
    return of(changes).services().stream()
        .map(each -> each.name() + " " + each.phase().wire())
        .toList();
  }

  @Test
  void a_deployment_records_its_revision_its_phases_and_its_verdict() {
    var first = up(migrate(1), migrated(1));
    later();
    assertThat(phases(first)).containsExactly("migrate starting", "web waiting");

    end("migrate", TaskState.COMPLETE);
    assertThat(of(first).outcome()).isEqualTo("succeeded in 50s");

    var second = up(migrate(2), migrated(2));
    later();
    end("migrate", TaskState.FAILED);
    assertThat(phases(second)).containsExactly("migrate failed", "web blocked");
    assertThat(of(second))
        .extracting(
            Deployment::plannedOn, Deployment::revision, Deployment::verdict, Deployment::reason)
        .containsExactly(1L, 2L, DeploymentVerdict.FAILED, "migrate: non-zero exit (1)");
    assertThat(of(first).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
  }

  @Test
  void a_repeated_deployment_joins_the_running_one_and_an_unchanged_one_stores_nothing() {
    var first = up(spec("web", 1));
    assertThat(up(spec("web", 1)).deployment()).isEqualTo(first.deployment());
    later();

    assertThat(up(spec("web", 1)).isSettled()).isTrue();
    assertThat(Deployments.of(world.state(), "shop")).hasSize(1);
  }

  static Stream<Arguments> changesDuringARollout() {
    return Stream.of(
        change("up", it -> it.up(spec("web", 3)), "replaced by release 3"),
        change(
            "stack rollback",
            it ->
                it.world.ask(
                    new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false)),
            "replaced by release 3"),
        change(
            "service rollback",
            it ->
                it.world.ask(
                    new ControlRequest.RollBack("web", false, 1, Duration.ZERO, false, false)),
            "replaced by release 3"),
        change("service update", it -> it.setImage("web", "web:9"), "replaced by release 3"),
        change("env set", it -> it.setVariable("web"), "replaced by release 3"),
        change("stop", it -> it.scale("web", 0), "replaced after"),
        change(
            "rm",
            it -> it.world.ask(new ControlRequest.Remove(Service.KIND, "web")),
            "replaced after"),
        change("scale", it -> it.scale("web", 2), "succeeded"),
        change("restart", it -> it.restart("web"), "succeeded"),
        change("up of another service", it -> it.up(spec("other", 1)), "succeeded"));
  }

  private static Arguments change(String name, Consumer<DeploymentsTest> change, String expected) {
    return Arguments.of(Named.of(name, change), expected);
  }

  @ParameterizedTest
  @MethodSource("changesDuringARollout")
  void only_its_own_version_makes_a_deployment_succeed(
      Consumer<DeploymentsTest> change, String outcome) {
    up(spec("web", 1));
    later();
    var second = up(spec("web", 2));

    change.accept(this);
    later();

    assertThat(of(second).outcome()).startsWith(outcome);
  }

  @Test
  void a_write_is_refused_whole_if_the_stack_has_changed_since_it_was_planned() {
    var none = terms();
    up(none, Optional.empty(), spec("web", 1));
    var planned = terms();
    later();
    assertThat(terms()).as("a rollout's progress is no change").isEqualTo(planned);

    for (Runnable change :
        List.<Runnable>of(() -> scale("web", 2), () -> restart("web"), () -> up(spec("db", 1)))) {
      var stale = terms();
      change.run();
      var before = world.state();
      assertThatThrownBy(() -> up(stale, Optional.empty(), spec("web", 2)))
          .hasMessage("stack shop has changed while this command ran");
      assertThat(world.state()).isSameAs(before);
    }
    assertThatThrownBy(() -> up(none, Optional.empty(), spec("web", 2)))
        .isInstanceOf(ControlException.class);
  }

  private DeployTerms terms() {
    return SampleDeploys.terms(Optional.of(Deployments.basis(world.state(), "shop")), false);
  }

  private StackChanges apiIsRolledBack() {
    up(api(1), web(1));
    later();
    var second = up(api(2), web(2));
    world.settle();
    end("api", TaskState.FAILED);
    return second;
  }

  static Stream<Named<Consumer<DeploymentsTest>>> changesOfADependency() {
    return Stream.of(
        Named.of("scale", it -> it.scale("api", 2)),
        Named.of("restart", it -> it.restart("api")),
        Named.of("restart of the held service", it -> it.restart("web")),
        Named.of(
            "stop and start",
            it -> {
              it.scale("api", 0);
              it.scale("api", 1);
            }),
        Named.of("service update", it -> it.setImage("api", "api:9")),
        Named.of("env set", it -> it.setVariable("api")),
        Named.of("env set for the held service", it -> it.setVariable("web")),
        Named.of("up of the dependency", it -> it.up(api(9))));
  }

  @ParameterizedTest
  @MethodSource("changesOfADependency")
  void only_a_deployment_that_names_it_releases_a_service_whose_dependency_was_rolled_back(
      Consumer<DeploymentsTest> change) {
    var failed = apiIsRolledBack();
    assertThat(phases(failed)).containsExactly("api rolled-back", "web blocked");

    change.accept(this);
    later();
    assertThat(images("web")).containsExactly("web:1");
    assertThat(of(failed).verdict()).isEqualTo(DeploymentVerdict.ROLLED_BACK);

    var fixed = up(api(3), web(3));
    later();
    assertThat(images("web")).containsExactly("web:3");
    assertThat(of(fixed).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
  }

  @Test
  void a_deployment_without_the_dependencies_waits_for_the_version_that_it_releases() {
    apiIsRolledBack();

    var alone = up(web(2));

    assertThat(alone.changes()).extracting(StackChange::name).containsExactly("web");
    assertThat(of(alone).isRunning()).isTrue();
    later();
    assertThat(images("web")).containsExactly("web:2");
  }

  @Test
  void scaling_a_dependency_to_nothing_releases_no_service() {
    var migratedApi = needs(api(1), "migrate", SERVICE_COMPLETED_SUCCESSFULLY);
    up(migrate(1), migratedApi, web(1));
    later();

    scale("api", 0);
    end("migrate", TaskState.COMPLETE);

    assertThat(images("web")).isEmpty();
  }

  @Test
  void no_automatic_rollback_leads_to_a_version_that_was_never_released() {
    up(migrate(1), needs(api(1), "migrate", SERVICE_COMPLETED_SUCCESSFULLY));
    later();
    end("migrate", TaskState.FAILED);
    var second = up(migrate(2), needs(api(2), "migrate", SERVICE_COMPLETED_SUCCESSFULLY));
    later();
    world.report(live("migrate").getLast().id(), TaskState.COMPLETE, "");
    world.run();

    end("api", TaskState.FAILED);

    assertThat(images("api")).doesNotContain("api:1");
    assertThat(of(second).verdict()).isEqualTo(DeploymentVerdict.FAILED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restart_or_a_variable_repairs_a_failed_migration(boolean isRestart) {
    up(migrate(1), migrated(1));
    later();
    end("migrate", TaskState.FAILED);

    if (isRestart) {
      restart("migrate");
    } else {
      setVariable("migrate");
    }
    later();
    end("migrate", TaskState.COMPLETE);

    assertThat(images("web")).containsExactly("web:1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_new_version_waits_for_a_running_one_shot(boolean isJob) {
    var mode = isJob ? SampleRecords.jobMode(1, 1) : ServiceMode.replicated(1);
    up(migrate(1).withMode(mode), migrated(1));
    later();

    var second = up(migrate(2).withMode(mode), migrated(2));
    later();
    assertThat(images("migrate")).containsExactly("migrate:1");
    assertThat(of(second).services().getFirst().reason()).startsWith("waits for its earlier run");

    end("migrate", TaskState.COMPLETE);
    assertThat(images("migrate")).containsExactly("migrate:2");
    assertThat(images("web")).isEmpty();
    end("migrate", TaskState.COMPLETE);
    assertThat(of(second).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
  }

  @Test
  void a_flag_or_a_restart_interrupts_a_one_shot() {
    up(migrate(1), migrated(1));
    later();
    up(migrate(2), migrated(2));

    up(SampleDeploys.terms(Optional.empty(), true), Optional.empty(), migrate(2), migrated(2));
    later();
    assertThat(images("migrate")).containsExactly("migrate:2");

    var hung = live("migrate").getFirst().id();
    restart("migrate");
    later();
    assertThat(live("migrate")).singleElement().extracting(Task::id).isNotEqualTo(hung);
  }

  @Test
  void a_rollback_returns_services_at_once_and_lets_a_one_shot_finish() {
    up(migrate(1), migrated(1), spec("worker", 1));
    later();
    end("migrate", TaskState.COMPLETE);
    up(migrate(2), migrated(2), spec("worker", 2));
    later();

    world.ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));
    later();

    assertThat(images("worker")).containsExactly("worker:1");
    assertThat(images("migrate")).containsExactly("migrate:2");
    end("migrate", TaskState.COMPLETE);
    assertThat(images("web")).containsExactly("web:1");
  }

  @ParameterizedTest
  @CsvSource({"start-first, RUNNING", "stop-first, READY"})
  void only_a_start_first_service_starts_beside_a_task_that_is_still_stopping(
      String order, TaskState desired) {
    var spec = updated(spec("web", 1), "{\"Order\":\"%s\"}".formatted(order));
    up(spec);
    later();
    var leaving = live("web").getFirst();

    world.ask(new ControlRequest.RestartTask(leaving.id()));

    assertThat(world.state().task(leaving.id()).orElseThrow().state()).isEqualTo(TaskState.RUNNING);
    assertThat(live("web")).singleElement().extracting(Task::desiredState).isEqualTo(desired);
  }

  @Test
  void a_stack_keeps_its_last_deployments_and_a_new_stack_of_that_name_none() {
    for (int version = 1; version <= Deployments.COUNT_MAX + 3; version++) {
      up(spec("web", version));
    }
    // A deployment goes with the next one after its revision.
    assertThat(Deployments.of(world.state(), "shop"))
        .hasSize(Deployments.COUNT_MAX + 1)
        .first()
        .extracting(Deployment::revision)
        .isEqualTo(3L);

    world.ask(new ControlRequest.Remove(Service.KIND, "web"));
    up(spec("web", 1));
    assertThat(Deployments.of(world.state(), "shop"))
        .singleElement()
        .extracting(Deployment::revision)
        .isEqualTo(1L);
  }
}
