package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.Runtimes;

/// The Java runtime for hosts: this machine's own Java, reduced by `jlink` to the modules that skep
/// needs. Created once for each Java version, then cached.
final class RuntimeImage {
  private static final long USUAL_BYTES = 32L * 1024 * 1024;
  private static final int LIMIT_SECONDS = 180;

  private final Path javaHome;
  private final Path cache;

  /// @param cache directory for created runtimes
  RuntimeImage(Path javaHome, Path cache) {
    this.javaHome = javaHome;
    this.cache = cache;
  }

  /// The runtime that would be created; none if this Java cannot create one.
  Optional<Release.JavaRuntime> runtime() {
    boolean isLinux = System.getProperty("os.name", "").equals("Linux");
    if (!isLinux || !Files.isExecutable(javaHome.resolve("bin/jlink"))) {
      return Optional.empty();
    }
    var arch = System.getProperty("os.arch", "");
    var libc = isMusl() ? "musl" : "glibc";
    var version = Runtime.version();
    var number = version.feature() + "." + version.interim() + "." + version.update();
    var build = version.build().map(each -> "-" + each).orElse("");
    var id =
        Runtimes.Source.OWN.id(
            "%s%s-%s-%s-%s".formatted(number, build, arch, libc, Runtimes.EDITION));
    return Optional.of(new Release.JavaRuntime(id, arch, libc, USUAL_BYTES));
  }

  private static boolean isMusl() {
    try {
      return new String(Files.readAllBytes(Path.of("/proc/self/maps")), UTF_8)
          .contains("/ld-musl-");
    } catch (IOException _) {
      return false;
    }
  }

  boolean isMade() {
    return Files.exists(file());
  }

  private Path file() {
    return cache.resolve(runtime().orElseThrow().id() + ".tar.gz");
  }

  /// Returns the packed runtime; creates it if necessary, which takes some seconds.
  ///
  /// @throws IOException with the output of jlink or tar, if they fail
  synchronized Path make() throws IOException {
    if (isMade()) {
      return file();
    }
    Files.createDirectories(cache);
    var directory = Files.createTempDirectory(cache, "making-");
    try {
      var image = directory.resolve("java");
      run(
          List.of(
              javaHome.resolve("bin/jlink").toString(),
              "--add-modules",
              Runtimes.MODULES,
              "--strip-java-debug-attributes",
              "--no-header-files",
              "--no-man-pages",
              "--output",
              image.toString()));
      var packed = directory.resolve("java.tar.gz");
      var archive = directory.resolve("java.tar").toString();
      run(List.of("tar", "-C", image.toString(), "-cf", archive, "."));
      run(List.of("gzip", "-1", "-n", archive));
      Files.move(packed, file(), StandardCopyOption.ATOMIC_MOVE);
      return file();
    } finally {
      delete(directory);
    }
  }

  private static void run(List<String> words) throws IOException {
    var process = new ProcessBuilder(words).redirectErrorStream(true).start();
    process.getOutputStream().close();
    try {
      var said = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new IOException(words.getFirst() + ": " + said.strip());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      process.destroyForcibly();
    }
  }

  private static void delete(Path directory) throws IOException {
    try (var paths = Files.walk(directory)) {
      for (var path : paths.sorted(java.util.Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
