package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.MovingSwarm.TIMEOUT;
import static skep.lab.MovingSwarm.node;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Power cuts and full disks in each phase of a move, of a standby round and of a promotion, among
/// three managers. Host 1 leads and has no part in a move. `-Dskep.faults=source,disk` selects the
/// faults of a move.
@Tag("slow")
@Timeout(value = 40, unit = TimeUnit.MINUTES)
final class VolumeMoveFaultsTest {
  private static final String STORE = "/var/lib/docker/skep-copies";

  /// Makes the stop and the last round last long enough to be hit.
  private static final String SLOW_STOP = "head -c 40000000 /dev/urandom >/data/ballast; sleep 1";

  @Test
  void a_move_survives_each_fault_while_copying() {
    moveWithEachFault("copying");
  }

  @Test
  void a_move_survives_each_fault_while_stopping() {
    moveWithEachFault("stopping");
  }

  @Test
  void a_move_survives_each_fault_while_finishing() {
    moveWithEachFault("finishing");
  }

  @Test
  void a_move_survives_each_fault_while_installing() {
    moveWithEachFault("installing");
  }

  private static void moveWithEachFault(String phase) {
    try (var swarm = new MovingSwarm("manager", SLOW_STOP)) {
      int home = 2;
      for (var fault : System.getProperty("skep.faults", "target,source,leader,disk").split(",")) {
        moveWith(swarm, home, phase, fault);
        home = 5 - home;
      }
    }
  }

  private static void moveWith(MovingSwarm swarm, int source, String phase, String fault) {
    int target = 5 - source;
    var cell = fault + " in " + phase;
    var skep = swarm.skep;
    lead(swarm);
    if (fault.equals("disk")) {
      mountStore(swarm, target);
    }
    int victim = fault.equals("leader") ? 1 : fault.equals("source") ? source : target;
    int asked = victim == 1 ? source : 1;
    var line = "volume mv pgdata " + node(target);
    var command =
        CompletableFuture.supplyAsync(() -> swarm.typed(asked, line), Thread::startVirtualThread);
    awaitPhase(swarm, asked, phase);
    if (fault.equals("disk")) {
      fillStore(swarm, target);
    } else {
      skep.host(victim).kill();
    }
    var seen = swarm.inspect(asked, "{{.Move.Phase}}");
    if (!fault.equals("source")) {
      // The services must not need the victim, unless it has become their home.
      Await.within(
          TIMEOUT,
          "the move ends after " + cell,
          () -> swarm.inspect(asked, "{{.Move.Phase}}").matches("done|failed"));
      if (fault.equals("leader") || swarm.inspect(asked, "{{.Move.Phase}}").equals("failed")) {
        Await.within(
            TIMEOUT,
            "db runs after " + cell,
            () ->
                skep.running("db", source) + (victim == target ? 0 : skep.running("db", target))
                    == 1);
      }
    }
    if (fault.equals("disk")) {
      skep.shell(target, "umount -l " + STORE).ok();
    } else {
      reboot(swarm, victim);
    }
    var first = command.join();
    System.out.printf(
        "CELL %s: phase after the fault %s, exit %d %s%n", cell, seen, first.exit(), errors(first));

    swarm.typed(1, line).ok();
    swarm.assertHas(target, swarm.acknowledged(2, 3), cell);
    assertThat(skep.running("db", 1, source)).isZero();
    swarm.typed(1, "volume prune --yes").ok();
    swarm.startPgbench(target);
  }

  /// Gives a host's copies a disk of their own.
  private static void mountStore(MovingSwarm swarm, int host) {
    var mount = "mkdir -p %1$s && mount -t tmpfs -o size=1g none %1$s".formatted(STORE);
    swarm.skep.shell(host, mount).ok();
  }

  private static void fillStore(MovingSwarm swarm, int host) {
    var shrink =
        "mount -o remount,size=$(($(df --output=used %1$s | tail -n 1) + 4))k %1$s"
            .formatted(STORE);
    Await.within(TIMEOUT, "the disk is full", () -> swarm.skep.shell(host, shrink).exit() == 0);
  }

  private static void enlargeStore(MovingSwarm swarm, int host) {
    swarm.skep.shell(host, "mount -o remount,size=1g " + STORE).ok();
  }

  private static List<String> errors(Result result) {
    return result.stderr().lines().filter(line -> line.startsWith("error")).toList();
  }

  private static void awaitPhase(MovingSwarm swarm, int host, String phase) {
    var script =
        "until curl -s --unix-socket /run/skep/skep.sock http://skep/skep/volume-moves | grep -q '\"Phase\":\"%s\"'; do sleep 0.01; done"
            .formatted(phase);
    swarm.skep.host(host).exec(TIMEOUT, "sh", "-c", script).ok();
  }

