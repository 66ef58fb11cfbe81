package skep.bootstrap.plan;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.PortScripts.Reach;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.Inventory.SudoMode;
import skep.bootstrap.plan.BootstrapPlan.Release;

/// Lists every problem on every host, with its fix, before anything is changed.
public final class Preflight {

  static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(5);
  private static final long MIB = 1024L * 1024;
  private static final long MIN_MEMORY = 400 * MIB;
  private static final long MIN_STATE = 100 * MIB;
  private static final long MIN_PROGRAMS = 250 * MIB;

  /// A Java runtime has some hundred files.
  private static final long MIN_INODES = 1_000;

  /// Disk space for a runtime's archive and its contents, relative to the archive.
  private static final int UNPACK_FACTOR = 5;

  private final Inventory inventory;
  private final List<HostReport> reports;
  private final Release release;
  private final boolean isEvenAllowed;

  /// Names of the hosts to be changed; problems of other hosts are ignored.
  private final Set<String> chosen;

  private final List<HostProblem> faults = new ArrayList<>();

  private Preflight(
      Inventory inventory,
      List<HostReport> reports,
      Release release,
      boolean isEvenAllowed,
      Set<String> chosen) {
    this.inventory = inventory;
    this.reports = reports;
    this.release = release;
    this.isEvenAllowed = isEvenAllowed;
    this.chosen = chosen;
  }

  /// @param sights in the order of the inventory
  /// @param isEvenAllowed whether the operator accepts an even number of managers
  /// @param chosen names of the hosts that the run changes
  public static List<HostProblem> faults(
      Inventory inventory,
      List<HostReport> sights,
      List<PortTry> tries,
      Release release,
      boolean isEvenAllowed,
      Set<String> chosen) {
    var preflight = new Preflight(inventory, sights, release, isEvenAllowed, chosen);
    preflight.faults.addAll(new VersionChecks(sights).problems(release, chosen));
    preflight.together(sights);
    sights.forEach(sight -> preflight.host(sight, sights));
    preflight.unusedRuntimes(sights);
    preflight.clocks(sights);
    preflight.faults.addAll(AddressChecks.problems(inventory, sights));
    preflight.ports(
        sights,
        tries.stream()
            .filter(one -> chosen.contains(one.from()) || chosen.contains(one.to()))
            .toList());
    return preflight.faults;
  }

  private void problem(String host, String text, String fix) {
    faults.add(HostProblem.problem(host, text, fix));
  }

  private String shown(String name) {
    return HostReport.shownName(reports, name);
  }

  private void together(List<HostReport> sights) {
    int managers = inventory.managers().size();
    if (managers % 2 == 0 && !isEvenAllowed) {
      problem(
          "",
          "%d managers lose their quorum with %d down, as %d would: the extra one only adds risk"
              .formatted(managers, managers / 2, managers - 1),
          "make it %d or %d in the inventory, or use --allow-even"
              .formatted(managers - 1, managers + 1));
    }
    var swarms = new LinkedHashSet<String>();
    var hostnames = new TreeMap<String, String>();
    for (var sight : sights) {
      sight.membership().ifPresent(m -> swarm(m, swarms));
      sight
          .facts()
          .map(facts -> facts.platform().hostname())
          .ifPresent(hostname -> {
            var other = hostnames.putIfAbsent(hostname, sight.shownName());
            if (other != null) {
              problem(
                  sight.name(),
                  "is called " + hostname + ", as " + other + " is: nodes could not be told apart",
                  "fix on "
                      + sight.shownName()
                      + ": sudo hostnamectl set-hostname "
                      + sight.name());
            }
          });
    }
    if (swarms.size() > 1) {
      problem(
          "",
          "the hosts are in different swarms already: " + String.join(", ", swarms),
          "take the ones that are not meant out of the inventory, or run `skep swarm leave` there"
              + Deletions.LEAVE);
    }
  }

  private static void swarm(SwarmMembership membership, Set<String> swarms) {
    if (membership.isMember() && !membership.swarm().isEmpty()) {
      swarms.add(membership.swarm());
    }
  }

