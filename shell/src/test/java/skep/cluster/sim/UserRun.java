package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.cluster.sim.SimContainers.GOOD_TIME;
import static skep.cluster.sim.SimProject.API;
import static skep.cluster.sim.SimProject.DB;
import static skep.cluster.sim.SimProject.MIGRATE;
import static skep.cluster.sim.SimProject.Quality.CRASHES;
import static skep.cluster.sim.SimProject.Quality.CRASHES_LATER;
import static skep.cluster.sim.SimProject.Quality.FAILS_REQUESTS;
import static skep.cluster.sim.SimProject.Quality.FAILS_VISITORS;
import static skep.cluster.sim.SimProject.Quality.GOOD;
import static skep.cluster.sim.SimProject.Quality.NEVER_HEALTHY;
import static skep.cluster.sim.SimProject.WEB;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop.Timer;
import skep.cluster.sim.SimContainers.Container;
import skep.cluster.sim.SimProject.Quality;
import skep.cluster.sim.SimProject.Release;
import skep.cluster.sim.UserCommand.Kind;
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;
import skep.model.Canary;
import skep.model.Task.TaskState;

/// One seed: two users run random commands on one project, while hosts and connections fail. Then
/// everything heals, and a good release has to deploy.
final class UserRun {
  private static final int COMMANDS = 14;
  private static final int UP_PERCENT = 44;
  private static final int SECRET_UPDATE = 59;

  /// How many of the commands give a service a new image, by the seed's remainder. These and their
  /// sequels would otherwise crowd out the overlapping `up`s.
  private static final List<Integer> IMAGE_PERCENTS = List.of(0, 60, 0, 0, 20);

  /// The last of the faults in [#harm].
  private static final int FREEZE = 4;

  /// One draw for each kind of command in [#commandFor], and more for those that keep a canary.
  private static final List<Integer> KINDS =
      List.of(45, 45, 55, SECRET_UPDATE, 60, 64, 70, 70, 78, 78, 78, 78, 85, 85, 95);

  /// The same for a variable, a number of replicas and a restart.
  private static final List<Integer> EDITS = List.of(45, 70, 78);

  private static final List<String> SETTINGS =
      List.of(
          "--env-add EXTRA=%d",
          "--label-add note=%d", "--stop-grace-period 1%ds", "--limit-memory 2%dM");

  private static final String UP = "up --pull never --timeout 4m";
  private static final String COMPOSE_UP = "compose up -d --pull never";

  /// Longer than any command's timeout, and than the slowest stop.
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(20);

  private final SimScheduler world;
  private final Random random;
  private final SimCluster cluster;
  private final SimDaemons daemons;
  private final SimProject project;
  private final UserScript script;
  private final SimContainers containers;
  private final UserInvariants invariants;
  private final MaintenanceOracle maintenance;
  private final OpenView dashboard;
  private final User ann = new User("ann");
  private final User bob = new User("bob");
  private final Set<String> drained = new TreeSet<>();

  /// The versions of the canaries that were seen.
  private final Set<Long> disturbed = new TreeSet<>();

  private Instant harmedUntil = Instant.EPOCH;

  /// The users only watch until then, unless they have a [User#sequel].
  private Instant quietUntil = Instant.EPOCH;

  private int issued;

  /// A restore takes back what the invariants have recorded.
  private boolean isRestored;

  /// @param directory for the releases
  UserRun(long seed, Path directory, Set<Check> checks) {
    world = new SimScheduler(seed);
    // The first draws from neighbouring seeds are alike.
    random = new Random(world.random("users").nextLong());
    cluster = new SimCluster(world, 3 + random.nextInt(2));
    project =
        new SimProject(directory, new Random(random.nextLong()), seed % 4 != 1, seed % 3 == 0);
    script = new UserScript(world);
    containers = new SimContainers(world, project, script);
    daemons =
        new SimDaemons(
            world,
            cluster,
            (task, _, _) -> CompletableFuture.completedFuture(containers.reply(task.taskId())));
    daemons.recordBlame();
    invariants = new UserInvariants(world, cluster, project, containers, script, checks);
    maintenance = new MaintenanceOracle(world, invariants, script);
    containers.runIn(cluster, invariants);
    dashboard = new OpenView(world, cluster, daemons);
  }

