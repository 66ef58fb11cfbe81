package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.UserInvariants.Check;
import skep.cluster.sim.UserScript.Situation;

/// Two users run the real commands against a simulated swarm, in virtual time; see [UserRun] and
/// [UserInvariants].
///
/// `-Dskep.seed=N` replays one seed, and `-Dskep.verbose=true` adds details to its script.
/// `-Dskep.check=ORDER,RAN` checks only these invariants, and `-Dskep.situations=true` lists what
/// each seed reaches. `more_seeds` runs `-Dskep.seeds=N` seeds from `-Dskep.first=N` on, as many as
/// fit into `-Dskep.minutes=N`, or those of `-Dskep.list=N,N`.
class UserSimulationTest {
  /// Together they reach every situation. When a change makes them miss a [Situation], further
  /// seeds follow; then put the one that reaches it here.
  ///
  /// In the seeds that end in 1 or 6, users mostly change images by command.
  private static final List<Long> SEEDS =
      List.of(156L, 111L, 166L, 186L, 200L, 204L, 205L, 207L, 222L, 228L, 232L, 520L, 1003L);

  private static final int FURTHER_SEEDS_MAX = 40;

  private static final Optional<Long> ONLY = Optional.ofNullable(Long.getLong("skep.seed"));

  @TempDir Path directory;

  private final Set<Situation> seen = EnumSet.noneOf(Situation.class);
  private final List<String> failures = new ArrayList<>();
  private int goodVersions;
  private int falseAlarms;

  @Test
  @Timeout(20 * 60)
  void overlapping_commands_keep_the_invariants() {
    var scripts = ONLY.map(List::of).orElse(SEEDS).stream().map(this::run).toList();

    assertNoFailures();
    if (ONLY.isEmpty()) {
      for (int i = 0; i < FURTHER_SEEDS_MAX && seen.size() < Situation.values().length; i++) {
        run(200 + i);
      }
      assertNoFailures();
      assertThat(falseAlarms).isZero();
      assertThat(seen).containsExactly(Situation.values());
      assertThat(run(SEEDS.getFirst())).as("a replay").isEqualTo(scripts.getFirst());
    }
  }

  @Test
  @Tag("slow")
  @Tag("long")
  @Timeout(24 * 60 * 60)
  void more_seeds() {
    long minutes = Long.getLong("skep.minutes", 0);
    long end = System.nanoTime() + Duration.ofMinutes(minutes).toNanos();
    var listed = System.getProperty("skep.list", "");
    var seeds =
        listed.isEmpty()
            ? LongStream.iterate(Long.getLong("skep.first", 1), seed -> seed + 1)
                .limit(Long.getLong("skep.seeds", minutes > 0 ? Long.MAX_VALUE : 200))
                .iterator()
            : Stream.of(listed.split(",")).mapToLong(Long::parseLong).iterator();
    int count = 0;
    for (; seeds.hasNext() && (minutes == 0 || System.nanoTime() - end < 0); count++) {
      run(seeds.nextLong());
    }
    System.out.printf(
        "%d seeds ran, %d failed; %d of %d good versions were taken for bad%n",
        count, failures.size(), falseAlarms, goodVersions);

    assertNoFailures();
    assertThat(falseAlarms).isLessThanOrEqualTo(Math.max(1, goodVersions / 100 - 1));
  }

  private void assertNoFailures() {
    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
  }

  /// @return the script
  private String run(long seed) {
    var run = new UserRun(seed, directory.resolve("seed-" + seed), checks());
    // Virtual threads take turns faster among themselves than with a platform thread.
    var failure =
        CompletableFuture.runAsync(run::run, Thread::startVirtualThread)
            .handle((_, thrown) -> Optional.ofNullable(thrown))
            .join();
    failure.ifPresent(thrown -> failures.add(report(seed, thrown, run.script())));
    if (failure.isEmpty() && Boolean.getBoolean("skep.verbose")) {
      System.out.print(run.script());
    }
    seen.addAll(run.seen());
    if (Boolean.getBoolean("skep.situations")) {
      System.out.println("seed " + seed + " reaches " + run.seen());
    }
    var releases = run.releases();
    if (!releases.falseAlarms.isEmpty()) {
      System.out.println("seed " + seed + " takes " + releases.falseAlarms + " for bad");
    }
    falseAlarms += releases.falseAlarms.size();
    releases.goodCompared.addAll(releases.falseAlarms);
    goodVersions += releases.goodCompared.size();
    return run.script();
  }

  private static String report(long seed, Throwable thrown, String script) {
    var cause = thrown;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return """
    seed %d: %s
      at %s
      replay: ./test 'UserSimulationTest#overlapping*' -Dskep.seed=%d -Dskep.verbose=true
    %s\
    """
        .formatted(
            seed, cause, List.of(cause.getStackTrace()).stream().limit(4).toList(), seed, script);
  }

  private static Set<Check> checks() {
    var names = System.getProperty("skep.check", "");
    if (names.isEmpty()) {
      return EnumSet.allOf(Check.class);
    }
    var checks = EnumSet.noneOf(Check.class);
    for (var name : names.split(",")) {
      checks.add(Check.valueOf(name.toUpperCase(Locale.ROOT)));
    }
    return checks;
  }
}
