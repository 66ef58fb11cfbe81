package skep.bootstrap.run;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Runtimes;
import skep.bootstrap.plan.Work;
import skep.bootstrap.plan.Work.Cargo;
import skep.text.Failures;

/// Provides the jar and the runtimes for one run. A runtime is made or downloaded only when a plan
/// needs it. Not thread-safe.
public final class ReleaseFiles {
  private static final Duration DOWNLOAD_TIMEOUT = Duration.ofSeconds(30);

  private final String version;
  private final Path jar;
  private final String jarHash;
  private final RuntimeImage image;
  private final Temurin temurin;
  private final Map<Cargo, Path> paths = new HashMap<>();
  private final Set<Runtimes.Rejection> rejected = new HashSet<>();

  // These three are keyed by `arch/libc`.
  private final Map<String, JavaRuntime> given = new LinkedHashMap<>();
  private final Map<String, Temurin.Build> builds = new LinkedHashMap<>();
  private final Map<String, String> downloadErrors = new HashMap<>();

  private Optional<JavaRuntime> own;

  /// @param cache directory for runtimes
  public ReleaseFiles(String version, Path jar, Path cache, Map<String, String> environment)
      throws HostException {
    this.version = version;
    this.jar = jar;
    this.jarHash = Upload.hash(jar);
    this.image = new RuntimeImage(Path.of(System.getProperty("java.home", "/")), cache);
    this.temurin = new Temurin(environment, cache, DOWNLOAD_TIMEOUT);
    this.own = image.runtime();
    paths.put(Cargo.JAR, jar);
  }

  /// Uses this archive for all hosts of its platform.
  public void addRuntime(Path file) throws HostException {
    var runtime = RuntimeArchive.read(file);
    if (given.putIfAbsent(runtime.platform(), runtime) != null) {
      throw new HostException(
          Reason.FAILED,
          "two --runtime files are for " + runtime.platform(),
          "give one for each platform");
    }
    paths.put(Cargo.runtime(runtime.id()), file);
  }

  public Release release() {
    var downloads = builds.values().stream().map(Temurin.Build::runtime).toList();
    return new Release(
        version,
        jarHash,
        jar.toFile().length(),
        new Runtimes(List.copyOf(given.values()), own, downloads, downloadErrors, rejected));
  }

  /// Looks up the Temurin build for this host, unless it has a better source.
  public void findDownload(HostReport report) {
    report
        .facts()
        .filter(facts -> release().wantsDownload(report.name(), facts))
        .map(HostFacts::platform)
        .ifPresent(this::lookUp);
  }

  private void lookUp(HostFacts.Platform platform) {
    var key = platform.archAndLibc();
    if (!builds.containsKey(key) && !downloadErrors.containsKey(key)) {
      try {
        builds.put(key, temurin.latest(platform.arch(), platform.libc()));
      } catch (IOException e) {
        downloadErrors.put(key, reason(e));
      }
    }
  }

  /// Makes and downloads the runtimes of a plan.
  ///
  /// @return false if jlink failed; a new plan will do without the operator's runtime
  public boolean prepare(BootstrapPlan plan, Consumer<String> progress) throws HostException {
    if (own.isPresent() && isNeeded(plan, own.get()) && !makeOwn(own.get(), progress)) {
      own = Optional.empty();
      return false;
    }
    for (var build : builds.values()) {
      if (isNeeded(plan, build.runtime())) {
        fetch(build, progress);
      }
    }
    return true;
  }

  private static boolean isNeeded(BootstrapPlan plan, JavaRuntime runtime) {
    return plan.steps().stream()
        .anyMatch(step ->
            step.work() instanceof Work.Bring bring && bring.cargo().id().equals(runtime.id()));
  }

  private boolean makeOwn(JavaRuntime runtime, Consumer<String> progress) {
    if (!image.isMade()) {
      progress.accept("making " + runtime.id() + " with jlink, once");
    }
    try {
      paths.put(Cargo.runtime(runtime.id()), image.make());
      return true;
    } catch (IOException e) {
      progress.accept("cannot make a runtime from this Java, trying other sources: " + reason(e));
      return false;
    }
  }

  private void fetch(Temurin.Build build, Consumer<String> progress) throws HostException {
    var runtime = build.runtime();
    if (!temurin.isCached(build)) {
      progress.accept(
          "downloading %s (%d MiB), once".formatted(runtime.id(), runtime.bytes() >> 20));
      try {
        temurin.fetch(build);
      } catch (IOException e) {
        throw new HostException(
            Reason.FAILED,
            "cannot download %s: %s".formatted(runtime.id(), reason(e)),
            "try again, or give a runtime with --runtime FILE");
      }
    }
    paths.put(Cargo.runtime(runtime.id()), temurin.file(build));
  }

  private static String reason(IOException e) {
    var prefix = e instanceof FileSystemException ? "cannot write " : "";
    return prefix + Failures.message(e).lines().findFirst().orElse("");
  }

  /// The files to upload, after {@link #prepare}.
  public Map<Cargo, Path> paths() {
    return Map.copyOf(paths);
  }

  /// Excludes the runtimes that did not start from later plans. A given file is never replaced, and
  /// nothing comes after Temurin.
  ///
  /// @return whether there are failures, and another runtime may fix each of them
  public boolean rejectFailed(List<HostReport> reports, Map<String, HostException> failures) {
    int before = rejected.size();
    for (var report : reports) {
      var failure = failures.get(report.name());
      if (failure != null && Upload.isJavaStartFailure(failure)) {
        report
            .facts()
            .flatMap(facts -> release().runtime(report.name(), facts))
            .filter(runtime ->
                Runtimes.Source.OWN.provides(runtime) || Runtimes.Source.HOST.provides(runtime))
            .ifPresent(
                runtime -> rejected.add(new Runtimes.Rejection(report.name(), runtime.id())));
      }
    }
    return !failures.isEmpty() && rejected.size() - before == failures.size();
  }
}
