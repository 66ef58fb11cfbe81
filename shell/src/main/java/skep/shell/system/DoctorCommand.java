package skep.shell.system;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.base.DockerUnit;
import skep.base.Inodes;
import skep.base.ProcessDirectory;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.DaemonInfo.SwarmInfo;
import skep.client.SwarmStatus;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.IngressApi;
import skep.common.ManagersApi;
import skep.common.NetworksApi;
import skep.common.NodesApi;
import skep.common.SystemApi;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.UsersApi;
import skep.common.VersionCheck;
import skep.common.watch.SwarmViews;
import skep.health.NetworkWarnings;
import skep.health.ServiceHealth;
import skep.health.problems.ExposedPort;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.health.problems.SwarmView;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.TunnelUse;
import skep.project.env.DeployRights;
import skep.protocol.ProbeReport;
import skep.protocol.TcpProbe;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.context.Contexts;
import skep.shell.context.DirectHosts;
import skep.shell.format.Listing;
import skep.shell.format.TextTable.Lines;
import skep.shell.ingress.ClientAddressWarnings;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.ingress.RouteNames;
import skep.shell.output.OutputFlags;
import skep.shell.system.Finding.Grade;
import skep.shell.system.HostFindings.Dialled;
import skep.shell.system.HostFindings.LocalPort;
import skep.text.Failures;

/// `skep doctor`: checks a daemon and its swarm, and this machine too if the daemon runs here. It
/// prints the list of problems unchanged, and adds what only its own checks can find. It changes no
/// setting, and continues after a check that fails.
final class DoctorCommand {

  /// The timeout is twice as long as the leader's timeout for one node.
  private static final int PROBE_TIMEOUT_SECONDS = 60;

  /// A part of Docker's message, which is the only mark of a worker's refusal.
  private static final String WORKER_REFUSAL = "Worker nodes can't be used";

  private final CommandContext context;
  private final List<Finding> findings = new ArrayList<>();
  private Exit exit = Exit.OK;
  private boolean isSimulated;
  private Optional<SwarmStatus> checkedStatus = Optional.empty();
  private Instant statusTime = Instant.EPOCH;
  private List<Node> listedNodes = List.of();
  private Map<String, Duration> clockSkews = Map.of();
  private int clocksRow;

  /// The name of the daemon's node.
  private String name = "";

  private DoctorCommand(CommandContext context) {
    this.context = context;
  }

  static Command command() {
    return Command.of("doctor", "Check this node and its swarm, and suggest fixes")
        .flags(OutputFlags.FORMAT)
        .examples("skep doctor", "skep doctor --format json")
        .changes(Command.Effect.NEVER)
        .runs((context, arguments) -> new DoctorCommand(context).run(arguments));
  }

  private Exit run(Arguments arguments) {
    boolean answers = daemon();
    var isMember = answers && membership();
    if (context.api().isLocal()) {
      machine(isMember);
    } else if (answers) {
      findings.add(
          Finding.skipped(DoctorCheck.HOST, "engine, disk and boot: run skep doctor on the host"));
    }
    if (isMember) {
      swarm();
      clocks();
    }
    show(arguments);
    var unlessFailed = count(Grade.UNKNOWN) > 0 ? Exit.PARTLY_FAILED : Exit.OK;
    return exit != Exit.OK ? exit : count(Grade.FAIL) > 0 ? Exit.FAILED : unlessFailed;
  }

  private boolean daemon() {
    try {
      var daemon = context.get(SystemApi.version()).version();
      findings.add(Finding.ok(DoctorCheck.DAEMON, "skep " + daemon + place()));
      findings.add(
          daemon.equals(context.version())
              ? Finding.ok(DoctorCheck.PROGRAM, "of the same version")
              : Finding.note(
                  DoctorCheck.PROGRAM,
                  "this is skep " + context.version() + ", the daemon " + daemon,
                  "`skep bootstrap apply` brings all hosts to one version"));
      return true;
    } catch (UnreachableException e) {
      exit = Exit.UNREACHABLE;
      findings.add(Finding.fail(DoctorCheck.DAEMON, String.valueOf(e.getMessage()), e.hint()));
    } catch (ApiException e) {
      var fix = e.hint().orElse("skep info");
      findings.add(Finding.fail(DoctorCheck.DAEMON, ApiException.reason(e), fix));
    }
    return false;
  }