  private void host(HostReport sight, List<HostReport> sights) {
    var name = sight.name();
    boolean isLeftOut = sight.isAway() && mayBeLeftOut(sight, sights);
    if (!isLeftOut && !chosen.contains(name)) {
      return;
    }
    sight
        .trouble()
        .ifPresent(trouble ->
            faults.add(
                new HostProblem(
                    name,
                    isLeftOut ? HostProblem.Grade.AWAY : HostProblem.Grade.PROBLEM,
                    trouble.text(),
                    trouble.fix())));
    sight
        .facts()
        .ifPresent(facts -> {
          login(sight, facts);
          unchecked(sight, facts);
          platform(name, facts);
          room(name, facts);
          docker(name, facts);
          SoftwareChecks.guard(sight, facts, release.isCurrentOn(facts)).ifPresent(faults::add);
          swarmPorts(name, facts);
          facts.skep().membership().ifPresent(m -> standing(name, m, sights));
        });
  }

  /// A run can continue without an unreachable host. Exception: there is no swarm yet, and the
  /// reachable managers are not a majority, or a swarm may already exist on the missing ones.
  private boolean mayBeLeftOut(HostReport away, List<HostReport> sights) {
    if (chosen.equals(Set.of(away.name()))) {
      return false;
    }
    boolean isFounded =
        sights.stream()
            .flatMap(sight -> sight.membership().stream())
            .anyMatch(SwarmMembership::isMember);
    long managers = inventory.managers().size();
    long answering =
        sights.stream()
            .filter(sight -> sight.entry().role() == Role.MANAGER && !sight.isAway())
            .count();
    return isFounded || answering > managers / 2;
  }

  private void login(HostReport sight, HostFacts facts) {
    var user = facts.login().user();
    var fix = "fix on %s: log in as root, or let %s use sudo".formatted(sight.shownName(), user);
    switch (facts.login().sudo()) {
      case NONE -> problem(sight.name(), user + " is not root, and there is no sudo", fix);
      case PASSWORD -> {
        if (inventory.sudo() != SudoMode.ASK) {
          problem(
              sight.name(),
              "sudo wants a password, and the inventory says it would not",
              "set `sudo: ask` in the inventory");
        }
      }
      case PASSWORDLESS -> {
        if (inventory.sudo() == SudoMode.NONE) {
          problem(sight.name(), user + " is not root, and the inventory has `sudo: none`", fix);
        }
      }
      case IS_ROOT -> {
        // The user is already root.
      }
    }
  }

  /// Reports what the login could not see without becoming root.
  private void unchecked(HostReport sight, HostFacts facts) {
    boolean needsPassword = facts.login().sudo() == HostFacts.Sudo.PASSWORD;
    boolean isEngineHidden = !facts.docker().process().isEmpty() && !facts.docker().isAnswering();
    boolean isKeyNew = !sight.newKeys().isEmpty();
    if (!facts.isComplete()
        && (needsPassword || (isKeyNew && (isEngineHidden || facts.skep().isRunning())))) {
      var text =
          "was not checked as root: %sDocker and swarm membership are not verified"
              .formatted(needsPassword ? "sudo rights, " : "");
      var fix =
          isKeyNew
              ? "to check them, first confirm its host key, with `ssh` or when `apply` asks"
              : "to check them, give sudo's password in a terminal or with --password-stdin";
      faults.add(new HostProblem(sight.name(), HostProblem.Grade.UNCHECKED, text, fix));
    }
  }

