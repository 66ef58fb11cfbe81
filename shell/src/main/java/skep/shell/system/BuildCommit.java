package skep.shell.system;

import java.io.IOException;
import java.util.jar.JarFile;

/// The commit that a jar was built from, as its manifest says.
final class BuildCommit {
  private static final String UNKNOWN = "unknown";

  private BuildCommit() {}

  static String ofThisProgram() {
    return of(System.getProperty("java.class.path", ""));
  }

  /// The abbreviated hash, with `-dirty` if there were uncommitted changes; or `unknown`.
  static String of(String jar) {
    try (var file = new JarFile(jar)) {
      var manifest = file.getManifest();
      var commit = manifest == null ? null : manifest.getMainAttributes().getValue("Git-Commit");
      return commit == null ? UNKNOWN : commit.replaceFirst("^(\\p{XDigit}{8})\\p{XDigit}+", "$1");
    } catch (IOException _) {
      return UNKNOWN; // runs from class directories
    }
  }
}
