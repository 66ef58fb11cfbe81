package skep.cluster.sim;

import static skep.cluster.sim.OperatorInvariants.require;
import static skep.cluster.sim.ShopSite.DB;
import static skep.cluster.sim.ShopSite.WEB;

import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.ForeignContainer;
import skep.cluster.sim.OperatorInvariants.Check;
import skep.cluster.sim.ShopSite.Flaw;
import skep.cluster.sim.SimCluster.Host;
import skep.shell.Operator;
import skep.shell.Operator.End;
import skep.shell.Operator.Screen;
import skep.shell.Operator.Visit;

/// One seed: a few faults hit a project, and an [Operator] obeys skep after and between them. Then
/// people do what only they can, and the operator has to reach a healthy project.
final class OperatorRun implements Operator.Terminal {
  private static final String STATUS = "status shop";

  /// This entry of `LOOKS` is no command: the operator follows the problems' lists of remedies.
  private static final String REMEDIES = "remedies";

  private static final List<String> LOOKS =
      List.of(STATUS, STATUS, REMEDIES, REMEDIES, "why shop", "doctor");

  /// After this time, skep has all the evidence about a fault.
  private static final Duration NOTICED = Duration.ofSeconds(35);

  enum Fault {
    GOOD_RELEASE,
    BAD_RELEASE,
    /// The release begins to fail requests after its verdict.
    LATE_ERRORS,
    LATE_CRASHES,
    CRASHING_DEPENDENCY,
    STOP,
    RESTORE,
    NEW_LEADER,
    /// Somebody removes containers of a project in place, and starts them with Docker Compose.
    TAKEOVER,
    /// A service outside the swarm fails. It follows only a rollback, because skep rightly takes
    /// such errors for those of a new release.
    OUTSIDE_FAILURE,
    /// Such a service fails before a release, and the home page needs it too.
    OUTSIDE_OUTAGE,
    /// Some visitors ask for a page that fails in every version.
    OLD_ERROR_PAGE,
    DEAD_HOST,
    CUT_OFF_HOST,
    HUNG_ENGINE,
    FULL_DISK,
    CLONED_HOST,
    /// The host dies, and returns without Docker's data.
    REINSTALLED_HOST;

    boolean isOfHost() {
      return compareTo(DEAD_HOST) >= 0;
    }

    boolean isScripted() {
      return List.of(OUTSIDE_FAILURE, OUTSIDE_OUTAGE, OLD_ERROR_PAGE).contains(this);
    }

    boolean isRelease() {
      return compareTo(LATE_CRASHES) <= 0;
    }
  }

  /// The faults that were played and the commands that were obeyed, without their arguments.
  final SortedSet<String> seen = new TreeSet<>();

  final OperatorInvariants invariants;

  private final SimScheduler world;
  private final Random random;
  private final SimCluster cluster;
  private final UserScript script;
  private final ShopSite site;
  private final ShopHosts hosts;
  private final ShopShell shell;
  private final SimDaemons daemons;
  private final OpenView dashboard;
  private final Optional<Host> inPlace;
  private final boolean hasOneManager;
  private final boolean hasStandby;
  private final boolean hasBackups;

  /// What ends each fault that lasts.
  private final Map<Fault, Runnable> cures = new EnumMap<>(Fault.class);

  private CompletableFuture<Screen> otherUser =
      CompletableFuture.completedFuture(new Screen("", 0, ""));
  private int version;

  /// The developer's version that the operator has last rolled back.
  private int rolledBack;

  private String home = "";
  private boolean hasLastUpSucceeded;

  /// Whether nothing but the last release can explain a failure, and a good one ran before it.
  private boolean isReleaseOnlySuspect;

