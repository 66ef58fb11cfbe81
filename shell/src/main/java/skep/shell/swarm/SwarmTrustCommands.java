package skep.shell.swarm;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.NodesApi;
import skep.common.ServicesApi;
import skep.common.SpecUpdate;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.Wait;
import skep.health.ProblemKind;
import skep.model.Cluster;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node;
import skep.model.NodeDescription.TlsInfo;
import skep.model.Service;
import skep.model.SocketAccess;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.help.HelpText;
import skep.shell.ingress.IngressCommands.IngressSettings;
import skep.shell.ingress.ProxyFlags;
import skep.shell.terminal.Console.Keyboard;
import skep.spec.MetricsAddress;
import skep.text.GoDuration;
import skep.text.Hashes;
import skep.text.Value;

/// `skep swarm ...`: a swarm's settings, its root CA, and the lock of its managers.
public final class SwarmTrustCommands {
  static final Option CERT_EXPIRY =
      value(
          "--cert-expiry", "duration", "Validity period for node certificates (default 2160h0m0s)");
  private static final String ENCRYPT = EncryptFlag.OPTION.name();
  private static final String ENCRYPT_PORTS = "--encrypt-ports";
  private static final String METRICS = "--metrics-addr";
  private static final String SOCKET_ACCESS = "--socket-access";
  private static final String WEBHOOK = "--webhook";
  private static final String WORKER_ACCESS = "--worker-access";
  private static final Option TIMEOUT =
      value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the rotation goes on (default 2m0s)");
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /// The nodes test the tunnel at once, and again after 10 s.
  private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration SWITCH_POLL = Duration.ofMillis(200);

  /// A larger file cannot be a certificate or a key.
  private static final long MAX_FILE_BYTES = 64 * 1024;