  String script() {
    return project.describe() + script.text();
  }

  Set<Situation> seen() {
    return script.seen();
  }

  ReleaseOracle releases() {
    return invariants.releases;
  }

  void run() {
    world.afterEveryEvent(() -> {
      if (!isRestored) {
        invariants.afterEvent();
      }
      disturbCanary();
      ann.poll();
      bob.poll();
    });
    checkRegularly();
    invariants.releases.watchVisitors();
    try {
      world.runUntil(
          () ->
              cluster.committed().nodes().values().stream()
                  .noneMatch(node -> node.hostname().isEmpty()),
          Duration.ofMinutes(1));
      world.runFor(Duration.ofSeconds(5));
      var first = project.goodRelease();
      // Later bad releases are usually taken back, before the check of their URL can fail.
      if (world.seed() % 16 == 0) {
        alone(new Typed(Kind.UP, project.webRelease(FAILS_REQUESTS), UP));
      }
      alone(new Typed(Kind.UP, first, UP));
      if (random.nextInt(3) == 0) {
        world.schedule(upTo(60), this::harmSwarm);
      }
      if (random.nextBoolean()) {
        world.schedule(upTo(60), this::cutOffUser);
      }
      ann.think();
      bob.think();
      awaitUsers();
      heal();
      if (world.seed() % 16 == 11) {
        scaleDependencyOfFailedRelease();
      }
      dashboard.requireCurrent();
      beginEpoch();
    } finally {
      ann.cancel();
      bob.cancel();
    }
  }

  private void checkRegularly() {
    if (isRestored) {
      return;
    }
    invariants.checkWaitingStarts();
    invariants.changes.checkRegularly();
    daemons.leader().ifPresent(invariants.blame::readProblems);
    maintenance.checkRegularly();
    world.schedule(Duration.ofSeconds(5), this::checkRegularly);
  }

  private void awaitUsers() {
    while (!world.runUntil(() -> ann.isIdle && bob.isIdle, Duration.ofMinutes(1))) {
      ann.checkProgress();
      bob.checkProgress();
    }
  }

  private int alone(Typed typed) {
    ann.isIdle = false;
    world.schedule(Duration.ZERO, () -> ann.start(typed, () -> ann.isIdle = true));
    awaitUsers();
    return ann.lastExit;
  }

  private void heal() {
    world.runFor(Duration.ofSeconds(90));
    for (var host : drained) {
      alone(new Typed(Kind.NODE, project.releases().getLast(), "node activate " + host));
    }
    var release = project.goodRelease();
    int exit = alone(new Typed(Kind.UP, release, UP + " --reset"));
    if (invariants.releases.falseAlarms.contains(release.image(WEB))) {
      return;
    }
    if (exit != 0) {
      invariants.fail(Check.HEALED, "the last up exits with %d", exit);
    }
    world.runFor(Duration.ofSeconds(15));
    for (var service : List.of(DB, API, WEB)) {
      var serving =
          containers.of(service).filter(Container::isServing).map(it -> it.code.image()).toList();
      if (!Set.copyOf(serving).equals(Set.of(release.image(service)))) {
        invariants.fail(Check.HEALED, "after the last up, %s runs %s", service, serving);
      }
    }
  }

  /// Plays a situation that random commands rarely reach.
  private void scaleDependencyOfFailedRelease() {
    var release = project.brokenMigration();
    alone(new Typed(Kind.UP, release, UP));
    alone(new Typed(Kind.SCALE, release, "scale --timeout 1m api=3", List.of(API)));
  }

