package skep.project.data;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.model.ComposeLabels;
import skep.protocol.VolumeChanges.VolumeUpdate;
import skep.protocol.model.VolumeInfo;

/// What `up` remembers about a volume. It is stored in the volume's labels, which outlive the
/// services, reach every client, go with the data, and need no new version on the managers.
///
/// @param project empty if nothing is recorded
/// @param origin {@link #EXPLICIT}, the identity of the project's directory, or empty
/// @param mounts where the project has mounted it
/// @param keptAs the name in the project's files that means this volume, if it is not its own
/// @param keptBy a later name of the project
record VolumeHistory(
    String project, String origin, List<DataMount> mounts, String keptAs, String keptBy) {
  static final String PROJECT = ComposeLabels.VOLUME_PROJECT;
  static final String ORIGIN = ComposeLabels.MARK + ".origin";
  static final String MOUNTS = ComposeLabels.MARK + ".mounts";
  static final String KEPT_AS = ComposeLabels.KEPT_AS;
  static final String KEPT_BY = ComposeLabels.MARK + ".kept-by";

  /// The origin of a project that the caller has named.
  static final String EXPLICIT = "explicit";

  private static final int FIELDS = 5;

  static VolumeHistory of(VolumeInfo volume) {
    var labels = volume.labels();
    return new VolumeHistory(
        labels.getOrDefault(PROJECT, ""),
        labels.getOrDefault(ORIGIN, ""),
        Stream.of(labels.getOrDefault(MOUNTS, "").split(" ", -1))
            .map(text -> Stream.of(text.split(":", -1)).map(VolumeHistory::unescaped).toList())
            .filter(fields -> fields.size() >= FIELDS)
            .map(f -> new DataMount(f.get(0), f.get(1), f.get(2), f.get(3), f.get(4)))
            .toList(),
        labels.getOrDefault(KEPT_AS, ""),
        labels.getOrDefault(KEPT_BY, ""));
  }

  /// The value of {@link #MOUNTS}.
  static String text(List<DataMount> mounts) {
    return mounts.stream()
        .map(each ->
            Stream.of(each.service(), each.target(), each.source(), each.subpath(), each.image())
                .map(VolumeHistory::escaped)
                .collect(joining(":")))
        .distinct()
        .sorted()
        .collect(joining(" "));
  }

  private static String escaped(String text) {
    return text.replace("%", "%25").replace(":", "%3A").replace(" ", "%20");
  }

  private static String unescaped(String text) {
    return text.replace("%20", " ").replace("%3A", ":").replace("%25", "%");
  }

  /// The change of the labels that differ; none if none does. An empty value removes one.
  ///
  /// @param pairs a label, its value, and so on
  static List<LabelChange> update(VolumeInfo volume, String... pairs) {
    SortedMap<String, String> added = new TreeMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      if (!volume.labels().getOrDefault(pairs[i], "").equals(pairs[i + 1])) {
        added.put(pairs[i], pairs[i + 1]);
      }
    }
    if (added.isEmpty()) {
      return List.of();
    }
    var removed = added.keySet().stream().filter(key -> "".equals(added.get(key))).toList();
    removed.forEach(key -> added.remove(key));
    return List.of(new LabelChange(volume.name(), new VolumeUpdate(added, removed)));
  }
}
