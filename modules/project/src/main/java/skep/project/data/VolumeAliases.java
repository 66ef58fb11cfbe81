package skep.project.data;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.protocol.model.VolumeInfo;

/// The volumes that a project has kept under their earlier names. Pure.
///
/// @param sources by the name that follows from the project's files; both may have a slot
public record VolumeAliases(SortedMap<String, String> sources) {

  public static VolumeAliases of(String project, List<VolumeInfo> volumes) {
    var keptAs = new TreeMap<String, String>();
    for (var volume : volumes) {
      var history = VolumeHistory.of(volume);
      if (history.project().equals(project) && !history.keptAs().isEmpty()) {
        keptAs.put(volume.name(), history.keptAs());
      }
    }
    return ofLabels(keptAs);
  }

  /// @param keptAs see {@link #label}; by volume
  public static VolumeAliases ofLabels(SortedMap<String, String> keptAs) {
    var sources = new TreeMap<String, String>();
    keptAs.forEach((volume, label) -> {
      // NAME=SOURCE where each slot has a volume.
      var parts = label.split("=", 2);
      sources.putIfAbsent(parts[0], parts.length > 1 ? parts[1] : volume);
    });
    return new VolumeAliases(sources);
  }

  /// The value of the label by which `name` means `source`.
  static String label(String name, String source) {
    return source.contains(DataMount.SLOT) ? name + "=" + source : name;
  }

  /// The volume that a name means.
  public String resolve(String name) {
    for (var alias : sources.entrySet()) {
      var slot = DataMount.slot(alias.getKey(), name);
      if (slot.isPresent()) {
        return slot.get().isEmpty()
            ? alias.getValue()
            : alias.getValue().replace(DataMount.SLOT, slot.get());
      }
    }
    return name;
  }

  /// A volume has one alias, so an earlier one ends.
  VolumeAliases plus(String name, String source) {
    var more = new TreeMap<>(sources);
    more.values().removeIf(source::equals);
    more.put(name, source);
    return new VolumeAliases(more);
  }
}
