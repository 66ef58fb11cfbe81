package skep.cluster.sim;

import static skep.cluster.sim.OperatorInvariants.require;
import static skep.cluster.sim.ShopSite.DB;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.cluster.sim.OperatorInvariants.Check;
import skep.shell.Operator;
import skep.shell.Operator.End;
import skep.shell.Operator.Screen;
import skep.shell.Operator.Visit;

/// One seed on a [RaftSwarm]: hosts come back from a snapshot, or were never gone, and an
/// [Operator] obeys skep. [WriteOracle] and [QuorumOracle] judge it.
final class ComebackRun implements Operator.Terminal {
  private static final String STATUS = "status shop";
  private static final String PROMOTION = "volume promote " + WriteLedger.VOLUME;
  private static final String INSPECTION = "volume inspect --pretty " + WriteLedger.VOLUME;
  private static final Pattern FORGET = Pattern.compile("`skep (node forget \\S+)`");
  private static final Pattern KEEP_HOME =
      Pattern.compile("with the older data.*\\n +skep (volume home \\S+ [\\d.]+)");
  private static final List<String> RECOVERIES =
      List.of("swarm recover", "swarm init --force-new-cluster");

  /// After this time, skep has all the evidence about a fault.
  private static final Duration NOTICED = Duration.ofSeconds(35);

  enum Fault {
    /// A host boots from an earlier snapshot of its volumes, its copies and its log.
    DISK_GOES_BACK,
    /// Two managers do not reach each other, and both reach all other hosts.
    BROKEN_LINK,
    /// A manager is cut off, and its operator takes all other hosts for lost.
    MISTAKEN_LOSS
  }

  /// The faults that were played and the commands that changed something, without their arguments.
  final SortedSet<String> seen = new TreeSet<>();

  final OperatorInvariants invariants;

  private final SimScheduler world;
  private final Random random;
  private final RaftSwarm swarm;
  private final UserScript script;
  private final ShopSite site;
  private final ShopShell shell;
  private final WriteOracle writes;
  private final QuorumOracle quorum;

  /// The manager on which the operator types.
  private RaftNode desk;

  private boolean isLinkBroken;
  private String lastText = "";

  ComebackRun(long seed, Path directory) {
    world = new SimScheduler(seed);
    random = new Random(world.random("comeback").nextLong());
    swarm = new RaftSwarm(world, random.nextInt(3) == 0 ? 4 : 3);
    script = new UserScript(world);
    site = new ShopSite(world, swarm.cluster, script);
    swarm.tasks = (task, _, _) -> site.probe(task.taskId());
    swarm.onStart = site::equip;
    shell =
        new ShopShell(
            world, script, new ShopHosts(world, swarm.cluster, site, Optional.empty()), directory);
    invariants = new OperatorInvariants(world, swarm.cluster, site);
    writes = new WriteOracle(swarm, site);
    quorum = new QuorumOracle(swarm, invariants);
    desk = oneOf(swarm.managers());
  }

  String script() {
    return "# %d hosts with real Raft\n%s".formatted(swarm.nodes().size(), script.text());
  }

  /// The seed's remainder chooses the last fault. A recovery ends the run, as it leaves one
  /// manager.
  void run() {
    try {
      setUp();
      if (random.nextInt(3) == 0) {
        play(oneOf(List.of(Fault.DISK_GOES_BACK, Fault.BROKEN_LINK)));
      }
      play(Fault.values()[Math.floorMod(world.seed(), Fault.values().length)]);
    } finally {
      shell.close();
    }
  }

  private void setUp() {
    swarm.nodes().forEach(it -> it.host.isCopierSteady = true);
    pause(Duration.ofSeconds(10));
    // Otherwise the database would always be on the same host.
    var paused = swarm.nodes().subList(0, random.nextInt(swarm.nodes().size()));
    paused.forEach(it -> succeed("node update --availability pause " + it));
    shell.writeRelease(1, "");
    succeed("up --pull never --timeout 90s db");
    paused.forEach(it -> succeed("node update --availability active " + it));
    succeed("up --pull never --timeout 90s");
    site.open();
    succeed("volume update --standby 30s " + WriteLedger.VOLUME);
    writes.start();
    quorum.start();
    pause(Duration.ofSeconds(10).plus(upTo(30)));
    seen.clear();
  }

  private void play(Fault fault) {
    script.add(
        "# %s leads, %s has the data, and %s have copies".formatted(leader(), home(), standbys()));
    switch (fault) {
      case DISK_GOES_BACK -> turnDiskBack();
      case BROKEN_LINK -> breakLink();
      case MISTAKEN_LOSS -> giveUpLivingHosts();
    }
    script.add("# the end of " + fault);
    swarm.cluster.network().healAll();
    site.isolated.clear();
    invariants.changed();
    writes.faultEnded();
    pause(NOTICED);
    var databases = site.running(DB).toList();
    require(
        swarm.leaders().size() == 1 && databases.size() <= 1,
        Check.TWO_WRITERS,
        "the leaders are %s, and the databases %s",
        swarm.leaders(),
        databases);
    heal();
    if (fault != Fault.MISTAKEN_LOSS) {
      loseManager();
    }
  }

