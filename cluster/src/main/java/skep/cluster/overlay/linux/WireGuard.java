package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.UUID;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.cluster.seal.SealedFile;
import skep.core.overlay.plan.Tunnel;
import skep.text.Failures;

/// The WireGuard device of this node, which carries its encrypted networks and leads to published
/// ports. It is in the network namespace of the overlay networks, and its packets leave through the
/// host, where it was created.
///
/// A kernel without WireGuard can use the program `wireguard-go`, which is slower.
final class WireGuard {
  static final String DEVICE = "skepwg";

  private static final System.Logger LOG = System.getLogger(WireGuard.class.getName());

  private static final String DESCRIPTION = "tunnel of skep's encrypted networks";

  /// Units stop in reverse order, and containers need the tunnel until they have ended.
  private static final String BEFORE_DOCKER = "--property=Before=docker.service";

  private volatile Optional<SealedFile> keyFile = Optional.empty();
  private Optional<String> privateKey = Optional.empty();

  /// What the device was last set up for.
  private Optional<Tunnel> served = Optional.empty();

  private volatile String publicKey = "";
  private volatile boolean isInKernel;

  /// Names the file in which the private key outlives a reboot, so that the node's peers know it
  /// without a leader.
  void keepKeyIn(SealedFile file) {
    keyFile = Optional.of(file);
  }

  void reseal() throws IOException {
    if (keyFile.isPresent()) {
      keyFile.get().reseal();
    }
  }

  /// The node's public key; empty if the host has no WireGuard. Any thread may call it.
  String publicKey() {
    if (publicKey.isEmpty() && HostCommands.isInstalled("wg")) {
      readKeys();
    }
    return publicKey;
  }

  /// Whether the kernel encrypts, once there is a public key.
  boolean isInKernel() {
    return isInKernel;
  }

  private synchronized void readKeys() {
    if (publicKey.isEmpty() && isSupported()) {
      if (!isInKernel && HostCommands.isUnderSystemd()) {
        orderEarlierProgram();
      }
      privateKey = keyFile.flatMap(WireGuard::storedKey).or(this::firstKey);
      publicKey =
          privateKey
              .flatMap(key -> output(Subprocess.system("wg", "pubkey").input(key).run()))
              .orElse("");
    }
  }

  private static Optional<String> storedKey(SealedFile file) {
    try {
      return Optional.of(new String(file.read(), US_ASCII));
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /// Takes the key of a device that an earlier release has built, or a new key, and stores it.
  private Optional<String> firstKey() {
    var key =
        output(HostCommands.runInNamespace("", "wg", "show", DEVICE, "private-key"))
            .filter(text -> text.endsWith("="))
            .or(() -> output(Subprocess.system("wg", "genkey").run()));
    try {
      if (key.isPresent() && keyFile.isPresent()) {
        keyFile.get().write(key.get().getBytes(US_ASCII));
      }
    } catch (IOException e) {
      LOG.log(
          Level.WARNING, "the tunnel will need a leader after a reboot: " + Failures.message(e));
    }
    return key;
  }

  private boolean isSupported() {
    isInKernel = WireGuardSupport.hasModule();
    return isInKernel || HostCommands.isInstalled("wireguard-go");
  }

  private static Optional<String> output(ProcessResult result) {
    return result.isOk() ? Optional.of(result.stdout().strip()) : Optional.empty();
  }

  /// Makes the device as it should be, or removes it.
  ///
  /// @param exists whether the namespace has the device
  synchronized void serve(Optional<Tunnel> wanted, boolean exists) {
    if (wanted.isEmpty()) {
      if (exists) {
        HostCommands.requireSuccess(HostCommands.runInNamespace("", "ip", "link", "del", DEVICE));
      }
      return;
    }
    if (exists && wanted.equals(served)) {
      return;
    }
    served = Optional.empty();
    var tunnel = wanted.get();
    if (!exists) {
      create();
    }
    var interfacePart =
        "[Interface]\nPrivateKey = %s\nListenPort = %d\n"
            .formatted(privateKey.orElseThrow(), Tunnel.PORT);
    HostCommands.requireSuccess(
        HostCommands.runInNamespace(
            interfacePart + tunnel.configuration(), "wg", "syncconf", DEVICE, "/dev/stdin"));
    HostCommands.requireSuccess(
        HostCommands.runInNamespace(
            "addr replace %s dev %s\nlink set %s mtu %d up\n"
                .formatted(tunnel.address(), DEVICE, DEVICE, tunnel.mtu()),
            "ip",
            "-batch",
            "-"));
    served = wanted;
  }

  /// Nothing else may put frames into encrypted networks: containers reach the namespace too.
  static void guard(int vxlanPort) {
    var rules =
        """
        add table inet skep_tunnel
        delete table inet skep_tunnel
        table inet skep_tunnel {
          chain guard {
            type filter hook input priority filter; policy accept;
            iifname != "skepwg" udp dport %d drop
          }
        }
        """
            .formatted(vxlanPort);
    HostCommands.requireSuccess(HostCommands.runInNamespace(rules, "nft", "-f", "-"));
  }

  private void create() {
    // One may be left from an attempt that was cut short.
    Subprocess.system("ip", "link", "del", DEVICE).run();
    HostCommands.runInNamespace("", "ip", "link", "del", DEVICE);
    HostCommands.requireSuccess(
        isInKernel
            ? Subprocess.system("ip", "link", "add", DEVICE, "type", "wireguard").run()
            : startProgram());
    HostCommands.requireSuccess(
        Subprocess.system("ip", "link", "set", DEVICE, "netns", "skep").run());
  }

  /// The program outlives an upgrade, and earlier releases did not order its unit. A running unit
  /// cannot get an order, so an empty one goes between it and Docker. That fails if it exists.
  private static void orderEarlierProgram() {
    Subprocess.system(
            "systemctl", "list-units", "--plain", "--no-legend", "--full", "run-*.service")
        .run()
        .stdout()
        .lines()
        .filter(line -> line.contains(DESCRIPTION))
        .map(line -> line.strip().split(" ")[0])
        .forEach(unit ->
            Subprocess.system(
                    "systemd-run",
                    "--quiet",
                    "--collect",
                    "--unit=skep-wireguard-order",
                    "--description=stops skep's tunnel after Docker",
                    "--remain-after-exit",
                    "--property=BindsTo=" + unit,
                    "--property=After=" + unit,
                    BEFORE_DOCKER,
                    "true")
                .run());
  }

  /// Under systemd as a unit of its own: what runs in the daemon's unit ends with it, and encrypted
  /// networks must not.
  private static ProcessResult startProgram() {
    return HostCommands.isUnderSystemd()
        ? Subprocess.system(
                "systemd-run",
                "--quiet",
                "--collect",
                // The name exempts it from needrestart.
                "--unit=skep-wireguard-" + UUID.randomUUID(),
                "--description=" + DESCRIPTION,
                BEFORE_DOCKER,
                "--service-type=forking",
                "wireguard-go",
                DEVICE)
            .run()
        : Subprocess.system("wireguard-go", DEVICE).run();
  }
}
