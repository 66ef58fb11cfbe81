package skep.cluster.raft;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import skep.cluster.raft.RaftWorld.Manager;
import skep.cluster.sim.SimScheduler;

/// Breaks things at random, and repairs all of them at the end.
///
/// Each seed has a temper of its own: a part of the faults, how often they come, how soon what died
/// is back, how slow the network is. Faults that need each other meet more often that way than if
/// each run had a little of everything.
final class Nemesis {
  private static final int MAX_MANAGERS = 6;
  private static final int MAX_PAUSE_MILLIS = 3000;
  private static final List<Integer> PAUSES_MILLIS = List.of(300, 1500, 4000);

  private final SimScheduler scheduler;
  private final RaftWorld world;
  private final Random random;
  private final List<Fault> faults;
  private final int pauseMillis;
  private final int downMillis;
  private final double aimed;
  private final boolean isHardOnDisks;

  /// Whether a leader may still be about to let somebody go: it would not if it knew of the damage.
  private boolean isRemoving;

  private boolean isOver;

  private enum Fault {
    SPLIT,
    ISOLATE_LEADER,
    ISOLATE,
    DEAFEN,
    MUTE,
    PART,
    FLAP,
    LOSE_MESSAGES,
    CRASH,
    CRASH_LEADER,
    CRASH_ALL,
    PAUSE,
    PAUSE_LEADER,
    FILL_DISK,
    ADD,
    ADD_LEARNER,
    REMOVE,
    REPLACE,
    HAND_OVER,
    DAMAGE_DISK,
    DAMAGE_LAST_COPY,
    CUT_POWER
  }

  private static final Set<Fault> OF_DISKS =
      EnumSet.of(Fault.DAMAGE_DISK, Fault.DAMAGE_LAST_COPY, Fault.CUT_POWER);

  /// @param isHardOnDisks whether files are damaged, in every run and more often than all else
  Nemesis(SimScheduler scheduler, RaftWorld world, boolean isHardOnDisks) {
    this.scheduler = scheduler;
    this.world = world;
    this.isHardOnDisks = isHardOnDisks;
    this.random = scheduler.random("nemesis");
    var all = new ArrayList<>(List.of(Fault.values()));
    all.removeAll(OF_DISKS);
    Collections.shuffle(all, random);
    this.faults = new ArrayList<>(all.subList(0, 4 + random.nextInt(all.size() - 3)));
    if (isHardOnDisks) {
      for (int i = 0; i < 3; i++) {
        faults.addAll(OF_DISKS);
      }
    }
    this.pauseMillis = isHardOnDisks ? PAUSES_MILLIS.getFirst() : oneOf(PAUSES_MILLIS);
    this.downMillis = oneOf(PAUSES_MILLIS);
    this.aimed = oneOf(List.of(0.0, 0.02, 0.2));
    world.network().slow(oneOf(List.of(0.01, 0.1, 0.3)), oneOf(List.of(100, 900, 3000)));
    world.onChange(this::changed);
    scheduler.schedule(Duration.ofSeconds(2), this::strike);
  }

  /// Repairs the network and the disks and starts every manager that is down.
  void stop() {
    isOver = true;
    world.network().heal();
    world.network().slow(0.01, 900);
    world.managers().forEach(manager -> manager.disk.full(false));
    world.managers().forEach(manager -> manager.disk.cutNextForce(false));
    world.managers().forEach(Manager::start);
  }

  private void strike() {
    if (isOver) {
      return;
    }
    strike(oneOf(faults), oneOf(world.managers()));
    if (random.nextBoolean()) {
      scheduler.schedule(millis(4000), () -> world.network().heal());
    }
    scheduler.schedule(millis(pauseMillis), this::strike);
  }

  private void strike(Fault fault, Manager victim) {
    switch (fault) {
      case SPLIT -> split();
      case ISOLATE_LEADER -> world.leader().ifPresent(this::isolate);
      case ISOLATE -> isolate(victim);
      case DEAFEN -> deafen(victim);
      case MUTE -> mute(victim);
      case PART -> world.network().cut(victim.id, oneOf(world.managers()).id);
      case FLAP -> flap(victim, 6);
      case LOSE_MESSAGES -> world.network().lossy(0.3 * random.nextDouble());
      case CRASH -> crash(victim);
      case CRASH_LEADER -> world.leader().ifPresent(this::crash);
      case CRASH_ALL -> world.managers().forEach(this::crash);
      case PAUSE -> pause(victim);
      case PAUSE_LEADER -> world.leader().ifPresent(this::pause);
      case FILL_DISK -> fillDisk(victim);
      case ADD -> add(true);
      case ADD_LEARNER -> add(false);
      case REMOVE -> remove(victim, () -> {});
      case REPLACE -> remove(victim, () -> add(true));
      case HAND_OVER -> handOver(victim);
      case DAMAGE_DISK -> damage(victim);
      case DAMAGE_LAST_COPY -> world.leader().ifPresent(leader -> damageLastCopy(leader, victim));
      case CUT_POWER -> cutPower(victim);
    }
  }

