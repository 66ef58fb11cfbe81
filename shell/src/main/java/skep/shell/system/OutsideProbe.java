package skep.shell.system;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Gatherers;
import skep.protocol.TcpProbe;

/// Connects from the operator's machine to the published ports of the hosts that it reaches by SSH.
/// This is the only test that passes a provider's firewall as clients do.
final class OutsideProbe {
  private static final DoctorCheck CHECK = DoctorCheck.OUTSIDE;
  private static final int CONCURRENCY = 50;

  private OutsideProbe() {}

  /// @param hosts that this machine reaches directly
  /// @param knownFix of a host whose ports are closed for a known cause
  static List<Finding> run(
      List<String> hosts, List<Integer> ports, Function<String, Optional<String>> knownFix) {
    return hosts.isEmpty()
        ? List.of(
            Finding.skipped(
                CHECK, "not tested: that needs a machine that reaches the swarm directly by SSH"))
        : hosts.stream()
            .gather(
                Gatherers.mapConcurrent(
                    hosts.size(), host -> test(host, ports, knownFix.apply(host))))
            .toList();
  }

  private static Finding test(String host, List<Integer> ports, Optional<String> knownFix) {
    var closed =
        ports.stream()
            .gather(
                Gatherers.mapConcurrent(
                    CONCURRENCY, port -> TcpProbe.failure(host, port).map(_ -> port + "/tcp")))
            .flatMap(Optional::stream)
            .collect(joining(", "));
    return closed.isEmpty()
        ? Finding.ok(
            CHECK, "this machine reaches the ports of %s (%d tested)".formatted(host, ports.size()))
        : Finding.note(
            CHECK,
            "this machine cannot reach %s of %s".formatted(closed, host),
            knownFix.orElse(
                "if the host is up and should serve them, allow %s in your provider's firewall and in the host's own rules"
                    .formatted(closed)));
  }
}
