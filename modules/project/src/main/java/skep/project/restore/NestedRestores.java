package skep.project.restore;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import skep.model.Node;
import skep.project.restore.RestorePlan.RestoreStep;
import skep.spec.DataMounts;
import skep.spec.ProjectData.DataUse;

/// Orders the restores of host directories that are inside each other. The outer one comes first,
/// and leaves the inner one empty for its own snapshot. So an interrupted run cannot pass off the
/// outer snapshot's files as the inner directory's data. Pure.
///
/// One volume for both directories would change deployed mounts.
///
/// @param directories all that the steps restore
record NestedRestores(List<RestoreStep> steps, List<NodeDirectory> directories) {
  record NodeDirectory(String volume, Node node, String path) {
    boolean contains(NodeDirectory inner) {
      return node.id().equals(inner.node.id())
          && !path.equals(inner.path)
          && DataMounts.isWithin(inner.path, path);
    }
  }

  static NestedRestores of(List<DataUse> uses, List<RestoreStep> steps) {
    var directories = new ArrayList<NodeDirectory>();
    for (var step : steps) {
      for (var use : uses) {
        if (step.names().containsKey(use.volume())) {
          DataMounts.hostDirectory(use.mount())
              .ifPresent(
                  path -> directories.add(new NodeDirectory(use.volume(), step.node(), path)));
        }
      }
    }
    return new NestedRestores(steps, directories.stream().distinct().toList());
  }

  /// The steps, split so that each restores directories of one depth, outer ones first.
  List<RestoreStep> ordered() {
    return steps.stream()
        .flatMap(step ->
            step.names().keySet().stream().map(this::depth).distinct().map(it -> part(step, it)))
        .sorted(Comparator.comparingLong(step -> depth(step.names().firstKey())))
        .toList();
  }

  /// How many of the restored directories contain that of the volume.
  private long depth(String volume) {
    return directories.stream()
        .filter(inner -> inner.volume().equals(volume))
        .flatMap(inner -> directories.stream().filter(outer -> outer.contains(inner)))
        .count();
  }

  private RestoreStep part(RestoreStep step, long depth) {
    var names = new TreeMap<>(step.names());
    names.keySet().removeIf(volume -> depth(volume) != depth);
    var emptied = new ArrayList<String>();
    for (var outer : directories) {
      var inSnapshot = names.get(outer.volume());
      if (inSnapshot != null) {
        directories.stream()
            .filter(outer::contains)
            .forEach(
                inner -> emptied.add(inSnapshot + inner.path().substring(outer.path().length())));
      }
    }
    var bound = step.bound().stream().filter(it -> names.containsKey(it.name())).toList();
    return new RestoreStep(step.source(), names, bound, emptied, step.node());
  }
}
