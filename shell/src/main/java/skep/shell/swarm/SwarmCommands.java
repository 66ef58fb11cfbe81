package skep.shell.swarm;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.many;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.DaemonInfo.SwarmInfo;
import skep.cluster.node.join.Founding;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.SpecUpdate;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.model.AddressPool;
import skep.model.Cluster.JoinTokens;
import skep.model.Node.ManagerStatus;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandContext.DaemonStarter;
import skep.shell.command.Confirmation;
import skep.shell.ingress.IngressCommands.IngressSettings;
import skep.shell.node.RoleChange;
import skep.text.JsonText;
import skep.text.Value;

/// `skep swarm ...`: making, joining and leaving a swarm.
public final class SwarmCommands {
  private static final Option LISTEN =
      value(
          "--listen-addr",
          "node-addr",
          "Listen address (format: <ip|interface>[:port], default 0.0.0.0:2377)");
  static final Option ADVERTISE =
      value("--advertise-addr", "string", "Advertised address (format: <ip|interface>[:port])");
  private static final Option AVAILABILITY =
      value(
          "--availability",
          "string",
          "Availability of the node (active, pause, drain; default active)");

  private static final Option DATA_PATH =
      value(
          "--data-path-addr",
          "string",
          "Address or interface for traffic of overlay networks (default: the advertised one)");

  static final Option NO_SERVICE =
      flag("--no-service", "", "Do not have systemd start the daemon, now and at boot");

  private static final Value DEFAULT_SPEC = Value.noFields().with("Name", "default");

  private static final int NOTE_AFTER_SECONDS = 20;

  private SwarmCommands() {}

  /// Membership first, then what is rarer.
  public static List<Command> all() {
    var commands = new ArrayList<>(membership());
    commands.addAll(SwarmTrustCommands.all());
    commands.addAll(RecoveryCommands.all());
    commands.addAll(BackupCommands.all());
    return commands;
  }

  private static List<Command> membership() {
    return List.of(
        Command.of("swarm init", "Initialize a swarm")
            .flags(
                ADVERTISE,
                flag("--autolock", "", "Require an unlock key to start a manager again"),
                AVAILABILITY,
                SwarmTrustCommands.CERT_EXPIRY,
                DATA_PATH,
                value(
                    "--data-path-port",
                    "int",
                    "UDP port for traffic of overlay networks (1024 - 49151, default 4789)"),
                many(
                    "--default-addr-pool",
                    "Address pool for subnets of networks in CIDR format (default %s)"
                        .formatted(String.join(", ", AddressPool.DEFAULT))),
                value(
                    "--default-addr-pool-mask-length",
                    "int",
                    "Prefix length of these subnets (default 24)"),
                value(
                    "--dispatcher-heartbeat",
                    "duration",
                    "Dispatcher heartbeat period (default 1s)"),
                EncryptFlag.OPTION,
                flag("--force-new-cluster", "", "Force create a new cluster from current state"),
                IngressSettings.DEADLINE,
                IngressSettings.GRACE,
                LISTEN,
                NO_SERVICE,
                value("--task-history-limit", "int", "Task history retention limit (default 5)"))
            .lacks("--external-ca --max-snapshots --snapshot-interval")
            .examples("skep swarm init", "skep swarm init --advertise-addr 192.168.0.41")
            .dryRun()
            .runs(SwarmCommands::runInit),
        Command.of("swarm join", "Join a swarm as a node and/or manager")
            .takes(Positionals.one("HOST:PORT"))
            .flags(
                ADVERTISE,
                AVAILABILITY,
                DATA_PATH,
                LISTEN,
                NO_SERVICE,
                value(
                    "--token",
                    "string",
                    "Token for entry into the swarm (- to read it from standard input)"))
            .examples(
                "skep swarm join --token SKEPTKN-1-... 192.168.0.41:2377",
                "skep swarm join --token - 192.168.0.41:2377 <token")
            .dryRun()
            .secrets("--token")
            .runs(SwarmCommands::runJoin),
        Command.of("swarm join-token", "Manage join tokens")
            .takes(Positionals.one("(worker|manager)"))
            .flags(
                flag("--quiet", "-q", "Only display token"),
                flag("--rotate", "", "Rotate join token"))
            .examples("skep swarm join-token worker", "skep swarm join-token -q manager")
            .dryRun()
            .runs(SwarmCommands::runJoinToken),
        Command.of("swarm leave", "Leave the swarm")
            .flags(
                Confirmation.confirm("node"),
                flag("--force", "-f", "Force this node to leave the swarm, ignoring warnings"),
                Confirmation.YES)
            .examples("skep swarm leave")
            .dryRun()
            .runs(SwarmCommands::runLeave),
        ReaddressCommand.command(),
        SwarmStatusCommand.command());
  }