  /// Even seeds end with a recovery, and odd ones with a restore. A change must then arrive in the
  /// open view.
  private void beginEpoch() {
    var backup = Optional.of(cluster.committed()).filter(_ -> world.seed() % 2 == 1);
    var release = project.releases().getLast();
    var label = "node update --label-add epoch=%s " + invariants.members().getFirst().name;
    alone(new Typed(Kind.NODE, release, label.formatted("old")));
    script.add(
        "# most managers are lost, and the swarm is "
            + (backup.isPresent() ? "restored" : "recovered"));
    script.saw(backup.isPresent() ? Situation.SWARM_RESTORED : Situation.SWARM_RECOVERED);
    isRestored = backup.isPresent();
    invariants.troubled(Duration.ofMinutes(1));
    NewEpochs.play(world, cluster, backup);
    dashboard.requireCurrent();
    if (alone(new Typed(Kind.NODE, release, label.formatted("new"))) != 0) {
      invariants.fail(Check.HEALED, "the new epoch takes no change");
    }
    dashboard.requireCurrent();
  }

  /// @param release in whose directory it is typed
  /// @param named the services in `line`; none for the whole project
  private record Typed(Kind kind, Release release, String line, List<String> named) {
    Typed(Kind kind, Release release, String line) {
      this(kind, release, line, List.of());
    }
  }

  private Typed nextCommand() {
    if (random.nextInt(8) == 0) {
      var name = oneOf(List.of("", " shop"));
      var line = random.nextInt(3) == 0 ? "off" + name : "on" + name + " -m note" + issued;
      return new Typed(Kind.MAINTENANCE, project.releases().getLast(), "maintenance " + line);
    }
    if (issued >= COMMANDS && random.nextInt(6) == 0) {
      return stackDeploy();
    }
    int draw = random.nextInt(100);
    return draw < UP_PERCENT
        ? nextUp()
        : commandFor(draw, oneOf(List.of(DB, MIGRATE, API, API, WEB)));
  }

  private Typed update(String service, String flags) {
    var line = "service update --timeout 4m %s %s".formatted(flags, SimProject.fullName(service));
    return new Typed(Kind.SERVICE_UPDATE, project.releases().getLast(), line, List.of(service));
  }

  private Typed newImage(String service, Quality quality, boolean detaches) {
    var flags = "--no-resolve-image --image " + project.imageByCommand(service, quality);
    return update(service, flags + (detaches ? " --detach" : ""));
  }

  /// A change that replaces no task.
  private Typed smallChange(String service) {
    int draw = random.nextInt(3);
    if (draw == 0 && !service.equals(DB)) {
      var line = "scale --detach %s=%d".formatted(service, 1 + random.nextInt(3));
      return new Typed(Kind.SCALE, project.releases().getLast(), line, List.of(service));
    }
    return draw == 1
        ? update(
            WEB,
            "--detach --label-add skep.route.www.shop.test=redirect=r%d.test,tls=off"
                .formatted(issued))
        : update(service, "--detach --label-add note=" + issued);
  }

  private Typed rollback(String service) {
    var last = project.releases().getLast();
    var line = "service rollback --timeout 4m " + SimProject.fullName(service);
    return random.nextBoolean()
        ? new Typed(Kind.STACK_ROLLBACK, last, "rollback --timeout 4m")
        : new Typed(Kind.SERVICE_ROLLBACK, last, line, List.of(service));
  }

  /// Only at the end, because it replaces the rules of `up`.
  private Typed stackDeploy() {
    var line = "stack deploy --resolve-image never --timeout 1m -c compose.yaml shop";
    return new Typed(Kind.STACK_DEPLOY, project.releases().getLast(), line);
  }

