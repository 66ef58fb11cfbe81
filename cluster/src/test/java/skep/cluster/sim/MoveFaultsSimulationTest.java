package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.model.VolumeMove.MovePhase.COPYING;
import static skep.model.VolumeMove.MovePhase.DONE;
import static skep.model.VolumeMove.MovePhase.FAILED;
import static skep.model.VolumeMove.MovePhase.FINISHING;
import static skep.model.VolumeMove.MovePhase.INSTALLING;
import static skep.model.VolumeMove.MovePhase.STOPPING;
import static skep.model.VolumeMove.MovePhase.SWITCHING;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.sim.SimCluster.Host;
import skep.core.requests.ControlRequest;
import skep.core.volumes.CopyFacts;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.model.Standby;
import skep.model.StandbyPolicy;
import skep.model.Volume.HomeState;
import skep.model.Volume.VolumeSpec;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;

/// Each fault in each phase of a move, a promotion and a restore, and in a standby round. A service
/// keeps raising a counter in two volumes, and must always find the value that it wrote last.
///
/// The phases that are left out end in the batch in which they begin. `VolumeMoveFaultsTest` in the
/// lab has one real case of each kind of fault.
class MoveFaultsSimulationTest {
  private static final List<String> VOLUMES = List.of("rows", "wal");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final long IN_BACKUP = 1_000_000;

  private static final String SERVICE =
      """
      {"Name":"db","TaskTemplate":{
        "ContainerSpec":{"Image":"web",
          "Mounts":[{"Source":"rows","Target":"/rows"},{"Source":"wal","Target":"/wal"}]},
        "RestartPolicy":{"Delay":1000000},
        "Placement":{"Constraints":["node.role==worker"]}}}
      """;

  enum Fault {
    POWER_OF_SOURCE,
    POWER_OF_TARGET,
    POWER_OF_LEADER,
    FULL_DISK_OF_TARGET
  }

  private final SimScheduler world = new SimScheduler(Long.getLong("skep.seed", 1));
  private final SimCluster cluster = new SimCluster(world, 5);
  private final Host source = host("h4");
  private final Host target = host("h5");
  private CopyFacts facts = new CopyFacts(cluster.committed());
  private long written;
  private int requests;

  /// The values that the service may find once in place of its own, after a promotion or restore.
  private Optional<LongPredicate> replacement = Optional.empty();

  static Stream<Arguments> moves() {
    return pairs(COPYING, STOPPING, FINISHING, INSTALLING, SWITCHING);
  }

  static Stream<Arguments> promotions() {
    return withoutSource(INSTALLING, SWITCHING);
  }

  static Stream<Arguments> restores() {
    return withoutSource(STOPPING, INSTALLING);
  }

  private static Stream<Arguments> withoutSource(MovePhase... phases) {
    return pairs(phases).filter(pair -> pair.get()[1] != Fault.POWER_OF_SOURCE);
  }

  private static Stream<Arguments> pairs(MovePhase... phases) {
    return Stream.of(phases)
        .flatMap(phase -> Stream.of(Fault.values()).map(fault -> Arguments.of(phase, fault)));
  }

  @BeforeEach
  void prepare() {
    cluster.hosts().values().forEach(host -> host.isCopierSteady = true);
    cluster.onContainerStart((name, _) -> write(host(name)));
    keepWriting();
  }

