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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What one command costs from the installed launcher, asking a daemon. Its CPU time is compared
/// with that of an empty JVM in the same run, because both depend on the machine and its load.
final class StartUpTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static final int ROUNDS = 7;

  /// The command needs about half of this. One that misses its AOT cache, makes a parser of
  /// everything or loads all of the model needs more.
  private static final int EMPTY_JVMS_MAX = 6;

  @TempDir Path directory;

  @Test
  void one_command_takes_little_of_the_cpu() {
    var jar = Skep.jar().toString();
    var prefix = directory.resolve("prefix").toString();
    run(DemoSwarm.java(), "-cp", jar, "skep.Main", "install", "--prefix", prefix, "--jar", jar);
    var skep = prefix + "/bin/skep";
    try (var demo = DemoSwarm.start(directory)) {
      var environment =
          "export SKEP_HOST=%s SKEP_CACHE=%s/cache JAVA_HOME=%s; "
              .formatted(demo.socket(), directory, System.getProperty("java.home"));

      var listed = run("sh", "-c", environment + skep + " node ls");
      Await.within(LIMIT, "the AOT cache is written", () -> archives() == 1);
      var empty = DemoSwarm.java() + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1 --version";
      var ratios =
          DoubleStream.generate(
                  () -> cpuSeconds(environment, skep + " node ls") / cpuSeconds(environment, empty))
              .limit(ROUNDS)
              .sorted()
              .boxed()
              .toList();

      assertThat(listed).contains("node1", "Leader");
      System.out.println("CPU time of `node ls`, in empty JVMs: " + ratios);
      assertThat(ratios.get(ROUNDS / 2)).as("median of %s", ratios).isLessThan(EMPTY_JVMS_MAX);
    }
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
  private static double cpuSeconds(String environment, String command) {
    var script = environment + "TIMEFORMAT='%U %S'; time " + command;
    var timed = Result.of(LIMIT, List.of("bash", "-c", script));
    timed.ok();
    return Stream.of(timed.stderr().strip().split(" ")).mapToDouble(Double::parseDouble).sum();
  }
}
