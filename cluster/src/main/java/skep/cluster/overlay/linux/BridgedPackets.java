package skep.cluster.overlay.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.core.firewall.ForwardPolicy;

/// A firewall rule that accepts packets which stay on a bridge of an overlay network. Hosts with
/// `br_netfilter` send these through all of Docker's rules, some for each network, and Docker
/// accepts them in the end.
final class BridgedPackets {
  private static final Path SWITCH = Path.of("/proc/sys/net/bridge/bridge-nf-call-iptables");
  private static final String CHAIN = "DOCKER-USER";
  private static final String RULE = "-i sk-+ -m physdev --physdev-is-bridged -j ACCEPT";

  private BridgedPackets() {}

  /// Adds the rule after those of the host's operator, unless it is there. Not on hosts that do not
  /// filter such packets, where the rule itself would make the kernel begin to.
  static void accept() {
    if (!isFiltering()) {
      return;
    }
    var listed = iptables("-S", "");
    var rules = listed.stdout().lines().filter(line -> line.startsWith("-A ")).toList();
    if (listed.isOk() && !rules.contains("-A %s %s".formatted(CHAIN, RULE))) {
      int last = rules.indexOf("-A %s -j RETURN".formatted(CHAIN));
      iptables("-I", (last < 0 ? rules.size() : last) + 1 + " " + RULE);
    }
  }

  static void acceptNoMore() {
    if (isFiltering()) {
      iptables("-D", RULE);
    }
  }

  /// Returns whether bridged packets pass through a FORWARD chain that drops packets and has lost
  /// Docker's rules.
  static boolean lacksDockerRules() {
    return isFiltering()
        && ForwardPolicy.lacksDockerRules(
            Subprocess.system("nft", "-st", "list", "ruleset").run().stdout(),
            Subprocess.system("iptables", "-w", "-S").run().stdout());
  }

  private static boolean isFiltering() {
    try {
      return Files.readString(SWITCH).strip().equals("1");
    } catch (IOException withoutBridgeFilter) {
      return false;
    }
  }

  private static ProcessResult iptables(String verb, String rest) {
    var words = new ArrayList<>(List.of("iptables", "-w", verb, CHAIN));
    words.addAll(rest.isEmpty() ? List.of() : List.of(rest.split(" ")));
    return Subprocess.system(words).run();
  }
}
