package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import skep.cluster.engine.scripted.ScriptedContainer;

/// The database in the containers of a [ClusterSwarm], modelled on Redis with Sentinel. The primary
/// is healthy by itself, and a replica only while the primary serves. The replicas' checks fail
/// long before another primary is elected, and even during an ordinary restart of the primary.
///
/// It also judges releases: once a version that cannot serve has replaced one member, it may not
/// replace a member that was healthy when the release began.
final class Replication {
  /// What a version of the database does. It is the value of the variable `BUILD`.
  enum Build {
    GOOD,
    CRASHES,
    /// Exits with 0.
    ENDS,
    NEVER_READY
  }

  private static final Duration START = Duration.ofSeconds(6);
  private static final Duration CHECK_FAILS = Duration.ofSeconds(4);
  private static final Duration RETRIES = Duration.ofSeconds(12);
  private static final Duration ELECTION = Duration.ofSeconds(30);

  private final ClusterSwarm db;
  private final Map<ScriptedContainer, Instant> startedAt = new HashMap<>();
  private final Set<ScriptedContainer> sick = new HashSet<>();

  /// By the name of a member.
  private final Map<String, String> versions = new HashMap<>();

  private final Map<String, Instant> healthySince = new HashMap<>();
  private final Set<String> healthyAtRelease = new HashSet<>();
  private final Set<String> brokenByRelease = new HashSet<>();
  private String primary = "";
  private int turnsToPrimary;
  private Instant primarySeen = Instant.EPOCH;

  Replication(ClusterSwarm db) {
    this.db = db;
    db.swarm.every(Duration.ofSeconds(1), this::step);
  }

  /// The member that the next release replaces as its `turn`th, from 1, has been the primary.
  synchronized void losePrimaryAt(int turn) {
    turnsToPrimary = turn;
  }

  /// The container stays unhealthy until [#heal].
  synchronized void sicken(ScriptedContainer member) {
    sick.add(member);
    db.sicken(member);
  }

  synchronized void heal() {
    sick.clear();
  }

  /// Runs a command that begins a release and does not wait for it. The release begins only when
  /// the command has made its plan, so a member has to stay healthy until then to be protected.
  void release(Runnable command) {
    releaseBegins();
    command.run();
    synchronized (this) {
      healthyAtRelease.retainAll(healthySince.keySet());
    }
  }

  /// Call it before a command that begins a release.
  synchronized void releaseBegins() {
    var known = db.swarm.now().minus(ClusterSwarm.DETECTION);
    brokenByRelease.clear();
    healthyAtRelease.clear();
    healthySince.forEach((name, since) -> {
      if (since.isBefore(known)) {
        healthyAtRelease.add(name);
      }
    });
  }

  private synchronized void step() {
    var now = db.swarm.now();
    var members = db.members().stream().filter(it -> !it.isToldToStop()).toList();
    members.stream().filter(it -> startedAt.putIfAbsent(it, now) == null).forEach(this::started);
    var able = members.stream().filter(it -> build(it) == Build.GOOD && !sick.contains(it));
    var loaded =
        able.filter(it -> !startedAt.getOrDefault(it, now).plus(START).isAfter(now)).toList();
    elect(loaded, now);
    for (var member : members) {
      if (loaded.contains(member) && primarySeen.equals(now)) {
        member.run("healthy");
      } else if (member.isHealthy()
          ? primarySeen.plus(CHECK_FAILS).isBefore(now)
          : startedAt.getOrDefault(member, now).plus(RETRIES).equals(now)) {
        db.sicken(member);
      }
    }
    var healthy =
        members.stream().filter(ScriptedContainer::isHealthy).map(Replication::name).toList();
    healthySince.keySet().retainAll(healthy);
    healthy.forEach(name -> healthySince.putIfAbsent(name, now));
  }

  private void elect(List<ScriptedContainer> loaded, Instant now) {
    var names = loaded.stream().map(Replication::name).sorted().toList();
    if (!names.isEmpty() && !names.contains(primary) && primarySeen.plus(ELECTION).isBefore(now)) {
      primary = names.getFirst();
      db.note("# %s becomes the primary".formatted(primary));
    }
    if (names.contains(primary)) {
      primarySeen = now;
    }
  }

  private void started(ScriptedContainer member) {
    var name = name(member);
    var version = member.variable("VERSION").orElseThrow();
    db.note("# %s starts with version %s".formatted(name, version));
    boolean isReplaced = !version.equals(versions.put(name, version));
    if (isReplaced && --turnsToPrimary == 0) {
      primary = name;
    }
    if (isReplaced && build(member) != Build.GOOD) {
      if (healthyAtRelease.contains(name) && !Set.of(name).containsAll(brokenByRelease)) {
        db.violations.add(
            "%s: version %s has broken %s, and replaced %s"
                .formatted(db.swarm.now(), version, brokenByRelease, name));
      }
      brokenByRelease.add(name);
    }
    if (build(member) == Build.CRASHES || build(member) == Build.ENDS) {
      member.run(build(member) == Build.ENDS ? "exit 0" : "exit 1");
    }
  }

  private static Build build(ScriptedContainer member) {
    return Build.valueOf(member.variable("BUILD").orElseThrow());
  }

  private static String name(ScriptedContainer member) {
    return member.task().name();
  }
}
