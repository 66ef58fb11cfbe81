package skep.protocol.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;

final class FileTreeTest {
  private static final TreeEntry LINK =
      new TreeEntry(EntryKind.LINK, 0, 0, 0, 0, "elsewhere", 0, true);

  @ParameterizedTest
  @ValueSource(strings = {"..", "../a", "/a", "./a", "a/", "no-parent/a", "link/a", "a\0"})
  void a_path_that_could_leave_the_root_is_refused(String path) {
    var entries = new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY, "link", LINK, path, LINK));

    assertThatIllegalArgumentException().isThrownBy(() -> new FileTree(entries));
  }

  /// Stored specs name these ids.
  @Test
  void the_id_of_a_tree_does_not_change() {
    var tree = new FileTree(new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY, "link", LINK)));

    assertThat(tree.id()).isEqualTo("tree-8e413e2255bd50c3d1e42aad1e82391d9d8e8733");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/b", "/ä/ö", "../日本 語/%41", "what?", "😀"})
  void names_keep_their_bytes_in_any_locale(String path) {
    assertThat(Utf8Paths.text(Utf8Paths.of(path))).isEqualTo(path);
  }
}