  /// The moment around a vote or a change of leader is when most can go wrong.
  private void changed(Manager manager) {
    if (!isOver && random.nextDouble() < aimed) {
      boolean isCrash = random.nextBoolean();
      scheduler.schedule(
          millis(20),
          () -> {
            if (isCrash) {
              crash(manager);
            } else {
              pause(manager);
            }
          });
    }
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private Duration millis(int max) {
    return Duration.ofMillis(random.nextInt(max));
  }

  private void split() {
    List<Manager> left = world.managers().stream().filter(_ -> random.nextBoolean()).toList();
    for (var a : world.managers()) {
      for (var b : world.managers()) {
        if (left.contains(a) != left.contains(b)) {
          world.network().cut(a.id, b.id);
        }
      }
    }
  }

  private void isolate(Manager victim) {
    deafen(victim);
    mute(victim);
  }

  /// It can speak but not hear.
  private void deafen(Manager victim) {
    world.managers().forEach(other -> world.network().cut(other.id, victim.id));
  }

  /// It can hear but not speak.
  private void mute(Manager victim) {
    world.managers().forEach(other -> world.network().cut(victim.id, other.id));
  }

  /// Its cable has a loose contact.
  private void flap(Manager victim, int times) {
    if (isOver || times == 0) {
      return;
    }
    isolate(victim);
    scheduler.schedule(millis(600), () -> world.network().heal());
    scheduler.schedule(Duration.ofMillis(600 + random.nextInt(400)), () -> flap(victim, times - 1));
  }

  private void crash(Manager victim) {
    victim.crash();
    restartSoon(victim);
  }

  private void damage(Manager victim) {
    if (mayDamage(victim)) {
      victim.damage();
      restartSoon(victim);
    }
  }

  private boolean mayDamage(Manager victim) {
    return victim.isRunning()
        && victim.isVoter()
        && !isRemoving
        && world.isAgreedOnVoters()
        && world.maySpareDiskOf(victim);
  }

  /// The last writes are on just enough disks. All of these managers lose their power, one of them
  /// has a damaged disk, and it comes back first, together with those that missed the writes.
  private void damageLastCopy(Manager leader, Manager victim) {
    var voters = world.managers().stream().filter(m -> leader.status().voters().contains(m.id));
    var others = new ArrayList<>(voters.filter(m -> m != leader && m != victim).toList());
    int needed = leader.status().voters().size() / 2 + 1;
    var writers = new ArrayList<>(List.of(leader, victim));
    while (writers.size() < needed && !others.isEmpty()) {
      writers.add(others.removeLast());
    }
    others.forEach(this::isolate);
    scheduler.schedule(
        millis(1500),
        () -> {
          if (isOver || !mayDamage(victim)) {
            return;
          }
          victim.damage();
          writers.forEach(Manager::crash);
          world.network().heal();
          restartSoon(victim, 100);
          writers.stream().filter(m -> m != victim).forEach(m -> restartSoon(m, 6000));
        });
  }

  /// In the middle of writing, so that neither file has all of it.
  private void cutPower(Manager victim) {
    if (victim.isRunning()) {
      victim.disk.cutNextForce(true);
      scheduler.schedule(
          millis(3000),
          () -> {
            victim.disk.cutNextForce(false);
            restartSoon(victim);
          });
    }
  }

  private void restartSoon(Manager victim) {
    restartSoon(victim, downMillis);
  }

  private void restartSoon(Manager victim, int withinMillis) {
    scheduler.schedule(
        millis(withinMillis),
        () -> {
          if (world.managers().contains(victim)) {
            victim.start();
          }
        });
  }

  private void pause(Manager victim) {
    if (victim.isRunning()) {
      victim.loop().pause(millis(MAX_PAUSE_MILLIS));
    }
  }

  private void fillDisk(Manager victim) {
    victim.disk.full(true);
    scheduler.schedule(
        millis(3000),
        () -> {
          victim.disk.full(false);
          restartSoon(victim);
        });
  }

  /// A fresh manager, which gets a vote at once or stays a learner.
  private void add(boolean isVoter) {
    if (isOver || world.managers().size() >= MAX_MANAGERS) {
      return;
    }
    world
        .leader()
        .ifPresent(leader -> {
          var joined = world.join();
          var _ =
              leader
                  .group()
                  .addLearner(joined.id)
                  .thenRun(() -> {
                    if (isVoter) {
                      var _ = leader.group().promote(joined.id);
                    }
                  });
        });
  }

  /// A manager whose removal is known is taken off; else it stays, as it may still be a member.
  private void remove(Manager victim, Runnable then) {
    world
        .leader()
        .filter(leader -> leader.status().voters().size() > 1)
        // As a leader does: it removes no manager that the others need.
        .filter(_ -> !isHardOnDisks || world.maySpareDiskOf(victim))
        .ifPresent(leader -> {
          isRemoving = true;
          scheduler.schedule(Duration.ofMillis(MAX_PAUSE_MILLIS), () -> isRemoving = false);
          var _ =
              leader
                  .group()
                  .remove(victim.id)
                  .thenRun(() ->
                      scheduler.schedule(
                          Duration.ZERO,
                          () -> {
                            world.forget(victim);
                            then.run();
                          }));
        });
  }

  private void handOver(Manager to) {
    world
        .leader()
        .ifPresent(leader -> {
          var _ = leader.group().transferLeadership(to.id);
        });
  }
}
