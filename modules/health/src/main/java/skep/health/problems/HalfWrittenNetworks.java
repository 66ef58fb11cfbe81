package skep.health.problems;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.model.Node;
import skep.model.StatusTexts;
import skep.protocol.NetworkProblem;

/// The problem of a half-written network in the store of a Docker Engine. No call of the Engine's
/// API removes one, and skep does not edit that store.
final class HalfWrittenNetworks {
  private HalfWrittenNetworks() {}

  static boolean isCause(String error) {
    return StatusTexts.damagedNetworkStore(error).isPresent();
  }

  /// The rejected task, if such a network keeps the service from running.
  static Optional<TaskHealth> rejected(ServiceHealth health) {
    return health.trouble().filter(row -> isCause(row.task().status().err()));
  }

  /// @param reports a node reports a network only while it needs it, so rejected tasks count too
  static Optional<Problem> problem(
      Node node, List<ServiceHealth> unwell, List<NetworkProblem> reports) {
    var blocked =
        unwell.stream()
            .filter(it ->
                rejected(it).flatMap(row -> row.task().nodeId()).equals(Optional.of(node.id())))
            .toList();
    var names = blocked.stream().map(ServiceHealth::name).toList();
    var cause =
        "has a half-written network in Docker's store"
            + (names.isEmpty() ? "" : ", so %s cannot start".formatted(String.join(", ", names)));
    return Stream.concat(
            reports.stream().filter(it -> it.nodeId().equals(node.id())).map(NetworkProblem::text),
            blocked.stream().map(it -> rejected(it).orElseThrow().task().status().err()))
        .flatMap(error -> StatusTexts.damagedNetworkStore(error).stream())
        .findFirst()
        .map(file -> fix(node, file))
        .map(fix ->
            new Problem(
                ProblemKind.NETWORK_HALF_WRITTEN,
                node.id(),
                node.name(),
                Tone.BAD,
                cause,
                node.name() + " " + cause,
                fix,
                names,
                List.of()));
  }

  private static String fix(Node node, String file) {
    return "on %1$s: `sudo systemctl stop docker.socket docker && sudo mv %2$s %2$s.damaged && sudo systemctl reboot`."
            .formatted(node.name(), ShellWords.quoted(file))
        + " This stops all containers there and deletes all of its Docker networks, but no volume."
        + " skep creates its own networks again; you must create the others, and their containers";
  }
}
