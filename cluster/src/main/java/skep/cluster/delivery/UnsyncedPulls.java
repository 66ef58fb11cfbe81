package skep.cluster.delivery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import skep.base.AtomicFile;
import skep.base.Directories;

/// The images whose pull has begun, and is not known to be on disk. Those that the file names when
/// the daemon starts are suspects: a power cut may have left their files empty. [NodeBuilds] lists
/// the build cache like an image. Thread-safe.
final class UnsyncedPulls {
  /// A pull that fails stays in the file.
  private static final int NAMES_MAX = 200;

  private final Path file;
  private final Set<String> suspects = new LinkedHashSet<>();
  private final Set<String> open = new LinkedHashSet<>();

  UnsyncedPulls(Path file) {
    this.file = file;
  }

  /// Call it before the first pull.
  synchronized void load() throws IOException {
    suspects.addAll(Files.exists(file) ? Files.readAllLines(file) : List.of());
    open.addAll(suspects);
  }

  synchronized void begin(String reference) throws IOException {
    if (open.add(reference)) {
      write();
    }
  }

  /// A suspect stays one: its pull may have found the damaged layers present.
  synchronized void synced(String reference) throws IOException {
    if (!suspects.contains(reference) && open.remove(reference)) {
      write();
    }
  }

  synchronized boolean isSuspect(String reference) {
    return suspects.contains(reference);
  }

  /// The image was read, and is intact or gone.
  synchronized void checked(String reference) throws IOException {
    suspects.remove(reference);
    synced(reference);
  }

  private void write() throws IOException {
    Directories.createPrivate(Objects.requireNonNull(file.getParent()));
    var latest = open.stream().skip(Math.max(0, open.size() - NAMES_MAX)).toList();
    AtomicFile.at(file).write(String.join("\n", latest));
  }
}
