package skep.bootstrap.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;

/// Steps that bring the hosts to the state that the inventory describes.
///
/// @param stages in order; never empty ones
public record BootstrapPlan(List<Stage> stages) {
  /// Id of the step that installs rsync and restic. Its failure is only a warning.
  public static final String OPTIONAL_PROGRAMS = "copy-programs.install";

  /// Id of the step that brings back a node which its swarm has left behind.
  public static final String REJOIN = "swarm.rejoin";

  private static final String VERSIONS = "/opt/skep/versions/";

  /// Label by which commands for nodes know the names of the inventory.
  public static final String INVENTORY_NAME = "skep.inventory-name";

  public BootstrapPlan {
    stages = List.copyOf(stages);
  }

  public boolean isEmpty() {
    return stages.isEmpty();
  }

  /// Whether there is any mandatory step. Optional steps do not count, because they may fail on a
  /// host in every run.
  public boolean isRequired() {
    return steps().stream().anyMatch(step -> step.costOfSkipping().isEmpty());
  }

  public List<BootstrapStep> steps() {
    return stages.stream().flatMap(stage -> stage.steps().stream()).toList();
  }

  /// The same plan without the steps of some hosts.
  ///
  /// @param chosen names of hosts that may be changed
  public BootstrapPlan only(Set<String> chosen) {
    return filtered(step -> chosen.contains(step.host()));
  }

  /// The same plan without restarts of managers, while every manager is needed for the quorum.
  public BootstrapPlan withoutRolls(Set<String> managers) {
    return filtered(step -> !(step.work() instanceof Work.Roll && managers.contains(step.host())));
  }

  private BootstrapPlan filtered(Predicate<BootstrapStep> isKept) {
    return new BootstrapPlan(
        stages.stream()
            .map(stage ->
                new Stage(
                    stage.title(),
                    stage.isParallel(),
                    stage.steps().stream().filter(isKept).toList()))
            .filter(stage -> !stage.steps().isEmpty())
            .toList());
  }

  /// @param sights reports without blocking problems; unreachable hosts have no facts and get no
  ///   steps
  public static BootstrapPlan of(Inventory inventory, List<HostReport> sights, Release release) {
    var prepare = new ArrayList<BootstrapStep>();
    var refused = new ArrayList<BootstrapStep>();
    var roll = new ArrayList<BootstrapStep>();
    var versions = new VersionChecks(sights);
    for (var sight : sights) {
      boolean isRefused = versions.isRefused(sight);
      var restarts = isRefused ? refused : roll;
      sight
          .facts()
          .map(facts -> new OneHost(sight.name(), facts, release, isRefused, prepare, restarts))
          .ifPresent(host -> host.plan(inventory));
    }
    var stages = new ArrayList<Stage>();
    add(stages, "prepare the hosts", true, prepare);
    add(stages, "upgrade refused workers", false, refused);
    add(stages, "bring nodes back", false, rejoins(sights));
    add(stages, "roll to another version", false, rolled(roll, sights));
    membership(inventory, sights, stages);
    return new BootstrapPlan(stages);
  }

  private static void add(
      List<Stage> stages, String title, boolean isParallel, List<BootstrapStep> steps) {
    if (!steps.isEmpty()) {
      stages.add(new Stage(title, isParallel, steps));
    }
  }

  private static List<BootstrapStep> rejoins(List<HostReport> sights) {
    var steps = new ArrayList<BootstrapStep>();
    for (var sight : sights) {
      var manager = sight.member().flatMap(member -> LeftBehind.manager(member, sights));
      if (manager.isPresent()) {
        var cause = sight.member().orElseThrow().standing().lapse().orElseThrow().text();
        steps.add(
            swarm(
                sight,
                REJOIN,
                "rejoin the swarm, with its volumes",
                cause,
                new Work.Rejoin(manager.get())));
      }
    }
    return steps;
  }

  /// Workers first, then managers. The leader comes last, which is determined during the run.
  private static List<BootstrapStep> rolled(List<BootstrapStep> steps, List<HostReport> sights) {
    var managers =
        sights.stream()
            .filter(sight -> sight.member().filter(SwarmMembership::isManager).isPresent())
            .map(HostReport::name)
            .toList();
    var sorted = new ArrayList<BootstrapStep>();
    steps.stream().filter(step -> !managers.contains(step.host())).forEach(sorted::add);
    steps.stream().filter(step -> managers.contains(step.host())).forEach(sorted::add);
    return sorted;
  }

