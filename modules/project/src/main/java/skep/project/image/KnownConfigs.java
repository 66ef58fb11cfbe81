package skep.project.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.base.Directories;

/// The config digests of the latest builds. The containerd store tells them only in `docker save`,
/// and its image ids change with each build's attestation. A lost entry only costs an export.
record KnownConfigs(Path directory) {
  private static final int ENTRIES_MAX = 200;

  Optional<String> config(String fingerprint) {
    return lines().stream()
        .filter(line -> line.startsWith(fingerprint + " "))
        .map(line -> line.substring(fingerprint.length() + 1))
        .findFirst();
  }

  void remember(String fingerprint, String config) {
    var others =
        lines().stream()
            .filter(line -> !line.startsWith(fingerprint))
            .limit(ENTRIES_MAX - 1)
            .toList();
    try {
      Directories.createPrivate(directory);
      AtomicFile.at(file())
          .concurrent()
          .unsynced()
          .write(fingerprint + " " + config + "\n" + String.join("\n", others));
    } catch (IOException readOnly) {
      // The next run exports the image again.
    }
  }

  private Path file() {
    return directory.resolve("image-configs");
  }

  private List<String> lines() {
    try {
      return Files.readAllLines(file());
    } catch (IOException none) {
      return List.of();
    }
  }
}
