package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import skep.cluster.data.copier.CopyRound;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.HeldCopy;
import skep.model.VolumeBackup.BackupSource;
import skep.text.Failures;

/// Names and deletes the copies that backups and restores make in the node's store. Thread-safe.
final class TemporaryCopies {
  static final String BACKUP = "backup-";
  static final String EXPORT = "export-";

  private static final System.Logger LOG = System.getLogger(TemporaryCopies.class.getName());
  private static final Pattern RESTORE = Pattern.compile("restore-(\\d{1,12})-.*");

  /// A restored copy that was not installed by then has lost its client.
  private static final Duration RESTORE_KEPT = Duration.ofDays(1);

  private final VolumeCopier copier;
  private final InstantSource clock;
  private final Set<String> inUse = ConcurrentHashMap.newKeySet();

  @FunctionalInterface
  interface CopyReader<T> {
    T read(HeldCopy copy) throws IOException;
  }

  TemporaryCopies(VolumeCopier copier, InstantSource clock) {
    this.copier = copier;
    this.clock = clock;
  }

  /// Copies the volumes at one instant, and deletes the copy once it was read. The same volumes get
  /// the same name, so a crash leaves at most one unfinished copy, which the next backup uses.
  ///
  /// @param prefix {@link #BACKUP} or {@link #EXPORT}
  <T> T withFrozen(String prefix, BackupSource source, Duration maxPause, CopyReader<T> reader)
      throws IOException {
    var name = prefix + UUID.nameUUIDFromBytes(source.volumes().toString().getBytes(UTF_8));
    if (!inUse.add(name)) {
      throw new IOException("another backup of these volumes is running; try again later");
    }
    try {
      copier.round(
          new CopyRound(
              name,
              source.volumes(),
              source.markers(),
              Optional.empty(),
              CopyRound.Mode.FROZEN,
              maxPause),
          _ -> {});
      try (var held = copier.hold(name)) {
        return reader.read(held);
      }
    } finally {
      delete(name);
      inUse.remove(name);
    }
  }

  static boolean isRestore(String name) {
    return RESTORE.matcher(name).matches();
  }

  String newRestoreName() {
    return "restore-%d-%s".formatted(clock.instant().getEpochSecond(), UUID.randomUUID());
  }

  /// Also on an interrupted thread. What is left after a failure goes with a later {@link #sweep}.
  void delete(String name) {
    boolean isInterrupted = Thread.interrupted();
    try {
      copier.delete(name);
    } catch (IOException e) {
      LOG.log(
          Level.WARNING, () -> "cannot delete copy %s: %s".formatted(name, Failures.message(e)));
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Deletes the copies that a crash or a lost client has left.
  void sweep() throws IOException {
    for (var copy : copier.copies()) {
      var name = copy.name();
      var restore = RESTORE.matcher(name);
      boolean isLeft =
          restore.matches()
              ? Instant.ofEpochSecond(Long.parseLong(restore.group(1)))
                  .plus(RESTORE_KEPT)
                  .isBefore(clock.instant())
              : name.startsWith(BACKUP) || name.startsWith(EXPORT);
      if (isLeft && inUse.add(name)) {
        delete(name);
        inUse.remove(name);
      }
    }
  }
}