  @Test
  void a_standby_copy_survives_each_fault_in_a_round_and_in_its_promotion() {
    try (var swarm = new MovingSwarm("manager", "true")) {
      var skep = swarm.skep;
      swarm.typed(1, "node drain " + node(1)).ok();
      swarm.typed(1, "volume update --standby 10s --max-pause 30s pgdata").ok();
      for (int victim : List.of(3, 1)) {
        lead(swarm);
        assertThat(swarm.awaitCopyAfter(2, Instant.now())).isEqualTo(3);
        awaitRound(swarm);
        skep.host(victim).kill();
        reboot(swarm, victim);
        swarm.assertHas(2, swarm.acknowledged(2), "a power cut of host " + victim + " in a round");
        System.out.println("CELL host " + victim + " in a standby round");
      }
      lead(swarm);
      var before = swarm.acknowledged(2);
      swarm.awaitCopyAfter(1, before.time());
      awaitRound(swarm);
      killHome(swarm, 2);

      promoteWithPowerCut(swarm, 3);
      reboot(swarm, 2);
      swarm.assertHas(
          3, before, "a power cut of the home in a round, and of the target in the promotion");
      assertThat(skep.running("db", 1, 2)).isZero();
      System.out.println("CELL home in a standby round, then target in the promotion");
    }
  }

  @Test
  void a_standby_copy_survives_full_disks_and_the_leader_in_its_promotion() {
    try (var swarm = new MovingSwarm("manager", "true")) {
      mountStore(swarm, 3);
      swarm.typed(1, "node drain " + node(1)).ok();
      swarm.typed(1, "volume update --standby 10s --max-pause 30s pgdata").ok();
      lead(swarm);
      assertThat(swarm.awaitCopyAfter(1, Instant.now())).isEqualTo(3);
      awaitRound(swarm);
      fillStore(swarm, 3);
      Await.within(
          TIMEOUT, "a round fails", () -> swarm.inspect(1, "{{.Standby.Error}}").contains("space"));
      swarm.assertHas(2, swarm.acknowledged(2), "a full disk in a round");
      enlargeStore(swarm, 3);
      var before = swarm.acknowledged(2);
      swarm.awaitCopyAfter(1, before.time());
      System.out.println("CELL disk in a standby round");

      killHome(swarm, 2);
      var mayBeLost = new HashSet<>(swarm.acknowledged().postgres());
      before.postgres().forEach(mayBeLost::remove);
      fillStore(swarm, 3);
      var first = swarm.typed(1, "volume promote --yes pgdata");
      enlargeStore(swarm, 3);
      if (first.exit() != 0) {
        swarm.typed(1, "volume promote --yes pgdata").ok();
      }
      reboot(swarm, 2);
      swarm.assertHas(3, before, "a full disk in the promotion");
      System.out.printf("CELL disk in the promotion: exit %d %s%n", first.exit(), errors(first));

      lead(swarm);
      var all = swarm.acknowledged(3);
      var kept = all.postgres().stream().filter(row -> !mayBeLost.contains(row)).toList();
      before = new MovingSwarm.Acknowledged(kept, all.sqlite(), all.time());
      assertThat(swarm.awaitCopyAfter(1, before.time())).isEqualTo(2);
      killHome(swarm, 3);
      promoteWithPowerCut(swarm, 1);
      reboot(swarm, 3);
      swarm.assertHas(2, before, "a power cut of the leader in the promotion");
      assertThat(swarm.skep.running("db", 1, 3)).isZero();
      System.out.println("CELL leader in the promotion");
    }
  }

  private static void killHome(MovingSwarm swarm, int host) {
    swarm.skep.host(host).kill();
    Await.within(
        TIMEOUT, "the home is down", () -> swarm.inspect(1, "{{.State}}").equals("unavailable"));
  }

  /// Repeats the command if the promotion fails.
  private static void promoteWithPowerCut(MovingSwarm swarm, int victim) {
    swarm.typed(1, "volume promote --yes --detach pgdata").ok();
    swarm.skep.host(victim).kill();
    swarm.skep.host(victim).start();
    swarm.skep.startDaemon(victim);
    Await.within(
        TIMEOUT,
        "the promotion ends",
        () -> swarm.inspect(1, "{{.Move.Phase}}").matches("done|failed"));
    if (swarm.inspect(1, "{{.Move.Phase}}").equals("failed")) {
      System.out.println(swarm.inspect(1, "{{.Move.Error}}"));
      swarm.typed(1, "volume promote --yes pgdata").ok();
    }
  }

  private static void awaitRound(MovingSwarm swarm) {
    swarm.skep.host(2).exec(TIMEOUT, "sh", "-c", "until pgrep -x rsync; do sleep 0.01; done").ok();
  }

  private static void reboot(MovingSwarm swarm, int host) {
    swarm.skep.host(host).start();
    swarm.skep.startDaemon(host);
    Await.within(
        TIMEOUT,
        "all nodes are ready",
        () ->
            swarm.typed(host, "node ls --format {{.Status}}").stdout().equals("Ready\n".repeat(3)));
  }

  private static void lead(MovingSwarm swarm) {
    Await.within(
        TIMEOUT,
        "host 1 leads, and all managers take part",
        () -> {
          var managers =
              swarm.typed(1, "node ls --format {{.Hostname}}={{.ManagerStatus}}").stdout();
          if (!managers.contains("1=Leader")) {
            swarm.typed(1, "swarm transfer-leader " + node(1));
          }
          return Stream.of("1=Leader", "2=Reachable", "3=Reachable").allMatch(managers::contains);
        });
  }
}
