package skep.core.access;

import static skep.core.access.LabelKind.BACKUP;
import static skep.core.access.LabelKind.HARMLESS;
import static skep.core.access.LabelKind.REFERENCE;
import static skep.core.access.LabelKind.RESERVED;
import static skep.core.access.LabelKind.VOLUME_HISTORY;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// A row in the table of skep's own labels. A name that ends with a dot is a prefix. Tests compare
/// the table with the sources and with `docs/reference/labels.md`.
record KnownLabel(String name, LabelKind kind, SetBy setBy) {
  enum SetBy {
    /// Users may write it, so the manual lists it.
    USERS,
    /// Only skep writes it.
    SKEP
  }

  static final List<KnownLabel> ALL =
      List.of(
          new KnownLabel("skep.client-address", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.cluster", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.error-threshold", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.hold-time", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.public-ports", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.schedule", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.schedule.timezone", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.page.", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.schedule.time-limit", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.scratch", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.standby", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.max-pause", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.volume-writers", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.ready", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.start-timeout", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.compare", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.check-url", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.unhealthy", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.compose.asks-vip", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.discovery", HARMLESS, SetBy.USERS),
          new KnownLabel("skep.stopped.replicas", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.run.attach", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.link.", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.selinux.", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.files.path", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.files.subpath", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.files.version", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.after", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.optional", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.restart-with", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.one-shot", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.canary", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.expose", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.update-order", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.rollback-order", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.open-parallelism", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.open-failure-action", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.mem-reservation", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.devices-not-on", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.leaves-cluster", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.source", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.omits-backups", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.untracked", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.restored", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.hides-texts", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.earlier-files", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.replaces-image", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.run.service", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.container-name", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.auto-remove", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.created", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.no-backup", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.real-paths", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.attachable", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.compose.reserved", HARMLESS, SetBy.SKEP),
          new KnownLabel("skep.route.", REFERENCE, SetBy.USERS),
          new KnownLabel("skep.network-of", REFERENCE, SetBy.SKEP),
          new KnownLabel("skep.files.tree", REFERENCE, SetBy.SKEP),
          new KnownLabel("skep.files.seed", REFERENCE, SetBy.SKEP),
          new KnownLabel("skep.compose.pulled", REFERENCE, SetBy.SKEP),
          new KnownLabel("skep.compose.run.stack", REFERENCE, SetBy.SKEP),
          new KnownLabel("skep.backup.", BACKUP, SetBy.USERS),
          new KnownLabel("skep.compose.backup.", BACKUP, SetBy.SKEP),
          new KnownLabel("skep.compose.project", VOLUME_HISTORY, SetBy.SKEP),
          new KnownLabel("skep.compose.origin", VOLUME_HISTORY, SetBy.SKEP),
          new KnownLabel("skep.compose.mounts", VOLUME_HISTORY, SetBy.SKEP),
          new KnownLabel("skep.compose.kept-as", VOLUME_HISTORY, SetBy.SKEP),
          new KnownLabel("skep.compose.kept-by", VOLUME_HISTORY, SetBy.SKEP),
          new KnownLabel("skep.socket-access", RESERVED, SetBy.USERS),
          new KnownLabel("skep.owner", RESERVED, SetBy.USERS),
          new KnownLabel("skep.address", RESERVED, SetBy.USERS),
          new KnownLabel("skep.leaving", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.outlives-stop", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.data-order", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.replaced-image", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.restart-order", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.allow-route-overlap", RESERVED, SetBy.USERS),
          new KnownLabel("skep.compose.in-place", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.files.required", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.compose.backups-due", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.compose.host-copy", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.claimed-by", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.inventory-name", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.rebooting", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.removing", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.reboot-due", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.swarm.id", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.scratch-of", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.ingress.ports", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.host.ports", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.network.first", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.network.own-address", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.network.id", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.resolver", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.wanted-name", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.masked-ports", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.volume.created-by", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.image.digests", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.image.pull-error", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.marker", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.marker.volume", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.marker.rounds", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.marker.created-by", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.marker.created-at", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.health-order", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.connection-ports", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.handover.probe-for", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.handover.early-check-ports", RESERVED, SetBy.SKEP),
          new KnownLabel("skep.handover.awaited-ports", RESERVED, SetBy.SKEP));

  private static final NavigableMap<String, KnownLabel> BY_NAME = new TreeMap<>();

  static {
    ALL.forEach(row -> BY_NAME.put(row.name(), row));
  }

  /// The row with this name, or with a prefix of it.
  static Optional<KnownLabel> find(String label) {
    // No row begins with another row's prefix, so only the nearest row in order can match.
    return Optional.ofNullable(BY_NAME.floorEntry(label))
        .map(Map.Entry::getValue)
        .filter(row -> row.covers(label));
  }

  boolean covers(String label) {
    return name.endsWith(".") ? label.startsWith(name) : label.equals(name);
  }
}