  OperatorRun(long seed, Path directory) {
    world = new SimScheduler(seed);
    random = new Random(world.random("operator").nextLong());
    hasOneManager = random.nextInt(3) > 0;
    cluster = SimCluster.withAddresses(world, 3, hasOneManager ? 1 : 3);
    inPlace =
        seed % 4 == 0
            ? Optional.of(List.copyOf(cluster.hosts().values()).getLast())
            : Optional.empty();
    hasStandby = inPlace.isEmpty() && random.nextInt(3) > 0;
    hasBackups = random.nextBoolean();
    script = new UserScript(world);
    site = new ShopSite(world, cluster, script);
    site.rejectsNewerSchema = random.nextBoolean();
    hosts = new ShopHosts(world, cluster, site, inPlace);
    daemons = new SimDaemons(world, cluster, (task, _, _) -> site.probe(task.taskId()));
    invariants = new OperatorInvariants(world, cluster, site);
    dashboard = new OpenView(world, cluster, daemons);
    shell = new ShopShell(world, script, hosts, directory);
  }

  String script() {
    return "# one manager: %b, in place: %b, standby: %b, backups: %b, migration rejects a newer schema: %b\n%s"
        .formatted(
            hasOneManager,
            inPlace.isPresent(),
            hasStandby,
            hasBackups,
            site.rejectsNewerSchema,
            script.text());
  }

  void run() {
    try {
      setUp();
      if (world.seed() % 5 == 0) {
        releaseDuring(world.seed() % 10 == 0 ? Fault.OUTSIDE_OUTAGE : Fault.OLD_ERROR_PAGE);
      }
      for (int left = 2 + random.nextInt(2); left > 0; left--) {
        harm(choose());
        // The operator may come at once, while another user's command still runs.
        if (random.nextInt(4) > 0) {
          shell.await(otherUser);
        }
        pause(upTo(oneOf(List.of(5, 30, 60))));
        if (random.nextInt(6) == 0) {
          var next = oneOf(List.of(Fault.DEAD_HOST, Fault.NEW_LEADER, Fault.CRASHING_DEPENDENCY));
          var timer = world.schedule(upTo(40), () -> harm(next));
          attend(oneOf(LOOKS));
          timer.cancel();
        } else if (random.nextInt(6) > 0) {
          attend(oneOf(LOOKS));
        }
        shell.await(otherUser);
        if (world.seed() % 3 == 1 && rolledBack == version && cures.isEmpty()) {
          harm(Fault.OUTSIDE_FAILURE);
          pause(Duration.ofSeconds(15));
          attend(STATUS);
          cure(Fault.OUTSIDE_FAILURE);
          pause(NOTICED);
        }
        if (random.nextInt(3) == 0) {
          List.copyOf(cures.keySet()).forEach(this::cure);
          pause(upTo(30));
        }
      }
      heal();
      dashboard.requireCurrent();
      beginEpoch();
    } finally {
      shell.close();
    }
  }

  private void setUp() {
    world.runUntil(
        () ->
            cluster.committed().nodes().values().stream().noneMatch(it -> it.hostname().isEmpty()),
        Duration.ofMinutes(1));
    pause(Duration.ofSeconds(2));
    cluster.hosts().values().forEach(host -> host.isCopierSteady = true);
    deploy();
    require(
        shell.await(otherUser).exit() == 0,
        Check.HEALED,
        "the first up fails:\n%s",
        otherUser.join().text());
    site.open();
    if (hasStandby) {
      shell.await(byOtherUser("volume update --standby 30s " + WriteLedger.VOLUME));
    }
    pause(Duration.ofSeconds(8));
    watchData(0);
    pause(Duration.ofSeconds(2));
  }

  /// A good release comes while something is already broken. Neither skep nor its advice may lose
  /// it.
  private void releaseDuring(Fault fault) {
    harm(fault);
    pause(Duration.ofSeconds(10).plus(upTo(30)));
    harm(Fault.GOOD_RELEASE);
    var up = shell.await(otherUser);
    pause(upTo(60));
    attend(oneOf(LOOKS));
    require(
        up.exit() == (fault == Fault.OUTSIDE_OUTAGE ? 1 : 0)
            && !up.text().contains("rollback")
            && site.running(WEB).map(it -> it.version).toList().equals(List.of(version, version)),
        Check.NEEDLESS_ROLLBACK,
        "a good release is lost to %s:\n%s",
        fault,
        up.text());
    deploy();
    var next = shell.await(otherUser).text();
    require(
        !next.contains("marked as bad"),
        Check.NEEDLESS_ROLLBACK,
        "a good release is marked:\n%s",
        next);
    cure(fault);
    if (!hasLastUpSucceeded) {
      deploy();
      shell.await(otherUser);
    }
    pause(NOTICED.multipliedBy(2));
  }