  /// A context's bare name, which is `skep` by default, would not read as a place.
  private String place() {
    var place = context.api().place();
    try {
      if (new Contexts(UserDirectories.of(context.console().environment()))
          .names()
          .contains(place)) {
        return ", reached through the context \"%s\"".formatted(place);
      }
    } catch (IOException _) {
      // Then no context is in use.
    }
    return " at " + place;
  }

  private boolean membership() {
    var info = context.get(SystemApi.info());
    name = info.name();
    isSimulated = info.serverVersion().startsWith("embedded");
    findings.add(SwarmFindings.membership(info));
    return info.swarm().filter(SwarmInfo::isActive).isPresent();
  }

  private void machine(boolean isMember) {
    var host = new LocalHost(context.console().environment());
    findings.addAll(
        isSimulated
            ? List.of(Finding.ok(DoctorCheck.ENGINE, "simulated, inside the daemon"))
            : HostFindings.engine(host.engine()));
    try {
      var disk = host.stateDisk();
      long free = Files.getFileStore(disk).getUsableSpace();
      findings.add(HostFindings.disk(host.state().toString(), free, Inodes.of(disk)));
    } catch (IOException e) {
      findings.add(Finding.unknown(DoctorCheck.DISK, host.state() + ": " + Failures.message(e)));
    }
    if (isMember) {
      var socket = Path.of(context.api().place());
      if (DaemonService.isHosts(socket, context.console().environment())) {
        var unit = BootUnit.ofThisHost();
        findings.add(HostFindings.boot(unit.isEnabled(), unit.isSystemd()));
        findings.add(HostFindings.dockerBoot(BootUnit.dockerAtBoot(), unit.isSystemd()));
      }
    } else if (exit == Exit.OK) {
      findings.add(HostFindings.ports(host.ports()));
    }
  }

  private SwarmStatus status() {
    return context.get(ManagersApi.status());
  }

  private void swarm() {
    check(
        DoctorCheck.QUORUM,
        () -> {
          var status = readCheckedStatus();
          if (status.state().equals("NO QUORUM")) {
            exit = Exit.NO_LEADER;
          }
          var all = new ArrayList<>(SwarmFindings.quorum(status));
          clocksRow = findings.size() + all.size();
          all.addAll(SwarmFindings.certificates(status));
          return all;
        });
    check(
        DoctorCheck.NODES,
        () -> {
          listedNodes = context.get(NodesApi.list());
          return context.api().staleness().isPresent()
              ? List.of(
                  Finding.unknown(DoctorCheck.NODES, "only a leader knows which nodes are ready"))
              : SwarmFindings.nodes(listedNodes);
        });
    check(
        DoctorCheck.TUNNELS,
        () -> SwarmFindings.tunnels(tunnelUse(), context.get(NodesApi.list())));
    boolean isLimited = isLimited();
    if (!isLimited && exit == Exit.OK) {
      check(DoctorCheck.IMAGES, this::registryLogins);
    }
    check(DoctorCheck.PROBLEMS, this::problems);
    check(DoctorCheck.NETWORKS, this::networkWarnings);
    if (isLimited) {
      check(DoctorCheck.INGRESS, this::ingress);
      var why = "sockets, outgoing connections, logins and probes need the role admin";
      findings.add(Finding.skipped(DoctorCheck.OTHERS, why));
      return;
    }

    check(DoctorCheck.SOCKETS, () -> SwarmFindings.sockets(context.get(SystemApi.engineSockets())));

    check(DoctorCheck.OUTGOING, this::outgoing);
    check(DoctorCheck.USERS, () -> SwarmFindings.logins(context.get(UsersApi.logins())));
    check(DoctorCheck.INGRESS, this::ingress);
    check(DoctorCheck.DNS, this::routeNames);
    check(DoctorCheck.PROBES, this::probes);
    if (context.api().isLocal()
        && findings.stream().noneMatch(each -> each.check().word().equals("ports"))) {
      // Without a leader, and on a worker without access, this host can still test its own way.
      check(DoctorCheck.OWN_PORTS, () -> HostFindings.dialled(LocalHost.dial(status(), name)));
    }
  }

  private SwarmStatus readCheckedStatus() {
    var askedAt = context.pacer().now();
    var status = context.get(ManagersApi.checkedStatus());
    checkedStatus = Optional.of(status);
    // The request can take long, because it waits for silent managers. So that this does not count
    // as clock skew, take the moment of the request that is closest to the manager's time.
    var earliest = Collections.max(List.of(askedAt, status.now()));
    statusTime = Collections.min(List.of(earliest, context.pacer().now()));
    return status;
  }

