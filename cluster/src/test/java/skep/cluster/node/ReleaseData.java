package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import skep.backup.BackupException;
import skep.backup.BackupFile;
import skep.backup.BackupSecret;
import skep.cluster.seal.SealKey;
import skep.model.Backup;

/// The files that a release's own jar has written under `lab/release-data`.
public record ReleaseData(int level) {
  private static final Path RELEASES = Path.of("../lab/releases.txt");
  private static final Path FILES = Path.of("../cluster/src/test/resources/written-by-level");

  /// Returns the data of each line in `lab/releases.txt`.
  public static List<ReleaseData> all() throws IOException {
    return Files.readAllLines(RELEASES).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> new ReleaseData(Integer.parseInt(line.substring(0, line.indexOf(' ')))))
        .toList();
  }

  /// Whether the release has `up`, and so has deployed the project `shop`.
  public boolean hasProject() {
    return level >= 18;
  }

  /// Fails with the command to run if the file or directory is missing.
  public Path path(String name) {
    var path = FILES.resolve(Integer.toString(level)).resolve(name);
    assertThat(path).as("run `sudo lab/release-data %d`, and commit its files", level).exists();
    return path;
  }

  public Backup backup() throws IOException, BackupException {
    var key = BackupSecret.keyFile(new byte[SealKey.BYTES]);
    return BackupFile.open(Files.readAllBytes(path("backup")), key);
  }
}
