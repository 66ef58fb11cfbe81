package skep.shell.system;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.client.DaemonInfo;
import skep.client.DaemonInfo.SwarmInfo;
import skep.common.Exit;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.model.Cluster;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.ModelJson;
import skep.model.TunnelUse;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandTable;
import skep.shell.docs.BashCompletion;
import skep.shell.docs.FishCompletion;
import skep.shell.docs.ZshCompletion;
import skep.shell.format.TextTable.Lines;
import skep.shell.output.OutputFlags;
import skep.shell.swarm.SwarmStatusCommand;
import skep.text.ByteSize;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// Commands without a noun.
public final class SystemCommands {
  private SystemCommands() {}

  /// @param table of all commands, for their completion and manual pages
  public static List<Command> all(Supplier<CommandTable> table) {
    return List.of(
        completion(table),
        Command.of("daemon", "Run this machine's node until told to stop")
            .takes(Positionals.passedOn(""))
            .examples("skep daemon")
            .runs(
                (context, arguments) -> exit(context.nodeEntry().daemon(arguments.positionals()))),
        Command.of("demo", "Try a swarm on this machine, with simulated containers")
            .takes(Positionals.passedOn("[-- COMMAND [ARG...]]"))
            .flags(
                Option.flag(
                    "--docker",
                    "",
                    "Real containers of this machine's Docker Engine; no dashboard"))
            .examples("skep demo", "skep demo --docker", "skep demo -- node ls")
            .runs((context, arguments) -> exit(context.nodeEntry().demo(arguments.positionals()))),
        DoctorCommand.command(),
        Command.of("info", "Display system-wide information")
            .flags(OutputFlags.INSPECT_FORMAT)
            .examples("skep info", "skep info --format '{{.Swarm.LocalNodeState}}'")
            .reads()
            .runs(SystemCommands::runInfo),
        InstallCommand.command(table),
        UninstallCommand.command(),
        Command.of("version", "Show the skep version information")
            .flags(OutputFlags.INSPECT_FORMAT)
            .examples("skep version")
            .changes(Command.Effect.NEVER)
            .runs(SystemCommands::runVersion));
  }

  private static Command completion(Supplier<CommandTable> table) {
    return Command.of("completion", "Print a completion script for a shell")
        .takes(Positionals.one("(bash|zsh|fish)"))
        .examples("source <(skep completion bash)", "skep completion fish | source")
        .reads()
        .runs((context, arguments) -> runCompletion(context, arguments, table.get()));
  }

  private static Exit runCompletion(
      CommandContext context, Arguments arguments, CommandTable table) {
    var script =
        switch (arguments.positional(0)) {
          case "bash" -> BashCompletion.of(table);
          case "zsh" -> ZshCompletion.of(table);
          case "fish" -> FishCompletion.of(table);
          case String other ->
              throw UserError.usage("unknown shell " + other, "use bash, zsh or fish");
        };
    context.console().out().print(script);
    return Exit.OK;
  }

  private static Exit runInfo(CommandContext context, Arguments arguments) {
    var document = context.get(SystemApi.info().json());
    var info = ModelJson.read(DaemonInfo.class, JsonText.write(document));
    boolean isMember = info.swarm().filter(SwarmInfo::isActive).isPresent();
    var quorum = isMember && !arguments.has("--format") ? SwarmStatusCommand.line(context) : "";
    show(context, arguments, DaemonInfo.class, document, InfoText.of(info, document, quorum));
    info.warnings().forEach(context::warn);
    return Exit.OK;
  }

  private static Exit runVersion(CommandContext context, Arguments arguments) {
    var commit = BuildVersion.ofThisProgram().commit().orElse("unknown");
    var platform = System.getProperty("os.name") + "/" + System.getProperty("os.arch");
    if (arguments.has("--format")) {
      var both =
          Value.noFields()
              .with("Client.Version", context.version())
              .with("Client.GitCommit", commit)
              .with("Client.Java", Runtime.version().toString())
              .with("Client.OsArch", platform)
              .with("Server", context.get(SystemApi.version().json()));
      show(context, arguments, Object.class, both, "");
      return Exit.OK;
    }
    var out = context.console().out();
    out.print(
        new Lines()
            .add("Client: skep")
            .add(" Version:           " + context.version())
            .add(" Git commit:        " + commit)
            .add(" Java version:      " + Runtime.version())
            .add(" OS/Arch:           " + platform));
    out.flush();
    var server = context.get(SystemApi.version());
    out.print(
        new Lines()
            .add("")
            .add("Server: skep")
            .add(" Version:           " + server.version())
            .add(" API version:       " + server.apiVersion()));
    return Exit.OK;
  }

