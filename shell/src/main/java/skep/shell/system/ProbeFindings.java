package skep.shell.system;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.health.NodeHealth;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;
import skep.protocol.ProbeReport;
import skep.protocol.ProbeReport.ActiveFirewall;
import skep.shell.system.Finding.Grade;

/// What the probes of all nodes have found. Pure.
final class ProbeFindings {
  private final List<Tester> testers;

  private record Tester(Node node, ProbeReport report) {}

  /// A finding of one node, whose text continues with the names of all nodes that share it.
  private record Partial(String node, Finding finding) {}

  private record Run(Node node, Result result) {
    Probe probe() {
      return result.probe();
    }
  }

  ProbeFindings(List<Node> nodes, List<ProbeReport> reports) {
    testers =
        nodes.stream()
            .sorted(Comparator.comparing(Node::name))
            .map(node -> new Tester(node, reportOf(node, reports)))
            .toList();
  }

  private static ProbeReport reportOf(Node node, List<ProbeReport> reports) {
    var why = node.status().state() == NodeState.READY ? "no report arrived" : "not ready";
    return reports.stream()
        .filter(report -> report.nodeId().equals(node.id()))
        .findFirst()
        .orElse(ProbeReport.notRun(node.id(), why));
  }

  /// @param published all published ports, such as `53/udp`
  List<Finding> all(List<String> published) {
    var findings = new ArrayList<>(untestedNodes());
    if (testers.stream().noneMatch(tester -> tester.report().error().isEmpty())) {
      return findings;
    }
    findings.addAll(firewalls());
    runs(Probe.FORWARD).forEach(run -> findings.add(forwardPolicy(run)));
    findings.addAll(
        check(DoctorCheck.MANAGER_PORTS, Probe.MANAGER, "nodes reach the managers", this::manager));
    findings.addAll(
        check(
            DoctorCheck.PATHS,
            Probe.PATH,
            "small and full-size packets pass between nodes",
            this::path));
    if (runs(Probe.PATH).isEmpty() && testers.size() > 1) {
      findings.add(
          Finding.skipped(
              DoctorCheck.PATHS, "not tested: no overlay network is on two ready nodes"));
    }
    findings.addAll(
        check(DoctorCheck.NAMES, Probe.NAME, "a service's name resolves", ProbeFindings::name));
    if (runs(Probe.NAME).isEmpty()) {
      findings.add(
          Finding.skipped(DoctorCheck.NAMES, "not tested: no task runs in an overlay network"));
    }
    findings.addAll(
        check(
            DoctorCheck.PUBLISHED,
            Probe.PORT,
            "ports accept connections from nodes",
            ProbeFindings::port));
    var untested = new ArrayList<>(published);
    runs(Probe.PORT).forEach(run -> untested.remove(run.probe().subject()));
    if (!untested.isEmpty()) {
      findings.add(
          Finding.skipped(DoctorCheck.PUBLISHED, "not tested: " + String.join(", ", untested)));
    }
    findings.addAll(
        check(
            DoctorCheck.BACKENDS,
            Probe.TASK,
            "tasks behind ports and routes accept connections",
            ProbeFindings::task));
    findings.addAll(
        check(
            DoctorCheck.EGRESS,
            Probe.EGRESS,
            "networks have their masquerading rules",
            ProbeFindings::egress));
    findings.addAll(check(DoctorCheck.PROGRAMS, Probe.PROGRAM, "", ProbeFindings::program));
    return findings;
  }

  /// The TCP ports that accept connections from nodes.
  List<Integer> workingPorts() {
    return runs(Probe.PORT).stream()
        .filter(run -> run.result().outcome().equals(Result.OK))
        .map(run -> run.probe().port())
        .distinct()
        .sorted()
        .toList();
  }

  /// How far each clock that was measured is ahead of the leader's, by the id of its node.
  Map<String, Duration> clockSkews() {
    return runs(Probe.CLOCK).stream()
        .filter(run -> run.result().outcome().equals(Result.OK))
        .collect(
            toMap(
                run -> run.node().id(),
                run -> Duration.ofMillis(Long.parseLong(run.result().detail())),
                (first, _) -> first));
  }

  private List<Finding> untestedNodes() {
    return merged(
        testers.stream()
            .filter(tester -> !tester.report().error().isEmpty())
            .map(tester ->
                new Partial(
                    tester.node().name(), notTested(DoctorCheck.PROBES, tester.report().error()))));
  }

  private static Finding notTested(DoctorCheck check, String why) {
    var grade = why.startsWith("simulated nodes") ? Grade.SKIPPED : Grade.UNKNOWN;
    return new Finding(check, grade, "not tested (%s) on".formatted(why), "");
  }

  private List<Finding> firewalls() {
    var active =
        merged(
            testers.stream()
                .flatMap(tester ->
                    tester.report().firewall().stream()
                        .map(found -> new Partial(tester.node().name(), firewall(found)))));
    return active.isEmpty()
        ? List.of(Finding.ok(DoctorCheck.FIREWALL, "no active ufw or firewalld was found"))
        : active;
  }