  /// Has the leader check the logins now. A refusal comes with the status, as a problem.
  private List<Finding> registryLogins() {
    var checked = context.send(ImagesApi.checkLogins());
    if (checked.isChanged()) {
      readCheckedStatus();
    }
    return checked.unchecked().stream()
        .map(
            "the login for %s could not be checked: it is away, slow or limits the rate"::formatted)
        .map(text -> Finding.unknown(DoctorCheck.IMAGES, text))
        .toList();
  }

  /// Adds the rows of the clocks. This must follow the probes, which read the workers' clocks.
  private void clocks() {
    boolean mayProbe = findings.stream().noneMatch(it -> it.check() == DoctorCheck.OTHERS);
    var gap = mayProbe ? Grade.UNKNOWN : Grade.SKIPPED;
    checkedStatus
        .map(status -> SwarmFindings.clocks(status, statusTime, listedNodes, clockSkews, gap))
        .ifPresent(rows -> findings.addAll(clocksRow, rows));
  }

  /// Runs one check. A refused request ends only that check, because the daemon may accept others.
  private void check(DoctorCheck check, Supplier<List<Finding>> test) {
    try {
      findings.addAll(test.get());
    } catch (ApiException e) {
      notChecked(check, VersionCheck.reason(e));
    } catch (UnreachableException e) {
      findings.add(Finding.unknown(check, String.valueOf(e.getMessage())));
    }
  }

  /// Returns a row for each entry of the list of problems, and for warnings about ports.
  private List<Finding> problems() {
    SwarmView swarm;
    try {
      swarm = new SwarmViews(context.api()).with(checkedStatus.orElseGet(this::status));
    } catch (ApiException e) {
      // Every node may read the status, which has a part of the list.
      var reports = checkedStatus.map(SwarmReports.NONE::with).orElse(SwarmReports.NONE);
      var known = ProblemList.of(List.of(), List.of(), List.of(), reports, context.pacer().now());
      SwarmFindings.of(known).forEach(findings::add);
      throw e;
    }
    swarm.unread().forEach((part, why) -> notChecked(DoctorCheck.of(part), why));
    var stored = swarm.health().services().stream().map(ServiceHealth::service).toList();
    var tasks = List.copyOf(swarm.objects().tasks().values());
    return Stream.of(
            SwarmFindings.of(swarm.problemList(swarm.asOf())),
            stored.stream()
                .flatMap(service -> ExposedPort.of(service, swarm).stream())
                .map(port -> Finding.note(DoctorCheck.INGRESS, port.text(), port.advice())),
            ClientAddressWarnings.ofGateways(stored, tasks).stream()
                .map(warning -> Finding.note(DoctorCheck.CLIENTS, warning.text(), warning.fix())))
        .flatMap(found -> found)
        .toList();
  }

  /// A failing webhook gets one row. The probe's row wins, because it names the managers.
  private List<Finding> outgoing() {
    var found = new ArrayList<>(OutgoingFindings.of(context.get(SystemApi.outgoing())));
    if (found.stream().anyMatch(DoctorCommand::isWebhookFailure)) {
      findings.removeIf(DoctorCommand::isWebhookFailure);
    } else if (findings.stream().anyMatch(DoctorCommand::isWebhookFailure)) {
      found.removeIf(finding -> finding.check() == DoctorCheck.WEBHOOK);
    } else {
      checkedStatus.flatMap(OutgoingFindings::waitingNotices).ifPresent(found::add);
    }
    return found;
  }

  private static boolean isWebhookFailure(Finding finding) {
    return finding.check() == DoctorCheck.WEBHOOK && finding.grade() == Grade.FAIL;
  }

  /// All checks that a worker may not run share one row.
  private void notChecked(DoctorCheck check, String why) {
    boolean isWorker = why.contains(WORKER_REFUSAL);
    addOnce(isWorker ? Finding.skipped(DoctorCheck.OTHERS, why) : Finding.unknown(check, why));
  }

  private void addOnce(Finding finding) {
    if (!findings.contains(finding)) {
      findings.add(finding);
    }
  }

  /// Whether the user is not an administrator. The checks that such a user may not run are skipped,
  /// because each refusal would be recorded in the history.
  private boolean isLimited() {
    try {
      return DeployRights.deployer(context).isPresent();
    } catch (ApiException | UnreachableException _) {
      return false; // The checks report the cause.
    }
  }

  private TunnelUse tunnelUse() {
    return context
        .get(SystemApi.membership())
        .cluster()
        .map(Cluster::tunnelUse)
        .orElse(TunnelUse.NONE);
  }

