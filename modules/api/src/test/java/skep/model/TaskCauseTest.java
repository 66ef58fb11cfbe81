package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

class TaskCauseTest {
  /// The texts are those of feature level 18. They stay as they are when a message is reworded.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          NONE                |     | RUNNING   | started |
          DEPENDENCY          | db  | NEW       | created | waits for db to be healthy
          ALLOCATION          |     | NEW       | created | network n has no free address in 10.0.0.0/29
          NO_NODE             |     | PENDING   | m | no suitable node
          NO_NODE             |     | PENDING   | m | no suitable node (insufficient resources on 2 nodes; scheduling constraints not satisfied on 1 node)
          NO_NODE             |     | PENDING   | m | no suitable node (scheduling constraints not satisfied on 1 node); it shares a volume with b, so one node must suit them all
          CONSTRAINTS         |     | PENDING   | m | no suitable node (scheduling constraints not satisfied on 3 nodes)
          DATA_PENDING        |     | PENDING   | m | waiting for n1, which has volume a, to reconnect
          DATA_PENDING        |     | PREPARING | m | project files are still being written
          VOLUME_BLOCKED      | a   | PENDING   | m | volume a is on n1, which is down; if it is gone for good: `skep volume home a NODE`
          VOLUME_BLOCKED      | a b | PENDING   | m | volume a is on n1 and volume b on n2, but they are needed on one node
          VOLUME_BLOCKED      | a   | STARTING  | m | volume a is missing on this node; see `skep volume inspect a`
          CONTACT_LOST        | a   | RUNNING   | contact with its node was lost | volume a is on n1, which is down
          CONTACT_LOST        |     | RUNNING   | contact with its node was lost | node n1 is down, and no other node can take this task
          CONTACT_LOST        |     | RUNNING   | contact with its node was lost |
          ENDED_WITH_NODE     |     | SHUTDOWN  | ended while its node was down |
          KILLED              | 10s | SHUTDOWN  | killed: it did not stop within 10s |
          NOT_LISTENING       |     | RUNNING   | started, not listening yet |
          BIND_SOURCE_MISSING |     | REJECTED  | m | invalid mount config for type "bind": bind source path does not exist: /a
          INTERRUPTED         |     | FAILED    | m | container was stopped from outside, for example by a restart of Docker or the host
          OUT_OF_MEMORY       |     | FAILED    | m | task: non-zero exit (137): out of memory (limit 16MiB)
          EXITED              |     | FAILED    | m | task: non-zero exit (137)
          MAYBE_POWER_CUT     |     | FAILED    | m | task: non-zero exit (255)
          EXITED              |     | FAILED    | m | task: non-zero exit (25)
          UNHEALTHY           |     | FAILED    | m | task: non-zero exit (255): dockerexec: unhealthy container: refused
          NOT_HEALTHY_YET     |     | STARTING  | m | not healthy yet: health check exited with 1
          NOT_HEALTHY_YET     |     | STARTING  | m | not ready yet: not listening on 80/tcp
          HOOK_FAILED         |     | FAILED    | m | post_start hook 1 exited with 3: no such file
          START_TIMEOUT       | 2s  | FAILED    | m | not ready within 2s: not listening on 80/tcp
          START_TIMEOUT       | 1m0s | STARTING | m | not healthy within 1m0s: health check exited with 1
          START_TIMEOUT       | 1.5s | FAILED   | m | not healthy within 1.5s
          OTHER               |     | FAILED    | m | task: non-zero exit (255): exec format error
          OTHER               |     | REJECTED  | m | volume driver nfs not found
          """)
  void the_texts_of_earlier_versions_are_translated(
      CauseKind kind,
      @Nullable String subjects,
      TaskState state,
      String message,
      @Nullable String err) {
    var status = TaskStatus.of(Instant.EPOCH, state, message).withErr(Fields.text(err));

    assertThat(status.cause())
        .isEqualTo(TaskCause.of(kind, subjects == null ? new String[0] : subjects.split(" ", -1)));
  }

  @Test
  void a_stored_cause_counts_whatever_the_text_says() {
    var status = read("{\"Kind\":\"dependency\",\"Subjects\":[\"db\"]}");

    assertThat(status.cause()).isEqualTo(TaskCause.of(CauseKind.DEPENDENCY, "db"));
    assertThat(ModelJson.read(TaskStatus.class, ModelJson.write(status))).isEqualTo(status);
  }

  @Test
  void a_cause_of_a_later_version_is_kept_and_the_text_stands_in_for_it() {
    var status = read("{\"Kind\":\"quota\",\"Limit\":3}");

    assertThat(status.cause()).isEqualTo(TaskCause.of(CauseKind.VOLUME_BLOCKED, "a"));
    assertThat(ModelJson.write(status)).contains("\"quota\"");
  }

  @Test
  void a_cause_does_not_outlive_its_text() {
    var status = read("{\"Kind\":\"no_node\"}");

    assertThat(status.withErr("").cause().kind()).isEqualTo(CauseKind.NONE);
    assertThat(status.withMessage("other").storedCause()).isEqualTo(Optional.empty());
    assertThat(ModelJson.write(status.withoutCause())).doesNotContain("SkepCause");
  }

  private static TaskStatus read(String cause) {
    return ModelJson.read(
        TaskStatus.class,
        "{\"State\":\"pending\",\"Err\":\"volume a is gone\",\"SkepCause\":%s}".formatted(cause));
  }
}
