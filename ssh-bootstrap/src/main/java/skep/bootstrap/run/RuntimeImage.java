package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.ProcessDirectory;
import skep.base.Subprocess;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.Runtimes;

/// The Java runtime for hosts: this machine's own Java, reduced by `jlink` to the modules that skep
/// needs. Created once for each Java version, then cached.
public final class RuntimeImage {
  /// Name of the runtime directory beside a packaged or installed jar. `launch.sh` looks for it.
  public static final String BUNDLED = "skep-java";

  /// The simulated containers of `skep demo` serve HTTP.
  private static final String OPERATOR_MODULES = Runtimes.MODULES + ",jdk.httpserver";

  private static final long USUAL_BYTES = 32L * 1024 * 1024;
  private static final Duration TIMEOUT = Duration.ofMinutes(15);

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
    if (!isLinux || !canReduce(javaHome)) {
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
      reduce(javaHome, Runtimes.MODULES, image);
      var packed = directory.resolve("java.tar.gz");
      var archive = directory.resolve("java.tar").toString();
      run(List.of("tar", "-C", image.toString(), "-cf", archive, "."));
      run(List.of("gzip", "-1", "-n", archive));
      AtomicFile.sync(packed);
      return AtomicFile.rename(packed, file());
    } finally {
      Directories.deleteTree(directory);
    }
  }

  /// Whether this Java has `jlink`, or is a bundled runtime, which is reduced already.
  public static boolean canReduce(Path javaHome) {
    return javaHome.endsWith(BUNDLED) || Files.isExecutable(javaHome.resolve("bin/jlink"));
  }

  /// Makes `target` a runtime from this Java, for all users. An equal one is left in place, because
  /// a daemon may run on it.
  public static void install(Path javaHome, Path target) throws IOException {
    var parent = Files.createDirectories(ProcessDirectory.absolute(target).getParent());
    var directory = Files.createTempDirectory(parent, ".skep");
    try {
      var image = directory.resolve("new");
      reduceOrCopy(javaHome, image);
      run(List.of("chmod", "-R", "a+rX", image.toString()));
      run(List.of(image.resolve("bin/java").toString(), "-version"));
      var release = target.resolve("release");
      if (Files.exists(release) && Files.mismatch(release, image.resolve("release")) < 0) {
        return;
      }
      AtomicFile.syncTree(image);
      if (Files.exists(target)) {
        Files.move(target, directory.resolve("old"));
      }
      AtomicFile.rename(image, target);
    } finally {
      Directories.deleteTree(directory);
    }
  }

  /// Some JDKs, such as conda-forge's, come without the module files that `jlink` needs.
  private static void reduceOrCopy(Path javaHome, Path image) throws IOException {
    try {
      reduce(javaHome, OPERATOR_MODULES, image);
    } catch (IOException e) {
      if (Files.exists(image) || Files.exists(javaHome.resolve("jmods"))) {
        throw e;
      }
      run(List.of("cp", "-RL", javaHome.toString(), image.toString()));
      Files.deleteIfExists(image.resolve("lib/src.zip"));
    }
  }

  private static void reduce(Path javaHome, String modules, Path image) throws IOException {
    run(
        javaHome.endsWith(BUNDLED)
            ? List.of("cp", "-RP", javaHome.toString(), image.toString())
            : List.of(
                javaHome.resolve("bin/jlink").toString(),
                "--add-modules",
                modules,
                "--strip-java-debug-attributes",
                "--no-header-files",
                "--no-man-pages",
                "--output",
                image.toString()));
  }

  private static void run(List<String> words) throws IOException {
    var result = Subprocess.of(words).timeout(TIMEOUT).run();
    if (!result.isOk()) {
      throw new IOException(words.getFirst() + ": " + (result.stdout() + result.stderr()).strip());
    }
  }
}
