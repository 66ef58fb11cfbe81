package skep.bootstrap.plan;

import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.Script;
import skep.model.SkepVersion;

/// Scripts that install an uploaded jar or runtime. Each fills the directory `$new`, which gets its
/// final name only when it is complete and on disk. A damaged directory of that name is replaced.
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

  private static final String CHECKS = FactsScript.resource("intact.sh");

  /// The last release whose bootstrap installs itself over a newer one.
  private static final SkepVersion LAST_UNGUARDED = new SkepVersion(0, 10, 0);

  private UploadScripts() {}

  static Work.Bring runtime(String id) {
    var directory = "/opt/skep/runtimes/" + id;
    return new Work.Bring(
        Work.Cargo.runtime(id),
        CHECKS + "is_intact_runtime " + directory,
        CHECKS + install(directory, UNPACK + startCheck("\"$new\""), "checksums \"$new\""));
  }

  static Work.Bring jar(String directory, String version, String runtimeId) {
    return version(directory, copyJar("../../runtimes/" + runtimeId) + marks(version));
  }

  static Work.Bring jarOnHostJava(String directory, String version, String javaHome) {
    return version(
        directory, startCheck(Script.quoted(javaHome)) + copyJar(javaHome) + marks(version));
  }

  /// Writes what keeps an older skep from replacing this one. Preflight reads the file `release`,
  /// which outlasts damage to the jar or its runtime. skep 0.10.0 and earlier compare no versions,
  /// but stop at a lock whose time has not expired, and print its owner. The launcher links that
  /// lock into `/run`.
  private static String marks(String version) {
    var release = "printf '%%s\\n' %s >\"$new/release\"\n".formatted(Script.quoted(version));
    if (SkepVersion.parse(version).filter(LAST_UNGUARDED::isOlderThan).isEmpty()) {
      return release;
    }
    var owner =
        "skep %s keeps this lock, so that an older skep cannot downgrade the host. Do not wait: upgrade skep on your machine"
            .formatted(version);
    return release
        + """
        mkdir "$new/lock"
        printf '%%s\\n' %s >"$new/lock/owner"
        touch -t 210001010000 "$new/lock/owner"
        """
            .formatted(Script.quoted(owner));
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

  private static Work.Bring version(String directory, String fill) {
    return new Work.Bring(
        Work.Cargo.JAR, CHECKS + "is_intact_version " + directory, install(directory, fill, ":"));
  }

  /// @param marker a command that prints the content of `.complete`
  private static String install(String target, String fill, String marker) {
    return """
    umask 022
    new=%1$s.new
    trap 'rm -rf "$new" "$file"' EXIT
    rm -rf "$new"
    mkdir -p "$new"
    chmod 0755 /opt/skep
    %2$srm -f "$file"
    sync -f "$new"
    %3$s >"$new/.complete"
    sync -d "$new/.complete" "$new"
    rm -rf %1$s
    mv -T "$new" %1$s
    sync -f %1$s
    """
        .formatted(target, fill, marker);
  }
}
