package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.STORE;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.DataSwarm.node;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/// SQLite keeps its rows through one real case of each kind of fault in a move, and through a power
/// cut right after a move and after a standby round. `MoveFaultsSimulationTest` has all pairs of
/// phase and fault.
///
/// The methods run in order on three managers. The data goes back and forth between hosts 2 and 3.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class VolumeMoveFaultsTest {
  private static final String BALLAST = "12M";
  private static final String CONTINUE_RSYNC = "kill -CONT $(pgrep -x rsync) || true";

  private final DataSwarm swarm = DataSwarm.formed("manager", "manager");
  private final Skep skep = swarm.skep();
  private final SqliteService sqlite = SqliteService.create(swarm);

  @BeforeAll
  void keep_the_data_off_the_leader() {
    swarm.typed("node drain " + node(1)).ok();
    sqlite.writeBallast(2, BALLAST);
  }

  @BeforeEach
  void begin_with_a_whole_swarm() {
    swarm.awaitLeadOfFirst();
  }

  @Test
  @Order(1)
  void a_disk_that_fills_while_copying_stops_nothing() {
    var containers = skep.containers(2, "lite");
    swarm.withStoreOfSize(
        3,
        "1g",
        () -> {
          var command = moveUntilCopying(3);
          Await.within(
              TIMEOUT,
              "the disk is full",
              () ->
                  swarm
                          .sh(
                              3,
                              "mount -o remount,size=$(($(df --output=used %1$s | tail -n 1) + 4))k %1$s"
                                  .formatted(STORE))
                          .exit()
                      == 0);
          swarm.sh(3, CONTINUE_RSYNC).ok();
          assertFails(command, "space");
        });

    assertThat(skep.containers(2, "lite")).isEqualTo(containers);
    assertAllRowsOn(2);
  }

  @Test
  @Order(2)
  void a_source_that_is_cut_off_while_copying_keeps_its_container() {
    var containers = skep.containers(2, "lite");
    var command = moveUntilCopying(3);
    skep.host(2).cut();
    try {
      swarm.sh(3, CONTINUE_RSYNC).ok();
      assertFails(command, node(2));
      assertWaitsFor(2);
    } finally {
      skep.host(2).heal();
    }

    swarm.awaitReady();
    swarm.awaitOutput("service ls", "1/1");
    assertThat(skep.containers(2, "lite")).isEqualTo(containers);
    assertAllRowsOn(2);
  }

  @Test
  @Order(3)
  void the_service_waits_for_a_source_that_loses_its_power_in_the_last_round() {
    var command = moveUntilFinishing(2, 3);
    skep.host(2).kill();
    swarm.sh(3, CONTINUE_RSYNC).ok();
    assertFails(command, node(2));
    assertWaitsFor(2);

    swarm.boot(2);
    assertAllRowsOn(2);
  }

  @Test
  @Order(4)
  void a_daemon_that_is_killed_in_the_last_round_leaves_the_service_at_the_source() {
    var command = moveUntilFinishing(2, 3);
    skep.killDaemon(3);
    swarm.sh(3, CONTINUE_RSYNC).ok();
    assertFails(command, node(3));
    assertAllRowsOn(2);

    swarm.startDaemon(3);
    sqlite.writeBallast(2, "1");
  }

  @Test
  @Order(5)
  void the_next_leader_finishes_a_move_whose_service_is_stopping() {
    swarm.sh(2, "touch " + SqliteService.HOLD).ok();
    swarm.typed("volume mv --detach first " + node(3)).ok();
    awaitPhase("stopping");
    swarm.killLeader();
    swarm.sh(2, "rm " + SqliteService.HOLD).ok();
    assertAllRowsOn(3);

    swarm.startDaemon(1);
    awaitPhase("done");
  }

  /// Nothing can hold this short phase, so the cut may also come just after it.
  @Test
  @Order(6)
  void a_target_that_loses_its_power_while_installing_loses_nothing() {
    var installing = STORE + "/copies/*/installing";
    var command = move(2);
    swarm
        .sh(
            2,
            "until ls %s || [ -n \"$(docker ps -q)\" ]; do sleep 0.01; done".formatted(installing))
        .ok();
    skep.host(2).kill();
    awaitPhase("done|failed");
    boolean isDone = phase().equals("done");
    if (!isDone) {
      assertFails(command, node(2));
      sqlite.assertHas(3, sqlite.acknowledged(3));
    }

    swarm.boot(2);
    System.out.println(command.join());
    assertAllRowsOn(isDone ? 2 : 3);
    if (isDone) {
      move(3).join().ok();
    }
  }

  /// The service is stopped, because the start of a container would sync the disk.
  @Test
  @Order(7)
  void a_move_that_is_reported_as_done_survives_a_power_cut() {
    swarm.typed("service scale lite=0").ok();
    move(2).join().ok();
    skep.host(2).kill();
    swarm.boot(2);

    swarm.typed("service scale --detach lite=1").ok();
    assertAllRowsOn(2);
  }

  @Test
  @Order(8)
  void a_standby_copy_that_is_reported_survives_a_power_cut() {
    var copied = sqlite.acknowledged(2, 3);
    swarm.makeStandbyCopy("first");
    skep.host(3).kill();
    swarm.boot(3);
    swarm.awaitLeadOfFirst();

    swarm.in(2, "lite", "echo only-here >/first/late; /usr/bin/sync /first/late /first").ok();
    skep.host(2).kill();
    assertWaitsFor(2);
    swarm.typed("volume promote --confirm first first").ok();
    sqlite.assertHas(3, copied);
    swarm.boot(2);
  }

  @Test
  @Order(9)
  void diverged_data_can_be_saved_after_a_prune_and_after_a_move_back() {
    swarm.awaitOutput("volume ls 2>&1", "first has diverged");
    var read =
        "volume prune --yes >&2; skep volume backup --copy %s first - >/tmp/old.tar && tar -xOf /tmp/old.tar first/late";
    assertThat(swarm.typed(read.formatted(node(2))).ok()).isEqualTo("only-here");

    move(2).join().ok();
    var replaced = swarm.inspect("first", "{{(index .Replaced 0).ID}}");
    assertThat(swarm.typed(read.formatted(replaced)).ok()).isEqualTo("only-here");
    assertThat(swarm.typed("volume prune --yes --diverged first").ok()).contains("diverged");
  }

  private CompletableFuture<Result> move(int target) {
    return swarm.inBackground(1, "skep volume mv first " + node(target));
  }

  /// Returns the command, while the target's rsync is stopped.
  private CompletableFuture<Result> moveUntilCopying(int target) {
    var stop = stopNextRsync(target);
    var command = move(target);
    swarm.sh(target, stop).ok();
    assertThat(phase()).isEqualTo("copying");
    return command;
  }

  /// The same for the last round, which gets new ballast to copy.
  private CompletableFuture<Result> moveUntilFinishing(int source, int target) {
    swarm.sh(source, "touch " + SqliteService.HOLD).ok();
    var command = move(target);
    awaitPhase("stopping");
    var stopped = swarm.inBackground(target, stopNextRsync(target));
    sqlite.writeBallast(source, BALLAST);
    swarm.sh(source, "rm %s && sync -f /".formatted(SqliteService.HOLD)).ok();
    stopped.join().ok();
    assertThat(phase()).isEqualTo("finishing");
    return command;
  }

  /// A script that passes over the processes of an earlier round, which may not have ended yet.
  private String stopNextRsync(int target) {
    var earlier = swarm.sh(target, "pgrep -d '|' -x rsync || echo 0").ok().strip();
    return "until rsync=$(pgrep -x rsync | grep -vxE '%s') && kill -STOP $rsync; do sleep 0.02; done"
        .formatted(earlier);
  }

  private String phase() {
    return swarm.inspect("first", "{{.Move.Phase}}");
  }

  private void awaitPhase(String regex) {
    Await.within(TIMEOUT, "the phase " + regex, () -> phase().matches(regex));
  }

  private static void assertFails(CompletableFuture<Result> command, String cause) {
    var result = command.join();
    assertThat(result.exit()).as(result.toString()).isEqualTo(1);
    assertThat(result.stderr()).containsPattern("(?i)error: the move .* failed: .*" + cause);
  }

  private void assertWaitsFor(int home) {
    swarm.awaitOutput("volume inspect -f {{.State}} first", "unavailable");
    swarm.awaitOutput("service why lite", node(home));
    assertThat(skep.running("lite", 1, 5 - home)).isZero();
  }

  private void assertAllRowsOn(int home) {
    sqlite.assertHas(home, sqlite.acknowledged(2, 3));
    assertThat(skep.running("lite", 1, 5 - home)).isZero();
  }
}
