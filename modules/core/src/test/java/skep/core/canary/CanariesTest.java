package skep.core.canary;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.deployments.OpenRelease;
import skep.core.deployments.ReleaseWatch;
import skep.core.deployments.VisitorTerms;
import skep.core.overlay.table.OverlayRouter;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.requests.ControlRequest.DeployTerms;
import skep.core.routing.IngressRouter;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressTable.Backend;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.CanaryRule;
import skep.model.ClusterObject;
import skep.model.Comparison;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.RolloutLabels;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;
import skep.model.Trial;
import skep.protocol.StackDocument.StackChanges;

/// What a canary does to a deployment, to the tasks and to the tables.
final class CanariesTest {
  private static final CanaryCounts BAD = new CanaryCounts(12, 6, 100, 0, Optional.empty());
  private static final CanaryCounts GOOD = new CanaryCounts(100, 1, 900, 7, Optional.empty());

  private final World world = new World().nodes("n1", "n2");
  private Duration urlTimeout = Duration.ZERO;
  private ServiceMode mode = ServiceMode.replicated(2);

  @BeforeEach
  void formSwarm() {
    world.put(StoredObjects.cluster());
  }

  private ServiceSpec plain(String name, int version) {
    var spec = World.spec(name, mode);
    spec = spec.withTaskTemplate(spec.taskTemplate().withImage(name + ":" + version));
    return label(label(spec, ClusterObject.STACK_LABEL, "shop"), ComposeLabels.MARK, "true");
  }

  private ServiceSpec web(int version) {
    return label(plain("web", version), "skep.route.shop.test", "80/http");
  }

  private static ServiceSpec label(ServiceSpec spec, String key, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(key, value);
    return spec.withLabels(labels);
  }

  private static ServiceSpec updated(ServiceSpec spec, String config) {
    return spec.withUpdateConfig(Optional.of(ModelJson.read(UpdateConfig.class, config)));
  }

  /// @param flag the value of `--canary`; empty: none
  private StackChanges up(String flag, ServiceSpec... specs) {
    var changes = deploy(flag, specs);
    after(40);
    return changes;
  }

  private StackChanges deploy(String flag, ServiceSpec... specs) {
    var rule = flag.isEmpty() ? Optional.<CanaryRule>empty() : Optional.of(CanaryRule.parse(flag));
    var request =
        new ControlRequest.DeployStack(
            "shop",
            List.of(),
            List.of(),
            List.of(),
            List.of(specs),
            false,
            List.of(),
            Optional.empty(),
            Optional.empty(),
            new DeployTerms(
                Optional.empty(),
                false,
                false,
                List.of(),
                rule,
                new VisitorTerms(urlTimeout, true),
                false,
                List.of(),
                false));
    return ModelJson.read(StackChanges.class, world.ask(request));
  }

  private StackChanges canary() {
    up("", web(1));
    return up("5m", web(2));
  }

