package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import skep.cluster.data.copier.FileStamps.WritableMaps;

/// The files that can change without an inotify event, by memory maps and asynchronous writes.
final class OpenFiles {
  private static final int ACCESS_BITS = 3;

  private OpenFiles() {}

  /// The inodes, on any file system, that a process has opened or mapped for writing.
  static Set<Long> writable() throws IOException {
    var inodes = new HashSet<>(WritableMaps.scan(Instant.now()).inodes());
    try (var processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      for (var process : processes) {
        try (var descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
          descriptors.forEach(descriptor -> writable(process, descriptor).ifPresent(inodes::add));
        } catch (IOException | DirectoryIteratorException ended) {
          // Its files are closed.
        }
      }
    }
    return inodes;
  }

  /// Linux has the inode in `fdinfo` since 5.14. Unlike `stat`, that never waits for a server.
  private static Optional<Long> writable(Path process, Path descriptor) {
    try {
      if (!Files.readSymbolicLink(descriptor).isAbsolute()) {
        return Optional.empty();
      }
      var info = process.resolve("fdinfo").resolve(descriptor.getFileName());
      for (var line : Files.readAllLines(info, ISO_8859_1)) {
        var value = line.substring(line.indexOf(':') + 1).strip();
        if (line.startsWith("flags:") && (Long.parseLong(value, 8) & ACCESS_BITS) == 0) {
          return Optional.empty();
        }
        if (line.startsWith("ino:")) {
          return Optional.of(Long.parseUnsignedLong(value));
        }
      }
      return Optional.of((Long) Objects.requireNonNull(Files.getAttribute(descriptor, "unix:ino")));
    } catch (IOException closed) {
      return Optional.empty();
    }
  }
}
