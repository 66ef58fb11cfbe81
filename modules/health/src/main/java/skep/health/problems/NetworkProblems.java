package skep.health.problems;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import skep.health.NetworkWarnings;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ServiceHealth;
import skep.health.Tone;
import skep.model.Node;
import skep.protocol.NetworkProblem;

/// The part of [ProblemList] about networks.
///
/// @param absent the nodes that take no work
/// @param sink receives each problem with the absent nodes that explain it
record NetworkProblems(
    List<Node> nodes,
    List<Node> absent,
    List<NetworkProblem> reports,
    BiConsumer<Problem, List<Node>> sink) {

  /// One problem for the networks that fail on a node for the same reason.
  void find(List<ServiceHealth> unwell) {
    var seen = new TreeSet<String>();
    nodes.stream().filter(node -> !isAbsent(node.id())).forEach(this::dataPath);
    for (var node : nodes) {
      HalfWrittenNetworks.problem(node, unwell, reports)
          .ifPresent(
              problem -> sink.accept(problem, absent.contains(node) ? List.of(node) : List.of()));
    }
    for (var report : reports) {
      if (isAbsent(report.nodeId())
          || HalfWrittenNetworks.isCause(report.text())
          || !seen.add(report.nodeId() + " " + report.explained())) {
        continue;
      }
      var alike =
          reports.stream()
              .filter(other -> other.nodeId().equals(report.nodeId()))
              .filter(other -> other.explained().equals(report.explained()))
              .toList();
      var names = alike.stream().map(NetworkProblem::network).collect(joining(", "));
      boolean isBroken = !report.network().isEmpty();
      var subject =
          report.isBlockedPath()
              ? "path of " + names
              : (isBroken ? names + " on " : "") + report.node();
      add(
          new Problem(
              report.isBlockedPath() ? ProblemKind.PATH_BLOCKED : ProblemKind.NETWORK_FAILING,
              report.nodeId(),
              report.node(),
              isBroken ? Tone.BAD : Tone.WARNING,
              (isBroken ? "network " + names + ": " : "") + report.explained(),
              subject + ": " + report.explained(),
              report.isBlockedPath()
                  ? report.fix()
                  : "on %s: the daemon's log says more".formatted(report.node()),
              alike.stream().flatMap(it -> it.services().stream()).distinct().toList(),
              List.of()));
    }
  }

  private void dataPath(Node node) {
    NetworkWarnings.lostDataPath(node)
        .map(lost ->
            new Problem(
                ProblemKind.DATA_PATH_LOST,
                node.id(),
                node.name(),
                Tone.WARNING,
                "no longer has its data path address",
                lost.text(),
                lost.hint(),
                List.of(),
                List.of()))
        .ifPresent(this::add);
  }

  private void add(Problem problem) {
    sink.accept(problem, List.of());
  }

  private boolean isAbsent(String nodeId) {
    return absent.stream().anyMatch(node -> node.id().equals(nodeId));
  }
}