  private static Exit runInit(CommandContext context, Arguments arguments) {
    var request =
        entry(arguments)
            .with("Spec", SwarmTrustCommands.settings(DEFAULT_SPEC, arguments))
            .with("ForceNewCluster", arguments.isOn("--force-new-cluster"))
            .with("AutoLockManagers", arguments.isOn("--autolock"));
    if (arguments.has("--default-addr-pool")) {
      request =
          request.with("DefaultAddrPool", Value.ofTexts(arguments.texts("--default-addr-pool")));
    }
    if (arguments.has("--default-addr-pool-mask-length")) {
      request =
          request.with(
              "SubnetSize",
              Value.of(arguments.count("--default-addr-pool-mask-length").orElse(0L)));
    }
    if (arguments.has("--data-path-port")) {
      request =
          request.with("DataPathPort", Value.of(arguments.count("--data-path-port").orElse(0L)));
    }
    installPrograms(context, arguments, !arguments.has("--encrypt") || arguments.isOn("--encrypt"));
    var starter = starter(context, arguments);
    var body = JsonText.write(request);
    var response = starter.enterSwarm(() -> founded(context, arguments, body));
    var id = JsonText.read(response).text();
    context.line("Swarm initialized: current node (" + id + ") is now a manager.\n");
    if (printJoinCommand(context, id, "worker")) {
      context.line(
          "To add a manager to this swarm, run 'skep swarm join-token manager'"
              + " and follow the instructions.\n");
    }
    if (arguments.isOn("--autolock")) {
      SwarmTrustCommands.printUnlock(context, SwarmTrustCommands.unlockKey(context));
    }
    starter.startAtBoot(true);
    RoleChange.advise(context);
    return Exit.OK;
  }

  private static void installPrograms(
      CommandContext context, Arguments arguments, boolean isEncrypted) {
    if (!arguments.isOn("--dry-run")) {
      context.daemonStarter().installPrograms(isEncrypted);
    }
  }

  /// What starts the daemon that is to become a member.
  static DaemonStarter starter(CommandContext context, Arguments arguments) {
    var starter = context.daemonStarter();
    return arguments.isOn("--no-service") ? starter.withoutService() : starter;
  }

  /// A swarm whose first node does not reach itself is taken back by the daemon.
  private static String founded(CommandContext context, Arguments arguments, String request) {
    Supplier<String> init =
        () -> enter(context, ManagersApi.init(request), "this node leads the new swarm");
    try {
      return arguments.isOn("--force-new-cluster") && !arguments.isOn("--dry-run")
          ? RecoveryCommands.forced(context, init)
          : init.get();
    } catch (ApiException e) {
      var message = String.valueOf(e.getMessage());
      if (message.startsWith(Founding.WRONG_ADDRESS)) {
        throw new UserError(
            Exit.FAILED,
            message,
            "name an address of this host, as in: skep swarm init --advertise-addr 192.0.2.11;"
                + " behind NAT, add --listen-addr with the private address");
      }
      if (message.equals(Founding.UNCONNECTED)) {
        throw new UserError(
            Exit.FAILED, Founding.UNCONNECTED, "see the host's load and the daemon's log");
      }
      throw e;
    }
  }

  /// Sends an init or a join, and names its goal if the daemon takes long.
  private static String enter(CommandContext context, ApiWrite<String> entry, String goal) {
    var text = "note: waiting until %s; a slow host gets up to 10 minutes".formatted(goal);
    var later = CompletableFuture.delayedExecutor(NOTE_AFTER_SECONDS, TimeUnit.SECONDS);
    var note = CompletableFuture.runAsync(() -> context.warn(text), later);
    try {
      return context.send(entry);
    } finally {
      note.cancel(false);
    }
  }

  private static Exit runJoin(CommandContext context, Arguments arguments) {
    var request =
        entry(arguments)
            .with("RemoteAddrs", Value.ofTexts(arguments.positionals()))
            .with("JoinToken", joinToken(context, arguments));
    installPrograms(context, arguments, true);
    var starter = starter(context, arguments);
    starter.enterSwarm(
        () -> enter(context, ManagersApi.join(request), "this node has caught up with the swarm"));
    var role = context.get(SystemApi.membership()).controlAvailable() ? "manager" : "worker";
    context.line("This node joined a swarm as a " + role + ".");
    starter.startAtBoot(true);
    RoleChange.advise(context);
    return Exit.OK;
  }