  /// Notes where the data is, and makes the scheduled backups.
  private void watchData(int turn) {
    var db =
        site.running(DB)
            .filter(it -> it.isServing && !site.isolated.contains(it.host.name))
            .toList();
    if (db.size() == 1) {
      home = db.getFirst().host.name;
      if (hasBackups && turn % 45 == 0 && cluster.group().leader().isPresent()) {
        hosts.backUp(db.getFirst().host);
      }
    }
    world.schedule(Duration.ofSeconds(1), () -> watchData(turn + 1));
  }

  private Fault choose() {
    if (version == 1 && random.nextBoolean()) {
      return oneOf(
          List.of(Fault.GOOD_RELEASE, Fault.LATE_ERRORS, Fault.LATE_ERRORS, Fault.LATE_CRASHES));
    } else if (inPlace.isPresent() && random.nextInt(3) == 0) {
      return Fault.TAKEOVER;
    }
    var drawn = Stream.of(Fault.values()).filter(it -> !it.isScripted()).toList();
    return random.nextInt(6) == 0 ? Fault.DEAD_HOST : oneOf(drawn);
  }

  /// Plays a fault, unless this project cannot have it now.
  private void harm(Fault fault) {
    boolean isCalm = cures.isEmpty() && invariants.isUnchangedSince(world.now().minusSeconds(70));
    boolean isPossible =
        switch (fault) {
          case RESTORE -> hosts.snapshot().isPresent() && cures.isEmpty();
          case TAKEOVER -> inPlace.isPresent() && cures.isEmpty();
          case NEW_LEADER -> !hasOneManager;
          case CLONED_HOST -> hasOneManager && !seen.contains(fault.name());
          case REINSTALLED_HOST ->
              inPlace.isEmpty()
                  && (hasStandby || hasBackups)
                  && seen.stream().noneMatch(it -> it.endsWith("HOST"));
          default -> true;
        };
    if (!isPossible
        || cures.containsKey(fault)
        || (fault.isOfHost() && cures.keySet().stream().anyMatch(Fault::isOfHost))) {
      return;
    }
    script.add("# " + fault);
    if (fault.isRelease()
        && !(isReleaseOnlySuspect && invariants.isUnchangedSince(world.now().minusSeconds(15)))) {
      invariants.leftUnblamed.addAll(site.running(WEB).map(it -> it.version).toList());
      invariants.leftUnblamed.add(version);
    }
    if (fault != Fault.NEW_LEADER) {
      isReleaseOnlySuspect =
          fault.isRelease()
              && (isCalm || seen.isEmpty())
              && site.running(WEB).noneMatch(it -> site.flaws.containsKey(it.version));
    }
    seen.add(fault.name());
    invariants.changed();
    switch (fault) {
      case GOOD_RELEASE -> deploy();
      case BAD_RELEASE -> {
        site.flaws.put(version + 1, oneOf(List.of(Flaw.values())));
        deploy();
      }
      case LATE_ERRORS, LATE_CRASHES ->
          deployTurningBad(fault == Fault.LATE_ERRORS ? Flaw.ERRORS : Flaw.CRASHES);
      case CRASHING_DEPENDENCY -> {
        site.isDbCrashing = true;
        cures.put(fault, () -> site.isDbCrashing = false);
      }
      case OUTSIDE_FAILURE -> {
        site.isOutsideFailing = true;
        cures.put(fault, () -> site.isOutsideFailing = false);
      }
      case OUTSIDE_OUTAGE -> {
        site.isOutsideFailing = true;
        site.isHomeFailing = true;
        cures.put(
            fault,
            () -> {
              site.isOutsideFailing = false;
              site.isHomeFailing = false;
            });
      }
      case OLD_ERROR_PAGE -> {
        site.hasErrorPage = true;
        cures.put(fault, () -> site.hasErrorPage = false);
      }
      case STOP -> stop(oneOf(List.of(DB, WEB)));
      case RESTORE -> otherUser = byOtherUser("volume restore " + WriteLedger.VOLUME);
      case NEW_LEADER -> cluster.group().depose();
      case TAKEOVER -> takeOver(inPlace.orElseThrow());
      default -> harm(fault, victim());
    }
  }

