package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.common.UserError;
import skep.shell.Operator.End;
import skep.shell.bootstrap.ClusterSwarm.Shape;
import skep.shell.bootstrap.Replication.Build;

/// A cluster under overlapping updates, restarts, drains, reboots, sick members and dead hosts,
/// with an operator who obeys `status`. [ClusterSwarm] judges each stop by the containers. In half
/// of the runs, health follows a primary, and [Replication] judges the releases. Once the hosts are
/// back, everything has to finish. `-Dskep.first=N -Dskep.seeds=N` choose other seeds.
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class MembersSimulationTest {
  private static final int STEPS = 14;
  private static final List<Build> BUILDS =
      List.of(Build.GOOD, Build.GOOD, Build.GOOD, Build.CRASHES, Build.NEVER_READY);

  @TempDir private Path directory;
  private ClusterSwarm db;
  private Optional<Replication> replication;
  private Random random;
  private final Set<Integer> dead = new TreeSet<>();
  private int version;

  /// The node that is being rebooted; 0 for none.
  private int rebooting;

  /// By default each shape has one seed. In two of the shapes, the members' health depends on a
  /// primary.
  static IntStream seeds() {
    int first = Integer.getInteger("skep.first", 2);
    return IntStream.range(first, first + Integer.getInteger("skep.seeds", 4));
  }

  static IntStream moreSeeds() {
    return IntStream.rangeClosed(100, 400);
  }

  @Tag("slow")
  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void more_seeds(int seed) throws Exception {
    no_healthy_member_is_stopped_while_another_is_unwell(seed);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(ints = {1, 6, 7, 8})
  void each_shape_with_the_other_kind_of_health(int seed) throws Exception {
    no_healthy_member_is_stopped_while_another_is_unwell(seed);
  }

  @ParameterizedTest
  @ValueSource(ints = {764369945, 711009251})
  void seeds_that_have_failed(int seed) throws Exception {
    no_healthy_member_is_stopped_while_another_is_unwell(seed);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void no_healthy_member_is_stopped_while_another_is_unwell(int seed) throws Exception {
    random = new Random(new SplittableRandom(seed).nextLong());
    var shapes = List.of(Shape.values());
    try (var opened = new ClusterSwarm(directory, shapes.get(seed % shapes.size()), 3)) {
      db = opened;
      replication =
          seed / shapes.size() % 2 == 0 ? Optional.of(new Replication(db)) : Optional.empty();
      try {
        run();
      } catch (AssertionError e) {
        throw new AssertionError(
            "%s%nreplay: -Dskep.first=%d -Dskep.seeds=1%n%s"
                .formatted(e.getMessage(), seed, String.join("\n", db.script)),
            e);
      }
    }
  }

  private void run() throws Exception {
    write(Build.GOOD);
    db.skep("up").exits(0);
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(10)) {
        case 0 -> reboot();
        case 1 -> attend();
        default -> disturb();
      }
      db.swarm.pass(Duration.ofMillis(random.nextInt(3) == 0 ? 0 : random.nextInt(12_000)));
      assertThat(db.violations).isEmpty();
      assertThat(List.of(2, 3, 4)).allMatch(node -> db.on(node).size() <= 1, "at most one member");
    }

    List.copyOf(dead).forEach(this::start);
    replication.ifPresentOrElse(
        Replication::heal, () -> db.members().forEach(member -> member.run("healthy")));
    attend();
    db.skep("node activate node2 node3 node4").exits(0);
    write(Build.GOOD);
    db.skep("up").exits(0);

    assertThat(db.versions()).containsExactly("" + version, "" + version, "" + version);
    assertThat(db.members()).allMatch(ScriptedContainer::isHealthy);
    assertThat(db.violations).isEmpty();
  }

  private void disturb() {
    int node = 2 + random.nextInt(3);
    var member = db.on(node).stream().findFirst();
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        write(BUILDS.get(random.nextInt(BUILDS.size())));
        release("up --no-wait");
      }
      case 3 -> release("rollback --detach --yes");
      case 4 -> member.ifPresent(it -> release("restart -d " + it.task().serviceName()));
      case 5 -> member.ifPresent(it -> db.skep("restart -d " + it.task().name()));
      case 6 -> db.skep("node drain --yes node%d node%d".formatted(node, 2 + random.nextInt(3)));
      case 7, 8 -> db.skep("node activate node" + (node == rebooting ? 1 : node));
      case 9 ->
          member.ifPresent(
              it -> replication.ifPresentOrElse(own -> own.sicken(it), () -> db.sicken(it)));
      default -> {
        if (!dead.isEmpty() && random.nextInt(3) > 0) {
          start(dead.iterator().next());
        } else if (node != rebooting && dead.add(node)) {
          db.cutPower(node);
        }
      }
    }
  }

  private void write(Build build) {
    if (replication.isPresent()) {
      db.write(++version, build, text -> text);
    } else {
      db.write(++version, build == Build.CRASHES ? "exit 1" : "idle");
    }
  }

  private void release(String line) {
    Runnable command = () -> db.skep(line);
    replication.ifPresentOrElse(own -> own.release(command), command);
  }

  private void start(int node) {
    db.note("# node%d starts".formatted(node));
    dead.remove(node);
    db.swarm.startDaemon(node);
  }

  private void reboot() throws Exception {
    int node = 2 + random.nextInt(3);
    if (dead.contains(node)) {
      return;
    }
    rebooting = node;
    try {
      db.reboot(
          node,
          false,
          () -> {
            if (random.nextInt(20) == 0) {
              disturb();
            }
          });
    } catch (UserError e) {
      db.note("# the reboot of node%d has ended: %s".formatted(node, e.getMessage()));
    }
    rebooting = 0;
  }

  private void attend() {
    var visit = db.operator().attend("status");
    assertThat(visit.end()).isNotIn(End.CIRCLE, End.REFUSED);
    assertThat(visit.toString()).doesNotContain("volume promote", "volume restore");
  }
}
