package skep.bootstrap.plan;

import skep.bootstrap.host.Script;

/// Scripts that install an uploaded jar or runtime. Each fills the directory `$new`, which gets its
/// final name only when it is complete.
final class UploadScripts {
  /// Published archives have one directory around the runtime; those made here have none.
  private static final String UNPACK =
      """
      tar -xzof "$file" -C "$new"
      for java in "$new"/*/bin/java; do
        if [ -e "$java" ] && [ ! -e "$new/bin/java" ]; then
          rm -rf "$new.home"
          mv "${java%/bin/java}" "$new.home"
          rm -rf "$new"
          mv "$new.home" "$new"
        fi
      done
      chmod -R u=rwX,go=rX "$new"
      """;

  private UploadScripts() {}

  static Work.Bring runtime(String id) {
    return bring(
        Work.Cargo.runtime(id), "/opt/skep/runtimes/" + id, UNPACK + startCheck("\"$new\""));
  }

  static Work.Bring jar(String directory, String runtimeId) {
    return bring(Work.Cargo.JAR, directory, copyJar("../../runtimes/" + runtimeId));
  }

  static Work.Bring jarOnHostJava(String directory, String javaHome) {
    return bring(
        Work.Cargo.JAR, directory, startCheck(Script.quoted(javaHome)) + copyJar(javaHome));
  }

  private static String copyJar(String javaHome) {
    return """
        cp "$file" "$new/skep.jar"
        chmod 0644 "$new/skep.jar"
        ln -s %s "$new/java"
        """
        .formatted(Script.quoted(javaHome));
  }

  /// On failure, prints the message of the loader or the JVM as one line.
  private static String startCheck(String home) {
    return """
        output=$(%s/bin/java -Xmx32m --add-modules %s -version 2>&1) || {
          printf '%%s\\n' "${output:-exit code $?}" | head -n 4 | tr '\\n' ' ' >&2
          exit %d
        }
        """
        .formatted(home, Runtimes.MODULES, Work.Bring.JAVA_DOES_NOT_START);
  }

  private static Work.Bring bring(Work.Cargo cargo, String target, String fill) {
    return new Work.Bring(
        cargo,
        "[ -e %s/.complete ]".formatted(target),
        """
        umask 022
        new=%1$s.new
        trap 'rm -rf "$new" "$file"' EXIT
        rm -rf "$new"
        mkdir -p "$new"
        chmod 0755 /opt/skep
        %2$stouch "$new/.complete"
        mv -T "$new" %1$s
        """
            .formatted(target, fill));
  }
}
