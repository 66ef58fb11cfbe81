package skep.compose;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import skep.base.text.ClosestWord;
import skep.model.StandbyPolicy;
import skep.model.Volume;
import skep.spec.BackupOptions;

/// Warns of skep's volume labels where they have no effect, and of misspelled ones.
final class VolumeLabels {
  private static final List<String> OF_VOLUMES =
      List.of(Volume.SCRATCH_LABEL, StandbyPolicy.INTERVAL_LABEL, StandbyPolicy.MAX_PAUSE_LABEL);
  private static final List<String> LABELS =
      Stream.concat(OF_VOLUMES.stream(), Stream.of(Volume.WRITERS_LABEL)).toList();

  private static final String BACKUP_ADVICE =
      " has no effect: put it under the volume's labels; for an external volume use `skep volume backup --schedule`";

  private VolumeLabels() {}

  static void check(ComposeNode file, ComposeFaults faults) {
    file.fields("services")
        .forEach((name, service) -> {
          check("services." + name, service, List.of(), faults);
          service
              .get("deploy")
              .ifPresent(deploy ->
                  check(
                      "services." + name + ".deploy",
                      deploy,
                      List.of(Volume.WRITERS_LABEL, Volume.SCRATCH_LABEL),
                      faults));
        });
    file.fields("volumes")
        .forEach((name, volume) ->
            check(
                "volumes." + name,
                volume,
                StackSpecs.isExternal(volume) ? List.of() : OF_VOLUMES,
                faults));
  }

  /// @param effective the labels that have an effect here
  private static void check(
      String path, ComposeNode owner, List<String> effective, ComposeFaults faults) {
    owner
        .fields("labels")
        .forEach((label, value) -> {
          if (label.startsWith(BackupOptions.LABEL_PREFIX)) {
            if (!effective.equals(OF_VOLUMES)) {
              faults.warn(value.place(), path + ".labels", label + BACKUP_ADVICE);
            }
          } else if (label.toLowerCase(Locale.ROOT).startsWith("skep")
              && !effective.contains(label)) {
            LABELS.stream()
                .filter(known -> isSimilar(label, known))
                .forEach(meant ->
                    faults.warn(
                        value.place(),
                        path + ".labels",
                        label + " has no effect: " + advice(meant, effective)));
          }
        });
  }

  private static boolean isSimilar(String label, String known) {
    int prefix = "skep".length();
    return ClosestWord.of(
            label.substring(prefix).toLowerCase(Locale.ROOT), List.of(known.substring(prefix)))
        .isPresent();
  }

  private static String advice(String meant, List<String> effective) {
    if (effective.contains(meant)) {
      return "did you mean %s?".formatted(meant);
    }
    return meant.equals(Volume.WRITERS_LABEL)
        ? "put %s under the service's deploy.labels".formatted(meant)
        : "put %s under the volume's labels; for an external volume use `skep volume update --%s`"
            .formatted(meant, meant.substring("skep.".length()));
  }
}