  private void begin(Fault fault, RaftNode node) {
    script.add("# %s on %s".formatted(fault, node));
    var role = node.equals(leader()) ? "leader" : node.host.isManager ? "follower" : "worker";
    seen.add(fault + " of " + role);
    seen.add(
        fault
            + " of "
            + (node.equals(home()) ? "home" : standbys().contains(node) ? "standby" : "other"));
    invariants.changed();
  }

  private void turnDiskBack() {
    var node = random.nextBoolean() ? home() : oneOf(swarm.nodes());
    var host = node.host;
    script.add("# a snapshot of " + node);
    var parts =
        List.of(
            node.saveFiles(),
            host.engine.saveContainers(),
            save(host.engine.disk),
            save(host.content),
            save(host.copyStore),
            save(host.manifests));
    if (world.seed() % 4 == 0) {
      var targets = swarm.nodes().stream().filter(it -> !it.equals(home())).toList();
      // A move stops the database, and earlier commands are not to blame for that.
      invariants.changed();
      succeed("volume mv %s %s".formatted(WriteLedger.VOLUME, oneOf(targets)));
    }
    pause(Duration.ofSeconds(10).plus(upTo(90)));
    require(site.failedShare(5) == 0, Check.WORSE, "requests fail before the fault");
    begin(Fault.DISK_GOES_BACK, node);
    site.cutPower(host);
    // Long enough for an election: Raft promises nothing for a vote with a log that went back.
    pause(Duration.ofSeconds(5).plus(upTo(oneOf(List.of(5, 60)))));
    writes.during(() -> parts.forEach(Runnable::run));
    var silent = standbys().stream().filter(it -> !it.equals(node)).findFirst();
    if (silent.isPresent() && random.nextInt(4) == 0) {
      seen.add("silent standby");
      reboot(
          silent.get(),
          () -> {
            node.start();
            pause(NOTICED);
          });
    } else {
      node.start();
    }
  }

  private void reboot(RaftNode node, Runnable meanwhile) {
    script.add("# %s loses power".formatted(node));
    invariants.changed();
    site.cutPower(node.host);
    meanwhile.run();
    script.add("# %s boots".formatted(node));
    node.start();
  }

  /// Returns what gives the map its present entries again.
  private static <V> Runnable save(Map<String, V> map) {
    var saved = new TreeMap<>(map);
    return () -> {
      map.clear();
      map.putAll(saved);
    };
  }

  /// The operator looks on every manager, tries both recoveries, and only then obeys.
  private void breakLink() {
    var followers = new ArrayList<>(swarm.managers());
    followers.remove(leader());
    var far = followers.contains(home()) && random.nextBoolean() ? home() : oneOf(followers);
    followers.remove(far);
    var near = random.nextInt(4) > 0 ? leader() : followers.getFirst();
    begin(Fault.BROKEN_LINK, far);
    script.add("# ... to " + near);
    seen.add(Fault.BROKEN_LINK + (near.equals(leader()) ? " to leader" : " to follower"));
    swarm.cluster.network().cut(far.host.name, near.host.name);
    swarm.cluster.network().cut(near.host.name, far.host.name);
    isLinkBroken = true;
    pause(Duration.ofSeconds(3).plus(upTo(60)));
    for (var manager : swarm.managers()) {
      desk = manager;
      List.of("swarm status", STATUS, "doctor").forEach(this::type);
    }
    desk = far;
    type("node update --label-add tried=yes " + far);
    RECOVERIES.forEach(this::type);
    desk = oneOf(swarm.managers());
    attend(oneOf(List.of(STATUS, "doctor")));
    isLinkBroken = false;
  }

  private void giveUpLivingHosts() {
    var withCopy = standbys().stream().filter(it -> it.host.isManager).toList();
    desk = oneOf(withCopy.isEmpty() || random.nextInt(3) == 0 ? swarm.managers() : withCopy);
    // Nobody gives up the only hosts that have the data.
    boolean removes = (withCopy.contains(desk) || desk.equals(home())) && random.nextInt(3) > 0;
    var others = swarm.nodes().stream().filter(it -> !it.equals(desk)).toList();
    begin(Fault.MISTAKEN_LOSS, desk);
    swarm.cluster.disconnect(desk.host);
    others.forEach(it -> site.isolated.add(it.host.name));
    pause(Duration.ofSeconds(10).plus(upTo(40)));
    succeed(oneOf(RECOVERIES));
    pause(upTo(40));
    if (removes) {
      others.stream()
          .filter(it -> it.host.isManager || random.nextBoolean())
          .forEach(it -> succeed("node rm --force " + it.id()));
    }
    pause(NOTICED);
    // For a removed home, skep leaves the promotion to a person.
    if (type(STATUS).text().contains("skep " + PROMOTION)) {
      succeed(PROMOTION);
    }
    pause(Duration.ofSeconds(10).plus(upTo(30)));
    if (random.nextInt(3) == 0) {
      seen.add("reboot on the old side");
      reboot(oneOf(others), () -> pause(upTo(20)));
    } else if (removes && site.running(DB).count() == 2) {
      // No agent there looks for a manager, so the managers themselves have to find out.
      seen.add("undisturbed second database");
    }
  }

