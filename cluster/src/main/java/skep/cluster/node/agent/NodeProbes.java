package skep.cluster.node.agent;

import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.data.copier.NodeCopier;
import skep.cluster.firewall.linux.EgressProbe;
import skep.cluster.overlay.linux.LinuxOverlay;
import skep.cluster.overlay.linux.OverlayProbes;
import skep.core.firewall.FirewallState;
import skep.core.firewall.Ruleset;
import skep.model.ModelJson;
import skep.protocol.Probe;
import skep.protocol.Probe.Result;
import skep.protocol.ProbeReport;
import skep.protocol.ProbeReport.ActiveFirewall;
import skep.protocol.TcpProbe;

/// Runs the probes that the leader asks of this node. Blocks for some seconds.
final class NodeProbes {
  private static final int CONCURRENCY = 100;

  private NodeProbes() {}

  /// @param request a JSON list of probes
  static ApiResponse run(String request, AgentRuntime.Means means) {
    if (!(means.overlay() instanceof LinuxOverlay)) {
      return ApiResponse.error(501, "simulated nodes have no network to test");
    }
    var egress = new EgressProbe();
    var asked =
        ModelJson.readList(Probe.class, request).stream()
            .gather(Gatherers.mapConcurrent(CONCURRENCY, (Probe probe) -> result(probe, egress)));
    var missing =
        NodeCopier.missingPrograms().stream()
            .map(name -> new Probe(Probe.PROGRAM, "", name, "", 0, 0).result(Result.FAILED, ""));
    List<Result> results =
        Stream.concat(Stream.concat(asked, missing), egress.forwardPolicy().stream()).toList();
    var report = new ProbeReport("", "", firewall(means.ingress().firewall()), results);
    return ApiResponse.rawJson(200, ModelJson.write(report));
  }

  private static Result result(Probe probe, EgressProbe egress) {
    return switch (probe.kind()) {
      case Probe.PATH -> OverlayProbes.path(probe);
      case Probe.NAME -> OverlayProbes.name(probe);
      case Probe.EGRESS -> egress.run(probe);
      case Probe.MANAGER, Probe.PORT, Probe.TASK ->
          TcpProbe.failure(probe.address(), probe.port())
              .map(error -> probe.result(Result.FAILED, error))
              .orElse(probe.result(Result.OK, ""));
      default -> probe.result(Result.NOT_RUN, "its skep is too old for this test");
    };
  }

  private static Optional<ActiveFirewall> firewall(FirewallState state) {
    if (state.equals(FirewallState.NONE)) {
      return Optional.empty();
    }
    return Optional.of(
        new ActiveFirewall(
            state.rules().map(Ruleset::name).orElse(""),
            state.isManaged(),
            state.isRead() ? state.error() : "the daemon has not read its rules yet",
            state.rules().map(rules -> rules.trustCommand(ActiveFirewall.ADDRESS)).orElse("")));
  }
}
