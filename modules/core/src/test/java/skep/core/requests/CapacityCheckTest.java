package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.SampleGroup;
import skep.core.access.Caller;
import skep.core.history.ChangeRecorder;
import skep.core.orchestrator.Capacity;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest.CreateService;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.UpdateService;
import skep.core.revisions.RevisionKeeper;
import skep.core.revisions.RevisionLimits;
import skep.core.store.ClusterState;
import skep.core.store.ClusterState.RequestOutcome;
import skep.core.store.Draft;
import skep.core.store.StoreCodec;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Deployment;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node.Availability;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.Trial;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.Volume.VolumeSpec;
import skep.text.Value;

/// A swarm whose managers have the smallest heap, 256 MiB.
class CapacityCheckTest {
  private static final String REFUSED = "not fit into the memory of the managers";

  /// 30,000 bytes. Measuring a text takes time for each character, and these have three bytes.
  private static final String LONG = "€".repeat(10_000);

  private static final List<ObjectKind<?>> TRIMMED =
      List.of(Task.KIND, ServiceRevision.KIND, Deployment.KIND, HistoryEntry.KIND, Trial.KIND);

  /// Measuring so much text takes a second, so the cases of all kinds share it.
  private static final ClusterState OVERFULL = overfull();

  private final World world = new World().nodes("n1", "n2");
  private int ids;

  @BeforeEach
  void swarm() {
    world.put(StoredObjects.cluster(), StoredObjects.rootKey());
  }

  /// With all that the leader adds to a request.
  private void ask(ControlRequest request) {
    var before = world.state();
    var draft = new Draft(before);
    var handled =
        new CheckedRequests(before, Caller.OPERATOR, world.now())
            .handle(
                request,
                draft,
                own ->
                    new ControlHandler(own, world.now(), () -> "id" + ++ids, SampleGroup.alone()));
    new ChangeRecorder(before, request.operation(), Author.of("ann", "", "n1"), world.now())
        .record(draft, handled.actions());
    RevisionKeeper.record(before, draft, world.now(), _ -> false, Optional.empty());
    world.commit(draft);
  }

  private Capacity capacity() {
    return Capacity.of(world.state());
  }

  private static SortedMap<String, String> labels(int count, String value) {
    var labels = new TreeMap<String, String>();
    IntStream.range(0, count).forEach(i -> labels.put("l" + i, value));
    return labels;
  }

  private static ServiceSpec withEnv(ServiceSpec spec, String... env) {
    var template = spec.taskTemplate();
    return spec.withTaskTemplate(
        template.withContainerSpec(template.containerSpec().withEnv(List.of(env))));
  }

  private static ServiceSpec forced(ServiceSpec spec) {
    var template = spec.taskTemplate();
    return spec.withTaskTemplate(template.withForceUpdate(template.forceUpdate() + 1));
  }

  private static DeployStack stack(ServiceSpec spec) {
    var labelled = spec.withLabels(new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop")));
    return SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(labelled), true);
  }

  private Service service(String name) {
    return Lookup.service(world.state(), name);
  }

  private void update(String name, UnaryOperator<ServiceSpec> change) {
    var service = service(name);
    ask(new UpdateService(name, service.version().index(), change.apply(service.spec())));
  }

  /// As an earlier version has allowed: twice the capacity.
  private static void overfill(World world) {
    var spec = StoredObjects.spec("old", 0).withLabels(labels(750, LONG));
    world.service(spec);
    assertThat(Capacity.of(world.state()).percent()).isGreaterThan(200);
  }

  private static ClusterState overfull() {
    var world = new World().nodes("n1", "n2");
    world.put(StoredObjects.cluster(), StoredObjects.rootKey());
    overfill(world);
    return world.state();
  }

  /// @param acceptedMax the requests that may pass
  record Flood(String what, int acceptedMax, IntFunction<ControlRequest> request) {
    @Override
    public String toString() {
      return what;
    }
  }

  static Stream<Flood> floods() {
    var large = labels(16, LONG);
    var tiny = labels(1_900, "v");
    var volume = new VolumeSpec("local", new TreeMap<>(), labels(2, LONG));
    return Stream.of(
        new Flood(
            "long labels",
            25,
            i -> new CreateService(StoredObjects.spec("s" + i, 0).withLabels(large))),
        new Flood(
            "tiny labels",
            150,
            i -> new CreateService(StoredObjects.spec("s" + i, 0).withLabels(tiny))),
        new Flood(
            "volumes",
            600,
            i -> new ControlRequest.CreateVolume("v" + i, volume, Optional.empty())));
  }

  @ParameterizedTest
  @MethodSource("floods")
  void a_flood_is_refused_long_before_the_heap_is_used_up(Flood flood) {
    assertThatThrownBy(() ->
            IntStream.rangeClosed(0, flood.acceptedMax())
                .forEach(i -> ask(flood.request().apply(i))))
        .hasMessageContainingAll(REFUSED, "mostly for", "SKEP_HEAP");

    assertThat(capacity().percent()).isBetween(90L, 100L);
  }