  /// @param draw from [#UP_PERCENT] to 99
  private Typed commandFor(int draw, String service) {
    var last = project.releases().getLast();
    var named = List.of(service);
    var fullName = SimProject.fullName(service);
    if (draw < 51) {
      return new Typed(Kind.ENV_SET, last, "env set --timeout 4m LEVEL=" + issued);
    } else if (draw < 59) {
      var to = random.nextInt(4) == 0 ? " --yes --to " + (1 + random.nextInt(4)) : "";
      return new Typed(Kind.STACK_ROLLBACK, last, "rollback --timeout 4m" + to);
    } else if (draw == SECRET_UPDATE && project.hasRoute()) {
      var line =
          "secret update --roll --timeout 4m shop_key " + last.directory().resolve("compose.yaml");
      return new Typed(Kind.SERVICE_UPDATE, last, line, List.of(WEB));
    } else if (draw < 63 && !service.equals(MIGRATE)) {
      return update(service, oneOf(SETTINGS).formatted(issued));
    } else if (draw < 66) {
      return new Typed(
          Kind.SERVICE_ROLLBACK, last, "service rollback --timeout 4m " + fullName, named);
    } else if (draw < 75) {
      // Several replicas of a database or a migration would be the user's mistake.
      int most = service.equals(DB) || service.equals(MIGRATE) ? 1 : 3;
      int replicas = random.nextInt(8) == 0 ? 0 : 1 + random.nextInt(most);
      return new Typed(
          Kind.SCALE, last, "scale --timeout 1m %s=%d".formatted(service, replicas), named);
    } else if (draw < 81) {
      return new Typed(Kind.RESTART, last, "restart --timeout 1m " + service, named);
    } else if (draw < 94) {
      var kind = oneOf(List.of(Kind.STOP, Kind.START, Kind.START, Kind.RESTART, Kind.DOWN));
      var line = "compose " + kind.name().toLowerCase(Locale.ROOT);
      return random.nextBoolean()
          ? new Typed(kind, last, line)
          : new Typed(kind, last, line + " " + service, named);
    }
    return new Typed(Kind.NODE, last, nextNodeCommand());
  }

  private Typed nextUp() {
    if (project.hasRoute() && random.nextBoolean()) {
      var quality = oneOf(List.of(GOOD, GOOD, FAILS_REQUESTS, FAILS_VISITORS, FAILS_VISITORS));
      var canary = random.nextInt(3) == 0 ? "" : " --canary 30s --canary-share 30";
      return new Typed(Kind.UP, project.webRelease(quality), UP + canary);
    }
    var release = random.nextInt(6) == 0 ? oneOf(project.releases()) : project.nextRelease();
    var line = oneOf(List.of(UP, UP, UP, COMPOSE_UP, COMPOSE_UP + " --wait"));
    if (random.nextInt(10) == 0 && line.equals(UP)) {
      line += " --interrupt";
    }
    if (random.nextInt(5) > 0) {
      return new Typed(Kind.UP, release, line);
    }
    var service = oneOf(List.of(API, WEB));
    line += random.nextBoolean() ? " --no-deps " : " ";
    return new Typed(Kind.UP, release, line + service, List.of(service));
  }

  /// The nodes are activated again in the end, whatever became of these commands.
  private String nextNodeCommand() {
    if (!drained.isEmpty() && random.nextBoolean()) {
      return "node activate " + oneOf(List.copyOf(drained));
    }
    var host = oneOf(invariants.members()).name;
    drained.add(host);
    script.saw(Situation.NODE_DRAINED);
    return "node drain " + host;
  }

  /// Chance alone would rarely hit the few seconds in which a bad canary runs.
  private void disturbCanary() {
    var canary =
        cluster.committed().all(Canary.KIND).values().stream()
            .filter(it ->
                cluster.committed().tasksOfService(it.id()).values().stream()
                    .anyMatch(task ->
                        task.specVersion().equals(it.specVersion())
                            && task.state() == TaskState.RUNNING))
            .findFirst();
    if (canary.isEmpty()
        || issued > COMMANDS
        || !disturbed.add(canary.get().specVersion().index())) {
      return;
    }
    var delay = upTo(oneOf(List.of(1, 1, 30)));
    var free = Stream.of(ann, bob).filter(user -> user.next.isPresent()).findFirst();
    var template = cluster.committed().service(canary.get().id()).orElseThrow().taskSpec();
    if (project.quality(template.containerSpec().image()).failsVisitors()
        && random.nextInt(3) > 0) {
      // Such a canary is taken back within a few seconds.
      free.ifPresent(user -> user.plan(Duration.ZERO, this::editCanary));
      return;
    }
    switch (random.nextInt(10)) {
      case 0, 1, 2, 3, 4 ->
          free.ifPresent(user -> user.plan(delay, () -> commandFor(oneOf(KINDS), WEB)));
      case 5 -> world.schedule(delay, this::endOldTask);
      case 6 -> world.schedule(delay, () -> harm(random.nextInt(FREEZE)));
      case 7 -> world.schedule(delay, () -> harm(FREEZE));
      default -> free.ifPresent(user -> user.plan(delay, this::removeWorker));
    }
  }

