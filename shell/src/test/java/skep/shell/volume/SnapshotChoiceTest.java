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
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.BackupRetention;
import skep.protocol.BackupSnapshotBuilder;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.shell.terminal.Console;
import skep.shell.terminal.Console.Keyboard;

class SnapshotChoiceTest {
  private static final BackupSnapshot OLD = snapshot("a1", "db", "production");
  private static final BackupSnapshot PRODUCTION = snapshot("a2", "db", "production");
  private static final BackupSnapshot STAGING = snapshot("b1", "db", "staging");
  private static final List<BackupSnapshot> SHARED = List.of(OLD, PRODUCTION, STAGING);

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  private Optional<BackupRetention> hold = Optional.empty();

  private static BackupSnapshot snapshot(String id, String volume, String swarm) {
    return BackupSnapshotBuilder.builder()
        .id(id)
        .takenAt(Instant.EPOCH)
        .volumes(List.of(volume))
        .isPlanned(true)
        .swarm(swarm)
        .build();
  }

  private SnapshotChoice choice(Keyboard keyboard) {
    var stream = new PrintStream(printed, true, UTF_8);
    var console = new Console(stream, stream, false, Map.of(), keyboard);
    return new SnapshotChoice("db", console, BackupSnapshot::swarm, _ -> hold);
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

  /// `a3!a2` is a snapshot whose tag names `a2` as the last good one; `+` marks another volume's.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a1 a2 a3 a4       | a2 | a2
          a1 a2 a3!a2 a4!a2 | -  | a2
          a1 a2 a3 a4!a2    | -  | a2
          a1 a2+ a3         | a2 | a1
          a1 a3!a2 a4!a2    | -  | a1
          a3!a2             | -  | none
          a1 a2             | a2 | trusted
          a1 a2             | f0 | trusted
          a1 a2!a1 a3       | -  | trusted
          """)
  void the_last_good_snapshot_is_offered_while_the_newest_is_distrusted(
      String listed, String held, String offered) {
    var all = Stream.of(listed.split(" ")).map(SnapshotChoiceTest::parsed).toList();
    var newest = all.getLast();
    if (!held.equals("-")) {
      hold =
          Optional.of(
              new BackupRetention(
                  "", 0, new TreeMap<>(), "it has shrunk since snapshot " + held, List.of()));
    }

    if (offered.equals("trusted")) {
      assertThat(choice(Keyboard.NOBODY).among(all, Optional.empty())).isEqualTo(newest);
      assertThat(printed.toString(UTF_8)).isEmpty();
      return;
    }
    for (var wanted : List.of(Optional.<String>empty(), Optional.of("latest"))) {
      assertThatThrownBy(() -> choice(Keyboard.NOBODY).among(all, wanted))
          .isInstanceOfSatisfying(
              UserError.class,
              error -> {
                assertThat(error.exit()).isEqualTo(Exit.NEEDS_CONFIRMATION);
                assertThat(error.hint())
                    .startsWith(
                        offered.equals("none")
                            ? "take the newest"
                            : "take the last good one with --snapshot " + offered);
              });
    }
    assertThatThrownBy(() -> choice(typing("")).among(all, Optional.empty()))
        .isInstanceOf(UserError.class);
    for (var id : offered.equals("none") ? List.of(newest.id()) : List.of(offered, newest.id())) {
      assertThat(choice(typing(id)).among(all, Optional.empty()).id()).isEqualTo(id);
      printed.reset();
      assertThat(choice(Keyboard.NOBODY).among(all, Optional.of(id)).id()).isEqualTo(id);
      assertThat(printed.toString(UTF_8).contains("may lack data"))
          .isEqualTo(id.equals(newest.id()));
    }
  }

  private static BackupSnapshot parsed(String text) {
    return BackupSnapshotBuilder.builder()
        .id(text.substring(0, 2))
        .takenAt(Instant.EPOCH)
        .volumes(List.of(text.endsWith("+") ? "other" : "db"))
        .isPlanned(true)
        .swarm("production")
        .lastGood(text.contains("!") ? Optional.of(text.substring(3)) : Optional.empty())
        .build();
  }
}
