package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.LocalVolume;

/// Reflink copies of a round's volumes in the source's store. Containers are frozen only while
/// these are made, and not while they are sent.
final class VolumeClones implements AutoCloseable {
  /// Only GNU's cp is known to keep all that rsync copies.
  private static final String PROBE =
      """
      cp --version | grep -q 'GNU coreutils'
      echo >"$1/a"
      cp "$2" "$1/a" "$1/b"
      """;

  private final CopyStore store;
  private final List<LocalVolume> volumes;
  private Path directory;
  private boolean isGivenUp;

  VolumeClones(CopyStore store, List<LocalVolume> volumes) {
    this.store = store;
    this.volumes = volumes;
    this.directory = store.temporary();
  }

  /// Clones the live volumes once, which also writes out their dirty pages, and returns whether
  /// that took less than `limit`. False without reflinks, or without room for what changes
  /// meanwhile.
  boolean trial(Duration limit, Guard connected) {
    try {
      if (isGivenUp || !hasReflinks(connected.and(store.roomGuard()))) {
        return false;
      }
      long start = System.nanoTime();
      Guard inTime =
          () -> {
            if (System.nanoTime() - start > limit.toNanos()) {
              throw new IOException("a pass is faster");
            }
          };
      for (var volume : volumes) {
        // Files that vanish make it fail, which says nothing about a frozen volume.
        var _ = clone(volume, connected.and(inTime));
      }
      inTime.check();
      return true;
    } catch (IOException unusable) {
      return false;
    } finally {
      close();
    }
  }

  private boolean hasReflinks(Guard guard) throws IOException {
    var device = Files.getAttribute(Files.createDirectories(directory.resolve("tree")), "unix:dev");
    for (var volume : volumes) {
      if (!Files.getAttribute(volume.directory(), "unix:dev").equals(device)) {
        return false;
      }
    }
    ChildProcess.run(
        guard, "sh", "-ec", PROBE, "sh", directory.toString(), store.disk().reflinkOption());
    return true;
  }

  /// Returns whether the clones are complete. After a failure, {@link #trial} fails too.
  boolean take(Guard guard) throws IOException {
    Files.createDirectories(directory.resolve("tree"));
    for (var volume : volumes) {
      if (!clone(volume, guard)) {
        isGivenUp = true;
        return false;
      }
    }
    return true;
  }

  /// `--preserve=xattr` makes a lost attribute an error.
  private boolean clone(LocalVolume volume, Guard guard) throws IOException {
    var command =
        List.of(
            "cp",
            "-aT",
            "--preserve=xattr",
            store.disk().reflinkOption(),
            volume.directory() + "/.",
            of(volume).toString());
    try (var cp = new ChildProcess(command, Path.of("/"), Map.of(), guard)) {
      return cp.await().code() == 0;
    }
  }

  Path of(LocalVolume volume) {
    return directory.resolve("tree").resolve(volume.name());
  }

  /// What the containers overwrite takes new blocks while the clones exist.
  Guard roomGuard() {
    return store.roomGuard();
  }

  /// Deletes the clones; others may be taken afterwards.
  @Override
  public void close() {
    store.removeAll(List.of(directory));
    directory = store.temporary();
  }
}