  private void platform(String name, HostFacts facts) {
    var platform = facts.platform();
    if (platform.os().matches("Darwin|FreeBSD|OpenBSD|SunOS|CYGWIN.*")) {
      problem(name, "runs " + platform.os() + ": nodes run Linux", "take it out of the inventory");
      return;
    }
    if (facts.runsCloudInit()) {
      var text = "still runs cloud-init, which may change or reboot it: see `cloud-init status`";
      faults.add(HostProblem.note(name, text));
    }
    if (release.runtime(name, facts).isEmpty()) {
      var target = platform.archAndLibc();
      problem(
          name,
          "needs a Java 25 runtime for %s, and Temurin cannot be downloaded: %s"
              .formatted(
                  target,
                  release.runtimes().downloadErrors().getOrDefault(target, "none is offered")),
          "give the .tar.gz of one with --runtime FILE, or install Java 25 on " + shown(name));
    }
    facts
        .features()
        .forEach((feature, state) -> {
          if (state.equals("no") && !feature.matches("vxlan|nft")) {
            problem(name, "its kernel has no " + feature, "use a kernel that Docker supports");
          }
        });
  }

  private void unusedRuntimes(List<HostReport> reports) {
    for (var file : release.runtimes().files()) {
      if (reports.stream()
          .flatMap(report -> report.facts().stream())
          .noneMatch(facts -> file.fits(facts.platform()))) {
        faults.add(
            HostProblem.note(
                "", "the --runtime file for %s fits no host".formatted(file.platform())));
      }
    }
  }

  private void room(String name, HostFacts facts) {
    var resources = facts.resources();
    if (resources.memory() > 0 && resources.memory() < MIN_MEMORY) {
      problem(
          name,
          "has %d MiB of memory, %d are needed"
              .formatted(resources.memory() / MIB, MIN_MEMORY / MIB),
          "give it more");
    }
    disk(name, "/var/lib/skep", resources.state(), MIN_STATE);
    boolean isInstalled = !facts.skep().file("current").isEmpty();
    long runtime =
        release
            .runtime(name, facts)
            .filter(one -> !Runtimes.isOn(facts, one))
            .map(Release.JavaRuntime::bytes)
            .orElse(0L);
    long programs = isInstalled ? MIN_PROGRAMS / 2 : MIN_PROGRAMS;
    disk(name, "/opt/skep", resources.programs(), Math.max(programs, runtime * UNPACK_FACTOR));
    disk(name, "/tmp", resources.temporary(), release.jarBytes() + runtime);
    resources.freeInodes().forEach((place, free) -> inodes(name, place, free));
  }

  private void inodes(String name, String place, long free) {
    if (free < MIN_INODES) {
      problem(
          name,
          "disk is full: %d inodes free for %s, %d are needed".formatted(free, place, MIN_INODES),
          "fix on %s: remove files from that disk, see `df -i`".formatted(shown(name)));
    }
  }

  private void disk(String name, String place, long free, long needed) {
    // A small disk that is used only for the state is fine, as long as some space is left.
    long limit = place.equals("/var/lib/skep") ? needed / 4 : needed;
    if (free < limit) {
      problem(
          name,
          "disk is full: %d MiB free for %s, %d are needed"
              .formatted(free / MIB, place, limit / MIB),
          "fix on %s: make room, see `df -h %s`".formatted(shown(name), place));
    }
  }

  private void docker(String name, HostFacts facts) {
    var docker = facts.docker();
    SoftwareChecks.problems(shown(name), facts, inventory.docker().isInstalled())
        .forEach(one -> faults.add(new HostProblem(name, one.grade(), one.text(), one.fix())));
    if (!docker.isInstalled() || facts.platform().missingPrograms().contains("docker")) {
      return; // The Engine's state is unknown without its client.
    }
    if (!docker.isAnswering() && facts.isComplete() && !docker.process().isEmpty()) {
      problem(
          name,
          "its Docker Engine does not answer",
          "fix on %s: see `docker info`".formatted(shown(name)));
    }
    if (docker.isAnswering() && docker.major() < inventory.docker().minMajor()) {
      problem(
          name,
          "Docker Engine %s is older than %d"
              .formatted(docker.version(), inventory.docker().minMajor()),
          "upgrade it: containers stop while it restarts");
    }
    if (docker.isAnswering() && !docker.swarm().isEmpty() && !docker.swarm().equals("inactive")) {
      problem(name, "its Docker Engine is in Docker's own swarm mode", Deletions.SWARM_MODE);
    }
    if (docker.isDisabled()) {
      faults.add(HostProblem.note(name, "does not start Docker at boot: `apply` enables it"));
    }
    if (!docker.foreign().isEmpty()) {
      faults.add(
          HostProblem.note(
              name,
              "runs %d container%s not managed by skep: they will not be touched"
                  .formatted(docker.foreign().size(), docker.foreign().size() == 1 ? "" : "s")));
    }
  }

