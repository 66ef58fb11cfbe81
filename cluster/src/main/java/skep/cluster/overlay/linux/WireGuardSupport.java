package skep.cluster.overlay.linux;

import skep.base.Subprocess;

/// Tests a host for WireGuard when a node joins. The joining host has no overlay yet, and a
/// member's description may be older than its packages.
public final class WireGuardSupport {
  /// Not the name of [WireGuard]'s own probe, which may run at the same time.
  private static final String PROBE = "skepwg1";

  private WireGuardSupport() {}

  /// Whether this host can encrypt.
  public static synchronized boolean isPresent() {
    return HostCommands.isInstalled("wg")
        && (HostCommands.isInstalled("wireguard-go") || hasModule());
  }

  private static boolean hasModule() {
    Subprocess.system("ip", "link", "add", PROBE, "type", "wireguard").run();
    return Subprocess.system("ip", "link", "del", PROBE).run().isOk();
  }
}