  private static void membership(Inventory inventory, List<HostReport> sights, List<Stage> stages) {
    var seed = new ArrayList<BootstrapStep>();
    var managers = new ArrayList<BootstrapStep>();
    var workers = new ArrayList<BootstrapStep>();
    var labels = new ArrayList<BootstrapStep>();
    boolean isFounded = sights.stream().anyMatch(HostReport::isInSwarm);
    for (var sight : sights) {
      var facts = sight.facts();
      if (facts.isEmpty()) {
        continue;
      }
      var entry = sight.entry();
      var network = inventory.network();
      var address = Addressing.of(entry, facts.get(), network);
      var member = sight.member();
      boolean isManager = entry.role() == Role.MANAGER;
      if (isManager && !isFounded) {
        isFounded = true;
        var found =
            new Work.Found(
                address,
                Addressing.listen(inventory, entry, facts.get()),
                network.swarmPort(),
                inventory.cluster(),
                network.pool(),
                true);
        seed.add(swarm(sight, "swarm.found", "create the swarm", "no host is in a swarm", found));
      } else if (!sight.isInSwarm()) {
        var join = new Work.Join(entry.role(), address, network.swarmPort());
        (isManager ? managers : workers)
            .add(
                swarm(
                    sight,
                    "swarm.join",
                    isManager ? "join as manager" : "join as worker",
                    "is in no swarm",
                    join));
      } else if (isManager && member.filter(known -> !known.isManager()).isPresent()) {
        managers.add(
            swarm(sight, "node.promote", "promote to manager", "is a worker", new Work.Promote()));
      }
      var has = member.map(SwarmMembership::labels).orElseGet(TreeMap::new);
      var wanted = new TreeMap<>(entry.labels());
      if (!entry.name().equals(facts.get().platform().hostname())) {
        wanted.put(INVENTORY_NAME, entry.name());
      }
      // A node that was left behind cannot read its labels, but keeps them.
      boolean isLeftBehind = member.flatMap(known -> known.standing().lapse()).isPresent();
      if (!isLeftBehind && !has.entrySet().containsAll(wanted.entrySet())) {
        labels.add(
            swarm(
                sight,
                "node.label",
                "label the node" + (entry.labels().isEmpty() ? "" : " " + entry.labels()),
                "labels are missing",
                new Work.Label(wanted)));
      }
    }
    add(stages, "found the swarm", false, seed);
    add(stages, "add managers", false, managers);
    add(stages, "add workers", true, workers);
    add(stages, "label nodes", true, labels);
  }

  private static BootstrapStep swarm(
      HostReport sight, String id, String title, String cause, Work work) {
    return new BootstrapStep(sight.name(), id, title, cause, work, HostScripts.undo(id));
  }

