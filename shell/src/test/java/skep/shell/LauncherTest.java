package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.node.Demo;

/// `launch.sh` has the daemon of a real swarm run what only reads. In Java's place is a program
/// that says so and fails, so no response can come from a JVM.
class LauncherTest {

  private static final int JAVA = 77;

  @TempDir static Path directory;
  private static Path jar;
  @AutoClose private static Demo swarm;

  private record Result(int exit, String out, String err) {}

  @BeforeAll
  static void start() throws IOException {
    jar = directory.resolve("skep.jar");
    try (var zip = new ZipOutputStream(Files.newOutputStream(jar))) {
      zip.putNextEntry(new ZipEntry("program"));
      zip.write(1);
    }
    var java = directory.resolve("bin/java");
    Files.createDirectories(java.getParent());
    Files.writeString(
        java, "#!/bin/sh\necho \"$@\" >\"$HOME/options\"\necho a JVM started\nexit " + JAVA + "\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    swarm =
        Demo.start(
            false,
            "test",
            new DaemonCommands(jar.toString(), InstantSource.system(), () -> "test"));
  }

  private static Result run(String shell, String... words) throws Exception {
    return run(
        shell, Map.of("SKEP_HOST", "unix://" + swarm.socket(), "SKEP_JAR", jar.toString()), words);
  }

  private static Result run(String shell, Map<String, String> environment, String... words)
      throws Exception {
    var line = new ArrayList<>(List.of(shell.split(" ")));
    line.add(Pty.LAUNCHER.toString());
    line.addAll(List.of(words));
    var result =
        Subprocess.of(line)
            .environment(Map.of("SKEP_AOT", "0"))
            .environment(environment)
            .environment(Map.of("HOME", directory.toString(), "JAVA_HOME", directory.toString()))
            .timeout(Duration.ofSeconds(60))
            .run()
            .requireExit();
    // A long pause of this JVM makes the managers elect a new leader.
    var errors = result.stderr().replaceFirst("^warning: no (leader|quorum): as of .*\n", "");
    return new Result(result.code(), result.stdout(), errors);
  }

  private static List<String> shells() {
    return List.of("dash", "bash", "bash --posix", "busybox sh", "ksh", "mksh", "yash", "zsh")
        .stream()
        .filter(shell -> Files.isExecutable(Path.of("/usr/bin", shell.split(" ")[0])))
        .toList();
  }

  @Test
  void the_daemon_answers_in_every_shell() throws Exception {
    assertThat(shells()).isNotEmpty();
    for (var shell : shells()) {
      var nodes = run(shell, "node", "ls", "--format", "{{.Hostname}}");
      var nosuch = run(shell, "service", "ps", "no such");

      assertThat(nodes)
          .as(shell)
          .isEqualTo(new Result(0, "node1\nnode2\nnode3\nnode4\nnode5\n", ""));
      assertThat(nosuch.exit()).as(shell).isEqualTo(3);
      assertThat(nosuch.err()).as(shell).contains("no such");
    }
  }

  @Test
  void a_locale_that_the_host_lacks_causes_no_warning() throws Exception {
    var result = run("env -u LC_ALL -u PERL_BADLANG LC_CTYPE=UTF-8 dash", "node", "ls");

    assertThat(result.exit()).isZero();
    assertThat(result.err()).isEmpty();
  }

  /// The daemon answers where the project's name is plain to see, and leaves the rest to a JVM.
  @Test
  void short_names_count_for_the_daemon(@TempDir Path temporary) throws Exception {
    var root = temporary.toRealPath();
    var file = Files.createDirectories(root.resolve("shop/src")).resolveSibling("compose.yaml");
    var services = "services:\n  web: {image: web}\n";
    Files.writeString(file, services);
    Run.live(
            ApiClient.unix(swarm.socket()).withTimeout(Await.LIMIT),
            "up --no-wait --pull never -f " + file)
        .exits(0);
    Files.createSymbolicLink(root.resolve("link"), root.resolve("shop"));
    var found = new Result(0, "shop_web\n", "");

    assertThat(inspect(root, "shop", "web")).isEqualTo(found);
    assertThat(inspect(root, "shop/src", "web")).isEqualTo(found);
    // A name such as `db` would now and then be a prefix of the service's random id.
    var unknown = inspect(root, "shop", "no-db");
    assertThat(unknown.err()).as("%s", unknown).endsWith("services of project shop: web\n");
    assertThat(inspect(root, ".", "web").exit()).isEqualTo(3);
    assertThat(in(root.resolve("shop"), "__complete -- why w").out()).startsWith("web\t");
    assertThat(inspect(root, "link", "web").exit()).isEqualTo(JAVA);
    assertThat(inspect(root, "link", "shop_web")).isEqualTo(found);

    for (var name : List.of("name: blog", "name: ${NAME}", "'name': blog")) {
      Files.writeString(file, services + name);
      assertThat(inspect(root, "shop", "web"))
          .as(name)
          .isEqualTo(new Result(JAVA, "a JVM started\n", ""));
    }
    Files.writeString(root.resolve("compose.yml"), services + "name: shop");
    assertThat(inspect(root, ".", "web")).isEqualTo(found);
    Files.writeString(root.resolve(".env"), "COMPOSE_PROJECT_NAME=blog");
    assertThat(inspect(root, ".", "web").exit()).isEqualTo(JAVA);
  }

  private static Result inspect(Path root, String path, String name) throws Exception {
    return in(root.resolve(path).normalize(), "service inspect -f {{.Spec.Name}} " + name);
  }

  private static Result in(Path path, String line) throws Exception {
    return run("env -C %1$s PWD=%1$s dash".formatted(path), line.split(" "));
  }

  @ParameterizedTest
  @CsvSource({"256m,256", "700M,700", "3g,3072", "40G,40960"})
  void the_daemons_heap_limit_can_be_set(String setting, int mebibytes) throws Exception {
    for (var shell : shells().stream().filter(name -> !name.equals("zsh")).toList()) {
      var result = run(shell, Map.of("SKEP_HEAP", setting), "daemon");

      assertThat(result.err()).as(shell).isEmpty();
      assertThat(heapLimit()).as(shell).isEqualTo(mebibytes);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"255m", "512", "1.5g", "2gb", "08g", "-1g", "g", "7", "1 g", "9999999999999g"})
  void an_invalid_heap_limit_is_reported_and_the_default_is_used(String setting) throws Exception {
    run("dash", Map.of("SKEP_HEAP", ""), "daemon");
    int usual = heapLimit();

    var result = run("dash", Map.of("SKEP_HEAP", setting), "daemon");

    assertThat(result.exit()).isEqualTo(JAVA);
    assertThat(result.err()).startsWith("warning: SKEP_HEAP=" + setting + " is ignored");
    assertThat(heapLimit()).isEqualTo(usual).isBetween(256, 2048);
  }

  private static int heapLimit() throws IOException {
    var options = Files.readString(directory.resolve("options"));
    return Integer.parseInt(options.replaceAll("(?s).* -Xmx([0-9]+)m .*", "$1"));
  }

  /// The stub takes only the options of BSD's `stat`, or only those of BusyBox's.
  @ParameterizedTest
  @ValueSource(strings = {"-f %i-%z-%c", "-c %i-%s-%Z"})
  void the_aot_cache_is_found_without_gnu_stat(String format, @TempDir Path tools)
      throws Exception {
    var stat = tools.resolve("stat");
    Files.writeString(
        stat,
        """
        #!/bin/sh
        [ "$1 $2 $3" = '-L %s' ] && echo 1-2-3 && echo 4-5-6
        """
            .formatted(format));
    Files.setPosixFilePermissions(stat, PosixFilePermissions.fromString("rwx------"));
    var cache = Files.createFile(tools.resolve("1-2-3-4-5-6-skep.aot"));
    var environment =
        Map.of(
            "PATH",
            tools + ":" + System.getenv("PATH"),
            "SKEP_AOT",
            "1",
            "SKEP_CACHE",
            tools.toString(),
            "SKEP_JAR",
            jar.toString());

    assertThat(run("sh", environment, "version").exit()).isEqualTo(JAVA);
    assertThat(directory.resolve("options"))
        .content()
        .startsWith("-XX:AOTCache=" + cache)
        .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
  }

  /// The stub in `JAVA_HOME` stands for Java of this version. Whatever runs in its place fails.
  @ParameterizedTest
  @CsvSource({"1.8.0_252,false", "9,false", "17.0.25,false", "24,false", "25,true", "26.0.1,true"})
  void an_older_java_home_is_passed_over(String version, boolean isUsed) throws Exception {
    var release = directory.resolve("release");
    Files.writeString(release, "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"%s\"\n".formatted(version));
    try {
      assertThat(run("sh", "--version").exit() == JAVA).isEqualTo(isUsed);
    } finally {
      Files.delete(release);
    }
  }

  @Test
  void a_runtime_beside_the_jar_wins_over_java_home(@TempDir Path lib) throws Exception {
    var java = Files.createDirectories(lib.resolve("skep-java/bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\necho bundled\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));

    assertThat(run("sh", Map.of("SKEP_JAR", lib + "/skep.jar"), "--version"))
        .isEqualTo(new Result(0, "bundled\n", ""));
  }

  @Test
  void the_daemon_answers_where_perl_reports_macos(@TempDir Path modules) throws Exception {
    Files.writeString(modules.resolve("Mac.pm"), "$^O = 'darwin';\n");
    var environment =
        Map.of(
            "PERL5OPT",
            "-I" + modules + " -MMac",
            "SKEP_HOST",
            "unix://" + swarm.socket(),
            "SKEP_JAR",
            jar.toString());

    assertThat(run("sh", environment, "node", "ls").out()).contains("node5");
  }

  @Test
  void a_jvm_runs_what_the_daemon_does_not() throws Exception {
    assertThat(run("sh", "service", "rm", "web").exit()).isEqualTo(JAVA);
    assertThat(run("sh", "context", "ls").exit()).isEqualTo(JAVA);
    var doubling = "{{with print . .}}".repeat(26) + "{{len .}}" + "{{end}}".repeat(26);
    assertThat(run("sh", "node", "ls", "--format", doubling))
        .isEqualTo(new Result(JAVA, "a JVM started\n", ""));
    assertThat(run("sh", "node", "ls").exit()).isZero();
  }

  @Test
  void a_new_jar_beside_a_daemon_not_yet_restarted_runs_by_itself() throws Exception {
    var before = Files.getLastModifiedTime(jar);
    Files.setLastModifiedTime(jar, FileTime.from(Instant.parse("2020-01-01T00:00:00Z")));
    try {
      assertThat(run("sh", "node", "ls").exit()).isEqualTo(JAVA);
    } finally {
      Files.setLastModifiedTime(jar, before);
    }
  }

  /// The link leads to the daemon itself, in place of the keeper of a login.
  @Test
  void a_manager_afar_answers_where_a_context_keeps_a_connection() throws Exception {
    var copy = Files.copy(jar, directory.resolve("copy.jar"));
    var contexts = Files.createDirectories(directory.resolve("config/skep/contexts"));
    var prod = Files.writeString(contexts.resolve("prod.json"), "{}");
    Files.writeString(contexts.resolve("test.json"), "{}");
    var link =
        "%s-%d.sock"
            .formatted(
                Files.getAttribute(prod, "unix:ino"),
                Files.getLastModifiedTime(prod).toInstant().getEpochSecond());
    var sockets = Files.createDirectories(directory.resolve("run/skep"));
    Files.createSymbolicLink(sockets.resolve(link), swarm.socket());
    var environment = new HashMap<String, String>();
    environment.put("XDG_RUNTIME_DIR", directory.resolve("run").toString());
    environment.put("XDG_CONFIG_HOME", directory.resolve("config").toString());
    environment.put("SKEP_JAR", copy.toString());

    assertThat(run("sh", environment, "--context", "prod", "node", "ls").out()).contains("node5");
    assertThat(run("sh", environment, "--context", "test", "node", "ls").exit()).isEqualTo(JAVA);

    environment.put("SKEP_KEEP_CONNECTION", "0");
    assertThat(run("sh", environment, "--context", "prod", "node", "ls").exit()).isEqualTo(JAVA);
    environment.remove("SKEP_KEEP_CONNECTION");

    Files.write(copy, new byte[100]);
    assertThat(run("sh", environment, "--context", "prod", "node", "ls").exit()).isEqualTo(JAVA);
  }

  /// The launcher asks a daemon only for nouns that it may run, since asking takes a moment.
  @Test
  void the_launcher_knows_the_first_words_of_all_commands_that_only_read() throws IOException {
    var launcher = Files.readString(Pty.LAUNCHER).replaceAll("\\\\\n *", "");
    var reading =
        Commands.table().commands().stream()
            .filter(command -> command.isReading())
            .map(command -> command.path().getFirst())
            .distinct()
            .sorted()
            .collect(Collectors.joining(" | "));

    assertThat(launcher).contains("\n" + reading + " | __complete)\n");
  }
}
