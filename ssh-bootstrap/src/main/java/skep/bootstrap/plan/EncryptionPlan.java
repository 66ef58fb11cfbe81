package skep.bootstrap.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Stage;
import skep.bootstrap.plan.HostReport.SwarmEncryption;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;

/// What a bootstrap says and does about encryption between the nodes.
///
/// - Only a swarm of several hosts needs WireGuard's programs.
/// - A new host that cannot get them does not join. For a member that is only a warning.
/// - The flag is stored before any other step, because an upgraded swarm switches by itself.
///
/// @param chosen names of the hosts that may be changed
/// @param flag `--encrypt`; if absent, a swarm keeps its setting
public record EncryptionPlan(List<HostReport> hosts, Set<String> chosen, Optional<Boolean> flag) {
  public static final String SLOW =
      "has no WireGuard in its kernel, and encrypts with wireguard-go, which is much slower";

  /// Id of the optional step that installs the programs on a member.
  static final String MEMBER_TOOLS = "wireguard.add";

  private static final String SWITCH =
      """
      The swarm will encrypt all traffic between its nodes, once all are upgraded and reach each other on %d/udp.
      Connections between nodes then pause for about a second, and no container restarts.
      Encryption costs CPU and throughput, much more with wireguard-go. To prevent it, use --encrypt=false.\
      """
          .formatted(PortTry.TUNNEL_PORT);

  private Optional<SwarmEncryption> swarm() {
    return hosts.stream().flatMap(host -> host.encryption().stream()).findFirst();
  }

  private boolean isOn() {
    return flag.orElseGet(() -> swarm().map(SwarmEncryption::isOn).orElse(true));
  }

  /// The number of nodes before the run, including those that joined by hand.
  private long members() {
    long listed = hosts.stream().mapToInt(host -> host.nodes().size()).max().orElse(0);
    return Math.max(listed, hosts.stream().filter(HostReport::isInSwarm).count());
  }

  private boolean needsTunnel() {
    boolean hasPorts = swarm().filter(SwarmEncryption::hasPorts).isPresent();
    return (isOn() || hasPorts) && (hosts.size() > 1 || members() > 1);
  }

  /// The hosts that get the programs. A swarm's only node gets them even if the run names only the
  /// second host.
  private List<HostReport> equipped() {
    return hosts.stream()
        .filter(host -> needsTunnel() && host.facts().isPresent())
        .filter(host -> chosen.contains(host.name()) || (host.isInSwarm() && members() == 1))
        .toList();
  }

  /// Leaves out the tunnel's port if the swarm does not need it.
  public List<PortTry> relevant(List<PortTry> tries) {
    return needsTunnel()
        ? tries
        : tries.stream().filter(one -> one.purpose() != PortTry.Purpose.TUNNEL).toList();
  }

  public List<HostProblem> problems() {
    var problems = new ArrayList<HostProblem>();
    for (var host : equipped()) {
      var facts = host.facts().orElseThrow();
      var missing = HostPackages.missingForTunnel(facts);
      if (!missing.isEmpty() && facts.platform().packages().isEmpty()) {
        problems.add(
            new HostProblem(
                host.name(),
                host.isInSwarm() ? HostProblem.Grade.NOTE : HostProblem.Grade.PROBLEM,
                "cannot encrypt traffic between the nodes",
                "install %s on %s, or use --encrypt=false"
                    .formatted(HostPackages.names(facts.platform(), missing), host.shownName())));
      } else if (missing.contains("wireguard-go")) {
        problems.add(HostProblem.note(host.name(), SLOW));
      }
    }
    return problems;
  }

  /// `plan` after the steps that store the setting and install the programs.
  public BootstrapPlan addedTo(BootstrapPlan plan) {
    var stages = new ArrayList<Stage>();
    stages.add(new Stage("store the encryption setting", false, setting().stream().toList()));
    stages.add(
        new Stage(
            "install WireGuard",
            true,
            equipped().stream().flatMap(host -> tools(host).stream()).toList()));
    for (var stage : plan.stages()) {
      stages.add(
          new Stage(
              stage.title(),
              stage.isParallel(),
              stage.steps().stream().map(this::withSetting).toList()));
    }
    return new BootstrapPlan(stages.stream().filter(stage -> !stage.steps().isEmpty()).toList());
  }

  private Optional<BootstrapStep> setting() {
    if (flag.isEmpty() || flag.equals(swarm().map(SwarmEncryption::isOn))) {
      return Optional.empty();
    }
    var title = "turn %s encryption between the nodes".formatted(isOn() ? "on" : "off");
    return hosts.stream()
        .filter(HostReport::isInSwarm)
        .findFirst()
        .map(host ->
            new BootstrapStep(
                host.name(),
                "swarm.encrypt",
                title,
                "--encrypt=" + isOn(),
                new Work.Encrypt(isOn()),
                ""));
  }

  private static Optional<BootstrapStep> tools(HostReport host) {
    var platform = host.facts().orElseThrow().platform();
    var missing = HostPackages.missingForTunnel(host.facts().orElseThrow());
    if (missing.isEmpty() || platform.packages().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new BootstrapStep(
            host.name(),
            host.isInSwarm() ? MEMBER_TOOLS : "wireguard.install",
            "install " + HostPackages.names(platform, missing),
            "traffic between the nodes is encrypted",
            HostPackages.attempt(platform, missing),
            ""));
  }

  private BootstrapStep withSetting(BootstrapStep step) {
    return step.work() instanceof Work.Found found && !isOn()
        ? new BootstrapStep(
            step.host(),
            step.id(),
            step.title() + ", without encryption",
            step.cause(),
            found.unencrypted(),
            step.undo())
        : step;
  }

  /// What the operator must know before `plan` changes the encryption of a running swarm.
  public Optional<String> announcement(BootstrapPlan plan) {
    if (!isOn()) {
      return setting().map(_ -> "Encryption between the nodes is turned off first.");
    }
    boolean isClear = swarm().filter(SwarmEncryption::hasSwitched).isEmpty();
    boolean mayEnable =
        plan.steps().stream()
            .anyMatch(
                step -> Set.of("version.roll", "swarm.encrypt", MEMBER_TOOLS).contains(step.id()));
    return isClear && mayEnable && members() > 1 ? Optional.of(SWITCH) : Optional.empty();
  }
}
