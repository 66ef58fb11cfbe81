package skep.cluster.containers.saved;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.LineJoiner;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;

/// Saving, keeping and reading logs on one node.
final class SavedLogsTest {
  private static final Instant T = Instant.parse("2030-01-01T00:00:00Z");
  private static final LogRequest ALL =
      new LogRequest(false, Optional.empty(), Optional.empty(), Optional.empty(), true, true);

  private final Path root;
  private final Map<String, List<LogPiece>> containers = new TreeMap<>();
  private Instant now = T;
  private DiskBudget disk = free(1L << 39, 0);
  private LogStore store;

  SavedLogsTest(@TempDir Path directory) {
    root = directory.resolve("logs");
    store = reopened();
  }

  private LogStore reopened() {
    return new LogStore(root, "swarm", () -> now, () -> disk);
  }

  private static DiskBudget free(long bytes, long rootBytes) {
    return new DiskBudget(1L << 40, bytes, rootBytes, Inodes.UNLIMITED);
  }

  private final class Streams implements TaskStreams {
    @Override
    public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
      var all = containers.get(taskId);
      if (all == null) {
        return CompletableFuture.failedFuture(EngineException.refused("no readable log"));
      }
      var feed = new QueueFeed<LogPiece>(Integer.MAX_VALUE, () -> {});
      all.stream()
          .skip(Math.max(0, all.size() - request.tail().orElseThrow()))
          .filter(request::includes)
          .forEach(feed::offer);
      feed.end();
      return CompletableFuture.completedFuture(feed);
    }

