package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.seal.SealKey;
import skep.model.ModelJson;
import skep.protocol.backup.BackupException;
import skep.protocol.backup.BackupFile;
import skep.protocol.backup.BackupSecret;
import skep.protocol.model.Backup;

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

  /// Returns the releases that have projects, and with them volumes, routes and project files.
  public static List<ReleaseData> withProjects() throws IOException {
    return all().stream().filter(ReleaseData::hasProject).toList();
  }

  /// Returns the releases from a level on.
  public static List<ReleaseData> since(int level) throws IOException {
    return all().stream().filter(release -> release.level >= level).toList();
  }

  /// Asserts that `read`, written as JSON, has every name and value of `file`.
  public static void assertWhole(Path file, Object read) throws IOException {
    EarlierVersionTest.keepsAll(Files.readString(file), ModelJson.write(read));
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

  /// Copies a directory to `target`, which must not exist. Tests open copies, because the owner of
  /// a file may change or delete it.
  public Path copy(String name, Path target) throws IOException {
    var source = path(name);
    try (var paths = Files.walk(source)) {
      for (var path : paths.toList()) {
        Files.copy(path, target.resolve(source.relativize(path)));
      }
    }
    var acks = target.resolve("raft/raft.ack.gz");
    if (Files.exists(acks)) {
      try (var unpacked = new GZIPInputStream(Files.newInputStream(acks))) {
        Files.copy(unpacked, acks.resolveSibling("raft.ack"));
      }
    }
    return target;
  }

  /// Returns a copy of the worker's state directory, inside `directory`.
  public StateDirectory copyWorker(Path directory) throws IOException {
    return new StateDirectory(copy("worker/state", directory.resolve("worker")));
  }

  public Backup backup() throws IOException, BackupException {
    var key = BackupSecret.keyFile(new byte[SealKey.BYTES]);
    return BackupFile.open(Files.readAllBytes(path("backup")), key);
  }
}
