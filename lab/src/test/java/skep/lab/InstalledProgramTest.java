package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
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

  private static final int ROUNDS = 7;

  /// The command needs about half of this. One that misses its AOT cache, makes a parser of
  /// everything or loads all of the model needs more.
  private static final int EMPTY_JVMS_MAX = 6;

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

  /// The command's CPU time is compared with that of an empty JVM in the same run, because both
  /// depend on the machine and its load.
  @Test
  @Order(2)
  void one_command_takes_little_of_the_cpu() {
    Await.within(Duration.ofMinutes(5), "the AOT cache is written", () -> archives() == 1);
    var empty = DemoSwarm.java() + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1 --version";

    var ratios =
        DoubleStream.generate(() -> cpuSeconds("skep node ls") / cpuSeconds(empty))
            .limit(ROUNDS)
            .sorted()
            .boxed()
            .toList();

    System.out.println("CPU time of `node ls`, in empty JVMs: " + ratios);
    assertThat(ratios.get(ROUNDS / 2)).as("median of %s", ratios).isLessThan(EMPTY_JVMS_MAX);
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

  /// User and system time together.
  private static double cpuSeconds(String command) {
    var script = environment + "TIMEFORMAT='%U %S'; time " + command;
    var timed = Result.of(LIMIT, List.of("bash", "-c", script));
    timed.ok();
    return Stream.of(timed.stderr().strip().split(" ")).mapToDouble(Double::parseDouble).sum();
  }
}