  private List<Finding> networkWarnings() {
    var networks = context.get(NetworksApi.list());
    var nodes = context.get(NodesApi.list());
    // A lost data path is in the list of problems.
    var listed =
        nodes.stream().flatMap(node -> NetworkWarnings.lostDataPath(node).stream()).toList();
    return NetworkWarnings.of(nodes, networks, tunnelUse()).stream()
        .filter(warning -> !listed.contains(warning))
        .map(warning -> Finding.note(DoctorCheck.NETWORKS, warning.text(), warning.hint()))
        .toList();
  }

  private List<Finding> routeNames() {
    return RouteNames.of(context.api(), context.get(NodesApi.list())).stream()
        .map(one ->
            one.isCertain()
                ? Finding.note(DoctorCheck.DNS, one.text(), RouteNames.FIX)
                : Finding.skipped(DoctorCheck.DNS, one.text()))
        .toList();
  }

  /// A port that a firewall blocks is listed once, with the command that opens it.
  private List<Finding> ingress() {
    var found = new ArrayList<>(SwarmFindings.ingress(context.get(IngressApi.ports())));
    if (findings.stream().anyMatch(each -> each.check() == DoctorCheck.INGRESS)) {
      found.removeIf(finding -> finding.grade() == Grade.OK);
    }
    check(
        DoctorCheck.FIREWALL,
        () -> {
          var blocked = context.get(IngressApi.blockedPorts(false));
          blocked.stream()
              .filter(port -> !port.problem().isEmpty())
              .forEach(port -> {
                found.removeIf(
                    same -> same.grade() == Grade.OK || same.found().contains(port.problem()));
                findings.removeIf(same -> same.found().contains(port.problem()));
              });
          return FirewallWarnings.of(blocked).stream()
              .map(warning -> Finding.fail(DoctorCheck.INGRESS, warning.text(), warning.fix()))
              .toList();
        });
    return found;
  }

  /// Has every node test its network.
  private List<Finding> probes() {
    var probes = new ProbeFindings(context.get(NodesApi.list()), reports());
    clockSkews = probes.clockSkews();
    var published =
        context.get(IngressApi.ports()).stream()
            .filter(port -> !port.onLoopbackOnly())
            .filter(port -> port.nodes().stream().allMatch(node -> node.firewall().isEmpty()))
            .map(port -> port.publishedPort() + "/" + port.protocol());
    var found = new ArrayList<>(probes.all(published.toList()));
    if (!probes.workingPorts().isEmpty()) {
      try {
        var hosts =
            context.api().isLocal()
                ? List.<String>of()
                : DirectHosts.of(context.api().place(), context.console().environment());
        found.addAll(OutsideProbe.run(hosts, probes.workingPorts(), probes::engineFix));
      } catch (IOException e) {
        found.add(Finding.unknown(DoctorCheck.OUTSIDE, "not tested: " + Failures.message(e)));
      }
    }
    return found;
  }

