package skep.shell.system;

import java.io.IOException;
import java.util.Optional;
import java.util.jar.JarFile;

/// The release and the commit that a jar was built from, as its manifest says.
///
/// @param commit the abbreviated hash, with `-dirty` if there were uncommitted changes
public record BuildVersion(String release, Optional<String> commit) {
  private static final BuildVersion NO_JAR =
      new BuildVersion("development build", Optional.empty());

  /// Opens the jar, which takes as long as a whole command.
  public static BuildVersion ofThisProgram() {
    return of(System.getProperty("java.class.path", ""));
  }

  static BuildVersion of(String jar) {
    try (var file = new JarFile(jar, false)) {
      var manifest = file.getManifest();
      if (manifest == null) {
        return NO_JAR;
      }
      var entries = manifest.getMainAttributes();
      return new BuildVersion(
          Optional.ofNullable(entries.getValue("Implementation-Version")).orElse(NO_JAR.release),
          Optional.ofNullable(entries.getValue("Git-Commit"))
              .filter(commit -> !commit.equals("unknown"))
              .map(commit -> commit.replaceFirst("^(\\p{XDigit}{8})\\p{XDigit}+", "$1")));
    } catch (IOException _) {
      return NO_JAR; // runs from class directories
    }
  }

  /// `0.5.0+0123abcd`, which is valid in Semantic Versioning and as the version of a `.deb`.
  public String text() {
    return release + commit.map(hash -> "+" + hash.replace('-', '.')).orElse("");
  }
}
