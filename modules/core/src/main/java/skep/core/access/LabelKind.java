package skep.core.access;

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
  /// Only administrators and skep itself set it. A label that [KnownLabel] lacks is of this kind.
  RESERVED;

  static LabelKind of(String label) {
    if (!label.startsWith("skep.")) {
      return FOREIGN;
    }
    var kind = KnownLabel.find(label).map(KnownLabel::kind).orElse(RESERVED);
    // A prefix does not cover a name with a line break, except that of backups, whose labels must
    // always be treated as naming secrets.
    return kind != BACKUP && label.chars().anyMatch(LabelKind::isLineBreak) ? RESERVED : kind;
  }

  private static boolean isLineBreak(int c) {
    return c == '\n' || c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029;
  }
}
