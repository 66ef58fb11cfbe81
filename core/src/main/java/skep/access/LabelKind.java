package skep.access;

import java.util.regex.Pattern;

/// What a label of a service, container or volume means for a deployer.
enum LabelKind {
  /// It is none of skep's own.
  FOREIGN,
  /// It concerns only its own object, and holds no secret.
  HARMLESS,
  /// It names a host or another object, which {@link ServiceNeeds} judges.
  REFERENCE,
  /// It names secrets, and directories of hosts.
  BACKUP,
  /// `skep up` records it on a volume, and later chooses volumes by it.
  VOLUME_HISTORY,
  /// Only administrators and skep itself set it. Any label that is added later is of this kind.
  RESERVED;

  private static final Pattern OF_HARMLESS =
      Pattern.compile(
          "skep\\.(client-address|error-threshold|schedule(\\.timezone)?|scratch|standby|max-pause|volume-writers"
              + "|stopped\\.replicas|run\\.attach|(link|selinux)\\..*|files\\.(path|subpath|version)"
              + "|compose(\\.(after|optional|restart-with|one-shot|ready|expose|start-timeout"
              + "|(update|rollback)-order|mem-reservation|discovery|devices-not-on|source|hides-texts"
              + "|earlier-files|replaces-image|run\\.service))?)");
  private static final Pattern OF_REFERENCE =
      Pattern.compile(
          "skep\\.(route\\..*|network-of|files\\.(tree|seed)|compose\\.(pulled|run\\.stack))");

  static LabelKind of(String label) {
    if (!label.startsWith("skep.")) {
      return FOREIGN;
    }
    if (label.startsWith("skep.backup.") || label.startsWith("skep.compose.backup.")) {
      return BACKUP;
    }
    if (label.matches("skep\\.compose\\.(project|origin|mounts|kept-as|kept-by)")) {
      return VOLUME_HISTORY;
    }
    if (OF_HARMLESS.matcher(label).matches()) {
      return HARMLESS;
    }
    return OF_REFERENCE.matcher(label).matches() ? REFERENCE : RESERVED;
  }
}