  /// Mostly the host with the data, but never the only manager.
  private Host victim() {
    var all =
        cluster.hosts().values().stream()
            .filter(it -> it.isRunning() && (!hasOneManager || !it.isManager))
            .toList();
    return all.stream()
        .filter(it -> it.name.equals(home) && random.nextInt(4) > 0)
        .findFirst()
        .orElseGet(() -> oneOf(all));
  }

  private void harm(Fault fault, Host host) {
    script.add("# ... on " + host.name);
    switch (fault) {
      case DEAD_HOST, REINSTALLED_HOST -> {
        site.cutPower(host);
        // The simulated group takes every connected manager for a live one.
        cluster.disconnect(host);
        if (fault == Fault.REINSTALLED_HOST) {
          Stream.of(host.engine.all(), host.engine.disk, host.content, host.copyStore)
              .forEach(Map::clear);
        }
        cures.put(
            fault,
            () -> {
              cluster.network().healAll();
              start(host);
            });
      }
      case CUT_OFF_HOST -> {
        site.isolated.add(host.name);
        cluster.disconnect(host);
        cures.put(
            fault,
            () -> {
              cluster.network().healAll();
              site.isolated.remove(host.name);
            });
      }
      case HUNG_ENGINE -> {
        host.engine.setHung(true);
        cures.put(fault, () -> host.engine.setHung(false));
      }
      case FULL_DISK -> {
        fill(host, true);
        cures.put(fault, () -> fill(host, false));
      }
      default -> startClone(host);
    }
  }

  private static void fill(Host host, boolean isFull) {
    host.engine.setDiskFull(isFull);
    host.isCopyStoreFull = isFull;
  }

  private void start(Host host) {
    host.start();
    site.equip(host);
  }

  /// A snapshot of the host's disk is started at another address, which visitors do not know.
  private void startClone(Host original) {
    var copy = cluster.new Host("192.0.2.99", false);
    cluster.hosts().put(copy.name, copy);
    copy.engine.disk.putAll(original.engine.disk);
    copy.content.putAll(original.content);
    cluster.network().certify(copy.name, original.name);
    site.isolated.add(copy.name);
    start(copy);
    cures.put(
        Fault.CLONED_HOST,
        () -> {
          require(
              site.all(copy).findAny().isEmpty(), Check.TWO_WRITERS, "the clone has run a task");
          copy.die(true);
        });
  }

  private void stop(String service) {
    if (inPlace.isPresent() && inPlace.get().isRunning() && random.nextBoolean()) {
      script.add("docker stop, for " + service);
      site.running(service).toList().forEach(it -> it.host.engine.stopByHand(it.containerId));
    } else {
      otherUser = byOtherUser("stop --timeout 1m " + service);
    }
  }

  private void takeOver(Host host) {
    var services = random.nextBoolean() ? List.of(DB) : List.of(DB, WEB);
    boolean removes = random.nextInt(3) > 0;
    script.add(
        "docker %s, then docker compose up, for %s"
            .formatted(removes ? "rm -f" : "stop", services));
    for (var program : site.all(host).filter(it -> services.contains(it.service)).toList()) {
      host.engine.stopByHand(program.containerId);
      if (removes) {
        host.engine.removeByHand(program.containerId);
      }
    }
    services.forEach(it ->
        host.engine.foreign.put(
            "shop/" + it, new ForeignContainer("shop-%s-1".formatted(it), true)));
    cures.put(Fault.TAKEOVER, host.engine.foreign::clear);
    if (random.nextInt(3) == 0) {
      otherUser = byOtherUser(oneOf(List.of("start", "restart")) + " --timeout 20s db");
    }
  }

