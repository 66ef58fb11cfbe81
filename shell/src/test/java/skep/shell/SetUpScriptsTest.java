package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.text.Hashes;

/// `.mvn/fetch-jdk` and `mvnw` with a local server, whose JDK and Maven are stubs.
final class SetUpScriptsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath();
  private static final String INDEX = "/v3/assets/latest/25/hotspot";
  private static final String MAVEN =
      "/org/apache/maven/apache-maven/3.10.0/apache-maven-3.10.0-bin.zip";
  private static final int TIMEOUT_SECONDS = 120;

  @TempDir Path home;
  private HttpServer server;
  private final Map<String, byte[]> served = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final Map<String, String> environment = new HashMap<>();

  /// A JDK's download releases the first, then waits for the second.
  private final Semaphore downloading = new Semaphore(0);

  private final Semaphore mayDownload = new Semaphore(100);

  private record Started(Process process, Path output) {
    String exits(int code) throws Exception {
      assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      var text = Files.readString(output);
      assertThat(process.exitValue()).as(text).isEqualTo(code);
      return text;
    }
  }

  @BeforeEach
  void serve() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var path = exchange.getRequestURI().getPath();
            requests.add(exchange.getRequestURI().toString());
            if (path.endsWith(".tar.gz")) {
              downloading.release();
              mayDownload.acquireUninterruptibly();
            }
            var body = served.getOrDefault(path, new byte[0]);
            exchange.sendResponseHeaders(body.length == 0 ? 404 : 200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
    environment.put("HOME", home.toString());
    environment.put("PATH", home + "/bin:" + System.getenv("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("SKEP_RUNTIME_MIRROR", url());
    platform("Linux", "x86_64", "GNU libc");
  }

  @AfterEach
  void stop() {
    mayDownload.release(100);
    server.stop(0);
  }

  private String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void script(String file, String body) throws IOException {
    var path = home.resolve(file);
    Files.createDirectories(path.getParent());
    Files.writeString(path, "#!/bin/sh\n" + body + "\n");
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
  }

  private void platform(String system, String machine, String libc) throws IOException {
    script("bin/uname", "[ \"$1\" = -m ] && echo %s || echo %s".formatted(machine, system));
    script("bin/ldd", "echo " + libc);
  }

  private Started start(String... command) throws IOException {
    var output = Files.createTempFile(home, "output", "");
    var program = Subprocess.of(command).in(home).onlyEnvironment(environment).mergeStderr();
    return new Started(program.stdout(Redirect.to(output.toFile())).start(), output);
  }

  private Started fetch() throws IOException {
    return start("sh", ROOT + "/.mvn/fetch-jdk", "skep", home + "/the cache/25");
  }

  private List<String> cached() throws IOException {
    try (var files = Files.list(home.resolve("the cache"))) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private static String sha256(byte[] bytes) {
    return HexFormat.of().formatHex(Hashes.sha256(bytes));
  }

  /// Publishes a JDK for one platform, between entries that must not be taken.
  private void publish(String os, String arch, String link) throws Exception {
    var jdk = os.equals("mac") ? "jdk-25+1/Contents/Home" : "jdk-25+1";
    script(jdk + "/bin/java", "true");
    script(jdk + "/bin/javac", "true");
    Files.writeString(home.resolve(jdk + "/release"), "JAVA_VERSION=\"25.0.1\"\n");
    start("tar", "-czf", "jdk.tar.gz", "jdk-25+1").exits(0);
    var archive = Files.readAllBytes(home.resolve("jdk.tar.gz"));
    served.put("/v3/assets/latest/25/jdk.tar.gz", archive);
    var entry =
        """
        {"binary": {"architecture": "%s", "download_count": 1, "image_type": "%s", "os": "%s",
          "package": {"checksum": "%s", "checksum_link": "/sum", "link": "%s", "size": 1},
          "installer": {"checksum": "00", "link": "/jdk.pkg"}},
         "release_name": "jdk-25+1", "version": {"major": 25}}\
        """;
    var index =
        Stream.of(
                entry.formatted(arch, "jre", os, sha256(archive), "/other"),
                entry.formatted("s390x", "jdk", os, sha256(archive), "/other"),
                entry.formatted(arch, "jdk", os, sha256(archive), link.replace("URL", url())),
                entry.formatted(arch, "jdk", "aix", sha256(archive), "/other"))
            .collect(Collectors.joining(",", "[", "]"));
    served.put(INDEX, index.getBytes(UTF_8));
  }

  @ParameterizedTest
  @CsvSource({
    "Linux,  x86_64,  glibc, linux,        x64,     URL/v3/assets/latest/25/jdk.tar.gz",
    "Linux,  aarch64, glibc, linux,        aarch64, /v3/assets/latest/25/jdk.tar.gz",
    "Linux,  x86_64,  musl,  alpine-linux, x64,     jdk.tar.gz",
    "Darwin, x86_64,  none,  mac,          x64,     \\/v3\\/assets\\/latest\\/25\\/jdk.tar.gz",
    "Darwin, arm64,   none,  mac,          aarch64, jdk.tar.gz"
  })
  void the_jdk_of_the_platform_is_fetched_with_one_line(
      String system, String machine, String libc, String os, String arch, String link)
      throws Exception {
    platform(system, machine, libc);
    publish(os, arch, link);

    assertThat(fetch().exits(0)).hasLineCount(1).contains("fetching Temurin", "SHA-256");

    assertThat(home.resolve("the cache/25/bin/javac")).isExecutable();
    assertThat(requests.getFirst())
        .contains("architecture=%s&image_type=jdk&os=%s&".formatted(arch, os));
  }

  @Test
  void a_failed_fetch_says_why_and_leaves_nothing() throws Exception {
    assertThat(fetch().exits(1)).contains("cannot download", "hint: ");

    served.put(INDEX, "<html>Log in to this \"network\"</html>".getBytes(UTF_8));
    assertThat(fetch().exits(1)).contains("lists no JDK 25");

    publish("linux", "x64", "jdk.tar.gz");
    served.put("/v3/assets/latest/25/jdk.tar.gz", new byte[9]);
    assertThat(fetch().exits(1)).contains("is not the published");

    environment.put("SKEP_RUNTIME_MIRROR", "off");
    requests.clear();
    assertThat(fetch().exits(1)).contains("SKEP_RUNTIME_MIRROR=off");
    assertThat(requests).isEmpty();
    assertThat(cached()).isEmpty();
  }

  @Test
  void concurrent_fetches_leave_one_jdk() throws Exception {
    publish("linux", "x64", "jdk.tar.gz");
    mayDownload.drainPermits();
    var fetches = List.of(fetch(), fetch(), fetch());
    assertThat(downloading.tryAcquire(3, TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();

    mayDownload.release(3);

    for (var fetch : fetches) {
      fetch.exits(0);
    }
    assertThat(cached()).hasSize(2);
    assertThat(home.resolve("the cache/25/bin/javac")).isExecutable();
  }

  @Test
  void a_killed_fetch_publishes_nothing_and_is_cleaned_up_later() throws Exception {
    publish("linux", "x64", "jdk.tar.gz");
    mayDownload.drainPermits();
    var killed = fetch().process();
    assertThat(downloading.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    var children = killed.descendants().toList();
    killed.destroyForcibly().waitFor();
    children.forEach(ProcessHandle::destroyForcibly);
    assertThat(cached()).hasSize(1).doesNotContain("25");
    var left = home.resolve("the cache").resolve(cached().getFirst());
    Files.setLastModifiedTime(left, FileTime.fromMillis(0));
    Files.createSymbolicLink(home.resolve("the cache/25"), Path.of("deleted"));

    mayDownload.release(2);
    fetch().exits(0);

    assertThat(left).doesNotExist();
    assertThat(home.resolve("the cache/25/bin/javac")).isExecutable();
  }

  /// A checkout that pins a stub of Maven, on a machine with this version of Maven.
  private void checkOut(String installed) throws Exception {
    var zip = new ByteArrayOutputStream();
    try (var out = new ZipOutputStream(zip)) {
      out.putNextEntry(new ZipEntry("apache-maven-3.10.0/bin/mvn"));
      out.write("#!/bin/sh\necho pinned \"$@\"\n".getBytes(UTF_8));
    }
    served.put("/mirror" + MAVEN, zip.toByteArray());
    Files.createDirectories(home.resolve(".mvn/wrapper"));
    for (var file : List.of("mvnw", ".mvn/jdk25.sh", ".mvn/CentralMirror.java")) {
      Files.copy(ROOT.resolve(file), home.resolve(file));
    }
    Files.writeString(
        home.resolve(".mvn/wrapper/maven-wrapper.properties"),
        "distributionUrl=%s/apache-maven-3.10.0-bin.zip\ndistributionSha256Sum=%s\n"
            .formatted(url(), sha256(zip.toByteArray())));
    script("bin/mvn", "echo Apache Maven " + installed + " \"$@\"");
  }

  @Test
  void an_installed_maven_is_used_without_any_download() throws Exception {
    checkOut("3.10.1");

    assertThat(start("sh", "mvnw", "verify").exits(0)).isEqualTo("Apache Maven 3.10.1 verify\n");
    assertThat(requests).isEmpty();
  }

  @Test
  void without_one_the_pinned_maven_comes_from_the_configured_mirror_once() throws Exception {
    checkOut("3.9.16");
    environment.put("MIRROR", url());
    Files.writeString(
        Files.createDirectories(home.resolve(".m2")).resolve("settings.xml"),
        """
        <settings><mirrors>
          <!-- <mirror><mirrorOf>central</mirrorOf><url>${env.MIRROR}/comment</url></mirror> -->
          <mirror><mirrorOf>*,!central</mirrorOf><url>${env.MIRROR}/others</url></mirror>
          <mirror><url> ${env.MIRROR}/mirror/ </url><mirrorOf>external:*</mirrorOf></mirror>
        </mirrors></settings>
        """);

    assertThat(start("sh", "mvnw", "verify").exits(0)).endsWith("pinned verify\n");
    assertThat(start("sh", "mvnw", "test").exits(0)).isEqualTo("pinned test\n");
    assertThat(requests).containsExactly("/mirror" + MAVEN);
  }

  @Test
  void a_clone_without_symbolic_links_starts() throws Exception {
    var launcher = "ssh-bootstrap/src/main/resources/skep/bootstrap/launch.sh";
    for (var file : List.of("skep", ".mvn/jdk25.sh")) {
      script(file, Files.readString(ROOT.resolve(file)));
    }
    Files.writeString(home.resolve("launch.sh"), launcher);
    script("jdk/bin/java", "echo \"$@\"");
    script("jdk/bin/javac", "true");
    Files.writeString(home.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
    script("shell/target/launch.sh", Files.readString(ROOT.resolve(launcher)));
    script("shell/target/skep.jar", "");
    environment.putAll(Map.of("JAVA_HOME", home + "/jdk", "SKEP_AOT", "0"));

    assertThat(start("sh", "skep", "--version").exits(0))
        .endsWith("/shell/target/skep.jar skep.Main --version\n");
  }

  @ParameterizedTest
  @CsvSource({
    "openjdk full version \"25+36\",     true",
    "openjdk full version \"31.0.1+8\",  true",
    "openjdk full version \"17.0.2+8\",  false",
    "java full version \"1.8.0_251\",    false",
    "Unable to locate a Java Runtime., false"
  })
  void a_wrapper_is_used_only_if_its_java_is_new_enough(String version, boolean isUsed)
      throws Exception {
    script(
        "bin/java",
        "if [ $1 = -fullversion ]; then echo '%s' >&2; else echo ran; fi".formatted(version));
    // The copy does not search this machine's own installations.
    script(
        "launch.sh",
        Files.readString(ROOT.resolve("launch.sh")).replaceAll("\\*25\\*|@25", "none"));
    environment.putAll(Map.of("JAVA_HOME", "", "SKEP_JAR", home + "/skep.jar", "SKEP_AOT", "0"));

    assertThat(start("sh", "launch.sh", "version").exits(isUsed ? 0 : 1))
        .contains(isUsed ? "ran" : "skep needs Java 25");
  }
}