  private void swarmPorts(String name, HostFacts facts) {
    if (facts.skep().isRunning()) {
      return;
    }
    for (int port : List.of(inventory.network().swarmPort(), inventory.network().raftPort())) {
      if (facts.listeners().containsKey(port)) {
        var program = facts.listeners().getOrDefault(port, "");
        problem(
            name,
            "port %d is taken%s".formatted(port, program.isEmpty() ? "" : " by " + program),
            "fix on %s: stop it, see `ss -ltnp sport = :%d`".formatted(shown(name), port));
      }
    }
  }

  private void standing(String name, SwarmMembership membership, List<HostReport> sights) {
    if (LeftBehind.manager(membership, sights).isPresent()) {
      return; // The plan brings it back.
    }
    if (membership.state().equals("error") || membership.state().equals("locked")) {
      problem(
          name,
          "its skep daemon is %s%s"
              .formatted(
                  membership.state(),
                  membership.error().isEmpty() ? "" : ": " + membership.error()),
          membership.state().equals("locked")
              ? "fix on %s: skep swarm unlock".formatted(shown(name))
              : "fix on %s: see `skep info`".formatted(shown(name)));
    }
  }

  private void clocks(List<HostReport> sights) {
    var offsets =
        sights.stream()
            .flatMap(sight -> sight.facts().stream())
            .map(HostFacts::clockOffset)
            .sorted()
            .toList();
    if (offsets.isEmpty()) {
      return;
    }
    // If the hosts are split in half, this machine's clock decides. The wrong half is then reported
    // even if the run does not change it, because a new host would not agree with it.
    var lower = offsets.get((offsets.size() - 1) / 2);
    var upper = offsets.get(offsets.size() / 2);
    var median = lower.abs().compareTo(upper.abs()) <= 0 ? lower : upper;
    boolean isSplit = upper.minus(lower).compareTo(MAX_CLOCK_DIFFERENCE) > 0;
    for (var sight : sights) {
      sight
          .facts()
          .map(facts -> facts.clockOffset().minus(median))
          .filter(offset -> offset.abs().compareTo(MAX_CLOCK_DIFFERENCE) > 0)
          .filter(_ -> isSplit || chosen.contains(sight.name()))
          .ifPresent(offset ->
              problem(
                  sight.name(),
                  String.format(
                      Locale.ROOT,
                      "clock %d s off the median (max %d s)",
                      offset.toSeconds(),
                      MAX_CLOCK_DIFFERENCE.toSeconds()),
                  "fix on %s: sudo timedatectl set-ntp true".formatted(sight.shownName())));
    }
  }

  private void ports(List<HostReport> sights, List<PortTry> tries) {
    var addresses = new TreeMap<String, String>();
    for (var sight : sights) {
      sight
          .facts()
          .ifPresent(facts ->
              addresses.put(
                  sight.name(), Addressing.of(sight.entry(), facts, inventory.network())));
    }
    var misaddressed = new LinkedHashSet<Set<String>>();
    for (var one : tries) {
      if (one.openAt().isPresent()) {
        misaddressed.add(Set.of(one.from(), one.to()));
        readdress(one, addresses.getOrDefault(one.to(), one.to()), one.openAt().get());
      }
    }
    var closed = new LinkedHashMap<String, List<PortTry>>();
    tries.stream()
        .filter(one -> !one.isOpen() && !misaddressed.contains(Set.of(one.from(), one.to())))
        .forEach(one ->
            closed
                .computeIfAbsent(
                    one.from() + " " + one.to() + " " + one.reach() + one.protocol(),
                    _ -> new ArrayList<>())
                .add(one));
    closed
        .values()
        .forEach(same -> {
          var one = same.getFirst();
          var from = addresses.getOrDefault(one.from(), one.from());
          var found =
              "-> %s %s/%s %s"
                  .formatted(shown(one.to()), one.protocol(), ports(same), because(one.reach()));
          var fix = FirewallPlan.fix(sights, one.to(), from);
          var need =
              same.stream().anyMatch(each -> each.purpose() == PortTry.Purpose.TUNNEL)
                  ? "; encrypted networks, ports and routes need " + PortTry.TUNNEL_PORT
                  : "; overlay networks need it";
          faults.add(
              one.port() < 0
                  ? new HostProblem(one.from(), HostProblem.Grade.NOTE, found + need, fix)
                  : HostProblem.problem(one.from(), found, fix));
        });
  }