  @ParameterizedTest
  @MethodSource("moves")
  void a_move_loses_no_write(MovePhase phase, Fault fault) {
    deployOn(source);
    var request =
        new ControlRequest.MoveVolume("rows", Optional.of(id(target)), Optional.empty(), List.of());
    ask(request);
    strikeIn(phase, fault);

    boolean isDone =
        switch (fault) {
          case POWER_OF_LEADER -> true;
          case POWER_OF_SOURCE -> phase.isInstalling();
          case POWER_OF_TARGET, FULL_DISK_OF_TARGET -> phase == SWITCHING;
        };
    assertThat(awaitEnd()).isEqualTo(isDone ? DONE : FAILED);
    var home = isDone ? target : source;
    if (home.isRunning()) {
      awaitOnlyOn(home);
    }
    heal();
    awaitOnlyOn(home);
    if (!isDone) {
      ask(request);
      assertThat(awaitEnd()).isEqualTo(DONE);
      awaitOnlyOn(target);
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_fault_in_a_round_keeps_the_standby_copy(Fault fault) {
    long copied = deployWithStandbyCopy();
    await("the next round", () -> !standby().orElseThrow().roundId().isEmpty());
    runIntoJob();
    assertThat(standby().orElseThrow().roundId()).isNotEmpty();
    strike(fault);
    runOutage(fault);
    heal();
    awaitOnlyOn(source);

    loseSource(copied);
    promote();

    assertThat(awaitEnd()).isEqualTo(DONE);
    assertReplacedOnTarget();
  }

  @ParameterizedTest
  @MethodSource("promotions")
  void a_promotion_ends_with_the_standby_copy(MovePhase phase, Fault fault) {
    loseSource(deployWithStandbyCopy());
    promote();
    strikeIn(phase, fault);
    runOutage(fault);
    healAllBut(source);

    if (awaitEnd() == FAILED) {
      assertThat(fault).isNotEqualTo(Fault.POWER_OF_LEADER);
      promote();
      assertThat(awaitEnd()).isEqualTo(DONE);
    }
    assertReplacedOnTarget();
  }

  @ParameterizedTest
  @MethodSource("restores")
  void a_restore_at_the_home_ends_with_the_backup(MovePhase phase, Fault fault) {
    deployOn(target);
    restore("first");
    strikeIn(phase, fault);
    runOutage(fault);
    heal();

    if (awaitEnd() == FAILED) {
      assertThat(fault).isNotEqualTo(Fault.POWER_OF_LEADER);
      restore("second");
      assertThat(awaitEnd()).isEqualTo(DONE);
    }
    assertReplacedOnTarget();
  }

  private void keepWriting() {
    running().forEach(this::write);
    world.schedule(Duration.ofMillis(300), this::keepWriting);
  }

  private void write(Host host) {
    long found = host.content.getOrDefault("rows", 0L);
    assertThat(host.content.getOrDefault("wal", 0L)).as("one instant").isEqualTo(found);
    if (replacement.filter(allowed -> allowed.test(found)).isPresent()) {
      replacement = Optional.empty();
    } else {
      assertThat(found).as("the last write on %s", host.name).isEqualTo(written);
    }
    written = found + 1;
    VOLUMES.forEach(name -> host.content.put(name, written));
  }

  private void deployOn(Host home) {
    await("all nodes are ready", () -> cluster.hosts().values().stream().allMatch(this::isReady));
    VOLUMES.forEach(
        name -> ask(new ControlRequest.CreateVolume(name, VolumeSpec.NONE, Optional.of(id(home)))));
    ask(new ControlRequest.CreateService(ModelJson.read(ServiceSpec.class, SERVICE)));
    awaitOnlyOn(home);
  }

  /// Returns a write that the copy must have.
  private long deployWithStandbyCopy() {
    deployOn(source);
    long before = written;
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "10s"));
    ask(new ControlRequest.UpdateVolume("rows", labels, List.of()));
    await("a standby copy", () -> standby().flatMap(Standby::copy).isPresent());
    return before;
  }

  private void loseSource(long copied) {
    source.die(true);
    replacement = Optional.of(found -> found >= copied);
    await("the home is down", () -> facts().isLost(id(source)));
  }

  private void promote() {
    ask(new ControlRequest.PromoteVolume("rows", Optional.empty()));
  }

  private void restore(String copy) {
    target.copyStore.put(copy, new TreeMap<>(Map.of("rows", IN_BACKUP, "wal", IN_BACKUP)));
    replacement = Optional.of(found -> found == IN_BACKUP);
    ask(new ControlRequest.InstallVolumes(VOLUMES, id(target), copy, Optional.empty()));
  }

  private void assertReplacedOnTarget() {
    heal();
    awaitOnlyOn(target);
    assertThat(replacement).as("the service has found the new data").isEmpty();
  }

