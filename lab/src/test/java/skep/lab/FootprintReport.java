package skep.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/// Reports what the {@link FixedStack} costs skep. No figure fails a test.
final class FootprintReport {
  private static final Path FILE = Path.of("target/footprint.txt");

  private FootprintReport() {}

  /// Measures a swarm that has just been formed, and leaves it without services.
  static void write(Skep skep) throws IOException {
    var stack = FixedStack.onSkep(skep);
    String report;
    try {
      report = measure(skep, stack);
    } catch (AssertionError | IllegalStateException | UncheckedIOException failure) {
      report = "The cost of a deploy was not measured: " + failure + "\n";
    }
    System.out.print(report);
    Files.writeString(FILE, report);
    stack.remove();
  }

  private static String measure(Skep skep, FixedStack stack) {
    var before = Footprint.of(skep);
    double seconds = stack.deploy();
    var deployed = Footprint.of(skep);
    stack.addRoute();
    var routed = Footprint.of(skep);
    var report =
        new StringBuilder(
            String.format(
                Locale.ROOT,
                "First deploy of 10 services with 3 replicas: %.1f s, and %.1f s of CPU in skep.%n",
                seconds,
                deployed.cpuSeconds() - before.cpuSeconds()));
    for (int host = 1; host <= 3; host++) {
      report.append(
          String.format(
              Locale.ROOT,
              "  h%d: %.1f s of CPU; PSS with a route %.0f MB (%s)%n",
              host,
              deployed.cpuSeconds(host) - before.cpuSeconds(host),
              routed.pssMegabytes(host),
              routed.pssByRole(host)));
    }
    return report.toString();
  }
}
