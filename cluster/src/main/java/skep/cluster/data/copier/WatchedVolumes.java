package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.LocalVolume;

/// Decides for each pass of a round whether it reads a volume's whole tree, or only its changes.
final class WatchedVolumes implements AutoCloseable {
  private final WatchSettings settings;
  private final Set<String> large = new HashSet<>();
  private final Map<String, ChangeLister> changes = new HashMap<>();
  private long addedWatches;
  private String obstacle = "";

  /// @param entriesMin a volume with fewer files and directories is always read whole
  /// @param watchLimit the kernel's setting
  record WatchSettings(long entriesMin, Path watchLimit) {
    static final WatchSettings DEFAULT = new WatchSettings(10_000, Inotify.WATCH_LIMIT);

    /// The kernel's default limit is at least 8,192.
    private static final int UNNOTICED_WATCHES = 2_000;
  }

  WatchedVolumes(WatchSettings settings) {
    this.settings = settings;
  }

  void consider(LocalVolume volume, TreeSize size) {
    if (size.entries() < settings.entriesMin()) {
      return;
    }
    large.add(volume.name());
    if (size.directories() > WatchSettings.UNNOTICED_WATCHES
        && Inotify.addToLimit(settings.watchLimit(), size.directories())) {
      addedWatches += size.directories();
    }
  }

  /// Whether passes may copy only listed changes.
  boolean hasLargeVolume() {
    return !large.isEmpty();
  }

  /// Whether a large volume still needs a pass over its whole tree.
  boolean needsWholePass() {
    return !changes.keySet().containsAll(large);
  }

  /// Empty for the whole tree.
  ///
  /// @param isLive whether another pass follows
  Optional<ChangeList> next(LocalVolume volume, boolean isLive, Guard guard) throws IOException {
    try {
      var watched = changes.get(volume.name());
      var list = watched == null ? Optional.<ChangeList>empty() : watched.next(guard);
      if (list.isEmpty()) {
        forget(volume.name());
        if (isLive && large.contains(volume.name())) {
          changes.put(volume.name(), new ChangeLister(volume.directory(), guard));
        }
      }
      return list;
    } catch (Inotify.RefusedException e) {
      giveUp(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  /// The pass may have skipped files that get no further event.
  void hadErrors(LocalVolume volume, Optional<ChangeList> list) {
    var watched = changes.get(volume.name());
    if (watched != null && list.isPresent()) {
      watched.repeat(list.get());
    } else {
      forget(volume.name());
    }
  }

  /// See {@link ChangeLister#hadAllUntil}.
  boolean hadAllUntil(Instant end, Guard guard) throws IOException {
    boolean hadAll = true;
    for (var watched : changes.values()) {
      hadAll &= watched.hadAllUntil(end, guard);
    }
    return hadAll;
  }

  /// All later passes read whole trees.
  void giveUp(String why) {
    obstacle = why;
    large.clear();
    close();
  }

  /// Why a large volume is read whole, as the end of a sentence; or nothing.
  String explanation() {
    return obstacle.isEmpty() ? "" : " (each pass reads all files, because " + obstacle + ")";
  }

  private void forget(String volume) {
    Optional.ofNullable(changes.remove(volume)).ifPresent(ChangeLister::close);
  }

  @Override
  public void close() {
    changes.values().forEach(ChangeLister::close);
    changes.clear();
    if (addedWatches > 0) {
      var _ = Inotify.addToLimit(settings.watchLimit(), -addedWatches);
      addedWatches = 0;
    }
  }
}
