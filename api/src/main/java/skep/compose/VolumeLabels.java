package skep.compose;

import java.util.List;
import java.util.Locale;
import skep.model.Volume;
import skep.text.ClosestWord;

/// Warns of skep's volume labels where they have no effect, and of misspelled ones.
final class VolumeLabels {
  private static final List<String> LABELS = List.of(Volume.SCRATCH_LABEL, Volume.WRITERS_LABEL);

  private VolumeLabels() {}

  static void check(ComposeNode file, ComposeFaults faults) {
    file.fields("services")
        .forEach(
            (name, service) -> {
              check("services." + name, service, "", faults);
              service
                  .get("deploy")
                  .ifPresent(
                      deploy ->
                          check(
                              "services." + name + ".deploy",
                              deploy,
                              Volume.WRITERS_LABEL,
                              faults));
            });
    file.fields("volumes")
        .forEach(
            (name, volume) ->
                check(
                    "volumes." + name,
                    volume,
                    StackSpecs.isExternal(volume) ? "" : Volume.SCRATCH_LABEL,
                    faults));
  }

  /// @param effective the label that has an effect here; empty: none
  private static void check(
      String path, ComposeNode owner, String effective, ComposeFaults faults) {
    owner
        .fields("labels")
        .forEach(
            (label, value) -> {
              if (label.toLowerCase(Locale.ROOT).startsWith("skep") && !label.equals(effective)) {
                LABELS.stream()
                    .filter(known -> isSimilar(label, known))
                    .forEach(
                        meant ->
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

  private static String advice(String meant, String effective) {
    if (meant.equals(effective)) {
      return "did you mean %s?".formatted(meant);
    }
    return meant.equals(Volume.WRITERS_LABEL)
        ? "put %s under the service's deploy.labels".formatted(meant)
        : "put %s under the volume's labels; for an external volume use `skep volume update --scratch`"
            .formatted(meant);
  }
}