  private static Finding firewall(ActiveFirewall firewall) {
    if (firewall.error().isEmpty()) {
      var text =
          firewall.isManaged()
              ? "skep keeps its ports open in %s on"
              : "skep leaves the rules of %s to you on";
      return Finding.ok(DoctorCheck.FIREWALL, text.formatted(firewall.name()));
    }
    return firewall.isManaged()
        ? Finding.fail(
            DoctorCheck.FIREWALL,
            "skep cannot change the rules (%s) on".formatted(firewall.error()),
            "there: fix that error, then sudo systemctl restart skep")
        : notTested(DoctorCheck.FIREWALL, firewall.error());
  }

  private List<Run> runs(String kind) {
    return testers.stream()
        .flatMap(tester ->
            tester.report().results().stream().map(result -> new Run(tester.node(), result)))
        .filter(run -> run.probe().kind().equals(kind))
        .toList();
  }

  /// Says `success` only if every probe of the kind has run and passed.
  private List<Finding> check(
      DoctorCheck check, String kind, String success, Function<Run, Finding> failure) {
    var runs = runs(kind);
    var problems =
        merged(
            runs.stream()
                .filter(run -> !run.result().outcome().equals(Result.OK))
                .map(run ->
                    new Partial(
                        run.node().name(),
                        run.result().outcome().equals(Result.NOT_RUN)
                            ? notTested(check, run.result().detail())
                            : withKnownCause(run, failure.apply(run)))));
    return problems.isEmpty() && !runs.isEmpty()
        ? List.of(Finding.ok(check, "%s (%d tested)".formatted(success, runs.size())))
        : problems;
  }

  private Finding forwardPolicy(Run run) {
    var name = run.node().name();
    var found =
        lacksDockerRules(run)
            ? "on %s, the FORWARD chain of iptables drops, and has lost Docker's rules: %s"
            : "on %s, the FORWARD policy of iptables overrides Docker's nftables backend: %s";
    return run.result().outcome().equals(Result.SOME_FORWARDING)
        ? Finding.note(
            DoctorCheck.FIREWALL,
            found.formatted(name, "containers get only what your own rules accept"),
            allowForwarding(run))
        : Finding.fail(
            DoctorCheck.FIREWALL,
            found.formatted(name, "containers are cut off"),
            allowForwarding(run));
  }

  private static boolean lacksDockerRules(Run policy) {
    return policy.result().detail().equals(Result.NO_DOCKER_RULES);
  }

  private String allowForwarding(Run policy) {
    var node = policy.node().name();
    if (lacksDockerRules(policy)) {
      return "on %s: sudo systemctl restart docker (this restarts its containers)".formatted(node);
    }
    boolean isUfw =
        tester(node)
            .flatMap(tester -> tester.report().firewall())
            .filter(firewall -> firewall.name().equals("ufw"))
            .isPresent();
    return "on %s: %s"
        .formatted(
            node,
            isUfw
                ? "sudo ufw default allow routed"
                : "sudo iptables -P FORWARD ACCEPT, also in its saved rules");
  }

  /// The command that starts Docker on a host, if it was stopped there.
  ///
  /// @param host a name or address; one that no node has may belong to any of them
  Optional<String> engineFix(String host) {
    var nodes = testers.stream().map(Tester::node).toList();
    var named =
        nodes.stream().filter(it -> List.of(it.name(), it.address()).contains(host)).toList();
    return (named.isEmpty() ? nodes : named)
        .stream()
            .filter(node -> NodeAbility.of(node) == NodeAbility.ENGINE_STOPPED)
            .findFirst()
            .flatMap(NodeHealth::engineFix);
  }

  /// Replaces the guessed fix where Docker is stopped, or a FORWARD policy drops the packets.
  private Finding withKnownCause(Run run, Finding failure) {
    var peer = run.probe().peer();
    var start = engineFix(peer);
    if (start.isPresent() && List.of(Probe.PORT, Probe.TASK).contains(run.probe().kind())) {
      return Finding.fail(failure.check(), failure.found(), start.get());
    }
    List<String> forwarders =
        switch (run.probe().kind()) {
          case Probe.PATH ->
              run.result().outcome().equals(Result.SMALL_ONLY)
                  ? List.of()
                  : List.of(peer, run.node().name());
          case Probe.PORT, Probe.TASK ->
              run.result().detail().contains("refused") ? List.of() : List.of(peer);
          default -> List.of();
        };
    var policies =
        runs(Probe.FORWARD).stream().filter(it -> forwarders.contains(it.node().name())).toList();
    var fix = policies.stream().map(this::allowForwarding).collect(joining("; "));
    var first =
        policies.stream().allMatch(ProbeFindings::lacksDockerRules)
            ? "first restore Docker's rules, "
            : "first change the FORWARD policy, ";
    return fix.isEmpty() ? failure : Finding.fail(failure.check(), failure.found(), first + fix);
  }

  private static List<Finding> merged(Stream<Partial> partials) {
    var nodes = new LinkedHashMap<Finding, SortedSet<String>>();
    partials.forEach(
        each -> nodes.computeIfAbsent(each.finding(), _ -> new TreeSet<>()).add(each.node()));
    var findings = new ArrayList<Finding>();
    nodes.forEach((finding, names) ->
        findings.add(
            new Finding(
                finding.check(),
                finding.grade(),
                finding.found() + " " + String.join(", ", names),
                finding.fix())));
    return findings;
  }