  private void readdress(PortTry closed, String advertised, String open) {
    problem(
        closed.from(),
        "reaches %1$s at %2$s, but not at %3$s, which %1$s advertises"
            .formatted(shown(closed.to()), open, advertised),
        "fix on %s: sudo skep swarm readdress --advertise-addr %s; or let %s reach %s"
            .formatted(shown(closed.to()), open, shown(closed.from()), advertised));
  }

  private static String ports(List<PortTry> same) {
    return same.stream()
        .map(one ->
            one.purpose() == PortTry.Purpose.DATA
                ? one.port() + " (any high port)"
                : Integer.toString(Math.abs(one.port())))
        .collect(Collectors.joining(","));
  }

  private static String because(Reach reach) {
    return switch (reach) {
      case REFUSED -> "refused by a firewall";
      case SILENT -> "not answered: dropped by a firewall, or no route";
      case UNREACHABLE -> "unreachable";
      case OK -> "open";
    };
  }

  /// Number of managers that may fail.
  public static int tolerance(Inventory inventory) {
    return (inventory.managers().size() - 1) / 2;
  }

  /// A problem of a host, or a note about it.
  ///
  /// @param host its name; empty: concerns all hosts
  /// @param fix command that solves it, with the host to run it on; empty: nothing to do
  public record HostProblem(String host, Grade grade, String text, String fix) {

    /// Effect on the run.
    public enum Grade {
      /// Nothing is done until it is solved.
      PROBLEM,
      /// The host is skipped; the others are changed.
      AWAY,
      /// `check` does not pass. A run checks the host again after the operator has confirmed.
      UNCHECKED,
      NOTE
    }

    static HostProblem problem(String host, String text, String fix) {
      return new HostProblem(host, Grade.PROBLEM, text, fix);
    }

    static HostProblem note(String host, String text) {
      return new HostProblem(host, Grade.NOTE, text, "");
    }

    public boolean isBlocking() {
      return grade == Grade.PROBLEM;
    }
  }

  /// Result of connecting from one host to a port of another.
  ///
  /// @param port negative: a UDP port
  /// @param isListened whether a program was known to listen; then a refusal comes from a firewall
  /// @param openAt another address of `to` at which this closed port was reached
  @RecordBuilder
  public record PortTry(
      String from,
      String to,
      Purpose purpose,
      int port,
      boolean isListened,
      Reach reach,
      Optional<String> openAt)
      implements PortTryBuilder.With {
    /// Use of the port.
    public enum Purpose {
      SWARM,
      RAFT,
      /// Any high port: nodes forward connections to published ports over them.
      DATA,
      /// Packets of overlay networks (VXLAN).
      OVERLAY,
      /// Encrypted packets (WireGuard). A stateful firewall may pass them although it drops a
      /// probe.
      TUNNEL
    }

    public static final int OVERLAY_PORT = 4789;
    public static final int TUNNEL_PORT = 51_871;

    String protocol() {
      return port < 0 ? "udp" : "tcp";
    }

    public boolean isOpen() {
      return reach == Reach.OK || (reach == Reach.REFUSED && !isListened);
    }
  }
}