  /// Creates the steps of one host.
  ///
  /// @param isRefused whether its daemon is too old for the swarm. Its node is down anyway, so its
  ///   restart does not wait until all nodes are healthy.
  private record OneHost(
      String host,
      HostFacts facts,
      Release release,
      boolean isRefused,
      List<BootstrapStep> prepare,
      List<BootstrapStep> restarts) {

    void plan(Inventory inventory) {
      // First, so that a host which cannot load the guard keeps its version.
      if (HostPackages.lacksNft(facts) && !facts.platform().packages().isEmpty()) {
        step(
            "guard.install",
            installTitle(List.of("nftables")),
            "it guards the ports of tasks",
            HostPackages.guardInstallation(facts.platform()));
      }
      var missing = HostPackages.missing(facts);
      if (!missing.isEmpty()
          && inventory.docker().isInstalled()
          && !facts.platform().packages().isEmpty()) {
        step(
            "programs.install",
            installTitle(missing),
            "a node needs them",
            HostPackages.installation(facts.platform(), missing));
      }
      docker();
      // Preflight accepts a host without a runtime only if the run does not change it.
      release.runtime(host, facts).ifPresent(this::install);
    }

    private void install(Release.JavaRuntime runtime) {
      var directory = release.directory(runtime);
      if (!Runtimes.isOn(facts, runtime)) {
        step(
            "runtime.bring",
            (Runtimes.Source.TEMURIN.provides(runtime) ? "download and bring Java " : "bring Java ")
                + runtime.id(),
            absence(runtime.id()),
            UploadScripts.runtime(runtime.id()));
      }
      copyPrograms();
      if (!has("version", directory)) {
        var home = facts.platform().java();
        boolean isHostJava = Runtimes.Source.HOST.provides(runtime);
        step(
            "version.bring",
            "bring skep " + release.version() + (isHostJava ? ", to run on " + home : ""),
            absence(directory),
            isHostJava
                ? UploadScripts.jarOnHostJava(VERSIONS + directory, release.version(), home)
                : UploadScripts.jar(VERSIONS + directory, release.version(), runtime.id()));
      }
      file("launcher.install", "install the skep command", "launcher", HostScripts.launcher());
      if (!facts.skep().file("context").equals("yes")) {
        step(
            "docker.context",
            "make the Docker context skep",
            "is not there",
            HostScripts.dockerContext());
      }
      version(directory, has("damaged", directory) || has("damaged", runtime.id()));
    }

    private String absence(String name) {
      return has("damaged", name) ? "is damaged" : "is not there";
    }

    private void copyPrograms() {
      var missing = HostPackages.missingOptional(facts);
      if (!missing.isEmpty() && !facts.platform().packages().isEmpty()) {
        step(
            OPTIONAL_PROGRAMS,
            installTitle(missing),
            "copies and backups of volumes need them",
            HostPackages.attempt(facts.platform(), missing));
      }
    }

    private String installTitle(List<String> programs) {
      boolean isLocked = facts.platform().busyPrograms().contains("apt");
      return "install " + String.join(", ", programs) + (isLocked ? " (waits for apt's lock)" : "");
    }

    private void docker() {
      if (!facts.docker().isInstalled()) {
        step(
            "docker.install",
            installTitle(List.of("Docker")),
            "there is none",
            HostPackages.installation(facts.platform(), List.of("dockerd")));
      }
      if (!facts.docker().isAnswering() && facts.docker().process().isEmpty()) {
        step("docker.start", "start Docker", "it does not run", HostScripts.dockerStart());
      }
      if (facts.docker().isDisabled()) {
        var work = HostScripts.dockerEnable(facts.platform());
        step("docker.enable", "let Docker start at boot", "its service is not enabled", work);
      }
    }

    /// @param isRepaired whether its files are replaced, so that a daemon has the damaged ones open
    private void version(String directory, boolean isRepaired) {
      var skep = facts.skep();
      boolean isMember = skep.membership().filter(SwarmMembership::isMember).isPresent();
      boolean isActive = skep.file("current").equals("versions/" + directory);
      boolean isSupervised = skep.file("supervised").equals("yes");
      boolean isRunningIt =
          !isRepaired && skep.file("jar").equals(VERSIONS + directory + "/skep.jar");
      var other = isRepaired ? "runs from damaged files" : "runs another version";
      if (!isActive && !isMember) {
        step(
            "version.activate",
            "make it the current version",
            "it is not",
            HostScripts.activation(directory));
      }
      service();
      needrestart();
      if (isMember && !(isActive && isRunningIt && isSupervised)) {
        restarts.add(
            new BootstrapStep(
                host,
                "version.roll",
                "restart as skep " + release.version(),
                isRunningIt ? "was started by hand" : other,
                isRefused
                    ? HostScripts.upgrade(directory)
                    : new Work.Roll(HostScripts.activate(directory), HostScripts.restart()),
                HostScripts.undo("service.start")));
      } else if (!isMember && !(skep.isRunning() && isRunningIt && isSupervised)) {
        step(
            "service.start",
            "start the daemon",
            skep.isRunning() ? "another one runs" : "none runs",
            HostScripts.start());
      }
    }

    private void service() {
      var service = HostScripts.service(facts.platform());
      boolean isThere =
          facts.platform().isSystemd()
              ? facts.skep().file("unit").equals(HostScripts.hash(HostScripts.unit()))
                  && facts
                      .skep()
                      .file("netnsunit")
                      .equals(HostScripts.hash(HostScripts.namespaceUnit()))
                  && facts.skep().file("enabled").equals("yes")
              : facts.skep().file("supervisor").equals(HostScripts.hash(HostScripts.supervisor()))
                  && facts
                      .skep()
                      .file("initscript")
                      .equals(HostScripts.hash(HostScripts.init(facts.platform())));
      if (!isThere) {
        var title =
            facts.platform().isSystemd() ? "install the systemd unit" : "install the supervisor";
        step("service.install", title, "is not there, or not enabled", service);
      }
    }

    /// Also on a host without needrestart, which may be installed later.
    private void needrestart() {
      var text = HostScripts.needrestart();
      if (facts.platform().isSystemd()
          && !facts.skep().file("needrestart").equals(HostScripts.hash(text))) {
        step(
            "needrestart.exempt",
            "exempt skep from restarts by needrestart",
            "they would close the published ports",
            HostScripts.file(HostScripts.NEEDRESTART, "0644", text));
      }
    }

    private void file(String id, String title, String name, String text) {
      if (!facts.skep().file(name).equals(HostScripts.hash(text))) {
        step(id, title, "is not there", HostScripts.launcherFile());
      }
    }

    private boolean has(String kind, String id) {
      return List.of(facts.skep().file(kind).split(" ")).contains(id);
    }

    private void step(String id, String title, String cause, Work work) {
      prepare.add(new BootstrapStep(host, id, title, cause, work, HostScripts.undo(id)));
    }
  }

