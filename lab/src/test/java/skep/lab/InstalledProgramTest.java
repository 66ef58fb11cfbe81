package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// The built jar, installed with its launcher, against a swarm of simulated containers.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class InstalledProgramTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /// `node ls` loads about 400 of skep's classes. It loads far more if it builds the whole command
  /// table, or uses the cache that the other commands share.
  private static final int OWN_CLASSES_MAX = 500;

  /// `node ls` loads about 30 classes that its AOT cache lacks, and about 700 without that cache.
  private static final int UNCACHED_CLASSES_MAX = 100;

  @TempDir static Path directory;
  @AutoClose private static DemoSwarm demo;
  private static String environment;

  @BeforeAll
  static void install() {
    var jar = Skep.jar().toString();
    var prefix = directory.resolve("prefix").toString();
    demo = DemoSwarm.start(directory);
    run(DemoSwarm.java(), "-cp", jar, "skep.Main", "install", "--prefix", prefix, "--jar", jar);
    environment =
        "cd %1$s; export PATH=%1$s/prefix/bin:$PATH SKEP_CACHE=%1$s/cache SKEP_HOST=%2$s JAVA_HOME=%3$s; "
            .formatted(directory, demo.socket(), System.getProperty("java.home"));
    // The first command has the launcher write an AOT cache, while the first test waits for tasks.
    assertThat(run("sh", "-c", environment + "skep node ls")).contains("node1", "Leader");
  }

  /// The commands are typed as the README has them, except for the address of the node.
  @Test
  @Order(1)
  void the_first_service_of_the_readme_works_as_described() throws IOException {
    var commands = Readme.block("## A first service", "sh");
    assertThat(commands).hasSizeGreaterThan(3);
    var shell = environment + "export SKEP_AOT=0; ";

    for (var command : commands) {
      var line = command.replace("http://192.0.2.12", "--fail --silent http://127.0.0.1");
      assertThat(run("sh", "-c", shell + line)).isNotEmpty();
    }

    assertThat(run("sh", "-c", shell + "skep service ls")).contains("web", "5/5", "nginx:1.27");
  }

  /// Loading classes is most of a command's start, and their number does not depend on the machine.
  /// `lab/shell-bench` measures the time.
  @Test
  @Order(2)
  void one_command_loads_few_classes_and_takes_them_from_its_cache() throws IOException {
    Await.within(Duration.ofMinutes(5), "the AOT cache is written", () -> archives() == 1);
    // The JVM reads this variable after the launcher's options, which turn logging off.
    var logging = "export _JAVA_OPTIONS=-Xlog:class+load:file=classes.log:none; ";

    run("sh", "-c", environment + logging + "SKEP_WARM=0 skep node ls");

    var classes = Files.readAllLines(directory.resolve("classes.log"));
    assertThat(classes)
        .filteredOn(line -> !line.endsWith(" source: shared objects file"))
        .as("the classes that the cache lacks")
        .hasSizeLessThan(UNCACHED_CLASSES_MAX);
    assertThat(classes)
        .filteredOn(line -> line.startsWith("skep."))
        .as("skep's own classes")
        .isNotEmpty()
        .hasSizeLessThan(OWN_CLASSES_MAX);
  }

  private static String run(String... words) {
    return Result.of(LIMIT, List.of(words)).ok();
  }

  private long archives() {
    var cache = directory.resolve("cache");
    if (!Files.isDirectory(cache)) {
      return 0;
    }
    try (var files = Files.list(cache)) {
      return files.filter(file -> file.toString().endsWith(".aot")).count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
