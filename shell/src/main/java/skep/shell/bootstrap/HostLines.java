package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// One line for each host of a run: its current step, and at the end its result. Hosts are
/// identified by their names in the inventory. Not thread-safe.
final class HostLines {
  private final UnaryOperator<String> shown;
  private final Map<String, HostLine> hosts = new LinkedHashMap<>();

  private static final class HostLine {
    long stepsLeft = Long.MAX_VALUE;
    String role = "";

    /// Empty between steps.
    String step = "";

    String upload = "";
    Instant since = Instant.MIN;

    /// The time of its own steps, without waiting for other hosts.
    Duration worked = Duration.ZERO;

    String result = "";
  }

  HostLines(UnaryOperator<String> shown) {
    this.shown = shown;
  }

  private HostLine of(String host) {
    return hosts.computeIfAbsent(host, _ -> new HostLine());
  }

  /// After so many steps, the host has that role.
  void expect(String host, long steps, String role) {
    of(host).stepsLeft = steps;
    of(host).role = role;
  }

  void begin(String host, String title, Instant now) {
    var line = of(host);
    line.step = title;
    line.upload = "";
    line.since = now;
  }

  void upload(String host, long sent, long total) {
    of(host).upload = sent < total ? ", %d%% sent".formatted(100 * sent / total) : "";
  }

  void end(String host, Duration took) {
    var line = of(host);
    line.step = "";
    line.worked = line.worked.plus(took);
    if (--line.stepsLeft == 0) {
      finish(host, line.role);
    }
  }

  void finish(String host, String outcome) {
    of(host).result = "ok: %s, %s".formatted(outcome, RunLines.seconds(of(host).worked));
  }

  void fail(String host, String title, String cause) {
    of(host).result = "FAILED: " + (cause.startsWith(title) ? cause : title + ": " + cause);
  }

  boolean hasResult(String host) {
    return hosts.containsKey(host) && !of(host).result.isEmpty();
  }

  boolean isWorking(String host) {
    return !hasResult(host) && !of(host).step.isEmpty();
  }

  List<String> lines(Predicate<String> isWanted, Instant now) {
    int width = hosts.keySet().stream().map(shown).mapToInt(String::length).max().orElse(0);
    return hosts.keySet().stream()
        .filter(isWanted)
        .map(host -> ("%-" + width + "s  %s").formatted(shown.apply(host), state(of(host), now)))
        .toList();
  }

  private static String state(HostLine line, Instant now) {
    if (!line.result.isEmpty()) {
      return line.result;
    }
    return line.step.isEmpty()
        ? "waiting"
        : "%s (%ds%s)"
            .formatted(line.step, Duration.between(line.since, now).toSeconds(), line.upload);
  }
}
