package skep.cluster.firewall.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import skep.base.Subprocess;
import skep.core.firewall.Firewalld;
import skep.core.firewall.PortRange;
import skep.core.firewall.Ruleset;
import skep.core.firewall.Ufw;
import skep.core.overlay.plan.Tunnel;
import skep.model.IpRange;
import skep.text.Failures;

/// The files and programs of ufw and firewalld. Both are slow Python programs, so neither is
/// started while nothing changes.
final class LinuxFirewallHost implements FirewallHost {
  private static final System.Logger LOG = System.getLogger(HostFirewall.class.getName());

  /// Created by `skep bootstrap apply --open-firewall`.
  private static final Path CONSENT = Path.of("/etc/skep/open-firewall");

  private static final Path STATUS = Path.of("/run/skep/firewall");
  private static final Path FIREWALL_CMD = Path.of("/usr/bin/firewall-cmd");

  /// Long, because a ufw that is killed can leave its rules half loaded.
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private int vxlanPort = 4789;

  /// The kernel's rules when {@link #firewalld} was read.
  private String loaded = "";

  private Optional<Ruleset> firewalld = Optional.empty();

  @Override
  public boolean mayFilter() {
    return isUfwEnabled() || Files.exists(FIREWALL_CMD);
  }

  private static boolean isUfwEnabled() {
    return Ufw.isEnabled(textOrEmpty("/etc/ufw/ufw.conf"));
  }

  @Override
  public Optional<Ruleset> read() throws IOException {
    // An enabled ufw filters nothing after its rules were flushed.
    if (isUfwEnabled() && hasChain("ufw-user-input")) {
      var rules = text("/etc/ufw/user.rules");
      if (!rules.contains("COMMIT")) {
        // ufw rewrites it in place.
        throw new IOException("/etc/ufw/user.rules is incomplete");
      }
      rules += textOrEmpty("/etc/ufw/user6.rules");
      return Optional.of(Ufw.parse(rules, text("/etc/default/ufw"), defaultDevice()));
    }
    if (!Files.exists(FIREWALL_CMD)) {
      return Optional.empty();
    }
    var now = loadedByFirewalld();
    if (!now.equals(loaded)) {
      firewalld = now.isEmpty() ? Optional.empty() : Optional.of(readFirewalld());
      loaded = now;
    }
    return firewalld;
  }

  private static boolean hasChain(String name) {
    return Subprocess.system("iptables", "-w", "-S", name).timeout(TIMEOUT).run().isOk();
  }

  /// With either of firewalld's backends; empty when it does not filter.
  private static String loadedByFirewalld() throws IOException {
    var table = Subprocess.system("nft", "-st", "list table inet firewalld").timeout(TIMEOUT).run();
    if (table.isOk() && table.stdout().contains("hook input")) {
      return table.stdout();
    }
    return hasChain("INPUT_ZONES") ? output(List.of("iptables", "-w", "-S")) : "";
  }

  private static Ruleset readFirewalld() throws IOException {
    var services = new HashMap<String, String>();
    try {
      return Firewalld.parse(
              query("--list-all-zones"),
              query("--get-default-zone").strip(),
              defaultDevice(),
              name -> services.computeIfAbsent(name, _ -> query("--info-service=" + name)))
          .orElseThrow(() -> new IOException("firewall-cmd does not list its default zone"));
    } catch (UncheckedIOException e) {
      throw new IOException(Failures.message(e), e);
    }
  }

  private static String query(String option) {
    try {
      return output(List.of("firewall-cmd", option));
    } catch (IOException e) {
      throw new UncheckedIOException(Failures.message(e), e);
    }
  }

  /// Empty without a default route.
  private static String defaultDevice() {
    return find("(?m)^(\\S+)\t0{8}\t(?:\\S+\t){5}0{8}", textOrEmpty("/proc/net/route"))
        .map(route -> route.group(1))
        .orElse("");
  }

  @Override
  public boolean isManaged() {
    return Files.exists(CONSENT);
  }

  @Override
  public void run(List<String> command) throws IOException {
    output(command);
    LOG.log(Level.INFO, () -> "firewall: " + String.join(" ", command));
  }

  private static String output(List<String> command) throws IOException {
    var result = Subprocess.system(command).timeout(TIMEOUT).run();
    if (!result.isOk()) {
      // Warnings and tracebacks come before the error.
      var text = result.stderr().isBlank() ? result.stdout() : result.stderr();
      var error = text.strip().lines().reduce((_, last) -> last).orElse(result.why());
      throw new IOException(command.getFirst() + ": " + error);
    }
    return result.stdout();
  }

  /// The host ports of tasks are in the kernel's ephemeral range.
  @Override
  public List<PortRange> dataPorts() {
    var devices =
        Subprocess.system("ip", "-d", "-o", "link", "show", "type", "vxlan").run().stdout();
    find(" skx-.* dstport (\\d+)", devices)
        .ifPresent(device -> vxlanPort = Integer.parseInt(device.group(1)));
    return List.of(
        new PortRange("udp", vxlanPort, vxlanPort),
        new PortRange("udp", Tunnel.PORT, Tunnel.PORT),
        EphemeralPorts.range("tcp"),
        EphemeralPorts.range("udp"));
  }

  @Override
  public List<String> others(List<String> addresses) throws IOException {
    var own = new ArrayList<IpRange>();
    NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .map(InetAddress::getHostAddress)
        .forEach(address -> IpRange.parse(address.replaceFirst("%.*", "")).ifPresent(own::add));
    // On a kernel without IPv6, ufw refuses such rules whatever its configuration says.
    boolean hasIpv6 = Files.exists(Path.of("/proc/sys/net/ipv6"));
    return addresses.stream()
        .filter(address -> hasIpv6 || !address.contains(":"))
        .filter(address -> IpRange.parse(address).filter(own::contains).isEmpty())
        .toList();
  }

  @Override
  public void report(String status) {
    try {
      Files.writeString(STATUS, status + "\n");
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot write " + STATUS, e);
    }
  }

  private static Optional<MatchResult> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().findFirst();
  }

  /// Buffered, because a file of `/proc/sys` must be read in one piece.
  private static String text(String file) throws IOException {
    try (var reader = Files.newBufferedReader(Path.of(file), ISO_8859_1)) {
      return reader.readAllAsString();
    } catch (IOException e) {
      throw new IOException("cannot read " + file, e);
    }
  }

  private static String textOrEmpty(String file) {
    try {
      return text(file);
    } catch (IOException _) {
      return "";
    }
  }
}
