package skep.base.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs Jazzer, a coverage-guided fuzzer, in a JVM of its own: for 10 minutes, or for
/// `-Dskep.fuzz.seconds`. The profile `slow` brings it.
public final class Fuzzing {
  private Fuzzing() {}

  /// Fails with the stack trace and the input, in Base64, if the target throws or hangs.
  ///
  /// @param target has `public static void fuzzerTestOneInput(byte[])`
  /// @param directory an empty one
  /// @param seeds proper inputs, one character for a byte
  public static void run(Class<?> target, Path directory, List<String> seeds)
      throws IOException, InterruptedException {
    var corpus = Files.createDirectory(directory.resolve("corpus"));
    for (int i = 0; i < seeds.size(); i++) {
      Files.writeString(corpus.resolve("seed-" + i), seeds.get(i), ISO_8859_1);
    }
    var log = directory.resolve("log");
    var jazzer =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:+EnableDynamicAgentLoading",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                "com.code_intelligence.jazzer.Jazzer",
                "--target_class=" + target.getName(),
                "--instrumentation_includes=skep.**:org.eclipse.jetty.**",
                "-max_total_time=" + Integer.getInteger("skep.fuzz.seconds", 600),
                "-seed=" + Integer.getInteger("skep.seed", 0), // With 0, Jazzer chooses one.
                "-timeout=60",
                corpus.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      int exit = jazzer.waitFor();
      var lines = Files.readAllLines(log, ISO_8859_1);
      var end = lines.subList(Math.max(0, lines.size() - 40), lines.size());
      assertThat(exit).as(String.join("\n", end)).isZero();
      assertThat(end).anyMatch(line -> line.startsWith("Done "));
      end.stream()
          .filter(line -> line.contains("DONE") || line.startsWith("Done "))
          .forEach(line -> System.out.println(target.getSimpleName() + ": " + line));
    } finally {
      jazzer.destroyForcibly();
    }
  }
}
