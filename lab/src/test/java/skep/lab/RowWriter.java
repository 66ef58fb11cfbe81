package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/// A client of PostgreSQL that inserts numbered rows through the published port of each host in
/// turn. Like an application, it creates its table in an empty database.
final class RowWriter implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final List<Host> hosts;
  private final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private volatile boolean isClosed;

  RowWriter(List<Host> hosts) {
    this.hosts = hosts;
    this.thread = Thread.ofPlatform().daemon().start(this::write);
  }

  private void write() {
    for (int row = 0; !isClosed; row++) {
      var insert =
          "create table if not exists acknowledged (n int); insert into acknowledged values ("
              + row
              + ")";
      if (sql(hosts.get(row % hosts.size()), insert).exit() == 0) {
        acknowledged.add(Integer.toString(row));
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private static Result sql(Host host, String statement) {
    return Result.of(
        TIMEOUT,
        List.of(
            "timeout",
            "3",
            "psql",
            "-XAt",
            "-U",
            "postgres",
            "-h",
            host.address(),
            "-c",
            statement));
  }

  /// Waits until the database takes new rows, then looks for every row that it ever acknowledged.
  void assertNothingLost(String after) {
    assertHas(acknowledged, after);
  }

  /// The rows that were acknowledged so far.
  List<String> acknowledged() {
    return List.copyOf(acknowledged);
  }

  /// Waits until the database takes new rows, then looks for these.
  void assertHas(List<String> rows, String after) {
    int before = acknowledged.size();
    Await.within(TIMEOUT, "writes succeed after " + after, () -> acknowledged.size() >= before + 3);
    var lost = new TreeSet<>(rows);
    Await.within(
        TIMEOUT,
        "reads succeed after " + after,
        () ->
            hosts.stream()
                .anyMatch(
                    host -> {
                      var stored = sql(host, "select n from acknowledged");
                      stored.stdout().lines().forEach(lost::remove);
                      return stored.exit() == 0;
                    }));
    assertThat(lost).as("rows lost after " + after).isEmpty();
    System.out.printf("%d rows are there after %s%n", rows.size(), after);
  }

  @Override
  public void close() {
    isClosed = true;
    Await.within(TIMEOUT, "the writer ends", () -> !thread.isAlive());
  }
}