  private SwarmTrustCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("swarm ca", "Display and rotate the root CA")
            .flags(
                value("--ca-cert", "pem-file", "Root CA certificate to rotate to"),
                value("--ca-key", "pem-file", "Key of that certificate (PEM, PKCS#8, EC)"),
                CERT_EXPIRY,
                flag("--detach", "-d", "Exit immediately instead of waiting for all nodes"),
                flag("--quiet", "-q", "Suppress progress output"),
                flag("--rotate", "", "Rotate the root CA, to a new one unless --ca-cert names it"),
                TIMEOUT)
            .lacks("--external-ca")
            .examples("skep swarm ca", "skep swarm ca --rotate")
            .dryRun()
            .runs(SwarmTrustCommands::runCa),
        Command.of(
                "swarm unlock",
                "Unlock this manager; the key is asked for or read from standard input")
            .examples("skep swarm unlock", "skep swarm unlock <key-file")
            .dryRun()
            .runs(SwarmTrustCommands::runUnlock),
        Command.of("swarm unlock-key", "Manage the unlock key")
            .flags(
                flag("--quiet", "-q", "Only display the key"),
                flag("--rotate", "", "Rotate the key"))
            .examples("skep swarm unlock-key", "skep swarm unlock-key --rotate")
            .dryRun()
            .runs(SwarmTrustCommands::runUnlockKey),
        Command.of("swarm update", "Update the swarm")
            .flags(
                value(
                    "--acme-ca",
                    "pem-file",
                    "CA certificate of the ACME server, if nobody else trusts it ('' for none)"),
                ExternalAccountFlags.KEY,
                ExternalAccountFlags.KID,
                value("--acme-email", "string", "Address that the ACME server gets ('' for none)"),
                ProxyFlags.HOST_CHECK,
                value(
                    "--acme-url",
                    "string",
                    "ACME server for certificates of HTTPS hosts ('' for Let's Encrypt)"),
                flag(
                    "--autolock",
                    "",
                    "Require an unlock key to start a manager again (true|false)"),
                CERT_EXPIRY,
                PoolFlags.RANGES,
                PoolFlags.SIZE,
                flag(
                    "--detach",
                    "-d",
                    "Do not wait for encryption to begin, or for a new webhook's first notice"),
                value(
                    "--dispatcher-heartbeat",
                    "duration",
                    "Dispatcher heartbeat period (default 1s)"),
                EncryptFlag.OPTION,
                flag(
                    ENCRYPT_PORTS,
                    "",
                    "Encrypt ports and routes even with --encrypt=false (true|false)"),
                IngressSettings.DEADLINE,
                IngressSettings.GRACE,
                value(
                    METRICS,
                    "string",
                    "IP address and port on which every node answers /metrics ('' for none)"),
                ProxyFlags.PROXY_PROTOCOL,
                value(
                    SOCKET_ACCESS,
                    "string",
                    "What services may do at the docker.sock they mount (read, full, engine)"),
                value("--task-history-limit", "int", "Task history retention limit (default 5)"),
                ProxyFlags.TRUSTED,
                value(
                    WEBHOOK,
                    "url",
                    "Address that gets notices of failures and finished updates ('' for none,"
                        + " '-' reads it unseen)"),
                value(
                    WORKER_ACCESS,
                    "string",
                    "What commands on workers may do in the swarm (none, read, full)"))
            .lacks("--external-ca --max-snapshots --snapshot-interval")
            .examples(
                "skep swarm update --acme-email admin@example.com",
                "skep swarm update --autolock",
                "skep swarm update --cert-expiry 720h",
                "skep swarm update --webhook https://hooks.example.com/TOKEN",
                "skep swarm update --worker-access read")
            .dryRun()
            .secrets("--webhook")
            .runs(SwarmTrustCommands::runUpdate));
  }

  private static Exit runCa(CommandContext context, Arguments arguments) {
    if (!arguments.isOn("--rotate")) {
      for (var other : List.of("--ca-cert", "--ca-key", "--cert-expiry", "--detach", "--quiet")) {
        if (arguments.has(other)) {
          throw UserError.usage(
              "`%s` flag requires the `--rotate` flag to update the CA".formatted(other), "");
        }
      }
      return printRoot(context);
    }
    var swarm = swarm(context);
    long rotations = swarm.before(Cluster.class).spec().caConfig().forceRotate();
    var spec =
        swarm
            .spec()
            .with("CAConfig.SigningCACert", file(arguments, "--ca-cert"))
            .with("CAConfig.SigningCAKey", file(arguments, "--ca-key"))
            .with("CAConfig.ForceRotate", rotations + 1);
    swarm.send(context, settings(spec, arguments));
    if (arguments.isOn("--detach")) {
      return Exit.OK;
    }
    boolean isQuiet = arguments.isOn("--quiet");
    var timeout = arguments.duration("--timeout").orElse(DEFAULT_TIMEOUT);
    var exit = new RootRotationWait(context, isQuiet, timeout).run();
    return exit == Exit.OK && !isQuiet ? printRoot(context) : exit;
  }

  private static Exit printRoot(CommandContext context) {
    var root = context.get(ManagersApi.swarm()).tlsInfo().map(TlsInfo::trustRoot).orElse("");
    if (root.isEmpty()) {
      throw new UserError(Exit.FAILED, "no CA information available", "");
    }
    context.line(root.strip());
    return Exit.OK;
  }

  private static Exit runUnlock(CommandContext context, Arguments arguments) {
    var state = context.get(SystemApi.membership()).localNodeState();
    if (state.isEmpty() || state.equals("inactive") || state.equals("error")) {
      throw new UserError(Exit.FAILED, "this node is not part of a swarm", "");
    }
    if (!state.equals("locked")) {
      throw new UserError(Exit.FAILED, "swarm is not locked", "");
    }
    var key = secret(context.console().keyboard(), "unlock key");
    if (key.isEmpty()) {
      throw new UserError(
          Exit.FAILED, "no unlock key was given", "type it, or: skep swarm unlock <key-file");
    }
    context.send(ManagersApi.unlock(key));
    return Exit.OK;
  }

  /// Typed unseen, or the first line of standard input.
  static String secret(Keyboard keyboard, String what) {
    var prompt = "Enter " + what + ": ";
    return (keyboard.isAttended() ? new String(keyboard.secret(prompt)) : keyboard.piped()).strip();
  }

  private static Exit runUnlockKey(CommandContext context, Arguments arguments) {
    boolean isQuiet = arguments.isOn("--quiet");
    if (arguments.isOn("--rotate")) {
      var swarm = swarm(context);
      if (!swarm.before(Cluster.class).spec().encryption().autoLockManagers()) {
        throw new UserError(
            Exit.CONFLICT,
            "cannot rotate because autolock is not turned on",
            "turn it on with: skep swarm update --autolock");
      }
      swarm.rotating(SpecUpdate.SwarmKey.UNLOCK_KEY).send(context, swarm.spec());
      if (!isQuiet) {
        context.line("Successfully rotated manager unlock key.\n");
      }
    }
    var key = unlockKey(context);
    if (key.isEmpty()) {
      throw new UserError(
          Exit.FAILED, "no unlock key is set", "autolock is off; see `skep swarm update --help`");
    }
    if (isQuiet) {
      context.line(key);
    } else {
      printUnlock(context, key);
    }
    return Exit.OK;
  }

  private static Exit runUpdate(CommandContext context, Arguments arguments) {
    if (arguments.values().isEmpty()) {
      context.console().out().print(HelpText.of(arguments.command()));
      return Exit.OK;
    }
    var swarm = swarm(context);
    var before = swarm.before(Cluster.class).spec();
    var spec = settings(swarm.spec(), arguments);
    spec = ExternalAccountFlags.edit(context, spec, arguments);
    var webhook = arguments.text(WEBHOOK);
    if (arguments.has(WEBHOOK)) {
      webhook = webhook.equals("-") ? secret(context.console().keyboard(), "URL") : webhook;
      spec = spec.with("SkepWebhook", webhook);
    }
    PoolFlags.addTo(swarm, arguments).send(context, spec);
    context.line("Swarm updated.");
    if (arguments.has(SOCKET_ACCESS)) {
      reportRunning(context, before.servicesMay().wire(), arguments);
    }
    if (arguments.isOn("--autolock") && !before.encryption().autoLockManagers()) {
      printUnlock(context, unlockKey(context));
    }
    if (arguments.has(ENCRYPT) || arguments.has(ENCRYPT_PORTS)) {
      var exit = awaitEncryption(context, arguments);
      if (exit != Exit.OK) {
        return exit;
      }
    }
    if (webhook.isEmpty()) {
      return Exit.OK;
    }
    if (webhook.equals(before.webhook().orElse(""))) {
      context.line("The webhook is unchanged, so it gets no first notice.");
    } else if (arguments.isOn("--detach")) {
      context.line(FirstNotice.NOT_AWAITED);
    } else {
      return FirstNotice.await(context, context.get(ManagersApi.swarm()).version().index());
    }
    return Exit.OK;
  }

  /// Waits until the leader has switched, if the user has turned encryption on, and then says what
  /// is encrypted.
  private static Exit awaitEncryption(CommandContext context, Arguments arguments) {
    BooleanSupplier hasSwitched =
        () -> {
          var cluster = context.get(ManagersApi.swarm());
          return cluster.tunnelUse().includes(cluster.spec().wantedTunnelUse());
        };
    if (arguments.isOn("--detach")) {
      return Exit.OK;
    }
    var exit =
        arguments.isOn(ENCRYPT) || arguments.isOn(ENCRYPT_PORTS)
            ? new Wait(context.pacer(), SWITCH_TIMEOUT, SWITCH_POLL)
                .until(
                    context,
                    "the swarm switches once it can; see `skep status`",
                    hasSwitched,
                    () -> failSwitch(context))
            : Exit.OK;
    if (exit == Exit.OK) {
      context.line(
          "Encrypted between the nodes: "
              + context.get(ManagersApi.swarm()).tunnelUse().encrypted()
              + ".");
    }
    return exit;
  }

  private static Exit failSwitch(CommandContext context) {
    for (var problem : context.get(ManagersApi.status()).problems()) {
      if (problem.kind().equals(ProblemKind.ENCRYPTION_PENDING.word())) {
        throw new UserError(
            Exit.TIMED_OUT, problem.text(), problem.fix() + "; the swarm then switches by itself");
      }
    }
    return Exit.OK; // The swarm has switched since the last check.
  }

  /// Names the services whose containers were made with the setting before.
  private static void reportRunning(CommandContext context, String was, Arguments arguments) {
    if (was.equals(arguments.text(SOCKET_ACCESS))) {
      return;
    }
    context.get(ServicesApi.list()).stream()
        .map(Service::spec)
        .filter(SocketAccess::isAskedBy)
        .filter(service -> !service.labels().containsKey(SocketAccess.LABEL))
        .forEach(service ->
            context.warn(
                "The containers of %s keep '%s' until: skep service update --force %s"
                    .formatted(service.name(), was, service.name())));
  }

  /// The spec with the settings that were given.
  static Value settings(Value given, Arguments arguments) {
    var spec = given;
    if (arguments.has("--autolock")) {
      spec = spec.with("EncryptionConfig.AutoLockManagers", arguments.isOn("--autolock"));
    }
    if (arguments.has(ENCRYPT)) {
      spec = EncryptFlag.set(spec, arguments.isOn(ENCRYPT));
    }
    if (arguments.has(ENCRYPT_PORTS)) {
      spec = spec.with("SkepEncryptPorts", arguments.isOn(ENCRYPT_PORTS));
    }
    var expiry = arguments.duration("--cert-expiry");
    if (expiry.isPresent()) {
      spec = spec.with("CAConfig.NodeCertExpiry", expiry.get().toNanos());
    }
    var heartbeat = arguments.duration("--dispatcher-heartbeat");
    if (heartbeat.isPresent()) {
      spec = spec.with("Dispatcher.HeartbeatPeriod", heartbeat.get().toNanos());
    }
    spec = IngressSettings.edit(spec, arguments);
    spec = ProxyFlags.edit(spec, arguments);
    var access = arguments.parsed(WORKER_ACCESS, SwarmTrustCommands::access);
    if (access.isPresent()) {
      spec = spec.with("SkepWorkerAccess", access.get().wire());
    }
    var services = arguments.parsed(SOCKET_ACCESS, SwarmTrustCommands::socketAccess);
    if (services.isPresent()) {
      spec = spec.with("SkepSocketAccess", services.get().wire());
    }
    var metrics = arguments.parsed(METRICS, SwarmTrustCommands::metricsAddress);
    if (metrics.isPresent()) {
      spec = spec.with("SkepMetricsAddress", metrics.get());
    }
    if (arguments.has("--acme-email")) {
      spec = spec.with("SkepAcme.Email", arguments.text("--acme-email"));
    }
    if (arguments.has("--acme-url")) {
      spec = spec.with("SkepAcme.URL", arguments.text("--acme-url"));
    }
    if (arguments.has("--acme-ca")) {
      boolean isNone = arguments.text("--acme-ca").isEmpty();
      spec = spec.with("SkepAcme.CA", isNone ? "" : file(arguments, "--acme-ca"));
    }
    var history = arguments.parsed("--task-history-limit", Long::valueOf);
    return history.isPresent()
        ? spec.with("Orchestration.TaskHistoryRetentionLimit", history.get())
        : spec;
  }

  private static String metricsAddress(String text) {
    return text.isEmpty() ? "" : MetricsAddress.parse(text).toString();
  }

  private static SocketAccess socketAccess(String text) {
    return Stream.of(SocketAccess.values())
        .filter(access -> access.wire().equals(text))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("use read, full or engine"));
  }

  private static WorkerAccess access(String text) {
    return Stream.of(WorkerAccess.values())
        .filter(access -> access.wire().equals(text))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("use none, read or full"));
  }

  static void printUnlock(CommandContext context, String key) {
    context.line(
        "To unlock a swarm manager after it restarts, run the `skep swarm unlock`\n"
            + "command and provide the following key:\n\n    "
            + key
            + "\n\nRemember to store this key in a password manager, since without it you\n"
            + "will not be able to restart the manager.");
  }

  static String unlockKey(CommandContext context) {
    return context.get(ManagersApi.unlockKey()).unlockKey();
  }

  static SpecUpdate swarm(CommandContext context) {
    return SpecUpdate.ofSwarm(context.get(ManagersApi.swarm().json()));
  }

  static String file(Arguments arguments, String flag) {
    if (!arguments.has(flag)) {
      return "";
    }
    var file = Path.of(arguments.text(flag));
    try {
      if (Files.size(file) > MAX_FILE_BYTES) {
        throw UserError.usage(file + " is too long for a certificate or a key", "");
      }
      return Files.readString(file);
    } catch (IOException e) {
      throw UserError.usage("cannot read " + flag + " " + file + ": " + FileTrouble.reason(e), "");
    }
  }

  /// Waits until every node has a certificate of the swarm's next root and trusts that root alone.
  /// A line is printed for each change. Unlike Docker's, this wait ends, and says which nodes it
  /// waits for.
  static final class RootRotationWait {
    private static final Duration POLL = Duration.ofMillis(200);
    private static final TlsInfo NO_TLS = new TlsInfo("", "", "");
    private static final String FAREWELL =
        "Operation continuing in background.\nUse `skep swarm ca` to see the root CA,"
            + " `skep info` whether its rotation is in progress.";

    private final CommandContext context;
    private final boolean isQuiet;
    private final Duration timeout;
    private List<String> shown = List.of();
    private List<String> awaited = List.of();

    RootRotationWait(CommandContext context, boolean isQuiet, Duration timeout) {
      this.context = context;
      this.isQuiet = isQuiet;
      this.timeout = timeout;
    }

    /// @throws UserError when the time is up
    Exit run() {
      return new Wait(context.pacer(), timeout, POLL)
          .until(
              context,
              FAREWELL,
              this::poll,
              () -> {
                throw new UserError(
                    Exit.TIMED_OUT,
                    "the root CA is not rotated within %s, waiting for %s"
                        .formatted(GoDuration.format(timeout), String.join(", ", awaited)),
                    "it goes on when they come back, or without them after: skep node rm --force"
                        + " NODE");
              });
    }

    private boolean poll() {
      var swarm = context.get(ManagersApi.swarm());
      var wanted = swarm.tlsInfo().orElse(NO_TLS);
      var nodes = context.get(NodesApi.list());
      boolean isGoingOn = swarm.rootRotationInProgress();
      int certificates = 0;
      int roots = 0;
      var waiting = new ArrayList<String>();
      for (var node : nodes) {
        var has = node.description().tlsInfo().orElse(NO_TLS);
        boolean isRotated = has.certIssuerPublicKey().equals(wanted.certIssuerPublicKey());
        boolean isTrusting = has.trustRoot().equals(wanted.trustRoot());
        certificates += isRotated ? 1 : 0;
        roots += isRotated && isTrusting && !isGoingOn ? 1 : 0;
        if (!isRotated || (!isGoingOn && !isTrusting)) {
          waiting.add(name(node));
        }
      }
      awaited = waiting;
      show(
          List.of(
              "desired root digest: " + digest(wanted.trustRoot()),
              "  rotated TLS certificates:  %d/%d nodes".formatted(certificates, nodes.size()),
              "  rotated CA certificates:   %d/%d nodes".formatted(roots, nodes.size())));
      return !isGoingOn && roots == nodes.size();
    }

    private static String name(Node node) {
      var name = node.hostname().isEmpty() ? node.id() : node.hostname();
      return name + " (" + node.status().state().wire() + ")";
    }

    private void show(List<String> lines) {
      if (!isQuiet) {
        lines.stream().filter(line -> !shown.contains(line)).forEach(context::line);
        context.console().out().flush();
      }
      shown = lines;
    }

    private static String digest(String pem) {
      return "sha256:" + Hashes.sha256Hex(pem);
    }
  }
}
