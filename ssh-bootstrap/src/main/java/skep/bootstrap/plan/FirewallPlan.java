package skep.bootstrap.plan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Stage;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;

/// What a bootstrap says and does about the hosts' firewalls. It adds no rule itself: it leaves the
/// operator's consent in a file on each host, and waits until the daemon there has acted on it.
///
/// @param chosen names of the hosts that may be changed
/// @param isOpened whether skep is to keep its ports open
/// @param isRevoked whether the operator takes that consent back
public record FirewallPlan(
    List<HostReport> hosts, Set<String> chosen, boolean isOpened, boolean isRevoked) {
  /// Id of the step that records the consent.
  public static final String ALLOW = "firewall.allow";

  private static final int SSH_PORT = 22;
  private static final String CONSENT = "/etc/skep/open-firewall";

  private static final String AWAIT_RULES =
      """
      rm -f /run/skep/firewall
      for _ in $(seq 600); do
        status=$(cat /run/skep/firewall 2>/dev/null || true)
        [ -z "$status" ] || break
        sleep 0.3
      done
      [ "$status" = ok ] || { echo "${status:-the daemon has not reported in 3 minutes: see skep doctor}"; exit 1; }
      """;

  /// @param flag `--open-firewall`; if absent, the swarm's hosts remember an earlier run's
  public static FirewallPlan of(
      List<HostReport> hosts, Set<String> chosen, Optional<Boolean> flag) {
    // A file that another swarm has left on a new host is not consent for this one.
    var members = hosts.stream().filter(FirewallPlan::isMember).toList();
    boolean isRemembered =
        members.isEmpty()
            ? hosts.stream()
                .filter(host -> host.facts().isPresent())
                .allMatch(FirewallPlan::hasConsent)
            : members.stream().anyMatch(FirewallPlan::hasConsent);
    return new FirewallPlan(hosts, chosen, flag.orElse(isRemembered), !flag.orElse(true));
  }

  /// Leaves out the closed ports that this run will open.
  public List<PortTry> relevant(List<PortTry> tries) {
    return tries.stream().filter(one -> one.isOpen() || !willOpen(one)).toList();
  }

  private boolean willOpen(PortTry closed) {
    var to = host(hosts, closed.to()).filter(FirewallPlan::hasFirewall).filter(this::willManage);
    if (to.isEmpty() || closed.openAt().isPresent()) {
      return false;
    }
    // A daemon that is at work has opened its swarm port to anyone, and the others to members.
    return !isAtWork(to.get())
        || (closed.purpose() != PortTry.Purpose.SWARM
            && host(hosts, closed.from()).filter(FirewallPlan::isMember).isEmpty())
        || (closed.purpose() == PortTry.Purpose.SWARM && !isManager(to.get()));
  }

  private boolean willManage(HostReport host) {
    return chosen.contains(host.name())
        ? isOpened || (hasConsent(host) && !isRevoked)
        : hasConsent(host);
  }

  /// One for each host whose firewall the operator should know about.
  public List<HostProblem> notes() {
    var notes = new ArrayList<HostProblem>();
    for (var host : changed().stream().filter(FirewallPlan::hasFirewall).toList()) {
      var runs = "runs " + fact(host, "firewall");
      if (!willManage(host)) {
        notes.add(
            new HostProblem(
                host.name(),
                HostProblem.Grade.NOTE,
                runs + ": published ports and routes work only where it allows them",
                "use --open-firewall, or for routes run on %s: %s"
                    .formatted(host.shownName(), openRoutes(host))));
      } else if (!isAtWork(host)) {
        notes.add(
            HostProblem.note(
                host.name(),
                runs + ": skep will open its ports there; test them afterwards with skep doctor"));
      }
    }
    for (var host : changed()) {
      rejectingRule(host).ifPresent(rule -> notes.add(iptablesNote(host, rule)));
      if (!fact(host, "forward-dropped").isEmpty()) {
        notes.add(forwardProblem(host));
      }
    }
    var limited =
        changed().stream().filter(FirewallPlan::limitsSsh).map(HostReport::shownName).toList();
    if (!limited.isEmpty()) {
      notes.add(
          new HostProblem(
              "",
              HostProblem.Grade.NOTE,
              "ufw on %s refuses an address from its sixth SSH connection in 30 s"
                  .formatted(String.join(", ", limited)),
              "each `skep bootstrap`, `ssh` and command without a kept login counts; if you are"
                  + " refused, wait 30 s"));
    }
    return notes;
  }

  /// It is only a note if the operator's own rules accept some forwarded packets.
  private static HostProblem forwardProblem(HostReport host) {
    boolean isAll = fact(host, "forward-dropped").equals("all");
    return new HostProblem(
        host.name(),
        isAll ? HostProblem.Grade.PROBLEM : HostProblem.Grade.NOTE,
        "has the iptables FORWARD policy DROP, which overrides Docker's nftables backend: "
            + (isAll ? "containers are cut off" : "containers get only what your rules accept"),
        "fix on %s: %s"
            .formatted(
                host.shownName(),
                isUfw(host)
                    ? "sudo ufw default allow routed"
                    : "sudo iptables -P FORWARD ACCEPT, also in its saved rules"));
  }

  private static HostProblem iptablesNote(HostReport host, String rule) {
    return new HostProblem(
        host.name(),
        HostProblem.Grade.NOTE,
        "has the iptables rule `%s`, which --open-firewall does not change: published ports and routes work only where earlier rules accept them"
            .formatted(rule),
        "for routes run on %s: %s"
            .formatted(host.shownName(), iptablesAccept("-p tcp -m multiport --dports 80,443")));
  }

  private static String iptablesAccept(String match) {
    return "sudo iptables -I INPUT %s -j ACCEPT, and add that to its saved rules (/etc/iptables/rules.v4)"
        .formatted(match);
  }

  /// The plain iptables rule or policy that refuses what no other rule accepts.
  private static Optional<String> rejectingRule(HostReport host) {
    return Optional.of(fact(host, "input-rejected")).filter(rule -> !rule.isEmpty());
  }

  /// Only root sees which program listens, so port 22 is assumed otherwise.
  private static boolean limitsSsh(HostReport host) {
    var sshPorts =
        host.facts().orElseThrow().listeners().entrySet().stream()
            .filter(listener -> listener.getValue().startsWith("sshd"))
            .map(Map.Entry::getKey)
            .toList();
    return Stream.of(fact(host, "firewall-limited").split("[ ,]"))
        .anyMatch(range ->
            (sshPorts.isEmpty() ? List.of(SSH_PORT) : sshPorts)
                .stream().anyMatch(port -> contains(range, port)));
  }

  /// @param range in ufw's syntax: `22`, `20:25` or `any`
  private static boolean contains(String range, int port) {
    if (!range.matches("\\d{1,5}(:\\d{1,5})?")) {
      return range.equals("any");
    }
    var ends = range.split(":", -1);
    return Integer.parseInt(ends[0]) <= port && port <= Integer.parseInt(ends[ends.length - 1]);
  }

  private static String openRoutes(HostReport host) {
    var zone = fact(host, "firewall-zone");
    return isUfw(host)
        ? "sudo ufw allow 80,443/tcp"
        : firewallCmd(
            (zone.isEmpty() ? "" : "--zone=" + zone + " ")
                + "--add-port=80/tcp --add-port=443/tcp");
  }

  /// How to let the host with `address` reach the host named `to`.
  static String fix(List<HostReport> hosts, String to, String address) {
    var shown = HostReport.shownName(hosts, to);
    if (host(hosts, to).flatMap(FirewallPlan::rejectingRule).isPresent()) {
      return "fix on %s: %s; check your provider's firewall too"
          .formatted(shown, iptablesAccept("-s " + address));
    }
    var host = host(hosts, to).filter(FirewallPlan::hasFirewall);
    if (host.isEmpty()) {
      return "%s runs neither ufw nor firewalld: allow %s in your provider's firewall, or in its nftables rules"
          .formatted(shown, address);
    }
    return "%s, or fix on %s: %s"
        .formatted(
            hasConsent(host.get())
                ? "check your provider's firewall"
                : "use skep bootstrap apply --open-firewall",
            shown,
            isUfw(host.get())
                ? "sudo ufw allow from " + address
                : firewallCmd("--zone=trusted --add-source=" + address));
  }

  private static String firewallCmd(String options) {
    return "sudo firewall-cmd %1$s && sudo firewall-cmd --permanent %1$s".formatted(options);
  }

  /// `plan` with the steps for firewalls. Each host's ports are open before the next one joins.
  public BootstrapPlan addedTo(BootstrapPlan plan) {
    var stages = new ArrayList<Stage>();
    stages.add(new Stage("record the firewall setting", true, consentSteps()));
    // Members may need the new version first.
    var before =
        plan.stages().stream()
            .takeWhile(stage -> stage.steps().stream().noneMatch(FirewallPlan::joins))
            .toList();
    stages.addAll(before);
    var members =
        changed().stream()
            .filter(host -> isMember(host) && isAwaited(host))
            .map(FirewallPlan::await)
            .toList();
    stages.add(new Stage("open the firewalls", true, members));
    for (var stage : plan.stages().subList(before.size(), plan.stages().size())) {
      var steps = stage.steps().stream().flatMap(step -> withOpening(step).stream()).toList();
      stages.add(new Stage(stage.title(), stage.isParallel(), steps));
    }
    return new BootstrapPlan(stages.stream().filter(stage -> !stage.steps().isEmpty()).toList());
  }

  /// A manager must be reachable when it joins, but firewalls are opened for members. So it joins
  /// as a worker, which needs no open port, and is promoted afterwards.
  private List<BootstrapStep> withOpening(BootstrapStep step) {
    var steps = new ArrayList<>(List.of(step));
    host(hosts, step.host())
        .filter(host -> joins(step) && !isMember(host) && isAwaited(host))
        .ifPresent(host -> steps.add(await(host)));
    if (step.work() instanceof Work.Join join
        && join.role() == Role.MANAGER
        && hosts.stream().anyMatch(host -> hasFirewall(host) && willManage(host))) {
      var asWorker = new Work.Join(Role.WORKER, join.advertise(), join.port());
      steps.set(
          0,
          new BootstrapStep(
              step.host(), step.id(), "join as worker", step.cause(), asWorker, step.undo()));
      steps.add(
          new BootstrapStep(
              step.host(),
              "node.promote",
              "promote to manager",
              "its ports are open",
              new Work.Promote(),
              ""));
    }
    return steps;
  }

  private static boolean joins(BootstrapStep step) {
    return step.work() instanceof Work.Found
        || step.work() instanceof Work.Join
        || step.work() instanceof Work.Promote;
  }

  private boolean isAwaited(HostReport host) {
    return hasFirewall(host) && willManage(host) && !isAtWork(host);
  }

  private List<BootstrapStep> consentSteps() {
    var steps = new ArrayList<BootstrapStep>();
    for (var host : changed()) {
      if (isOpened && !hasConsent(host)) {
        var text = "While this file exists, skep keeps its ports open in ufw or firewalld.\n";
        var work = HostScripts.file(CONSENT, "0644", text);
        steps.add(
            new BootstrapStep(
                host.name(),
                ALLOW,
                "let skep open its ports in the firewall",
                "--open-firewall",
                work,
                undo()));
      } else if (isRevoked && hasConsent(host)) {
        var isGone = "[ ! -e " + CONSENT + " ]";
        var work = new Work.Shell(isGone, "rm -f " + CONSENT, isGone, HostScripts.SHORT_LIMIT);
        steps.add(
            new BootstrapStep(
                host.name(),
                "firewall.revoke",
                "leave the firewall as it is from now on",
                "--open-firewall=false",
                work,
                ""));
      }
    }
    return steps;
  }

  private static BootstrapStep await(HostReport host) {
    return new BootstrapStep(
        host.name(),
        "firewall.open",
        "open skep's ports in " + fact(host, "firewall"),
        "it is active",
        new Work.Shell("false", AWAIT_RULES, "true", Duration.ofMinutes(5)),
        "");
  }

  /// The script that deletes the consent and skep's rules, once the daemon has stopped.
  static String undo() {
    return FactsScript.resource("firewall-close.sh");
  }

  private List<HostReport> changed() {
    return hosts.stream()
        .filter(host -> host.facts().isPresent() && chosen.contains(host.name()))
        .toList();
  }

  private static Optional<HostReport> host(List<HostReport> hosts, String name) {
    return hosts.stream().filter(host -> host.name().equals(name)).findFirst();
  }

  private static boolean hasFirewall(HostReport host) {
    return !fact(host, "firewall").isEmpty();
  }

  private static boolean isUfw(HostReport host) {
    return fact(host, "firewall").equals("ufw");
  }

  private static boolean hasConsent(HostReport host) {
    return fact(host, "open-firewall").equals("yes");
  }

  /// Whether the host's daemon keeps its ports open already.
  private static boolean isAtWork(HostReport host) {
    return isMember(host) && fact(host, "firewall-opened").equals("yes");
  }

  private static boolean isMember(HostReport host) {
    return host.membership().filter(SwarmMembership::isMember).isPresent();
  }

  private static boolean isManager(HostReport host) {
    return host.membership().filter(SwarmMembership::isManager).isPresent();
  }

  private static String fact(HostReport host, String name) {
    return host.facts().map(facts -> facts.skep().file(name)).orElse("");
  }
}
