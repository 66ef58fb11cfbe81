package skep.project.files;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.common.NodesApi;
import skep.common.ProjectContext;
import skep.project.files.ServiceMounts.BindMount;
import skep.text.Value;

/// Warns of bind mounts whose source is missing on nodes where their service may run.
public final class BindWarnings {
  private BindWarnings() {}

  /// For `stack deploy`. Prints nothing if the swarm refuses the question.
  public static void print(ProjectContext context, SortedMap<String, Value> services) {
    var binds =
        ServiceMounts.of(services).stream()
            .flatMap(service -> service.binds().stream())
            .filter(bind -> bind.source().startsWith("/"))
            .filter(bind -> !bind.isTemplate() && !bind.createsSource())
            .toList();
    if (binds.isEmpty()) {
      return;
    }
    try {
      var paths = new TreeSet<>(binds.stream().map(BindMount::source).toList());
      var sources = new NodeReader(context).sources(paths, List.of());
      var nodes = context.get(NodesApi.list());
      var facts = new SwarmFacts("", nodes, List.of(), List.of(), List.of(), sources);
      for (var bind : binds) {
        var census = new HostPathCensus(bind.source(), facts);
        var hint = census.having().isEmpty() ? "; `skep up` sends a project's files" : "";
        of(bind, census).ifPresent(warning -> context.warn("warning: " + warning + hint));
      }
    } catch (ApiException _) {
      // The deployment itself reports what matters.
    }
  }

  static Optional<String> of(BindMount bind, HostPathCensus census) {
    var lacking = census.lacking().stream().filter(bind.service()::allows).toList();
    if (lacking.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s mounts %s, which %s"
            .formatted(
                bind.service().name(),
                census.path(),
                census.isLackedByAll()
                    ? "is on no node, so its tasks cannot start"
                    : "is not on %s, so its tasks cannot start there"
                        .formatted(HostPathCensus.names(lacking))));
  }
}
