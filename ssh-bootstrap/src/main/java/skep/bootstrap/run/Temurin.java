package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import skep.base.AtomicFile;
import skep.bootstrap.host.HostException;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.Runtimes;
import skep.text.JsonText;
import skep.text.Value;

/// Finds Temurin JREs with Adoptium's API, and keeps verified downloads in a cache.
final class Temurin {
  /// Environment variable: the base URL of the API, or `off`.
  static final String MIRROR = "SKEP_RUNTIME_MIRROR";

  private static final String ADOPTIUM = "https://api.adoptium.net";
  private static final int MAX_INDEX_BYTES = 4 << 20;

  /// One published JRE.
  ///
  /// @param index the API response that describes it
  record Build(JavaRuntime runtime, String link, String sha256, String index) {}

  private final String base;
  private final Download download;
  private final Path cache;

  /// @param timeout for each response and each pause within it
  Temurin(Map<String, String> environment, Path cache, Duration timeout) {
    var mirror = environment.getOrDefault(MIRROR, System.getenv().getOrDefault(MIRROR, ""));
    this.base = mirror.isEmpty() ? ADOPTIUM : mirror.replaceFirst("/+$", "");
    this.download = new Download(environment, timeout);
    this.cache = cache;
  }

  /// The latest build; the last one downloaded if the server is unavailable.
  Build latest(String arch, String libc) throws IOException {
    if (!arch.equals("amd64") && !arch.equals("aarch64")) {
      throw new IOException("skep downloads it only for amd64 and arm64");
    }
    try {
      var index = new ByteArrayOutputStream();
      download.copy(indexUrl(arch, libc), index, MAX_INDEX_BYTES);
      return parse(index.toString(UTF_8), arch, libc);
    } catch (IOException e) {
      return cached(arch, libc).orElseThrow(() -> e);
    }
  }

  private Optional<Build> cached(String arch, String libc) {
    try {
      return Optional.of(parse(Files.readString(indexFile(arch, libc)), arch, libc))
          .filter(this::isCached);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private URI indexUrl(String arch, String libc) throws IOException {
    if (base.equals("off")) {
      throw new IOException(MIRROR + " is off");
    }
    var url =
        "%s/v3/assets/latest/%d/hotspot?architecture=%s&image_type=jre&os=%s&vendor=eclipse"
            .formatted(base, Runtimes.JAVA_VERSION, apiArch(arch), apiOs(libc));
    try {
      return Download.resolve(URI.create(""), url);
    } catch (IOException e) {
      throw new IOException(MIRROR + " must be `off` or an http(s) URL without credentials", e);
    }
  }

  private static String apiArch(String arch) {
    return arch.equals("amd64") ? "x64" : arch;
  }

  private static String apiOs(String libc) {
    return libc.equals("musl") ? "alpine-linux" : "linux";
  }

  /// Filters again, because a static mirror ignores the query.
  private static Build parse(String index, String arch, String libc) throws IOException {
    for (var asset : json(index).items()) {
      var binary = asset.get("binary");
      if (binary.get("architecture").text().equals(apiArch(arch))
          && binary.get("os").text().equals(apiOs(libc))
          && binary.get("image_type").text().equals("jre")) {
        var name = asset.get("release_name").text();
        var archive = binary.get("package");
        var sha256 = archive.get("checksum").text();
        var size = archive.get("size").text();
        if (!name.matches("jdk-[\\w.+-]{1,40}")
            || !sha256.matches("\\p{XDigit}{64}")
            || !size.matches("\\d{1,9}")) {
          throw new IOException("the server lists it without a valid name, size or checksum");
        }
        var version = name.substring("jdk-".length()).replace('+', '-');
        var id = Runtimes.Source.TEMURIN.id(version + "-" + arch + "-" + libc);
        return new Build(
            new JavaRuntime(id, arch, libc, Long.parseLong(size)),
            archive.get("link").text(),
            sha256,
            index);
      }
    }
    throw new IOException("the server lists no JRE for this platform");
  }

  private static Value json(String index) throws IOException {
    try {
      return JsonText.read(index);
    } catch (IllegalArgumentException e) {
      throw new IOException("the server's response is not JSON", e);
    }
  }

  boolean isCached(Build build) {
    return matches(file(build), build);
  }

  private static boolean matches(Path file, Build build) {
    try {
      return Upload.hash(file).equalsIgnoreCase(build.sha256());
    } catch (HostException _) {
      return false;
    }
  }

  /// Where the archive is once it is cached.
  Path file(Build build) {
    return cache.resolve(build.runtime().id() + ".tar.gz");
  }

  private Path indexFile(String arch, String libc) {
    return cache.resolve("temurin-%s-%s.json".formatted(arch, libc));
  }

  /// Downloads the archive. It enters the cache only if it has the published checksum.
  void fetch(Build build) throws IOException {
    var runtime = build.runtime();
    var url = Download.resolve(indexUrl(runtime.arch(), runtime.libc()), build.link());
    Files.createDirectories(cache);
    AtomicFile.at(file(build))
        .concurrent()
        .fill(partial -> {
          partial.toFile().deleteOnExit();
          try (var out = Files.newOutputStream(partial)) {
            download.copy(url, out, runtime.bytes());
          }
          if (!matches(partial, build)) {
            throw new IOException("its SHA-256 checksum is not the published " + build.sha256());
          }
        });
    Files.writeString(indexFile(runtime.arch(), runtime.libc()), build.index());
  }
}
