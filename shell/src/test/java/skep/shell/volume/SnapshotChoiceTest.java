package skep.shell.volume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.shell.kit.Console;
import skep.shell.kit.Console.Keyboard;

class SnapshotChoiceTest {
  private static final BackupSnapshot OLD = snapshot("a1", "db", "production");
  private static final BackupSnapshot PRODUCTION = snapshot("a2", "db", "production");
  private static final BackupSnapshot STAGING = snapshot("b1", "db", "staging");
  private static final List<BackupSnapshot> SHARED = List.of(OLD, PRODUCTION, STAGING);

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  private static BackupSnapshot snapshot(String id, String volume, String swarm) {
    return new BackupSnapshot(id, Instant.EPOCH, List.of(volume), false, true, swarm);
  }

  private SnapshotChoice choice(Keyboard keyboard) {
    var stream = new PrintStream(printed, true, UTF_8);
    var console = new Console(stream, stream, false, Map.of(), keyboard);
    return new SnapshotChoice("db", console, BackupSnapshot::swarm);
  }

  private static Keyboard typing(String text) {
    return new Keyboard() {
      @Override
      public boolean isAttended() {
        return true;
      }

      @Override
      public String line(String prompt) {
        return text;
      }
    };
  }

  private void assertRefused(Keyboard keyboard, Optional<String> wanted, Exit exit) {
    assertThatThrownBy(() -> choice(keyboard).among(SHARED, wanted))
        .isInstanceOfSatisfying(UserError.class, error -> assertThat(error.exit()).isEqualTo(exit));
  }

  @Test
  void the_newest_is_taken_if_one_swarm_has_the_name() {
    var all = List.of(OLD, PRODUCTION, snapshot("b1", "uploads", "staging"));

    assertThat(choice(Keyboard.NOBODY).among(all, Optional.empty())).isEqualTo(PRODUCTION);
    assertThat(printed.toString(UTF_8)).isEmpty();
  }

  @Test
  void a_script_must_name_the_snapshot_if_several_swarms_have_the_name() {
    assertRefused(Keyboard.NOBODY, Optional.empty(), Exit.NEEDS_CONFIRMATION);
    assertThat(printed.toString(UTF_8)).endsWith("snapshots:\n  a2  production\n  b1  staging\n");
    assertRefused(Keyboard.NOBODY, Optional.of("latest"), Exit.NEEDS_CONFIRMATION);

    assertThat(choice(Keyboard.NOBODY).among(SHARED, Optional.of("b"))).isEqualTo(STAGING);
  }

  @Test
  void a_person_is_asked() {
    assertThat(choice(typing("a2 ")).among(SHARED, Optional.empty())).isEqualTo(PRODUCTION);
    assertRefused(typing(""), Optional.empty(), Exit.NEEDS_CONFIRMATION);
  }

  @Test
  void an_id_must_name_exactly_one_snapshot() {
    for (var id : List.of("", "a", "c")) {
      assertRefused(Keyboard.NOBODY, Optional.of(id), Exit.NOT_FOUND);
    }
  }
}
