package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/// A client of PostgreSQL that inserts numbered rows through a host's published port. Like an
/// application, it creates its table in an empty database.
final class RowWriter implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(250);

  private final Host host;
  private final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private volatile boolean isClosed;

  RowWriter(Host host) {
    this.host = host;
    this.thread = Thread.ofPlatform().daemon().start(this::write);
  }

  private void write() {
    for (int row = 0; !isClosed; row++) {
      if (sql(
                  3,
                  "create table if not exists acknowledged (n int); insert into acknowledged values (%d)"
                      .formatted(row))
              .exit()
          == 0) {
        acknowledged.add(Integer.toString(row));
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private Result sql(int seconds, String statement) {
    var psql =
        "exec timeout %d psql -XAt -U postgres -h %s -c \"$0\"".formatted(seconds, host.address());
    return Result.of(TIMEOUT, List.of("sh", "-c", psql, statement));
  }

  /// Waits until the database takes a new row, and returns all that it has ever acknowledged.
  List<String> awaitRow() {
    int before = acknowledged.size();
    Await.within(TIMEOUT, "PostgreSQL takes a row", () -> acknowledged.size() > before);
    return List.copyOf(acknowledged);
  }

  /// The database takes new rows, and has these.
  void assertHas(List<String> rows) {
    awaitRow();
    assertThat(sql(60, "select n from acknowledged").ok().lines()).containsAll(rows);
  }

  @Override
  public void close() {
    isClosed = true;
    Await.within(TIMEOUT, "the writer ends", () -> !thread.isAlive());
  }
}