    @Override
    public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
      return NONE.exec(taskId, request);
    }

    @Override
    public CompletableFuture<List<ContainerUsage>> usage() {
      return NONE.usage();
    }
  }

  private static LogOwner owner(String service, String taskId, boolean hasFailed) {
    return new LogOwner(taskId, service + ".1", service + "-id", service, "shop", hasFailed);
  }

  private static LogPiece line(int second, String text) {
    return new LogPiece(T.plusSeconds(second), false, text, false, false);
  }

  private void save(String service, String taskId, List<LogPiece> lines) {
    containers.put(taskId, lines);
    var container =
        TaskContainer.created("c", taskId)
            .withPhase(TaskContainer.Phase.EXITED)
            .withChangedAt(now)
            .withOwner(owner(service, taskId, true));
    new LogSaver(store, new Streams()).save(container).join();
  }

  private List<String> read(LogRequest request) throws IOException {
    var texts = new ArrayList<String>();
    try (var lines = new SavedLines(store.list(_ -> true), request)) {
      for (var next = lines.next(); next.isPresent(); next = lines.next()) {
        texts.add(next.get().piece().text());
      }
      lines.damaged().forEach(log -> texts.add("damaged " + log.owner().taskId()));
    }
    return texts;
  }

  @Test
  void logs_are_private_come_back_in_order_and_survive_a_restart() throws IOException {
    save("web", "a", List.of(line(1, "1"), line(4, "4\r\u001b\"")));
    save("web", "b", List.of(line(2, "2"), line(3, "3"), line(6, "6")));
    save("web", "b", List.of(line(2, "again")));
    save("db", "c", List.of(line(5, "5")));
    save("db", "empty", List.of());
    store = reopened();

    assertThat(read(ALL)).containsExactly("1", "2", "3", "4\r\u001b\"", "5", "6");
    var between =
        new LogRequest(
            false,
            Optional.of(T.plusSeconds(2)),
            Optional.of(T.plusSeconds(3)),
            Optional.empty(),
            true,
            true);
    assertThat(read(between)).containsExactly("2", "3");
    assertThat(
            read(
                new LogRequest(
                    false, Optional.empty(), Optional.empty(), Optional.of(1), true, true)))
        .containsExactly("4\r\u001b\"", "5", "6");
    assertThat(store.begin()).isEqualTo(T);
    assertThat(Directories.list(root.resolve("swarm"))).hasSize(4);
    for (var file : Directories.list(root.resolve("swarm"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void of_a_log_that_is_too_large_the_last_lines_are_kept() throws IOException {
    var wide = "x".repeat(16_000);
    save(
        "web",
        "a",
        IntStream.range(0, 2_100).mapToObj(i -> line(i, i < 1_100 ? wide : "n" + i)).toList());

    assertThat(read(ALL)).hasSize(1_000).endsWith("n2099");
    assertThat(store.find("a").orElseThrow().isCut()).isTrue();
    assertThat(Directories.list(root.resolve("swarm"))).hasSize(2);
  }

  @Test
  void a_long_log_replaces_its_end_and_stays_a_first_failure() throws IOException {
    now = T.plusSeconds(2_000);
    save("web", "a", IntStream.range(0, 1_500).mapToObj(i -> line(i, "n" + i)).toList());

    assertThat(read(ALL)).hasSize(1_500);
    assertThat(store.find("a").orElseThrow()).matches(log -> !log.isCut() && log.isFirstFailure());
    assertThat(Directories.list(root.resolve("swarm"))).hasSize(2);
  }

  @Test
  void a_torn_file_costs_only_its_own_end() throws IOException {
    var random = new Random(1);
    var lines = IntStream.range(0, 500).mapToObj(i -> line(i, "n" + random.nextLong())).toList();
    save("web", "torn", lines);
    save("db", "whole", List.of(line(600, "db")));
    var file = store.find("torn").orElseThrow().file();
    var bytes = Files.readAllBytes(file);

    for (int round = 0; round < 20; round++) {
      var torn = Arrays.copyOf(bytes, random.nextInt(round < 5 ? 200 : bytes.length));
      Files.write(file, round % 2 == 0 ? torn : Arrays.copyOf(torn, bytes.length));
      Files.write(root.resolve("swarm/record.json"), new byte[round]);
      store = reopened();

      assertThat(read(ALL))
          .contains("db")
          .last()
          .isEqualTo(store.find("torn").isPresent() ? "damaged torn" : "db");
    }
  }

  @Test
  void a_full_disk_costs_all_logs_but_first_failures_and_says_so() throws IOException {
    save("web", "a", List.of(line(1, "first")));
    now = T.plusSeconds(9);
    save("web", "b", List.of(line(2, "second")));
    disk = free(0, 0);
    store.sweep();
    save("db", "c", List.of(line(3, "no room at all")));

    assertThat(read(ALL)).containsExactly("first");
    assertThat(reopened().losses(_ -> true))
        .extracting(loss -> loss.owner().service())
        .containsExactly("web", "db");

    disk = free(0, 1L << 30);
    save("db", "d", List.of(line(4, "No space left on device")));
    save("db", "e", List.of(line(5, "again")));
    assertThat(read(ALL)).containsExactly("first", "No space left on device");

    disk = free(1L << 30, 0);
    save("db", "f", List.of(line(6, "later")));
    assertThat(read(ALL)).endsWith("later");
  }

  @Test
  void first_failures_above_their_floor_go_too() {
    var logs = new ArrayList<SavedLog>();
    for (int i = 0; i < 6; i++) {
      var owner = owner(i == 0 ? "quiet" : "loud", "t" + i, true);
      logs.add(new SavedLog(root, owner, T, T.plusSeconds(i), 1, 1 << 20, false, true));
    }

    assertThat(LogRetention.evicted(logs, -1, 3 << 20))
        .extracting(log -> log.owner().taskId())
        .containsExactly("t1", "t2", "t3");
  }

  @Test
  void pieces_that_an_earlier_version_saved_are_read_and_counted_as_lines() throws IOException {
    var huge = "x".repeat(LineJoiner.LINE_BYTES_MAX);
    save(
        "web",
        "a",
        List.of(
            line(1, "one"),
            new LogPiece(T.plusSeconds(2), false, "an err", false, true),
            line(2, "or"),
            new LogPiece(T.plusSeconds(3), false, huge, false, true),
            line(3, "end")));

    assertThat(store.find("a").orElseThrow().lines()).isEqualTo(3);
    assertThat(read(ALL)).containsExactly("one", "an error", huge, "end");
    assertThat(
            read(
                new LogRequest(
                    false, Optional.empty(), Optional.empty(), Optional.of(2), true, true)))
        .containsExactly("an error", huge, "end");
  }

  @Test
  void logs_expire_and_those_of_another_swarm_go_at_once() throws IOException {
    var foreign = Files.createDirectories(root.resolve("other"));
    save("web", "a", List.of(line(1, "old")));
    save("web", "b", List.of(line(7_200, "new")));
    now = T.plus(Duration.ofDays(14)).plusSeconds(3_600);

    store.sweep();

    assertThat(read(ALL)).containsExactly("new");
    assertThat(store.begin()).isEqualTo(T.plusSeconds(3_600));
    assertThat(foreign).doesNotExist();
    store.deleteAll();
    save("web", "c", List.of(line(7_300, "late")));
    assertThat(root).doesNotExist();
  }

  @Test
  void a_purge_also_covers_what_containers_still_have() throws IOException {
    save("web", "a", List.of(line(1, "secret")));
    save("db", "b", List.of(line(2, "db")));
    now = T.plusSeconds(10);

    store.purge(List.of(LogOwner.ofService("web", "shop")));
    store = reopened();
    save("web", "c", List.of(line(3, "secret"), line(11, "later")));

    assertThat(read(ALL)).containsExactly("db", "later");
  }

  @Test
  void a_crash_loop_keeps_its_first_failure_and_the_logs_of_others() {
    var random = new Random(2);
    var kept = new ArrayList<SavedLog>();
    for (int i = 0; i < 1_000; i++) {
      var owner = owner(i < 10 ? "quiet" + i % 3 : "loop", "t" + i, i >= 20);
      var time = T.plusSeconds(300L * i);
      boolean isFirst = LogRetention.isFirstFailure(owner, time, kept);
      kept.add(new SavedLog(root, owner, time, time, 1, random.nextInt(4 << 20), false, isFirst));
      kept.removeAll(LogRetention.evicted(kept, LogRetention.BYTES_MAX, 64 << 20));

      assertThat(kept.stream().mapToLong(SavedLog::bytes).sum())
          .isLessThanOrEqualTo(LogRetention.BYTES_MAX);
    }

    assertThat(kept).filteredOn(log -> log.owner().service().startsWith("quiet")).hasSize(10);
    assertThat(kept)
        .filteredOn(SavedLog::isFirstFailure)
        .extracting(log -> log.owner().taskId())
        .containsExactly("t20");
    assertThat(kept.getLast().owner().taskId()).isEqualTo("t999");
  }
}