  /// A phase that has a job is hit between the job's two steps, any other one at its start.
  private void strikeIn(MovePhase phase, Fault fault) {
    // Round 0 only brings the images.
    await("the phase " + phase, () -> move().phase() == phase && move().round() > 0);
    if (List.of(COPYING, FINISHING, INSTALLING).contains(phase)) {
      runIntoJob();
    }
    assertThat(move().phase()).isEqualTo(phase);
    strike(fault);
  }

  private void runIntoJob() {
    world.runFor(SimCopier.STEADY_STEP.multipliedBy(3).dividedBy(2));
  }

  private void strike(Fault fault) {
    switch (fault) {
      case POWER_OF_SOURCE -> source.die(true);
      case POWER_OF_TARGET -> target.die(true);
      case POWER_OF_LEADER -> host(cluster.group().leader().orElseThrow()).die(true);
      case FULL_DISK_OF_TARGET -> target.isCopyStoreFull = true;
    }
  }

  /// Runs until the swarm has noticed the fault.
  private void runOutage(Fault fault) {
    switch (fault) {
      case POWER_OF_SOURCE -> await("the source is down", () -> facts().isLost(id(source)));
      case POWER_OF_TARGET -> await("the target is down", () -> facts().isLost(id(target)));
      case POWER_OF_LEADER, FULL_DISK_OF_TARGET -> world.runFor(Duration.ofSeconds(2));
    }
  }

  private void heal() {
    source.start();
    healAllBut(source);
    await("the source is ready", () -> isReady(source));
  }

  private void healAllBut(Host dead) {
    target.isCopyStoreFull = false;
    cluster.hosts().values().stream().filter(host -> host != dead).forEach(Host::start);
    await("the target is ready", () -> isReady(target));
  }

  /// Returns as soon as the request is in the log, so that no phase of a move has passed.
  private void ask(ControlRequest request) {
    var before = facts().lastMove("rows").map(VolumeMove::id);
    // The test sends each request once, so only the responses to the leader's own writes get lost.
    cluster.group().loseNoResponses();
    var response = cluster.submit("request " + ++requests, request).orElseThrow();
    await(
        "a response to " + request,
        () -> response.isDone() || !facts().lastMove("rows").map(VolumeMove::id).equals(before));
    cluster.group().loseSomeResponses();
    if (response.isDone()) {
      assertThat(response).isCompleted();
    }
  }

  private MovePhase awaitEnd() {
    await("the end", () -> move().phase().isOver());
    return move().phase();
  }

  /// The service runs there, and the leader knows that its volumes are marked.
  private void awaitOnlyOn(Host home) {
    await(
        "the service on " + home.name,
        () ->
            running().equals(List.of(home))
                && VOLUMES.stream()
                    .flatMap(name -> facts().volumes().homes(name).stream())
                    .allMatch(each -> each.state() == HomeState.MARKED));
  }

  private void await(String what, BooleanSupplier condition) {
    if (!world.runUntil(condition, TIMEOUT)) {
      throw new AssertionError(
          "waited in vain for %s; %s%s"
              .formatted(
                  what,
                  facts().lastMove("rows"),
                  ClusterRun.lines(cluster.committed().tasks().values())));
    }
  }

  /// The host of each running container.
  private List<Host> running() {
    var hosts = Stream.<Host>builder();
    List.of(source, target).forEach(host -> host.engine.forEachRunning((_, _) -> hosts.add(host)));
    return hosts.build().toList();
  }

  private CopyFacts facts() {
    if (facts.state().revision() != cluster.committed().revision()) {
      facts = new CopyFacts(cluster.committed());
    }
    return facts;
  }

  private VolumeMove move() {
    return facts().lastMove("rows").orElseThrow();
  }

  private Optional<Standby> standby() {
    return facts().standbys().stream().findFirst();
  }

  private boolean isReady(Host host) {
    return facts().isReady(id(host));
  }

  private Host host(String name) {
    return Objects.requireNonNull(cluster.hosts().get(name));
  }

  private static String id(Host host) {
    return SimCluster.nodeId(host.name);
  }
}