  static List<ObjectKind<?>> kinds() {
    return ObjectKind.all();
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void every_kind_counts_and_only_those_that_the_leader_trims_may_grow_in_a_full_swarm(
      ObjectKind<?> kind) throws ReflectiveOperationException {
    var before = OVERFULL;
    var object = (ClusterObject) sample(kind.type());
    var draft = new Draft(before);
    draft.put(object);
    var request = new ControlRequest.PutMiddlewares(List.of());

    assertThat(draft.state().size().bytes(kind) - before.size().bytes(kind))
        .isGreaterThan(3L * LONG.length());
    if (TRIMMED.contains(kind)) {
      CapacityCheck.require(request, before, draft);
      assertThat(Capacity.of(draft.state()).pastBytes())
          .isGreaterThan(Capacity.of(before).pastBytes());
    } else {
      assertThatThrownBy(() -> CapacityCheck.require(request, before, draft))
          .hasMessageContaining(REFUSED);
    }
    draft.remove(kind, object.id());
    assertThat(draft.state().size().bytes(kind)).isLessThanOrEqualTo(before.size().bytes(kind));
  }

  /// A value in which every text is long, and every list and map has an entry.
  private static Object sample(Type type) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType generic) {
      var arguments = generic.getActualTypeArguments();
      if (generic.getRawType() == Optional.class) {
        return Optional.empty();
      }
      var element = sample(arguments[arguments.length - 1]);
      return generic.getRawType() == List.class
          ? List.of(element)
          : new TreeMap<>(Map.of("k", element));
    }
    var raw = (Class<?>) type;
    if (raw == ServiceMode.class) {
      return ServiceMode.replicated(0);
    } else if (raw.isEnum()) {
      return raw.getEnumConstants()[0];
    } else if (!raw.isRecord()) {
      var plain =
          Map.<Class<?>, Object>of(
              String.class,
              LONG,
              int.class,
              0,
              long.class,
              0L,
              double.class,
              0.0,
              boolean.class,
              false,
              Instant.class,
              Instant.EPOCH,
              Duration.class,
              Duration.ZERO,
              Value.class,
              Value.nothing());
      return Optional.ofNullable(plain.get(raw)).orElseThrow(() -> new AssertionError(raw));
    }
    var components = raw.getRecordComponents();
    var values = new Object[components.length];
    for (int i = 0; i < values.length; i++) {
      values[i] = sample(components[i].getGenericType());
    }
    var types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    return raw.getConstructor(types).newInstance(values);
  }

  @Test
  void a_full_swarm_can_be_changed_and_emptied_but_not_grow() {
    world.put(
        new User("ci", Version.NONE, Instant.EPOCH, UserRole.DEPLOY, List.of(), UserGrants.NONE));
    ask(new ControlRequest.CreateFile(Secret.KIND, StoredObjects.file("key", "YQ==")));
    ask(
        new ControlRequest.CreateVolume(
            "data", new VolumeSpec("local", new TreeMap<>(), new TreeMap<>()), Optional.empty()));
    ask(stack(withEnv(StoredObjects.spec("shop_web", 5), "A=" + LONG)));
    ask(stack(withEnv(StoredObjects.spec("shop_web", 3), "A=1", "B=2")));
    ask(stack(withEnv(StoredObjects.spec("shop_web", 3), "A=2", "B=2")));
    ask(new CreateService(StoredObjects.spec("fresh", 3)));
    world.settle();
    overfill(world);

    update("fresh", CapacityCheckTest::forced);
    update("fresh", spec -> spec.withMode(ServiceMode.replicated(1)));
    var fresh = service("fresh");
    ask(
        new UpdateService(
            "fresh", fresh.version().index(), fresh.previousSpec().orElseThrow(), true));
    assertThat(service("fresh").spec().mode().replicas()).isEqualTo(3);
    ask(stack(withEnv(StoredObjects.spec("shop_web", 3), "A=3", "B=2")));
    update("shop_web", spec -> withEnv(spec, "A=3"));
    ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));
    assertThat(service("shop_web").spec().taskTemplate().containerSpec().env())
        .contains("A=" + LONG);
    ask(new ControlRequest.RollBack("shop_web", false, 2, Duration.ZERO, false, false));
    ask(new ControlRequest.RestartTask(world.state().tasks().firstKey()));
    for (var availability : List.of(Availability.DRAIN, Availability.ACTIVE)) {
      var node = world.state().node("n1").orElseThrow();
      ask(
          new ControlRequest.UpdateNode(
              "n1", node.version().index(), node.spec().withAvailability(availability), false));
    }
    ask(new ControlRequest.AwaitNode("n1", Duration.ofSeconds(10)));

    assertThatThrownBy(() -> update("fresh", spec -> spec.withMode(ServiceMode.replicated(4))))
        .hasMessageContaining(REFUSED);
    assertThatThrownBy(() -> update("fresh", spec -> withEnv(spec, "A=1")))
        .hasMessageContaining(REFUSED);

    ask(new ControlRequest.RemoveUser("ci"));
    ask(new ControlRequest.Remove(Secret.KIND, "key"));
    ask(new ControlRequest.RemoveVolume("data"));
    ask(new ControlRequest.RemoveNode("n2", true));
    ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(), true));
    ask(new ControlRequest.Remove(Service.KIND, "old"));
    assertThat(world.state().serviceIds()).containsOnlyKeys("fresh");
    update("fresh", spec -> spec.withMode(ServiceMode.replicated(4)));
    assertThat(StoreCodec.restore(StoreCodec.snapshot(world.state())).size())
        .isEqualTo(world.state().size());
  }

  @Test
  void repeated_updates_of_a_full_swarm_stay_bounded() {
    ask(new CreateService(withEnv(StoredObjects.spec("web", 1), "A=aa" + LONG)));
    overfill(world);
    long requested = capacity().requested();

    for (int i = 10; i < 40; i++) {
      var value = "A=" + i + LONG;
      update("web", spec -> forced(withEnv(spec, value)));
      for (int round = 0; round < 3; round++) {
        world.pass(Duration.ofMinutes(1));
        world.settle();
        world.state().tasks().values().stream()
            .filter(task ->
                task.nodeId().isPresent()
                    && task.state() != task.desiredState()
                    && !task.state().isTerminal())
            .forEach(task ->
                world.put(task.withStatus(TaskStatus.of(world.now(), task.desiredState(), ""))));
      }
    }

    assertThat(capacity().requested()).isLessThanOrEqualTo(requested);
    assertThat(world.state().all(ServiceRevision.KIND)).hasSize(RevisionLimits.COUNT_MAX);
    assertThat(world.state().tasks().values())
        .hasSizeLessThanOrEqualTo(2)
        .anyMatch(task -> task.state() == TaskState.RUNNING && task.spec().forceUpdate() == 30);
  }

  @Test
  void a_large_spec_cannot_be_passed_from_service_to_service() {
    ask(new CreateService(withEnv(StoredObjects.spec("a", 0), "A=" + LONG)));
    overfill(world);
    long requested = capacity().requested();

    update("a", spec -> withEnv(spec));

    // The previous spec still has the text.
    assertThat(capacity().requested()).isEqualTo(requested);
  }

  @Test
  void rollbacks_cannot_bring_back_more_tasks_than_fit() {
    for (var name : List.of("a", "b")) {
      ask(new CreateService(StoredObjects.spec(name, 8_000)));
      update(name, spec -> spec.withMode(ServiceMode.replicated(0)));
    }
    ask(new ControlRequest.RollBack("a", false, 1, Duration.ZERO, false, false));

    assertThatThrownBy(
            () -> ask(new ControlRequest.RollBack("b", false, 1, Duration.ZERO, false, false)))
        .hasMessageContaining("8000 replicas do " + REFUSED);
  }

  @Test
  void replicas_are_refused_with_the_number_that_fits() {
    ask(new CreateService(StoredObjects.spec("web", 8_000)));

    assertThatThrownBy(() -> ask(new CreateService(StoredObjects.spec("new", 388))))
        .hasMessageContaining("388 replicas do " + REFUSED + ": 387 do;");
    ask(new CreateService(StoredObjects.spec("new", 387)));
  }

  @Test
  void the_ports_of_a_service_count_for_each_task() {
    var ports =
        IntStream.range(1, 1_000).mapToObj(i -> PortConfig.of("tcp", i, 10_000 + i, "ingress"));
    var spec =
        StoredObjects.spec("web", 1_000).withEndpointSpec(new EndpointSpec("vip", ports.toList()));

    assertThatThrownBy(() -> ask(new CreateService(spec))).hasMessageContaining(REFUSED);
  }

  /// The manual's figure.
  @Test
  void the_smallest_heap_holds_6300_ordinary_tasks() {
    var env =
        IntStream.range(0, 40)
            .mapToObj(i -> "V%02d=%s".formatted(i, "x".repeat(46)))
            .toArray(String[]::new);
    world.service(withEnv(StoredObjects.spec("web", 10), env));

    assertThat(capacity().possibleTasks()).isBetween(6_300L, 6_700L);
  }

  @Test
  void an_entry_of_the_history_has_a_limited_size() {
    var entry =
        HistoryEntry.of(
            world.now(),
            EntryType.INFO,
            StoredObjects.cluster(),
            "refused",
            Collections.nCopies(10_000, ""));

    var text = "x".repeat(30_000);
    ask(new ControlRequest.RecordAccess(entry.withName(text).withStack(text)));

    assertThat(world.state().size().bytes(HistoryEntry.KIND)).isBetween(1L, 9_000L);
  }

  @Test
  void long_results_of_requests_displace_the_oldest() {
    var draft = new Draft(world.state());
    var result = "x".repeat(1 << 20);

    List.of("a", "b", "c").forEach(id -> draft.answer(new RequestOutcome(id, result)));
    assertThat(draft.state().outcomes()).containsOnlyKeys("b", "c");

    draft.answer(new RequestOutcome("d", result.repeat(3)));
    assertThat(draft.state().outcomes()).containsOnlyKeys("d");
  }
}