  /// A drawn number of replicas is often the present one, so some seeds ask for one that is new.
  private Typed editCanary() {
    return world.seed() % 4 == 3
        ? new Typed(Kind.SCALE, project.releases().getLast(), "scale --detach web=4", List.of(WEB))
        : commandFor(oneOf(EDITS), WEB);
  }

  /// The worker's host ends for good, unless the database has had its data there.
  private Typed removeWorker() {
    var worker =
        invariants.members().stream()
            .filter(host -> !host.isManager && !world.now().isBefore(harmedUntil))
            .filter(host -> containers.of(DB).noneMatch(it -> it.host.equals(host.name)))
            .findFirst();
    if (worker.isEmpty()) {
      return commandFor(oneOf(KINDS), WEB);
    }
    var name = worker.get().name;
    script.add("# %s is gone".formatted(name));
    script.saw(Situation.NODE_REMOVED);
    worker.get().die(true);
    invariants.removed.add(name);
    drained.remove(name);
    invariants.troubled(Duration.ofSeconds(30));
    return new Typed(Kind.NODE, project.releases().getLast(), "node rm --force " + name);
  }

  private void endOldTask() {
    var old = containers.of(WEB).filter(Container::isServing).findFirst();
    if (old.isEmpty() || issued > COMMANDS) {
      return;
    }
    int exitCode = oneOf(List.of(0, 1, 137));
    script.add("# %s exits with %d".formatted(old.get(), exitCode));
    script.saw(Situation.CANARY_LOST_OLD_TASK);
    Objects.requireNonNull(cluster.hosts().get(old.get().host)).engine.end(old.get().id, exitCode);
    invariants.troubled(Duration.ZERO);
  }

  private void harmSwarm() {
    if (issued <= COMMANDS) {
      var length = harm(random.nextInt(FREEZE + 1));
      world.schedule(length.plus(upTo(120)), this::harmSwarm);
    }
  }

  /// One fault at a time.
  ///
  /// @return how long it lasts
  private Duration harm(int fault) {
    if (world.now().isBefore(harmedUntil) || issued > COMMANDS) {
      return Duration.ofSeconds(1);
    }
    var leader = cluster.group().leader();
    var hosts = invariants.members();
    var host =
        leader
            .filter(_ -> random.nextBoolean())
            .map(cluster.hosts()::get)
            .orElseGet(() -> oneOf(hosts));
    var length = upTo(40);
    switch (fault) {
      case FREEZE -> {
        script.add("# the managers are frozen for %d s".formatted(length.toSeconds()));
        hosts.stream().filter(it -> it.isManager).forEach(it -> it.managerLoop().pause(length));
        if (!cluster.committed().all(Canary.KIND).isEmpty()) {
          script.saw(Situation.CANARY_WITHOUT_LEADER);
        }
      }
      case 0 -> {
        script.add("# the leader steps down");
        cluster.group().depose();
      }
      case 1 -> {
        script.add("# %s is cut off for %d s".formatted(host.name, length.toSeconds()));
        for (var other : hosts) {
          if (!other.equals(host)) {
            cluster.network().cut(host.name, other.name);
            cluster.network().cut(other.name, host.name);
          }
        }
        world.schedule(length, cluster.network()::healAll);
      }
      default -> {
        boolean isPowerCut = fault == 2;
        script.add(
            "# %s loses its %s for %d s"
                .formatted(host.name, isPowerCut ? "power" : "daemon", length.toSeconds()));
        if (leader.equals(Optional.of(host.name))) {
          script.saw(Situation.LEADER_DIED);
        }
        host.die(isPowerCut);
        world.schedule(length, host::start);
      }
    }
    invariants.troubled(length);
    harmedUntil = world.now().plus(length).plusMillis(1);
    return length;
  }