  private static void show(
      CommandContext context, Arguments arguments, Class<?> type, Value document, String text) {
    var format = arguments.text("--format");
    if (format.isEmpty()) {
      context.console().out().print(text);
    } else {
      context.console().data(OutputFlags.document(format, type, document));
    }
  }

  private static Exit exit(int code) {
    for (var exit : Exit.values()) {
      if (exit.code() == code) {
        return exit;
      }
    }
    throw new UserError(Exit.FAILED, "the daemon ended with exit code " + code, "");
  }

  /// `skep info`: what the daemon says of its host and its swarm, in the layout of `docker info`.
  static final class InfoText {
    private InfoText() {}

    /// @param document `info` as it was sent, for the fields that only a Docker Engine has
    /// @param quorum the manager group in one line; empty outside a swarm
    static String of(DaemonInfo info, Value document, String quorum) {
      var lines = new Lines();
      lines.add("Server:");
      lines.given(" Containers: ", document.get("Containers").text());
      lines.given(" Server Version: ", info.serverVersion());
      var state = info.swarm().map(SwarmInfo::localNodeState).orElse("");
      lines.add(" Swarm: " + (state.isEmpty() ? "inactive" : state));
      if (!List.of("", "inactive", "locked").contains(state)) {
        swarm(lines, info.swarm().orElseThrow(), quorum);
      }
      lines.given(" Kernel Version: ", document.get("KernelVersion").text());
      lines.given(" Operating System: ", document.get("OperatingSystem").text());
      lines.given(" OSType: ", info.osType());
      lines.given(" Architecture: ", info.architecture());
      lines.given(" CPUs: ", info.cpuCount() > 0 ? Long.toString(info.cpuCount()) : "");
      lines.given(" Total Memory: ", info.memTotal() > 0 ? ByteSize.format(info.memTotal()) : "");
      lines.given(" Name: ", info.name());
      return lines.toString();
    }

    private static void swarm(Lines lines, SwarmInfo swarm, String quorum) {
      lines.add("  NodeID: " + swarm.nodeId());
      lines.given("  Error: ", swarm.error());
      lines.add("  Is Manager: " + swarm.controlAvailable());
      lines.given("  Quorum: ", quorum);
      if (swarm.controlAvailable() && swarm.cluster().isPresent()) {
        var cluster = swarm.cluster().get();
        lines.add("  ClusterID: " + cluster.id());
        lines.add("  Managers: " + swarm.managers());
        lines.add("  Nodes: " + swarm.nodes());
        settings(lines, cluster);
        lines.add("  Root Rotation In Progress: " + cluster.rootRotationInProgress());
      }
      lines.add("  Node Address: " + swarm.nodeAddr());
      var managers = new TreeSet<String>();
      swarm.remoteManagers().forEach(peer -> managers.add(peer.addr()));
      if (!managers.isEmpty()) {
        lines.add("  Manager Addresses:");
        managers.forEach(address -> lines.add("   " + address));
      }
    }

    private static void settings(Lines lines, Cluster cluster) {
      var spec = cluster.spec();
      lines.add("  Orchestration:");
      lines.add("   Task History Retention Limit: " + spec.orchestration().historyLimit());
      lines.add("  Raft:");
      lines.add("   Snapshot Interval: " + spec.raft().snapshotInterval());
      lines.add("   Heartbeat Tick: " + spec.raft().heartbeatTick());
      lines.add("   Election Tick: " + spec.raft().electionTick());
      lines.add("  Dispatcher:");
      lines.add("   Heartbeat Period: " + period(spec.dispatcher().heartbeatPeriod(), "1 second"));
      lines.add("  CA Configuration:");
      lines.add("   Expiry Duration: " + period(spec.caConfig().nodeCertExpiry(), "3 months"));
      lines.add("  Worker Access: " + spec.workersMay().wire());
      lines.add("  Socket Access: " + spec.servicesMay().wire());
      lines.add("  Encrypted Networks: " + cluster.tunnelUse().includes(TunnelUse.ALL));
      lines.add("  Encrypted Ports: " + cluster.tunnelUse().includes(TunnelUse.PORTS));
      lines.given("  Metrics Address: ", spec.metricsAddress().orElse(""));
      var ingress = spec.ingress().orElse(IngressConfig.DEFAULTS);
      lines.given("  Trusted Proxies: ", String.join(", ", ingress.trustedProxies()));
      lines.given("  PROXY Protocol From: ", String.join(", ", ingress.proxyProtocolFrom()));
      lines.given("  Webhook: ", spec.webhook().orElse(""));
    }

    private static String period(Optional<Duration> period, String whenAbsent) {
      return period.filter(given -> !given.isZero()).map(GoDuration::format).orElse(whenAbsent);
    }
  }
}
