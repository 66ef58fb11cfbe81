package skep.cluster.data.backups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.text.Failures;

/// A load command such as `pg_restore` exits at the dump's end marker, which can be before restic
/// has exited.
final class IsolatedContainersTest {
  private static final byte[] PART = {1, 2, 3};

  private final OnePartCommand command = new OnePartCommand();

  @Test
  void a_command_that_has_the_whole_dump_may_exit_before_restic() throws IOException {
    IsolatedContainers.feed(
        command,
        input -> {
          input.write(PART);
          linger();
        },
        () -> {});

    assertThat(command.received.toByteArray()).isEqualTo(PART);
  }

  @Test
  void a_command_that_exits_before_the_last_part_fails_the_load() {
    assertThatThrownBy(() ->
            IsolatedContainers.feed(
                command,
                input -> {
                  while (true) {
                    input.write(PART);
                  }
                },
                () -> {}))
        .hasMessageContaining("has not read the whole dump");
  }

  private static void linger() throws IOException {
    try {
      Thread.sleep(Duration.ofMillis(200));
    } catch (InterruptedException _) {
      throw Failures.interrupted("restic was cancelled");
    }
  }

  /// Exits with 0 after its first input. Like a socket's buffer, it accepts later writes too.
  private static final class OnePartCommand implements ExecProcess {
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final QueueFeed<ExecEvent> events = new QueueFeed<>(10, () -> {});

    @Override
    public void write(byte[] bytes) {
      if (received.size() == 0) {
        received.writeBytes(bytes);
        events.offer(new ExecEvent.Exited(0));
      }
    }

    @Override
    public EngineFeed<ExecEvent> events() {
      return events;
    }

    @Override
    public void start() {}

    @Override
    public void closeInput() {}

    @Override
    public void resize(int rows, int columns) {}

    @Override
    public void close() {}
  }
}
