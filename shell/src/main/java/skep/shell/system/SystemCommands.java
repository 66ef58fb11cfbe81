package skep.shell.system;

import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.client.DaemonInfo;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.docs.BashCompletion;
import skep.shell.docs.FishCompletion;
import skep.shell.docs.ZshCompletion;
import skep.shell.format.TextTable.Lines;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Option;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.CommandTable;
import skep.shell.kit.OutputFlags;
import skep.shell.kit.Shell;
import skep.shell.swarm.SwarmStatusCommand;
import skep.text.ByteSize;
import skep.text.GoDuration;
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
          case "bash" -> BashCompletion.of(table, Shell.GLOBALS);
          case "zsh" -> ZshCompletion.of(table, Shell.GLOBALS);
          case "fish" -> FishCompletion.of(table, Shell.GLOBALS);
          case String other ->
              throw UserError.usage("unknown shell " + other, "use bash, zsh or fish");
        };
    context.console().out().print(script);
    return Exit.OK;
  }

  private static Exit runInfo(CommandContext context, Arguments arguments) {
    var info = context.get("info");
    boolean isMember = info.at("Swarm.LocalNodeState").text().equals("active");
    var quorum = isMember && !arguments.has("--format") ? SwarmStatusCommand.line(context) : "";
    show(context, arguments, DaemonInfo.class, info, InfoText.of(info, quorum));
    info.get("Warnings").texts().forEach(context::warn);
    return Exit.OK;
  }

  private static Exit runVersion(CommandContext context, Arguments arguments) {
    var client =
        Value.noFields()
            .with("Version", context.version())
            .with("GitCommit", BuildVersion.ofThisProgram().commit().orElse("unknown"))
            .with("Java", Runtime.version().toString())
            .with("OsArch", System.getProperty("os.name") + "/" + System.getProperty("os.arch"));
    var text =
        new Lines()
            .add("Client: skep")
            .add(" Version:           " + client.get("Version").text())
            .add(" Git commit:        " + client.get("GitCommit").text())
            .add(" Java version:      " + client.get("Java").text())
            .add(" OS/Arch:           " + client.get("OsArch").text());
    if (!arguments.has("--format")) {
      context.console().out().print(text);
      context.console().out().flush();
    }
    var server = context.get("version");
    if (arguments.has("--format")) {
      var both = Value.noFields().with("Client", client).with("Server", server);
      show(context, arguments, Object.class, both, "");
      return Exit.OK;
    }
    context
        .console()
        .out()
        .print(
            new Lines()
                .add("")
                .add("Server: skep")
                .add(" Version:           " + server.get("Version").text())
                .add(" API version:       " + server.get("ApiVersion").text()));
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

    /// @param quorum the manager group in one line; empty outside a swarm
    static String of(Value info, String quorum) {
      var lines = new Lines();
      lines.add("Server:");
      lines.given(" Containers: ", info.get("Containers").text());
      lines.given(" Server Version: ", info.get("ServerVersion").text());
      swarm(lines, info.get("Swarm"), quorum);
      lines.given(" Kernel Version: ", info.get("KernelVersion").text());
      lines.given(" Operating System: ", info.get("OperatingSystem").text());
      lines.given(" OSType: ", info.get("OSType").text());
      lines.given(" Architecture: ", info.get("Architecture").text());
      lines.given(" CPUs: ", info.get("NCPU").number() > 0 ? info.get("NCPU").text() : "");
      long memory = info.get("MemTotal").number();
      lines.given(" Total Memory: ", memory > 0 ? ByteSize.format(memory) : "");
      lines.given(" Name: ", info.get("Name").text());
      return lines.toString();
    }

    private static void swarm(Lines lines, Value swarm, String quorum) {
      var state = swarm.get("LocalNodeState").text();
      lines.add(" Swarm: " + (state.isEmpty() ? "inactive" : state));
      if (state.isEmpty() || state.equals("inactive") || state.equals("locked")) {
        return;
      }
      lines.add("  NodeID: " + swarm.get("NodeID").text());
      lines.given("  Error: ", swarm.get("Error").text());
      boolean isManager = swarm.get("ControlAvailable").isTrue();
      lines.add("  Is Manager: " + isManager);
      lines.given("  Quorum: ", quorum);
      if (isManager && swarm.get("Cluster").isTrue()) {
        lines.add("  ClusterID: " + swarm.at("Cluster.ID").text());
        lines.add("  Managers: " + swarm.get("Managers").text());
        lines.add("  Nodes: " + swarm.get("Nodes").text());
        settings(lines, swarm.at("Cluster.Spec"));
        lines.add(
            "  Root Rotation In Progress: " + swarm.at("Cluster.RootRotationInProgress").isTrue());
      }
      lines.add("  Node Address: " + swarm.get("NodeAddr").text());
      var managers = new TreeSet<String>();
      swarm.get("RemoteManagers").items().forEach(peer -> managers.add(peer.get("Addr").text()));
      if (!managers.isEmpty()) {
        lines.add("  Manager Addresses:");
        managers.forEach(address -> lines.add("   " + address));
      }
    }

    private static void settings(Lines lines, Value spec) {
      lines.add("  Orchestration:");
      var history = spec.at("Orchestration.TaskHistoryRetentionLimit");
      lines.add("   Task History Retention Limit: " + (history.isPresent() ? history.text() : "5"));
      lines.add("  Raft:");
      lines.add("   Snapshot Interval: " + spec.at("Raft.SnapshotInterval").number());
      lines.add("   Heartbeat Tick: " + spec.at("Raft.HeartbeatTick").number());
      lines.add("   Election Tick: " + spec.at("Raft.ElectionTick").number());
      lines.add("  Dispatcher:");
      lines.add(
          "   Heartbeat Period: " + period(spec.at("Dispatcher.HeartbeatPeriod"), "1 second"));
      lines.add("  CA Configuration:");
      lines.add("   Expiry Duration: " + period(spec.at("CAConfig.NodeCertExpiry"), "3 months"));
      var access = spec.get("SkepWorkerAccess").text();
      lines.add("  Worker Access: " + (access.isEmpty() ? "full" : access));
      var sockets = spec.get("SkepSocketAccess").text();
      lines.add("  Socket Access: " + (sockets.isEmpty() ? "read" : sockets));
      lines.add("  Encrypted Ports: " + spec.get("SkepEncryptPorts").isTrue());
      lines.given("  Metrics Address: ", spec.get("SkepMetricsAddress").text());
      lines.given(
          "  Trusted Proxies: ", String.join(", ", spec.at("SkepIngress.TrustedProxies").texts()));
      lines.given(
          "  PROXY Protocol From: ",
          String.join(", ", spec.at("SkepIngress.ProxyProtocolFrom").texts()));
      lines.given("  Webhook: ", spec.get("SkepWebhook").text());
    }

    private static String period(Value nanos, String whenAbsent) {
      return nanos.isTrue() ? GoDuration.format(Duration.ofNanos(nanos.number())) : whenAbsent;
    }
  }
}
