package skep.cluster.overlay.linux;

import skep.base.Subprocess;

/// Tests this host for WireGuard. A join needs that test too, because the joining host has no
/// overlay yet, and a member's description may be older than its packages.
public final class WireGuardSupport {
  private static final String PROBE = "skepwg0";

  private WireGuardSupport() {}

  /// Whether this host can encrypt.
  public static boolean isPresent() {
    return HostCommands.isInstalled("wg")
        && (HostCommands.isInstalled("wireguard-go") || hasModule());
  }

  static synchronized boolean hasModule() {
    Subprocess.system("ip", "link", "add", PROBE, "type", "wireguard").run();
    return Subprocess.system("ip", "link", "del", PROBE).run().isOk();
  }
}