  private void deploy() {
    shell.writeRelease(++version, hasOneManager && inPlace.isEmpty() ? "node.role==worker" : "");
    otherUser =
        byOtherUser("up --pull never --timeout 90s" + (inPlace.isPresent() ? " --in-place" : ""))
            .whenComplete((screen, _) -> hasLastUpSucceeded = screen.exit() == 0);
  }

  private void deployTurningBad(Flaw flaw) {
    deploy();
    shell.await(otherUser);
    pause(Duration.ofSeconds(10).plus(upTo(30)));
    script.add("# web:%d turns bad".formatted(version));
    site.flaws.put(version, flaw);
    invariants.changed();
  }

  private void cure(Fault fault) {
    script.add("# the end of " + fault);
    Objects.requireNonNull(cures.remove(fault)).run();
    invariants.changed();
  }

  private Visit attend(String look) {
    var operator = new Operator(this);
    var visit =
        look.equals(REMEDIES) ? operator.takeRemedies(dashboard::problems) : operator.attend(look);
    if (look.equals(REMEDIES)) {
      visit.obeyed().forEach(line -> seen.add("remedy " + line.replaceAll(" (-|shop).*", "")));
    }
    script.add("# the operator's visit ends: " + visit.end());
    visit.obeyed().forEach(line -> seen.add(line.replaceAll(" (-|shop).*", "")));
    invariants.visited(visit);
    if (visit.end() == End.REFUSED || visit.end() == End.CIRCLE) {
      // That was excused, so the advice has to be right once the world stands still.
      shell.await(otherUser);
      pause(NOTICED);
      return attend(look);
    }
    if (look.equals(STATUS) && invariants.isUnchangedSince(world.now().minus(NOTICED))) {
      checkKnowledge(visit);
    }
    return visit;
  }

  /// An operator may be left without a cure only if skep cannot know one.
  private void checkKnowledge(Visit visit) {
    var text =
        visit.screens().reversed().stream()
            .filter(it -> it.line().equals(STATUS))
            .findFirst()
            .orElseThrow()
            .text();
    boolean isDbUp =
        site.running(DB).anyMatch(it -> it.isServing && !site.isolated.contains(it.host.name));
    boolean isBad = runsBadVersion();
    require(
        !isBad || !isReleaseOnlySuspect,
        Check.SHOULD_KNOW,
        "the bad release still runs:\n%s",
        text);
    require(
        isDbUp || cures.containsKey(Fault.HUNG_ENGINE) || !text.contains("does not know why"),
        Check.SHOULD_KNOW,
        "the database is away:\n%s",
        text);
    require(
        !cures.isEmpty()
            || seen.contains(Fault.CRASHING_DEPENDENCY.name())
            || isBad
            || !hasLastUpSucceeded
            || site.failedShare(5) == 0,
        Check.SHOULD_KNOW,
        "no fault is left, and requests fail:\n%s",
        text);
    if (cures.keySet().equals(Set.of(Fault.TAKEOVER))) {
      require(
          text.contains("shop-db-1") && !text.contains("db was stopped by hand"),
          Check.SHOULD_KNOW,
          "Docker Compose runs the database:\n%s",
          text);
    }
  }

  private boolean runsBadVersion() {
    return cluster.committed().tasks().values().stream()
        .filter(task -> task.isLive() && task.serviceName().endsWith(WEB))
        .map(task -> task.spec().containerSpec().image())
        .anyMatch(
            image -> site.flaws.containsKey(Integer.parseInt(image.substring(WEB.length() + 1))));
  }