  /// Each step also has a new leader.
  private void after(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      world.run().pass(Duration.ofSeconds(10));
      world.run().reconcileAll();
    }
  }

  /// All nodes report.
  private void count(CanaryCounts counts) {
    report(counts);
    after(10);
  }

  private void report(CanaryCounts counts) {
    report(counts, Optional.of(world.now()));
  }

  /// One step of the leader's judge.
  private void report(CanaryCounts counts, Optional<Instant> completeAt) {
    var draft = new Draft(world.state());
    var service = service("web");
    var sum = new CanaryReport(service.id(), service.specVersion(), counts, List.of(), 0);
    for (var release : OpenRelease.all(world.state())) {
      new ReleaseWatch(Map.of(), world.now())
          .step(
              world.state(),
              release,
              List.of(new SideCounts(sum, completeAt)),
              Map.of(),
              Map.of(),
              world.now())
          .changes()
          .forEach(draft::put);
    }
    world.commit(draft);
  }

  private void update(UnaryOperator<ServiceSpec> change) {
    var service = service("web");
    world.ask(
        new ControlRequest.UpdateService(
            service.id(), service.version().index(), change.apply(service.spec())));
    after(40);
  }

  private Service service(String name) {
    return world.state().service(world.state().serviceIds().getOrDefault(name, "")).orElseThrow();
  }

  private List<Task> live(String name) {
    return world.state().tasksOfService(service(name).id()).values().stream()
        .filter(Task::isLive)
        .toList();
  }

  private static String image(Task task) {
    return task.spec().containerSpec().image();
  }

  private List<String> images(String name) {
    return live(name).stream().map(CanariesTest::image).sorted().toList();
  }

  private List<String> imagesOf(List<String> taskIds) {
    return taskIds.stream().map(id -> image(world.state().task(id).orElseThrow())).toList();
  }

  private List<String> behind(List<Backend> backends) {
    return imagesOf(backends.stream().map(Backend::taskId).toList());
  }

  private void crash(String image) {
    var task = live("web").stream().filter(it -> image(it).equals(image)).toList().getLast();
    world.report(task.id(), TaskState.FAILED, "task: non-zero exit (1)");
    after(40);
  }

  private Deployment of(StackChanges changes) {
    return world.state().object(Deployment.KIND, changes.deployment().orElseThrow()).orElseThrow();
  }

  private ServiceRollout rollout(StackChanges changes) {
    return of(changes).services().getLast();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3})
  void a_bad_version_is_taken_back_and_no_old_task_stops(int replicas) {
    mode = replicas == 0 ? World.global() : ServiceMode.replicated(replicas);
    up("", web(1));
    var old = live("web");
    var changes = up("5m", updated(web(2), "{\"Order\":\"start-first\",\"Parallelism\":0}"));
    assertThat(changes.changes().getFirst().details())
        .contains("canary with 10% of the requests for 5m0s");
    assertThat(images("web")).hasSize(old.size() + 1).containsOnlyOnce("web:2");
    assertThat(rollout(changes).phase()).isEqualTo(RolloutPhase.CANARY);
    assertThat(of(changes).outcome()).isEqualTo("running (canary)");

    count(BAD);

    assertThat(live("web")).map(Task::id).isEqualTo(old.stream().map(Task::id).toList());
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.ROLLED_BACK);
    assertThat(of(changes).reason())
        .endsWith(
            "the canary failed 6 of 12 requests, the old tasks 0 of 100; --canary 0 deploys without one");
    assertThat(rollout(changes).canary().orElseThrow().counts()).isEqualTo(BAD);
    assertThat(world.state().all(Canary.KIND)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"100, the canary answered 99 of 100", "3, the canary answered 2 of 3"})
  void after_its_time_the_rollout_goes_on(long requests, String outcome) {
    var changes = canary();
    count(new CanaryCounts(requests, 1, 9 * requests, 0, Optional.empty()));
    after(200);
    assertThat(images("web")).containsExactly("web:1", "web:1", "web:2");

    after(100);
    assertThat(images("web")).as("nobody has looked").containsExactly("web:1", "web:1", "web:2");

    count(new CanaryCounts(requests, 1, 9 * requests, 0, Optional.empty()));
    after(30);

    assertThat(isUnjudged(of(changes))).isEqualTo(requests == 3);
    assertThat(images("web")).containsExactly("web:2", "web:2");
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
    assertThat(rollout(changes).canary().orElseThrow().text()).startsWith(outcome);
    assertThat(world.state().all(Canary.KIND)).isEmpty();
  }

  @Test
  void the_partial_counts_of_a_new_leader_do_not_replace_the_stored_ones() {
    var changes = canary();
    count(GOOD);
    count(new CanaryCounts(1, 0, 9, 0, Optional.empty()));

    assertThat(rollout(changes).canary().orElseThrow().counts()).isEqualTo(GOOD);
  }

  @Test
  void it_gets_a_share_of_the_route_and_neither_ports_nor_the_name() {
    world.network("back", "10.0.9.0/24", false);
    UnaryOperator<ServiceSpec> reached =
        spec ->
            spec.withEndpointSpec(
                    ModelJson.read(
                        EndpointSpec.class,
                        "{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":8080}]}"))
                .withTaskTemplate(
                    spec.taskTemplate()
                        .withNetworks(World.in("back", "web", 1).taskTemplate().networks()));
    up("", reached.apply(web(1)));
    up("5m 20", reached.apply(web(2)));
    var ports = new IngressAddress("172.17.0.2", List.of(PortConfig.of("tcp", 80, 1, "ingress")));
    var status = Optional.of(new PortStatus(List.of(), Optional.of(ports)));
    live("web").forEach(task -> world.put(task.withStatus(task.status().withPortStatus(status))));

    var table = IngressRouter.table(world.state(), 1);
    var route = table.httpRoutes().getFirst();
    assertThat(behind(route.backends())).containsExactly("web:1", "web:1");
    assertThat(behind(route.canary().orElseThrow().backends())).containsExactly("web:2");
    assertThat(route.canary().orElseThrow().percent()).isEqualTo(20);
    assertThat(behind(table.routes().getFirst().backends())).containsExactly("web:1", "web:1");
    var named = OverlayRouter.places(world.state(), service("web").id()).firstEntry().getValue();
    assertThat(imagesOf(named.backends().stream().map(task -> task.id()).toList()))
        .containsExactly("web:1", "web:1");
  }

  @Test
  void crashes_new_replicas_and_restarts_spread_no_untested_version() {
    var changes = canary();
    var other = live("web").stream().filter(task -> task.slot() == 2).findFirst().orElseThrow();
    world.report(other.id(), TaskState.FAILED, "task: non-zero exit (1)");
    after(20);
    update(spec -> spec.withMode(ServiceMode.replicated(3)));
    update(spec -> spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1)));
    assertThat(images("web")).containsExactly("web:1", "web:1", "web:1", "web:2");

    count(BAD);

    assertThat(images("web")).containsExactly("web:1", "web:1", "web:1");
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.ROLLED_BACK);
  }

  @Test
  void it_outlasts_its_deployment() {
    up("", web(1), plain("db", 1));
    var changes = up("5m", web(2), plain("db", 2));
    assertThat(changes.warnings())
        .containsExactly("db cannot have a canary: it has no route, so no requests are counted");
    var next = up("", web(2), plain("db", 3));
    var ended = of(changes);
    assertThat(ended.verdict()).isEqualTo(DeploymentVerdict.REPLACED);
    assertThat(rollout(next).phase()).isEqualTo(RolloutPhase.CANARY);

    count(BAD);

    assertThat(images("web")).containsExactly("web:1", "web:1");
    assertThat(of(next).verdict()).isEqualTo(DeploymentVerdict.ROLLED_BACK);
    assertThat(of(changes)).isEqualTo(ended);
  }

  @Test
  void a_later_canary_takes_the_place_of_an_earlier_one() {
    canary();
    world.onCommit((_, _, _) -> {
      var images = images("web");
      assertThat(images.contains("web:2") && images.contains("web:3")).isFalse();
    });
    up("5m", web(3));
    assertThat(images("web")).containsExactly("web:1", "web:1", "web:3");

    count(BAD);

    assertThat(images("web")).containsExactly("web:1", "web:1");
    assertThat(service("web").spec().taskTemplate().containerSpec().image()).isEqualTo("web:1");
  }

  /// Slot 1 has an intermediate version and the canary. Slot 2 has lost the last good version, so
  /// the next rollout begins there.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void one_beside_an_unfinished_rollout_stops_as_soon_as_its_trial_ends(boolean hasFailed) {
    var oneByOne = "{\"Order\":\"start-first\",\"Parallelism\":1,\"Delay\":3600000000000}";
    up("", updated(web(1), oneByOne));
    up("", updated(web(2), oneByOne));
    up("5m", updated(web(3), oneByOne));
    assertThat(images("web")).containsExactly("web:1", "web:2", "web:3");
    var good = live("web").stream().filter(it -> image(it).equals("web:1")).toList().getFirst();
    world.report(good.id(), TaskState.FAILED, "task: non-zero exit (1)");

    if (hasFailed) {
      report(BAD);
      world.reconcileAll();
    } else {
      deploy("", updated(web(4), oneByOne));
    }

    assertThat(images("web")).contains("web:2").doesNotContain("web:3");
  }

  @Test
  void one_that_fails_as_its_old_task_crashes_stops_at_once() {
    canary();
    var slot = live("web").stream().filter(it -> image(it).equals("web:2")).toList().getFirst();
    var draft = new Draft(world.state());
    live("web").stream()
        .filter(task -> task.slot() == slot.slot() && image(task).equals("web:1"))
        .forEach(task -> draft.put(task.withStatus(task.status().withState(TaskState.FAILED))));
    world.commit(draft);

    report(BAD);
    world.reconcileAll();

    assertThat(images("web")).containsOnly("web:1");
    assertThat(service("web").spec().taskTemplate().containerSpec().image()).isEqualTo("web:1");
  }

  @Test
  void a_later_version_without_one_takes_its_place_and_not_the_old_task() {
    mode = ServiceMode.replicated(1);
    canary();

    deploy("", web(3));

    assertThat(images("web")).containsExactly("web:1", "web:3");
    assertThat(world.state().all(Canary.KIND)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_edit_begins_the_trial_again_also_after_a_pause(boolean isPaused) {
    up("", web(1));
    up(
        "5m",
        updated(
            web(2),
            "{\"Parallelism\": 1, \"Order\": \"start-first\", \"FailureAction\": \"pause\"}"));
    count(GOOD);
    if (isPaused) {
      crash("web:2");
    }

    update(spec -> spec.withTaskTemplate(spec.taskTemplate().withImage("web:2b")));

    assertThat(images("web")).containsExactly("web:1", "web:1", "web:2b");
    assertThat(Trials.of(world.state(), service("web")).canary().orElseThrow().progress().counts())
        .isEqualTo(CanaryCounts.NONE);
    count(BAD);
    assertThat(images("web")).containsExactly("web:1", "web:1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_service_that_was_stopped_starts_with_the_version_that_served(boolean isPaused) {
    canary();
    if (isPaused) {
      crash("web:2");
    }
    update(spec -> spec.withMode(ServiceMode.replicated(0)));

    update(spec -> spec.withMode(ServiceMode.replicated(2)));

    assertThat(images("web")).startsWith("web:1", "web:1").hasSize(isPaused ? 2 : 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_new_replica_of_a_held_service_never_copies_a_canary(boolean isRejected) {
    canary();
    if (isRejected) {
      report(BAD, Optional.empty());
      world.settle();
    }
    var needs = new TreeMap<>(Map.of("db", DependencyCondition.SERVICE_HEALTHY));
    mode = ServiceMode.replicated(3);

    deploy("", plain("db", 1), web(3).withDependsOn(needs));

    assertThat(live("web"))
        .filteredOn(task -> task.slot() == 3)
        .extracting(CanariesTest::image)
        .containsExactly("web:1");
    assertThat(images("web")).doesNotContain("web:2");
  }

  @Test
  void dependents_wait_for_its_verdict() {
    mode = ServiceMode.replicated(1);
    var needs = new TreeMap<>(Map.of("web", DependencyCondition.SERVICE_HEALTHY));
    up("", web(1), plain("bot", 1).withDependsOn(needs));
    up("5m", web(2), plain("bot", 2).withDependsOn(needs));

    count(BAD);

    assertThat(images("bot")).containsExactly("bot:1");
  }

  @ParameterizedTest
  @CsvSource({"pause, FAILED", "continue, FAILED", "rollback, ROLLED_BACK"})
  void one_that_crashes_fails_the_update(String action, DeploymentVerdict verdict) {
    up("", web(1));
    var config = "{\"Order\":\"start-first\",\"FailureAction\":\"%s\"}".formatted(action);
    var changes = up("5m", updated(web(2), config));

    crash("web:2");

    assertThat(images("web")).containsExactly("web:1", "web:1");
    assertThat(of(changes).verdict()).isEqualTo(verdict);
  }

  @Test
  void one_that_does_not_fit_beside_its_old_task_fails_the_update() {
    world.remove(Node.KIND, "n2");
    world.measured(new TaskProbe("", List.of(), 800 << 20, 100 << 20));
    var changes = canary();

    assertThat(images("web")).containsExactly("web:1", "web:1");
    assertThat(of(changes).reason()).contains("the canary cannot run beside its old task: n1 has");
  }

  @Test
  void a_first_deployment_has_nothing_to_compare_with() {
    assertThat(up("5m", web(1)).warnings())
        .containsExactly(
            "web gets no canary: no old task runs, so there is nothing to compare with");
  }

  @Test
  void an_old_task_that_crashes_comes_back_and_the_time_begins_again() {
    mode = ServiceMode.replicated(1);
    var changes = canary();
    after(250);
    var old =
        live("web").stream().filter(it -> image(it).equals("web:1")).findFirst().orElseThrow();

    world.report(old.id(), TaskState.FAILED, "task: non-zero exit (137)");
    world.reconcileAll();
    assertThat(images("web")).containsExactly("web:1");
    after(60);
    count(GOOD);

    assertThat(images("web")).containsExactly("web:1", "web:2");
    assertThat(of(changes).outcome()).isEqualTo("running (canary)");
  }

  @Test
  void an_old_version_that_keeps_crashing_fails_the_deployment() {
    mode = ServiceMode.replicated(1);
    var changes = canary();

    for (int i = 0; i < 3; i++) {
      crash("web:1");
    }

    assertThat(images("web")).containsExactly("web:1");
    assertThat(of(changes).reason()).contains("the previous version does not run; --canary 0");
  }

  /// Begins a plain update, and reports while its first task serves beside the old ones.
  private StackChanges compared(ServiceSpec old, ServiceSpec next, CanaryCounts counts) {
    up("", old);
    var changes = deploy("", next);
    for (int i = 0; i < 5; i++) {
      world.run().pass(Duration.ofMillis(100));
    }
    report(counts, Optional.empty());
    return changes;
  }

  @ParameterizedTest
  @CsvSource({
    "false, pause, true, ROLLED_BACK, web:1",
    "true, pause, true, FAILED, web:2",
    "true, rollback, true, ROLLED_BACK, web:1",
    "false, pause, false, SUCCEEDED, web:2"
  })
  void a_plain_update_is_taken_back_unless_it_has_data_or_compares_nothing(
      boolean hasData, String action, boolean compares, DeploymentVerdict verdict, String image) {
    var config = "{\"Order\":\"start-first\",\"FailureAction\":\"%s\"}".formatted(action);
    var mounts = hasData ? "[{\"Type\":\"bind\",\"Source\":\"/d\",\"Target\":\"/d\"}]" : "[]";
    IntFunction<ServiceSpec> version =
        number -> {
          var spec = label(updated(web(number), config), RolloutLabels.COMPARE, "" + compares);
          var container =
              spec.taskTemplate()
                  .containerSpec()
                  .withMounts(ModelJson.readList(Mount.class, mounts.getBytes(UTF_8)));
          return spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container));
        };

    var changes =
        compared(
            version.apply(1), version.apply(2), new CanaryCounts(30, 15, 60, 0, Optional.empty()));
    after(60);

    assertThat(of(changes).verdict()).isEqualTo(verdict);
    assertThat(service("web").spec().taskTemplate().containerSpec().image()).isEqualTo(image);
    assertThat(images("web")).hasSize(2).containsOnly(compares ? "web:1" : "web:2");
    if (compares) {
      assertThat(of(changes).reason())
          .contains("the new version failed 15 of 30 requests, the old tasks 0 of 60")
          .endsWith("skep.compose.compare=false on web turns this check off");
    }
  }

  @ParameterizedTest
  @CsvSource({"restart, web:1", "variable, web:1", "up, web:2"})
  void only_up_tries_a_version_again_that_has_failed_its_visitors(String command, String image) {
    var mounts = "[{\"Type\":\"bind\",\"Source\":\"/d\",\"Target\":\"/d\"}]";
    IntFunction<ServiceSpec> version =
        number -> {
          var spec = updated(web(number), "{\"Order\":\"start-first\"}");
          var container =
              spec.taskTemplate()
                  .containerSpec()
                  .withMounts(ModelJson.readList(Mount.class, mounts.getBytes(UTF_8)));
          return spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container));
        };
    compared(version.apply(1), version.apply(2), new CanaryCounts(30, 15, 60, 0, Optional.empty()));
    after(60);

    switch (command) {
      case "restart" ->
          update(spec -> spec.withTaskTemplate(spec.taskTemplate().withForceUpdate(1)));
      case "variable" ->
          update(spec ->
              spec.withTaskTemplate(
                  spec.taskTemplate()
                      .withContainerSpec(
                          spec.taskTemplate().containerSpec().withEnv(List.of("A=1")))));
      default -> up("", version.apply(2));
    }
    after(60);

    assertThat(images("web")).containsExactly(image, image);
  }

  @ParameterizedTest
  @CsvSource({"40, 0, false, false", "4, 0, false, true", "8, 4, true, true"})
  void old_tasks_stay_longer_only_in_doubt(
      long requests, long failed, boolean stays, boolean isUnjudged) {
    mode = ServiceMode.replicated(1);

    var changes =
        compared(web(1), web(2), new CanaryCounts(requests, failed, requests, 0, Optional.empty()));
    after(20);
    assertThat(images("web").contains("web:1")).isEqualTo(stays);
    after(30);

    assertThat(images("web")).containsExactly("web:2");
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
    assertThat(isUnjudged(of(changes))).isEqualTo(isUnjudged);
    assertThat(world.state().all(Trial.KIND)).isEmpty();
  }

  /// Without a URL, readiness decides.
  @Test
  void old_tasks_stay_for_the_judge() {
    up("", web(1));
    urlTimeout = Duration.ofMinutes(2);
    var changes = up("", label(web(2), RolloutLabels.CHECK_URL, "false"));
    assertThat(images("web")).contains("web:1");
    assertThat(Trials.all(world.state())).hasSize(1);

    var watch = new ReleaseWatch(Map.of(), world.now());
    for (int i = 0; i < 80; i++) {
      var draft = new Draft(world.state());
      for (var release : OpenRelease.all(world.state())) {
        var step = watch.step(world.state(), release, List.of(), Map.of(), Map.of(), world.now());
        assertThat(step.probes()).isEmpty();
        step.changes().forEach(draft::put);
      }
      world.commit(draft);
      world.run().pass(Duration.ofMillis(250));
    }

    assertThat(images("web")).containsExactly("web:2", "web:2");
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
  }

  @Test
  void the_label_asks_for_one_unless_the_flag_says_none() {
    up("", web(1));
    up("", label(web(2), CanaryRule.LABEL, "5m0s 10%"));
    assertThat(images("web")).containsExactly("web:1", "web:1", "web:2");

    up("0", label(web(3), CanaryRule.LABEL, "5m0s 10%"));
    assertThat(images("web")).containsExactly("web:3", "web:3");
  }

  @Test
  void a_service_that_is_not_to_run_gets_none() {
    up("", web(1));
    mode = ServiceMode.replicated(0);

    var changes = up("5m", web(2));

    assertThat(changes.changes().getFirst().details()).noneMatch(it -> it.contains("canary"));
    assertThat(of(changes).verdict()).isEqualTo(DeploymentVerdict.SUCCEEDED);
  }

  @Test
  void it_is_refused_with_the_reason() {
    up("", web(1), plain("db", 1));
    var stopFirst = updated(web(2), "{\"Order\":\"stop-first\"}");

    assertThatThrownBy(() -> up("5m", stopFirst, plain("db", 2)))
        .hasMessageContaining(
            "web cannot have a canary: its old task stops first, because its file")
        .hasMessageContaining("db cannot have a canary: it has no route");
    assertThatThrownBy(() -> up("", web(2), label(plain("db", 1), CanaryRule.LABEL, "5m")))
        .hasMessageContaining("db cannot have a canary");
    assertThatThrownBy(() -> up("", label(web(2), CanaryRule.LABEL, "5m 90%")))
        .hasMessageContaining("from 1 to 50");
    assertThat(up("5m", web(1), plain("db", 1)).isSettled()).isTrue();

    assertThat(images("web")).containsExactly("web:1", "web:1");
  }

  /// Whether the deployment has succeeded although too few visitors came to judge a service.
  private static boolean isUnjudged(Deployment deployment) {
    return deployment.verdict() == DeploymentVerdict.SUCCEEDED
        && deployment.services().stream()
            .flatMap(each ->
                each
                    .canary()
                    .map(CanaryProgress::outcome)
                    .or(() -> each.comparison().map(Comparison::outcome))
                    .stream())
            .anyMatch(CanaryOutcome.TOO_FEW_REQUESTS::equals);
  }
}
