package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.base.ProcessDirectory;
import skep.base.ProcessResult.Ending;
import skep.base.Subprocess;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.Runtimes;
import skep.text.Failures;

/// Identifies the runtime in a file given with `--runtime`. The platform is read from the ELF
/// header of `bin/java`, because the `release` file of a jlink image does not name it.
final class RuntimeArchive {
  private static final Pattern LAUNCHER = Pattern.compile("(\\./)?(\\w[^/]*/)?bin/java");
  private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"(\\d{1,3})");
  private static final String ELF_MAGIC = "\177ELF";
  private static final int ELF_MACHINE_OFFSET = 18;
  private static final char EM_X86_64 = 62;
  private static final char EM_AARCH64 = 183;
  private static final int HASH_DIGITS = 12;

  private RuntimeArchive() {}

  static JavaRuntime read(Path file) throws HostException {
    try {
      if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
        throw new IOException("not a readable file");
      }
      var names = tar(file, "-t").lines().toList();
      var java =
          names.stream()
              .filter(LAUNCHER.asMatchPredicate())
              .findFirst()
              .orElseThrow(
                  () -> new IOException("it has no bin/java at its top or one level below"));
      var release = java.replaceFirst("bin/java$", "release");
      requireVersion(names.contains(release) ? tar(file, "-xO", release) : "");
      var launcher = tar(file, "-xO", java);
      return new JavaRuntime(
          Runtimes.Source.FILE.id(Upload.hash(file).substring(0, HASH_DIGITS)),
          arch(launcher),
          launcher.contains("/ld-musl-") ? "musl" : "glibc",
          Files.size(file));
    } catch (IOException e) {
      throw new HostException(
          Reason.FAILED,
          "--runtime %s: %s".formatted(file, Failures.message(e)),
          "give the .tar.gz of a Java 25 JRE or JDK for Linux");
    }
  }

  private static void requireVersion(String release) throws IOException {
    var version = VERSION.matcher(release);
    if (!version.find()) {
      throw new IOException("it has no `release` file that names the Java version");
    }
    if (Integer.parseInt(version.group(1)) < Runtimes.JAVA_VERSION) {
      throw new IOException("it is older than Java " + Runtimes.JAVA_VERSION);
    }
  }

  private static String arch(String launcher) throws IOException {
    if (!launcher.startsWith(ELF_MAGIC) || launcher.length() <= ELF_MACHINE_OFFSET) {
      throw new IOException("its bin/java is not a Linux executable");
    }
    return switch (launcher.charAt(ELF_MACHINE_OFFSET)) {
      case EM_X86_64 -> "amd64";
      case EM_AARCH64 -> "aarch64";
      default -> throw new IOException("it is neither for amd64 nor for arm64");
    };
  }

  /// The output of tar, one character for each byte. GNU, BSD and BusyBox take these options.
  private static String tar(Path file, String mode, String... members) throws IOException {
    var command =
        new ArrayList<>(List.of("tar", mode + "zf", ProcessDirectory.absolute(file).toString()));
    command.addAll(List.of(members));
    var tar = Subprocess.of(command).charset(ISO_8859_1).timeout(Duration.ofMinutes(10)).run();
    if (!tar.isOk()) {
      throw new IOException(
          tar.ending() == Ending.EXITED ? "not a complete .tar.gz archive" : tar.why());
    }
    return tar.stdout();
  }
}