  /// Scripts that undo each kind of step, in the order of a reset.
  public static List<Undo> undos() {
    return java.util.stream.Stream.of(
            "service.start",
            FirewallPlan.ALLOW,
            "service.install",
            "needrestart.exempt",
            "docker.context",
            "launcher.install",
            "version.activate",
            "version.bring",
            "runtime.bring",
            "docker.install")
        .map(id -> new Undo(id, HostScripts.undo(id)))
        .toList();
  }

  /// Removes what remains on a host after all steps were undone.
  public static Undo forgetting() {
    return new Undo("forget", HostScripts.forget());
  }

  public record Undo(String id, String script) {}

  /// One change of one host. Before it is made, the host is checked again, so the step of an
  /// interrupted run can be repeated.
  ///
  /// @param host name in the inventory
  /// @param id kind of step, `docker.install`
  /// @param title for people
  /// @param cause reason why it is needed
  /// @param undo script that undoes it; empty if there is nothing to undo
  public record BootstrapStep(
      String host, String id, String title, String cause, Work work, String undo) {
    /// What a host lacks if this optional step fails; empty if its failure stops the run.
    public Optional<String> costOfSkipping() {
      return switch (id) {
        case OPTIONAL_PROGRAMS ->
            Optional.of("moves, standby copies or backups of its volumes will fail");
        case EncryptionPlan.MEMBER_TOOLS -> Optional.of("its node cannot encrypt traffic");
        case "docker.context" -> Optional.of("only `docker --context skep` needs it");
        default -> Optional.empty();
      };
    }
  }

  /// Steps between two safe points. If one fails, the other hosts finish the stage, and no further
  /// stage begins.
  ///
  /// @param isParallel whether hosts run in parallel; the steps of one host are always in order
  public record Stage(String title, boolean isParallel, List<BootstrapStep> steps) {
    public Stage {
      steps = List.copyOf(steps);
    }
  }

  /// The version of skep to install.
  ///
  /// @param jarHash SHA-256 of the jar, hexadecimal
  public record Release(String version, String jarHash, long jarBytes, Runtimes runtimes) {
    private static final int SHORT = 12;

    /// A Java runtime for hosts.
    ///
    /// @param id identifies source, version and platform
    /// @param arch in Java's names
    /// @param libc "glibc" or "musl"
    /// @param bytes size of its archive
    public record JavaRuntime(String id, String arch, String libc, long bytes) {
      public boolean fits(HostFacts.Platform host) {
        return platform().equals(host.archAndLibc());
      }

      public String platform() {
        return arch + "/" + libc;
      }
    }

    /// The runtime for a host; empty if there is none.
    public Optional<JavaRuntime> runtime(String host, HostFacts facts) {
      return runtimes.choose(host, facts, jarHash.substring(0, SHORT));
    }

    public boolean wantsDownload(String host, HostFacts facts) {
      return runtimes.withoutDownload(host, facts, jarHash.substring(0, SHORT)).isEmpty();
    }

    /// Whether the host's current version is this very jar.
    boolean isCurrentOn(HostFacts facts) {
      return facts.skep().file("current").startsWith("versions/" + jarHash.substring(0, SHORT));
    }

    /// Directory below `/opt/skep/versions`.
    String directory(JavaRuntime runtime) {
      return jarHash.substring(0, SHORT) + "-" + runtime.id();
    }
  }
}