  private Finding manager(Run run) {
    var probe = run.probe();
    return Finding.fail(
        DoctorCheck.MANAGER_PORTS,
        "%s cannot be reached at %s:%d (%s) from"
            .formatted(probe.peer(), probe.address(), probe.port(), run.result().detail()),
        trust(probe.peer(), run.node().status().addr()).orElse(allow(probe.subject(), probe.peer()))
            + HostFindings.READDRESS);
  }

  private Finding path(Run run) {
    var probe = run.probe();
    var place = "%s in network %s".formatted(probe.peer(), probe.subject());
    return switch (run.result().outcome()) {
      case Result.SMALL_ONLY ->
          Finding.fail(
              DoctorCheck.PATHS,
              "packets of %d bytes are lost, small ones are not, between %s and"
                  .formatted(probe.mtu(), place),
              "give the hosts' interfaces the MTU that their link carries, or create the network again with"
                  + " --opt com.docker.network.driver.mtu="
                  + Math.min(1200, probe.mtu() - 100));
      case Result.NO_TCP ->
          Finding.fail(
              DoctorCheck.PATHS,
              "ICMP passes but TCP does not between %s and".formatted(place),
              "a network card may damage checksums; on both hosts: ethtool -K DEVICE tx-checksum-ip-generic off");
      default ->
          Finding.fail(
              DoctorCheck.PATHS, "no packet passes between %s and".formatted(place), openPath(run));
    };
  }

  /// Replies are packets of their own to a firewall, so either host may be the one that drops.
  private String openPath(Run run) {
    var peer = run.probe().peer();
    var commands =
        Stream.of(
                trust(peer, run.node().dataPathAddress()),
                tester(peer)
                    .flatMap(other -> trust(run.node().name(), other.node().dataPathAddress())))
            .flatMap(Optional::stream)
            .collect(joining("; "));
    return commands.isEmpty()
        ? "allow %d/udp between the nodes in your provider's firewall and in the hosts' own rules"
            .formatted(run.probe().port())
        : commands;
  }

  private static Finding name(Run run) {
    return Finding.fail(
        DoctorCheck.NAMES,
        "%s does not resolve (%s) on".formatted(run.probe().subject(), run.result().detail()),
        "there: the daemon's log says more");
  }

  private static Finding port(Run run) {
    var probe = run.probe();
    return Finding.fail(
        DoctorCheck.PUBLISHED,
        "%s of %s cannot be reached (%s) from"
            .formatted(probe.subject(), probe.peer(), run.result().detail()),
        allow(probe.subject(), probe.peer()));
  }

  private static Finding task(Run run) {
    var probe = run.probe();
    return Finding.fail(
        DoctorCheck.BACKENDS,
        "%s on %s cannot be reached at %s:%d (%s) from"
            .formatted(
                probe.subject(),
                probe.peer(),
                probe.address(),
                probe.port(),
                run.result().detail()),
        run.result().detail().contains("refused")
            ? "check that the task listens on this port, and on all addresses"
            : "allow %s between the nodes in your provider's firewall and in the hosts' own rules"
                .formatted(
                    Node.isTunnelAddress(probe.address())
                        ? Node.TUNNEL_PORT + "/udp"
                        : "32768-60999/tcp"));
  }

  private static Finding egress(Run run) {
    return run.result().outcome().equals(Result.NO_FORWARDING)
        ? Finding.fail(
            DoctorCheck.EGRESS,
            "tasks cannot connect to the outside: IP forwarding is off on",
            "there: sudo sysctl -w net.ipv4.ip_forward=1")
        : Finding.fail(
            DoctorCheck.EGRESS,
            "tasks cannot connect to the outside: Docker's masquerading rules are missing on",
            "there: sudo systemctl restart docker (this restarts its containers)");
  }

  private static Finding program(Run run) {
    var name = run.probe().subject();
    return Finding.note(
        DoctorCheck.PROGRAMS,
        "%s, which %s of volumes need, is missing on"
            .formatted(name, name.equals("restic") ? "backups" : "moves, copies and backups"),
        "there: install the package "
            + name
            + (name.equals("restic") ? " (on Rocky and AlmaLinux, epel-release first)" : ""));
  }

  private static String allow(String port, String node) {
    return "allow %s to %s in your provider's firewall and in the host's own rules"
        .formatted(port, node);
  }

  /// The command that lets `address` in, if the node has a firewall that is left to the operator.
  private Optional<String> trust(String node, String address) {
    return tester(node)
        .flatMap(tester -> tester.report().firewall())
        .filter(firewall -> !firewall.isManaged() && !firewall.trustCommand().isEmpty())
        .map(firewall ->
            "on %s: %s"
                .formatted(node, firewall.trustCommand().replace(ActiveFirewall.ADDRESS, address)));
  }

  private Optional<Tester> tester(String name) {
    return testers.stream().filter(tester -> tester.node().name().equals(name)).findFirst();
  }
}
