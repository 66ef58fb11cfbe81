package skep.cluster.seal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyFileTest {
  private static final byte[] PLACE = {7};
  private static final UnlockKey FIRST = UnlockKey.random();
  private static final UnlockKey SECOND = UnlockKey.random();

  @TempDir private Path directory;
  private Path file = Path.of("data.key");

  @BeforeEach
  void in_a_directory_of_its_own() {
    file = directory.resolve("data.key");
  }

  @Test
  void an_unlocked_key_is_there_after_a_restart_for_its_owner_only() throws IOException {
    var sealed = KeyFile.create(file).current().seal(PLACE, PLACE);

    var again = KeyFile.load(file);

    assertThat(again.isLocked()).isFalse();
    assertThat(again.openWithAny(sealed, PLACE)).isEqualTo(PLACE);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void a_locked_key_needs_the_operators() throws IOException {
    var created = KeyFile.create(file);
    var sealed = created.current().seal(PLACE, PLACE);
    created.follow(Optional.of(FIRST), 4, List.of());

    var locked = KeyFile.load(file);

    assertThat(locked.isLocked()).isTrue();
    assertThatThrownBy(locked::current).isInstanceOf(IllegalStateException.class);
    assertThat(locked.unlock(SECOND)).isFalse();
    assertThat(locked.isLocked()).isTrue();
    assertThat(locked.unlock(FIRST)).isTrue();
    assertThat(locked.openWithAny(sealed, PLACE)).isEqualTo(PLACE);
  }

  @Test
  void the_lock_follows_the_newest_wish_and_a_replayed_log_cannot_undo_it() throws IOException {
    var keys = KeyFile.create(file);
    keys.follow(Optional.of(FIRST), 4, List.of());
    keys.follow(Optional.of(SECOND), 8, List.of());
    keys.follow(Optional.empty(), 1, List.of());
    keys.follow(Optional.of(FIRST), 4, List.of());

    assertThat(KeyFile.load(file).unlock(FIRST)).isFalse();
    assertThat(KeyFile.load(file).unlock(SECOND)).isTrue();
    keys.follow(Optional.empty(), 9, List.of());
    assertThat(KeyFile.load(file).isLocked()).isFalse();
  }

  @Test
  void a_missing_or_damaged_file_is_named_with_what_to_do() throws IOException {
    assertThatThrownBy(() -> KeyFile.load(file)).hasMessageStartingWith(file + " is missing; res");
    KeyFile.create(file);
    var text = Files.readString(file);

    Files.writeString(file, text.substring(0, text.length() / 2));
    assertThatThrownBy(() -> KeyFile.load(file)).hasMessageStartingWith(file + " is damaged: ");
    Files.writeString(file, text.replaceFirst("\"Wrapped\":\"...", "\"Wrapped\":\"AAA"));
    assertThatThrownBy(() -> KeyFile.load(file))
        .hasMessageContaining("sealed with another key, or changed since; restore it");
  }

  private static KeyFile opened(Path path, UnlockKey key) throws IOException {
    var keys = KeyFile.load(path);
    assertThat(keys.isLocked()).isTrue();
    assertThat(keys.unlock(key)).isTrue();
    return keys;
  }

  @Test
  void each_lock_and_a_demotion_bring_a_key_that_no_earlier_file_has() throws IOException {
    var keys = KeyFile.create(file);
    var plain = KeyFile.load(file);
    keys.follow(Optional.of(FIRST), 1, List.of());
    var first = opened(file, FIRST);
    var stale = keys.current();
    keys.follow(Optional.of(SECOND), 2, List.of());
    var sealed = keys.current().seal(PLACE, PLACE);

    for (var earlier : List.of(plain, first)) {
      assertThatThrownBy(() -> earlier.openWithAny(sealed, PLACE)).isInstanceOf(IOException.class);
    }
    keys.dropEarlier(stale, List.of());
    assertThat(opened(file, SECOND).all()).hasSize(3);
    keys.dropEarlier(keys.current(), List.of());
    assertThat(opened(file, SECOND).all()).hasSize(1);
    keys.forgetLock();
    assertThatThrownBy(() -> KeyFile.load(file).current().open(sealed, PLACE))
        .isInstanceOf(IOException.class);
  }

  @Test
  void copies_keep_their_data_and_follow_the_lock() throws IOException {
    var keys = KeyFile.create(file);
    var sealed = keys.current().seal(PLACE, PLACE);
    var copies = List.of(Files.copy(file, directory.resolve("kept")), directory.resolve("absent"));
    var damaged = Files.writeString(directory.resolve("damaged"), "{");

    keys.follow(Optional.of(FIRST), 1, List.of(damaged, copies.get(0), copies.get(1)));
    keys.dropEarlier(keys.current(), copies);
    // A crash after the copies have the second key, and before this file has it.
    var before = Files.readString(file);
    keys.follow(Optional.of(SECOND), 2, copies);
    Files.writeString(file, before);
    keys = opened(file, FIRST);
    keys.follow(Optional.empty(), 0, copies);
    keys.follow(Optional.of(SECOND), 2, copies);

    for (var copy : copies) {
      assertThat(opened(copy, SECOND).openWithAny(sealed, PLACE)).isEqualTo(PLACE);
    }
    keys.follow(Optional.empty(), 3, copies);
    for (var copy : copies) {
      assertThat(KeyFile.load(copy).openWithAny(sealed, PLACE)).isEqualTo(PLACE);
    }
  }

  @Test
  void a_copy_that_cannot_be_written_keeps_the_old_key_but_does_not_prevent_the_lock()
      throws IOException {
    var keys = KeyFile.create(file);
    var copies = List.of(directory.resolve("no/such/data.key"));

    assertThatThrownBy(() -> keys.follow(Optional.of(FIRST), 1, copies))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> keys.dropEarlier(keys.current(), copies))
        .isInstanceOf(IOException.class);

    assertThat(opened(file, FIRST).hasEarlierKeys()).isTrue();
  }
}
