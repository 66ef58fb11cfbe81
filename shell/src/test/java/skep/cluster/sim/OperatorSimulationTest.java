package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// An operator obeys every command that skep advises, while faults hit a simulated swarm; see
/// [OperatorRun] and [OperatorInvariants]. In a [ComebackRun], hosts come back or were never gone.
///
/// `-Dskep.list=N,N` replays seeds, `-Dskep.verbose=true` adds the commands' output to their
/// scripts, and `-Dskep.situations=true` lists what each seed reaches. `more_seeds` runs
/// `-Dskep.seeds=N` seeds from `-Dskep.first=N` on.
class OperatorSimulationTest {
  /// Together they reach [#REACHED]. If a change makes them miss a part, find other seeds with
  /// `-Dskep.situations=true`.
  ///
  /// In seed 12 the operator comes while Docker Compose runs the database. In seed 127 requests
  /// fail after a rollback, which must not be blamed. In seeds 5 and 10 something is broken before
  /// a good release.
  private static final List<Long> SEEDS = List.of(5L, 10L, 12L, 107L, 127L, 158L);

  private static final List<String> REACHED =
      List.of(
          "OLD_ERROR_PAGE",
          "OUTSIDE_OUTAGE",
          "OUTSIDE_FAILURE",
          "TAKEOVER",
          "remedy rollback",
          "rollback",
          "start",
          "volume promote",
          "volume restore");

  /// In seeds 2 and 15, a follower with the database goes back behind its standby copy. In seed 10,
  /// the leader does not reach such a host. Seeds 2, 29 and 41 end with a needless recovery, with
  /// and without the removal of the other hosts. In seed 8174 the old side has no leader when it
  /// meets the recovered manager. In seeds 4 and 8040, the volume moves soon after a deployment.
  private static final List<Long> COMEBACK_SEEDS =
      List.of(2L, 4L, 10L, 15L, 29L, 41L, 8040L, 8174L);

  private static final List<String> COMEBACK_REACHED =
      List.of(
          "BROKEN_LINK of home",
          "BROKEN_LINK to leader",
          "DISK_GOES_BACK of follower",
          "DISK_GOES_BACK of home",
          "bootstrap apply",
          "node rm",
          "silent standby",
          "swarm init",
          "swarm recover",
          "swarm transfer-leader",
          "undisturbed second database",
          "volume backup",
          "volume home",
          "volume promote");

  /// A run may have one excuse, and one more for so many seeds. More would hide a fault.
  private static final int SEEDS_PER_EXCUSE = 10;

  @TempDir Path directory;

  private final Set<String> seen = new TreeSet<>();
  private final List<String> failures = new ArrayList<>();
  private final List<String> excuses = new ArrayList<>();
  private int seeds;

  @Test
  void obeying_never_makes_things_worse() {
    runFixed(SEEDS, REACHED, this::run);
  }

  @Test
  void a_host_that_comes_back_costs_no_data() {
    runFixed(COMEBACK_SEEDS, COMEBACK_REACHED, this::runComeback);
  }

  private void runFixed(List<Long> fixed, List<String> reached, Consumer<Long> run) {
    var listed = System.getProperty("skep.list", "");
    if (!listed.isEmpty()) {
      Stream.of(listed.split(",")).map(Long::parseLong).forEach(run);
      assertNoFailures();
      return;
    }
    fixed.forEach(run);
    assertNoFailures();
    assertThat(seen).containsAll(reached);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  @Timeout(24 * 60 * 60)
  void more_seeds() {
    long first = Long.getLong("skep.first", 1);
    long count = Long.getLong("skep.seeds", 500);
    LongStream.range(first, first + count).forEach(this::run);
    LongStream.range(first, first + count).forEach(this::runComeback);
    System.out.printf("%d seeds ran, %d failed; they reached %s%n", count, failures.size(), seen);

    assertNoFailures();
  }

  private void assertNoFailures() {
    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    assertThat(excuses).hasSizeLessThanOrEqualTo(1 + seeds / SEEDS_PER_EXCUSE);
  }

  private void run(long seed) {
    var run = new OperatorRun(seed, directory.resolve("seed-" + seed));
    seeds++;
    play(seed, run::run, run::script, run.seen, run.invariants);
  }

  private void runComeback(long seed) {
    var run = new ComebackRun(seed, directory.resolve("comeback-" + seed));
    play(seed, run::run, run::script, run.seen, run.invariants);
  }

  private void play(
      long seed,
      Runnable run,
      Supplier<String> script,
      Set<String> reached,
      OperatorInvariants invariants) {
    // Virtual threads take turns faster among themselves than with a platform thread.
    var failure =
        CompletableFuture.runAsync(run, Thread::startVirtualThread)
            .handle((_, thrown) -> Optional.ofNullable(thrown))
            .join();
    failure.ifPresent(thrown -> failures.add(report(seed, thrown)));
    if (failure.isPresent() || Boolean.getBoolean("skep.verbose")) {
      System.out.printf(
          "seed %d %s%n%s",
          seed, failure.map(it -> report(seed, it)).orElse("passes"), script.get());
    }
    seen.addAll(reached);
    excuses.addAll(invariants.excuses);
    invariants.excuses.forEach(excuse -> System.out.println("seed " + seed + " excuses " + excuse));
    if (Boolean.getBoolean("skep.situations")) {
      System.out.println("seed " + seed + " reaches " + reached);
    }
  }

  private static String report(long seed, Throwable thrown) {
    var cause = thrown;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    var place =
        cause instanceof AssertionError
            ? ""
            : " at " + Stream.of(cause.getStackTrace()).limit(6).toList();
    return "fails (replay with -Dskep.list=%d): %s%s".formatted(seed, cause, place);
  }
}
