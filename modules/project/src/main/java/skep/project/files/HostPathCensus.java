package skep.project.files;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Node;
import skep.protocol.MountSources.HostPath;

/// What the nodes say about one host path, and what follows from that. Pure.
record HostPathCensus(String path, SwarmFacts facts) {

  private List<Node> where(Predicate<HostPath> test) {
    return facts.nodes().stream()
        .filter(node -> facts.sourcesOn(node).at(path).filter(test).isPresent())
        .toList();
  }

  List<Node> having() {
    return where(HostPath::exists);
  }

  List<Node> lacking() {
    return where(found -> !found.exists());
  }

  private List<Node> silent() {
    return facts.nodes().stream().filter(node -> !facts.sourcesOn(node).error().isEmpty()).toList();
  }

  boolean isLackedByAll() {
    return lacking().size() == facts.nodes().size();
  }

  boolean isShared() {
    return !where(HostPath::isShared).isEmpty();
  }

  /// Whether it is a file, a socket or a device on some node.
  boolean isNoDirectory() {
    return !where(found -> found.exists() && !found.isDirectory()).isEmpty();
  }

  /// In the demo, nodes have no files.
  boolean isUnknown() {
    return silent().isEmpty() && where(_ -> true).isEmpty();
  }

  /// The node whose directory is the data; empty if the directory is to be created.
  ///
  /// @param allowed where its services may run
  /// @param volume for the way out
  /// @throws UserError if any choice could start a service on the wrong data
  Optional<Node> home(Predicate<Node> allowed, String volume) {
    if (isLackedByAll()) {
      return Optional.empty();
    }
    var candidates = having().stream().filter(allowed).toList();
    var running = candidates.stream().filter(node -> facts.isBoundOn(node, path)).toList();
    var used = where(found -> found.exists() && !found.isEmpty()).stream().filter(allowed).toList();
    var best = running.isEmpty() ? used : running;
    var silent = candidates.isEmpty() ? silent() : silent().stream().filter(allowed).toList();
    if (best.size() == 1 && (silent.isEmpty() || !running.isEmpty())) {
      return Optional.of(best.getFirst());
    }
    if (best.isEmpty() && !candidates.isEmpty() && silent.isEmpty()) {
      return Optional.of(candidates.getFirst());
    }
    var cause =
        best.size() > 1
            ? "%s exists on %s, and only one can be the data".formatted(path, names(best))
            : !silent.isEmpty()
                ? "%s may be on %s, which did not respond: %s"
                    .formatted(path, names(silent), facts.sourcesOn(silent.getFirst()).error())
                : "%s is on %s, where constraints do not let its services run"
                    .formatted(path, names(having()));
    throw new UserError(
        Exit.CONFLICT,
        cause,
        "choose its node with `skep volume create --node NODE %s`; nothing was changed"
            .formatted(volume));
  }

  static String names(List<Node> nodes) {
    return FilePlan.some(nodes.stream().map(Node::name).sorted().toList());
  }
}
