package skep.cluster.firewall.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.core.firewall.ForwardPolicy;
import skep.core.firewall.Masquerading;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;

/// Checks that containers have a way out, from the kernel's rules at the time of its creation: skep
/// contacts no outside host to find out. Docker does not restore rules that were flushed.
public final class EgressProbe {
  private static final Path IP_FORWARD = Path.of("/proc/sys/net/ipv4/ip_forward");

  private final ProcessResult iptables =
      Subprocess.system("iptables", "-w", "-t", "nat", "-S").run();
  private final ProcessResult nft = Subprocess.system("nft", "-st", "list", "ruleset").run();
  private final String addresses = Subprocess.system("ip", "-o", "-4", "address").run().stdout();

  /// Runs a {@link Probe#EGRESS}.
  public Result run(Probe probe) {
    var gateway = addressOf(probe.address());
    if (gateway.isEmpty()) {
      return probe.result(Result.NOT_RUN, "cannot find the bridge " + probe.address());
    }
    try {
      if (!Files.readString(IP_FORWARD).strip().equals("1")) {
        return probe.result(Result.NO_FORWARDING, "");
      }
    } catch (IOException _) {
      return probe.result(Result.NOT_RUN, "cannot read " + IP_FORWARD);
    }
    if (new Masquerading(iptables.stdout() + nft.stdout()).covers(gateway.get())) {
      return probe.result(Result.OK, "");
    }
    return iptables.isOk() || nft.isOk()
        ? probe.result(Result.FAILED, "")
        : probe.result(Result.NOT_RUN, iptables.why());
  }

  /// The result of {@link Probe#FORWARD}, unless the policy is harmless.
  public Optional<Result> forwardPolicy() {
    var probe = new Probe(Probe.FORWARD, "", "", "", 0, 0);
    var filter = Subprocess.system("iptables", "-w", "-S").run();
    var detail =
        ForwardPolicy.lacksDockerRules(nft.stdout(), filter.stdout()) ? Result.NO_DOCKER_RULES : "";
    return switch (ForwardPolicy.of(nft.stdout(), filter.stdout())) {
      case HARMLESS -> Optional.empty();
      case DROPS_ALL -> Optional.of(probe.result(Result.FAILED, detail));
      case DROPS_SOME -> Optional.of(probe.result(Result.SOME_FORWARDING, detail));
    };
  }

  private Optional<String> addressOf(String device) {
    var found =
        Pattern.compile(" " + Pattern.quote(device) + " +inet ([\\d.]+)").matcher(addresses);
    return found.find() ? Optional.of(found.group(1)) : Optional.empty();
  }
}
