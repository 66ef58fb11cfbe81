package skep.cluster.api.nodes;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.model.ModelJson;
import skep.protocol.Probe.Result;
import skep.protocol.ProbeReport;

/// Runs the probes on every ready node, and streams one {@link ProbeReport} for each. It is a
/// stream because probes that time out take longer than a forwarded request may.
public final class ProbeStream implements LineSource {
  /// The path of the request to a node.
  public static final String PATH = "/local/probes";

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final BlockingQueue<ProbeReport> reports = new LinkedBlockingQueue<>();
  private final AtomicInteger remaining;

  private ProbeStream(int nodes) {
    remaining = new AtomicInteger(nodes);
  }

  static CompletableFuture<ApiResponse> get(ManagerAccess manager, InstantSource clock) {
    // Not on the dispatcher's loop, which completes the facts.
    return manager
        .ingress()
        .thenApplyAsync(
            facts -> start(manager, new ProbePlan(manager.state(), facts), clock),
            Thread::startVirtualThread);
  }

  private static ApiResponse start(ManagerAccess manager, ProbePlan plan, InstantSource clock) {
    var stream = new ProbeStream(plan.nodes().size());
    for (var node : plan.nodes()) {
      var request = NodeRequests.post(PATH, new TreeMap<>(), ModelJson.write(plan.of(node)));
      var skew = ClockProbe.run(manager, node, clock);
      var _ =
          manager
              .nodeCalls()
              .call(node.id(), request, TIMEOUT)
              .thenApply(response -> report(node.id(), response))
              .exceptionally(e -> ProbeReport.notRun(node.id(), NodeRequests.reason(e)))
              .thenCombine(skew, ProbeStream::with)
              .thenAccept(stream.reports::add);
    }
    return ApiResponse.lines(stream);
  }

  private static ProbeReport with(ProbeReport report, Result result) {
    var results = Stream.concat(report.results().stream(), Stream.of(result)).toList();
    return new ProbeReport(report.nodeId(), report.error(), report.firewall(), results);
  }

  private static ProbeReport report(String nodeId, ApiResponse response) {
    if (response.status() != 200) {
      return ProbeReport.notRun(
          nodeId, ErrorBody.parse(response.status(), response.text()).message());
    }
    var report = ModelJson.read(ProbeReport.class, response.text());
    return new ProbeReport(nodeId, report.error(), report.firewall(), report.results());
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    if (remaining.get() <= 0) {
      return Optional.empty();
    }
    var report = reports.poll(atMost.toNanos(), TimeUnit.NANOSECONDS);
    if (report == null) {
      return Optional.of(List.of());
    }
    remaining.decrementAndGet();
    return Optional.of(List.of(ModelJson.write(report)));
  }

  @Override
  public void close() {
    remaining.set(0);
  }
}