  /// People end the faults. A developer deploys only if the last release is bad or has failed.
  private void heal() {
    List.copyOf(cures.keySet()).forEach(this::cure);
    pause(NOTICED);
    var visit = attend(STATUS);

    if (runsBadVersion() || (visit.end() != End.HEALTHY && !hasLastUpSucceeded)) {
      isReleaseOnlySuspect = false;
      deploy();
      shell.await(otherUser);
      pause(Duration.ofSeconds(10));
      visit = attend(STATUS);
    }
    // A service that has crashed counts as failing until it has run twice as long as before.
    boolean hasCrashed = seen.contains(Fault.CRASHING_DEPENDENCY.name());
    for (int i = 0; i < 10 && hasCrashed && visit.end() == End.ONLY_READS; i++) {
      pause(Duration.ofSeconds(80));
      visit = attend(STATUS);
    }
    var last =
        visit.screens().reversed().stream()
            .filter(it -> it.line().equals(STATUS))
            .findFirst()
            .orElseThrow();
    require(
        visit.end() == End.HEALTHY,
        Check.HEALED,
        "the operator ends with %s:\n%s",
        visit.end(),
        last.text());
    pause(Duration.ofSeconds(10));
    require(site.failedShare(5) == 0, Check.HEALED, "requests still fail");
    invariants.checkData();
  }

  /// Even seeds end with a recovery, and odd ones with a restore. The advice has to bring the old
  /// managers back, and the project has to be healthy with all its data.
  private void beginEpoch() {
    var backup = Optional.of(cluster.committed()).filter(_ -> world.seed() % 2 == 1);
    shell.await(byOtherUser("node update --label-add later=yes " + home));
    script.add("# the swarm is " + (backup.isPresent() ? "restored" : "recovered"));
    invariants.changed();
    var lost = NewEpochs.play(world, cluster, backup);
    lost.forEach(site::equip);
    pause(NOTICED);
    dashboard.requireCurrent();
    var visit = new Operator(this).closingGaps().attend("doctor");
    require(
        cluster.hosts().values().stream().noneMatch(it -> it.isRunning() && it.isOutdated),
        Check.HEALED,
        "old managers stay outdated:\n%s",
        visit);
    pause(NOTICED);
    dashboard.requireCurrent();
    require(site.failedShare(5) == 0, Check.HEALED, "requests fail in the new epoch");
    invariants.checkData();
  }

  /// The simulation has no SSH, so this stands for `bootstrap apply`.
  private Screen rejoin(String line) {
    for (var host : cluster.hosts().values()) {
      if (host.isOutdated && host.isRunning()) {
        host.isOutdated = false;
        host.die(false);
        start(host);
      }
    }
    pause(Duration.ofSeconds(10));
    return new Screen(line, 0, "");
  }

  @Override
  public Screen type(String line) {
    if (line.equals("bootstrap apply")) {
      return rejoin(line);
    }

    if (line.contains("rollback")
        && otherUser.isDone()
        && hasLastUpSucceeded
        && !site.flaws.containsKey(version)) {
      var silent = Stream.of(Fault.DEAD_HOST, Fault.CUT_OFF_HOST, Fault.REINSTALLED_HOST);
      invariants.rollsBackGoodRelease(silent.anyMatch(cures::containsKey));
    }
    if (line.contains("rollback")) {
      require(rolledBack != version, Check.CIRCLE, "a rollback is advised after a rollback");
    }
    var begin = world.now();
    double before = site.failedShare(10);
    invariants.operatorTypes(line);
    var screen = shell.await(start("operator", line));
    if (line.contains("rollback") && screen.exit() == 0) {
      rolledBack = version;
    }
    invariants.operatorHasTyped(screen, begin, before);
    return screen;
  }

  @Override
  public void pause(Duration length) {
    world.runFor(length);
  }

  private CompletableFuture<Screen> byOtherUser(String line) {
    invariants.otherUserBegins();
    return start("developer", line).whenComplete((_, _) -> invariants.otherUserEnds());
  }

  private CompletableFuture<Screen> start(String user, String line) {
    var begin = world.now();
    var homeAtBegin = home;
    return shell
        .start(daemons, user, line)
        .whenComplete((screen, _) -> invariants.announced(screen.text(), homeAtBegin, begin));
  }

  private Duration upTo(int seconds) {
    return Duration.ofMillis(random.nextInt(seconds * 1_000));
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