  /// As it was given; `-` keeps it out of the list of processes.
  private static String joinToken(CommandContext context, Arguments arguments) {
    if (arguments.text("--token").isEmpty()) {
      throw UserError.usage(
          "a join token is needed: --token",
          "`skep swarm join-token worker` on a manager shows the line to type here");
    }
    if (!arguments.text("--token").equals("-")) {
      return arguments.text("--token");
    }
    var keyboard = context.console().keyboard();
    var token =
        keyboard.isAttended() ? new String(keyboard.secret("Join token: ")) : keyboard.piped();
    if (token.isBlank()) {
      throw UserError.usage(
          "there is no join token on standard input", "see skep swarm join-token");
    }
    return token.strip();
  }

  private static Exit runJoinToken(CommandContext context, Arguments arguments) {
    var role = arguments.positional(0);
    if (!role.equals("worker") && !role.equals("manager")) {
      throw UserError.usage("unknown role " + role, "use worker or manager");
    }
    boolean isQuiet = arguments.isOn("--quiet");
    if (arguments.isOn("--rotate")) {
      rotate(context, role);
      if (!isQuiet) {
        context.line("Successfully rotated " + role + " join token.\n");
      }
    }
    if (isQuiet) {
      context.line(token(context, role));
      return Exit.OK;
    }
    printJoinCommand(context, context.get(SystemApi.membership()).nodeId(), role);
    return Exit.OK;
  }

  private static void rotate(CommandContext context, String role) {
    var swarm = SwarmTrustCommands.swarm(context);
    var key =
        role.equals("manager")
            ? SpecUpdate.SwarmKey.MANAGER_TOKEN
            : SpecUpdate.SwarmKey.WORKER_TOKEN;
    swarm.rotating(key).send(context, swarm.spec());
  }

  private static Exit runLeave(CommandContext context, Arguments arguments) {

    var name = context.api().isLocal() ? "" : remoteNode(context, arguments);
    var response = context.send(ManagersApi.leave(arguments.isOn("--force")));
    context.line((name.isEmpty() ? "Node" : "Node " + name) + " left the swarm.");
    if (!response.isEmpty()) {
      context.line("The data of its manager was moved to " + JsonText.read(response).text());
    }
    if (name.isEmpty()) {
      context.daemonStarter().startAtBoot(false);
    } else {
      context.warn("To turn its daemon off, on " + name + ": sudo systemctl disable --now skep");
    }
    return Exit.OK;
  }

  /// The node at the other end of a context, which the user has not named: asks whether it is
  /// meant.
  private static String remoteNode(CommandContext context, Arguments arguments) {
    var info = context.get(SystemApi.info());
    var name = info.name();
    if (!info.swarm().map(SwarmInfo::localNodeState).orElse("").equals("inactive")) {
      context.warn("%s reaches node %s.".formatted(context.api().place(), name));
      Confirmation.severe(context, arguments, "node", name);
    }
    return name;
  }

  /// What init and join say about this node.
  private static Value entry(Arguments arguments) {
    var availability =
        arguments.has("--availability") ? arguments.text("--availability") : "active";
    if (!List.of("active", "pause", "drain").contains(availability)) {
      throw UserError.usage(
          "invalid availability \"%s\", only active, pause and drain are supported"
              .formatted(availability),
          "");
    }
    var listen = arguments.text("--listen-addr");
    return Value.noFields()
        .with("ListenAddr", listen.isEmpty() ? "0.0.0.0:2377" : listen)
        .with("AdvertiseAddr", arguments.text("--advertise-addr"))
        .with("DataPathAddr", arguments.text("--data-path-addr"))
        .with("Availability", availability);
  }

  private static String token(CommandContext context, String role) {
    var tokens = context.get(ManagersApi.swarm()).joinTokens();
    return tokens.map(role.equals("manager") ? JoinTokens::manager : JoinTokens::worker).orElse("");
  }

  /// Prints how others join; false when this node's address is not known.
  private static boolean printJoinCommand(CommandContext context, String nodeId, String role) {
    var node = context.get(NodesApi.get(nodeId));
    var address = node.managerStatus().map(ManagerStatus::addr).orElse("");
    if (address.isEmpty()) {
      return false;
    }
    context.line("To add a " + role + " to this swarm, run the following command:\n");
    context.line("    skep swarm join --token " + token(context, role) + " " + address + "\n");
    return true;
  }
}
