package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.project.files.FileAccess.Owner;
import skep.protocol.tree.FileTree.TreeEntry;

final class FileAccessTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # users, path, local mode, in a volume, in a read-only mount
          1000,      a,              600, 1000 600, 1000 600
          1000 1000, a,              755, 1000 755, 1000 755
          0,         a,              600, 0 600,    0 600
          0 70,      a,              600, 70 600,   70 600
          ?,         a,              600, 501 666,  501 644
          ?,         a,              700, 501 777,  501 755
          ?,         a,              444, 501 444,  501 444
          ? 33,      a,              644, 33 666,   33 644
          33 70,     a,              640, 33 666,   33 644
          ?,         conf.d/my.cnf,  644, 501 644,  501 644
          ?,         acme.json,      600, 501 600,  501 644
          """)
  void every_user_of_a_macs_file_can_do_what_its_owner_can(
      String users, String path, String mode, String inVolume, String readOnly) {
    var access = FileAccess.of(Stream.of(users.split(" ", -1)).map(FileAccessTest::user).toList());
    var local =
        FileAccess.with(TreeEntry.NEW_DIRECTORY, Integer.parseInt(mode, 8), new Owner(501, 20));

    assertThat(shown(access.inVolume(path, local))).isEqualTo(inVolume);
    assertThat(shown(access.inReadOnlyMount(local))).isEqualTo(readOnly);
    assertThat(FileAccess.KEPT.inVolume(path, local)).isEqualTo(local);
  }

  private static Optional<Owner> user(String uid) {
    return uid.equals("?") ? Optional.empty() : Optional.of(new Owner(Integer.parseInt(uid), 0));
  }

  private static String shown(TreeEntry entry) {
    return "%d %o".formatted(entry.uid(), entry.mode());
  }

  @Test
  void only_a_mac_changes_owners_unless_the_variable_says_otherwise() {
    assertThat(ContainerUsers.keepsOwners("", "Linux")).isTrue();
    assertThat(ContainerUsers.keepsOwners("", "Mac OS X")).isFalse();
    assertThat(ContainerUsers.keepsOwners("keep", "Mac OS X")).isTrue();
    assertThat(ContainerUsers.keepsOwners("container", "Linux")).isFalse();
    assertThatThrownBy(() -> ContainerUsers.keepsOwners("yes", "Linux"))
        .hasMessageContaining("SKEP_FILE_OWNERS");
  }
}