  private void cutOffUser() {
    if (issued > COMMANDS) {
      return;
    }
    var user = oneOf(List.of(ann, bob));
    var length = upTo(20);
    script.add("# %s is cut off for %d s".formatted(user.name, length.toSeconds()));
    user.cutOffUntil = world.now().plus(length);
    world.schedule(length.plusSeconds(20).plus(upTo(120)), this::cutOffUser);
  }

  private Duration upTo(int seconds) {
    return Duration.ofMillis(random.nextInt(seconds * 1_000));
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private record Step(Duration delay, Supplier<Typed> choice) {}

  private final class User {
    private final String name;
    private final List<UserCommand> commands = new ArrayList<>();

    /// What it does next, because of its last command.
    private final Deque<Step> sequel = new ArrayDeque<>();

    private @Nullable SimThread thread;
    private Optional<Timer> next = Optional.empty();
    private Instant cutOffUntil = Instant.EPOCH;
    private boolean isIdle = true;
    private int lastExit;

    User(String name) {
      this.name = name;
    }

    void think() {
      isIdle = issued > COMMANDS;
      if (!sequel.isEmpty()) {
        isIdle = false;
        var step = sequel.remove();
        plan(step.delay(), step.choice());
      } else if (!isIdle) {
        var quiet = Duration.between(world.now(), quietUntil);
        var delay = upTo(oneOf(List.of(3, 30, 90)));
        plan(quiet.isPositive() ? delay.plus(quiet) : delay, this::choose);
      }
    }

    /// Asks the other user to keep still.
    private void keepQuiet(Duration length) {
      quietUntil = world.now().plus(length);
      var other = equals(ann) ? bob : ann;
      if (other.next.isPresent() && other.sequel.isEmpty()) {
        other.plan(length.plus(upTo(30)), other::choose);
      }
    }

    private Typed giveImage() {
      var service = oneOf(List.of(DB, API, API, API, WEB, WEB, WEB, WEB));
      var qualities = new ArrayList<>(List.of(GOOD, GOOD, CRASHES, NEVER_HEALTHY));
      if (!service.equals(DB)) {
        qualities.addAll(List.of(CRASHES_LATER, CRASHES_LATER));
      }
      if (service.equals(WEB) && project.hasRoute()) {
        qualities.addAll(List.of(FAILS_REQUESTS, FAILS_VISITORS));
      }
      var quality = oneOf(qualities);
      boolean detaches = random.nextInt(3) == 0;
      if (detaches) {
        sequel.add(new Step(upTo(oneOf(List.of(2, 10))), () -> smallChange(service)));
      }
      if (quality == CRASHES_LATER) {
        planRepair(service);
      } else if (random.nextBoolean()) {
        keepQuiet(Duration.ofSeconds(40));
      }
      return newImage(service, quality, detaches);
    }

    /// Chance alone would replace a version before it crashes, and would rarely return to it.
    private void planRepair(String service) {
      var ample = "--limit-memory " + SimProject.AMPLE_MEMORY;
      List<Supplier<Typed>> repairs =
          List.of(
              () -> smallChange(service),
              () -> update(service, oneOf(SETTINGS).formatted(issued)),
              () -> update(service, ample),
              () -> newImage(service, GOOD, false),
              () -> new Typed(Kind.UP, project.nextRelease(), UP),
              () -> rollback(service));
      var steps = new ArrayList<Step>();
      var failed = GOOD_TIME.plusSeconds(10).plus(upTo(40));
      if (random.nextInt(3) == 0) {
        // More memory cures it, but has to outlast the failure twice to count.
        var watched = upTo(60).plus(GOOD_TIME.multipliedBy(oneOf(List.of(1, 3))));
        steps.add(new Step(failed, () -> update(service, ample)));
        steps.add(new Step(watched, () -> newImage(service, GOOD, false)));
      } else {
        steps.add(new Step(failed, oneOf(repairs)));
        if (random.nextBoolean()) {
          steps.add(new Step(upTo(30), oneOf(repairs)));
        }
      }
      steps.add(new Step(upTo(20), () -> rollback(service)));
      sequel.addAll(steps);
      keepQuiet(steps.stream().map(Step::delay).reduce(upTo(90), Duration::plus));
    }

    private void plan(Duration delay, Supplier<Typed> choice) {
      next.ifPresent(Timer::cancel);
      next =
          Optional.of(
              world.schedule(
                  delay,
                  () -> {
                    next = Optional.empty();
                    start(choice.get(), this::think);
                  }));
    }

    /// Chance alone would rarely try to repair a failed release, or start two `up`s at once.
    private Typed choose() {
      if (!commands.isEmpty()
          && commands.getLast().kind == Kind.UP
          && lastExit == 1
          && random.nextBoolean()) {
        return commandFor(random.nextInt(UP_PERCENT, 82), oneOf(List.of(API, API, WEB)));
      }
      int percent = IMAGE_PERCENTS.get(Math.floorMod(world.seed(), IMAGE_PERCENTS.size()));
      if (percent > 0 && random.nextInt(100) < percent) {
        return giveImage();
      } else if (percent > 50) {
        // A stopped project or a drained database would leave the images nothing to show.
        return random.nextBoolean()
            ? rollback(oneOf(List.of(API, WEB)))
            : commandFor(random.nextInt(UP_PERCENT, 63), oneOf(List.of(API, WEB)));
      }
      var typed = nextCommand();
      var other = equals(ann) ? bob : ann;
      if (typed.kind() == Kind.UP && other.next.isPresent() && random.nextInt(4) == 0) {
        other.plan(upTo(oneOf(List.of(1, 15))), UserRun.this::nextUp);
      }
      return typed;
    }

    void start(Typed typed, Runnable then) {
      var command =
          new UserCommand(
              name + ++issued,
              typed.kind(),
              typed.release(),
              typed.line(),
              typed.named(),
              world.now());
      commands.add(command);
      script.add(
          "(cd r%d; skep %s) &  # %s"
              .formatted(typed.release().number(), typed.line(), command.id));
      invariants.began(command);
      maintenance.began(command);
      var output = new ByteArrayOutputStream();
      thread =
          new SimThread(
              world,
              () -> {
                lastExit = execute(command, new PrintStream(output, true, UTF_8));
                world.schedule(Duration.ZERO, () -> end(command, output.toString(UTF_8), then));
              });
      thread.start();
    }

    private int execute(UserCommand command, PrintStream out) {
      var connection =
          new SimConnection(
              world,
              daemons,
              Optional.ofNullable(thread).orElseThrow(),
              command,
              () -> world.now().isBefore(cutOffUntil));
      return SimShell.run(connection, command, out);
    }

    private void end(UserCommand command, String output, Runnable then) {
      thread = null;
      script.detail(output);
      var error = output.lines().filter(line -> line.startsWith("error")).findFirst();
      script.add(
          "# %s exits with %d%s"
              .formatted(command.id, lastExit, error.map(" "::concat).orElse("")));
      invariants.ended(command, lastExit);
      maintenance.ended(command, lastExit);
      then.run();
    }

    void poll() {
      if (thread != null) {
        thread.poll();
      }
    }

    void checkProgress() {
      if (thread != null
          && commands.getLast().startedAt.plus(COMMAND_LIMIT).isBefore(world.now())) {
        throw new AssertionError(commands.getLast() + " hangs");
      }
    }

    void cancel() {
      if (thread != null) {
        thread.cancel();
      }
    }
  }
}