  /// The leader ends the stream when each node has reported or timed out. If the leader itself
  /// stalls, the missing nodes count as not tested.
  private List<ProbeReport> reports() {
    var reports = new ArrayList<ProbeReport>();
    try (var lines = context.api().stream(SystemApi.probes())) {
      int silentSeconds = 0;
      while (true) {
        var line = lines.next(Duration.ofSeconds(1));
        if (line.isEmpty()
            && (lines.ended().isPresent() || ++silentSeconds >= PROBE_TIMEOUT_SECONDS)) {
          return reports;
        }
        line.filter(text -> !text.isBlank())
            .ifPresent(text -> reports.add(ModelJson.read(ProbeReport.class, text)));
      }
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  private void show(Arguments arguments) {
    var listing =
        Listing.of(findings)
            .column("Name", "CHECK", finding -> finding.check().word())
            .column("Result", finding -> finding.grade().word())
            .column("Found", finding -> finding.found())
            .wide("Fix", finding -> finding.fix());
    OutputFlags.list(context, arguments, listing);
    var format = arguments.text("--format");
    if (format.isEmpty() || format.equals("table")) {
      // Fixes are long, so they follow the table.
      context.console().out().print(fixes());
    }
  }

  private String fixes() {
    var text = new Lines().add("").add(summary());
    for (var grade : List.of(Grade.FAIL, Grade.NOTE)) {
      for (var finding : findings) {
        if (finding.grade() == grade && !finding.fix().isEmpty()) {
          text.add(
              (grade == Grade.FAIL ? " X " : " i ")
                  + finding.check().word()
                  + ": "
                  + finding.found());
          Stream.of(finding.advice().summary(), finding.advice().command())
              .filter(line -> !line.isEmpty())
              .forEach(line -> text.add("     " + line));
        }
      }
    }
    return text.toString();
  }

  private String summary() {
    long problems = count(Grade.FAIL);
    long notes = count(Grade.NOTE);
    long unknown = count(Grade.UNKNOWN) + count(Grade.SKIPPED);
    return "%d problem%s, %d note%s"
            .formatted(problems, problems == 1 ? "" : "s", notes, notes == 1 ? "" : "s")
        + (unknown == 0 ? "" : ", " + unknown + " not checked");
  }

  private long count(Grade grade) {
    return findings.stream().filter(finding -> finding.grade() == grade).count();
  }

  /// Reads the state of this machine, and changes nothing.
  static final class LocalHost {
    private static final String ENGINE = "/var/run/docker.sock";
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final int SWARM_PORT = 2377;

    /// The managers' port is the swarm port and this.
    private static final int GROUP_PORT_AFTER = 5423;

    private final Map<String, String> environment;

    LocalHost(Map<String, String> environment) {
      this.environment = environment;
    }

    HostFindings.Engine engine() {
      var socket = environment.getOrDefault("DOCKER_HOST", "unix://" + ENGINE);
      if (!socket.startsWith("unix://")) {
        return new HostFindings.Engine.Silent(
            "DOCKER_HOST is " + socket, "skep needs this machine's: unset it");
      }
      var path = socket.substring("unix://".length());
      if (DockerUnit.LOCAL.isStopped(path)) {
        return new HostFindings.Engine.Silent("the Docker Engine was stopped", DockerUnit.START);
      }
      var client =
          ApiClient.over(path, "systemctl start docker", DaemonDialer.unix(Path.of(path)))
              .withTimeout(PROBE_TIMEOUT);
      try {
        var info = SystemApi.info().json().from(client);
        return new HostFindings.Engine.Answers(
            path, info.get("ServerVersion").text(), info.at("Swarm.LocalNodeState").text());
      } catch (UnreachableException e) {
        if (e.isSlow()) {
          return new HostFindings.Engine.Silent(
              "the Docker Engine at " + path + " did not answer in time",
              "it is busy or stuck: check the host's load and `journalctl -u docker`");
        }
        var cause = e.getCause() == null ? "" : ": " + Failures.message(e.getCause());
        return new HostFindings.Engine.Silent(
            "no Docker Engine answers at " + path + cause, e.hint());
      } catch (ApiException e) {
        return new HostFindings.Engine.Silent(
            "the Docker Engine says: " + e.getMessage(), "docker info");
      }
    }

    /// Where the daemon keeps its state, or would.
    Path state() {
      return Path.of(environment.getOrDefault("SKEP_STATE", "/var/lib/skep"));
    }

    /// That directory, or its nearest parent that exists.
    Path stateDisk() {
      var place = ProcessDirectory.absolute(state());
      while (!Files.exists(place) && place.getParent() != null) {
        place = place.getParent();
      }
      return place;
    }

    /// Whether the ports that a manager listens on could be had.
    List<LocalPort> ports() {
      return List.of(port(SWARM_PORT), port(SWARM_PORT + GROUP_PORT_AFTER));
    }

    private static LocalPort port(int number) {
      try (var socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(number));
        return new LocalPort(number, true);
      } catch (IOException _) {
        return new LocalPort(number, false);
      }
    }

    /// Tries both ports of every other manager, all at once. Behind NAT, a node may not reach
    /// itself.
    static List<Dialled> dial(SwarmStatus status, String self) {
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        var tries = new ArrayList<Future<Dialled>>();
        for (var manager : status.managers()) {
          int colon = manager.addr().lastIndexOf(':');
          if (colon > 0 && !manager.name().equals(self)) {
            var host = manager.addr().substring(0, colon).replace("[", "").replace("]", "");
            int port = Integer.parseInt(manager.addr().substring(colon + 1));
            tries.add(threads.submit(() -> dial(manager.name(), host, port)));
            tries.add(threads.submit(() -> dial(manager.name(), host, port + GROUP_PORT_AFTER)));
          }
        }
        var dialled = new ArrayList<Dialled>();
        for (var one : tries) {
          dialled.add(one.get());
        }
        return List.copyOf(dialled);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return List.of();
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      }
    }

    private static Dialled dial(String manager, String host, int port) {
      var address = (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
      return new Dialled(manager, address, TcpProbe.failure(host, port).orElse(""));
    }
  }
}
