package skep.project.data;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import skep.protocol.model.VolumeInfo;
import skep.spec.ProjectVolume;

/// A writable path of a project whose data is in a volume.
///
/// @param volume may have an earlier name than the path says
public record CopiedPath(ProjectVolume path, VolumeInfo volume) {

  /// Those of a stack that have data, by path.
  public static List<CopiedPath> of(String stack, List<VolumeInfo> volumes) {
    var aliases = VolumeAliases.of(stack, volumes).sources();
    var found = new ArrayList<CopiedPath>();
    for (var volume : volumes) {
      var name =
          aliases.entrySet().stream()
              .filter(alias -> alias.getValue().equals(volume.name()))
              .map(Map.Entry::getKey)
              .findFirst()
              .orElse(volume.name());
      if (VolumeCensus.hasData(volume)) {
        ProjectVolume.parse(stack, name)
            .filter(path -> !path.isOnHost())
            .ifPresent(path -> found.add(new CopiedPath(path, volume)));
      }
    }
    found.sort(Comparator.comparing(each -> each.path().path()));
    return found;
  }

  /// As the user writes them: `./db, ./uploads`.
  public static String shown(List<CopiedPath> paths) {
    return String.join(", ", paths.stream().map(each -> each.path().display()).toList());
  }

  /// The names of the volumes, as arguments of a command.
  public static String volumeNames(List<CopiedPath> paths) {
    return String.join(" ", paths.stream().map(each -> each.volume().name()).toList());
  }
}