  /// The operator reads everything, obeys, and has to reach a project that serves.
  private void heal() {
    type("doctor");
    // skep advises the newer copy, and a person may choose the home's data instead.
    var offer = KEEP_HOME.matcher(type(INSPECTION).text());
    if (offer.find() && random.nextBoolean()) {
      succeed(offer.group(1));
      pause(Operator.PAUSE);
    }
    attend(STATUS);
    attend(new Operator(this).closingGaps(), "doctor");
    // A round that would overwrite something has run by then.
    pause(NOTICED);
    attend(STATUS);
    type(INSPECTION);
    writes.check();
    // Writes that were left behind fail the status until a person has dealt with them.
    FORGET.matcher(type("doctor").text()).results().forEach(it -> succeed(it.group(1)));
    var visit = attend(STATUS);
    require(visit.end() == End.HEALTHY, Check.HEALED, "the operator ends with:\n%s", visit);
    require(site.failedShare(5) == 0, Check.HEALED, "requests still fail");
  }

  /// All managers are back, so the status has to say "can lose 1", and that has to be true.
  private void loseManager() {
    require(
        quorum.claimsTolerance(desk),
        Check.HEALED,
        "a manager does not count:\n%s",
        type("swarm status").text());
    var lost = oneOf(swarm.managers());
    script.add("# the daemon of %s is killed".formatted(lost));
    invariants.changed();
    lost.host.die(false);
    pause(Duration.ofSeconds(1));
    int before = writes.acknowledgedConfigs();
    require(
        world.runUntil(() -> writes.acknowledgedConfigs() > before, Duration.ofSeconds(10)),
        Check.FALSE_TOLERANCE,
        "nothing is written without %s",
        lost);
    lost.start();
    invariants.changed();
    pause(Duration.ofSeconds(20));
  }

  private RaftNode leader() {
    return swarm.leaders().getLast();
  }

  private RaftNode home() {
    return swarm.node(site.running(DB).findFirst().orElseThrow().host.name);
  }

  private List<RaftNode> standbys() {
    return swarm.nodes().stream().filter(it -> !it.host.copyStore.isEmpty()).toList();
  }

  private Visit attend(String look) {
    return attend(new Operator(this), look);
  }

  private Visit attend(Operator operator, String look) {
    var visit = operator.attend(look);
    script.add("# the operator's visit ends: " + visit.end());
    invariants.visited(visit);
    return visit;
  }

  private void succeed(String line) {
    var screen = type(line);
    require(screen.exit() == 0, Check.REFUSED, "`%s` fails:\n%s", line, screen.text());
  }

  /// The simulation has no SSH, so this stands for `bootstrap apply`.
  private Screen rejoin(String line) {
    script.add("skep " + line);
    var state = swarm.cluster.committed();
    swarm.nodes().stream()
        .filter(it -> it.isAlive() && desk.reaches(it) && state.node(it.id()).isPresent())
        .filter(it -> it.host.isOutdated || !it.knownManagers().contains(desk.host.name))
        .forEach(it -> it.rejoin(desk));
    pause(Duration.ofSeconds(10));
    return new Screen(line, 0, "");
  }

  @Override
  public Screen type(String line) {
    // Advice may name the host on which to type it.
    swarm.managers().stream()
        .filter(it -> lastText.contains("on %s: skep %s".formatted(it, line)))
        .forEach(it -> desk = it);
    var begin = world.now();
    double failing = site.failedShare(10);
    var witnesses = quorum.witnesses(desk);
    invariants.operatorTypes(line);
    var screen =
        line.equals("bootstrap apply")
            ? rejoin(line)
            : shell.await(shell.start(desk, "on " + desk, line));
    if (screen.exit() == 0 && !Operator.onlyReads(line)) {
      seen.add(line.replaceAll("^(\\S+ \\S+).*", "$1"));
    }
    require(
        !isLinkBroken || !screen.text().contains("skep volume promote"),
        Check.NEEDLESS_PROMOTION,
        "a manager reaches the home:\n%s",
        screen.text());
    quorum.operatorHasTyped(desk, screen, witnesses);
    writes.operatorHasTyped(screen);
    invariants.operatorHasTyped(screen, begin, failing);
    lastText = screen.text();
    return screen;
  }

  @Override
  public void pause(Duration length) {
    world.runFor(length);
  }

  private Duration upTo(int seconds) {
    return Duration.ofMillis(random.nextInt(seconds * 1_000));
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
