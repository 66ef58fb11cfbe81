package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ProjectVolumeTest {
  /// Data is found by these names.
  @Test
  void a_volume_is_named_after_its_path() {
    assertThat(new ProjectVolume("", false).name("shop")).isEqualTo("shop__dir");
    assertThat(new ProjectVolume("var/my-db", false).name("shop"))
        .isEqualTo("shop__dir--var--my-db");
    assertThat(new ProjectVolume("../a b.ini", true).name("s"))
        .isEqualTo("s__file--..--a_x20b.ini");
    assertThat(new ProjectVolume("/srv/app", false).name("shop")).isEqualTo("host--srv--app");
    assertThat(ProjectVolume.parse("shop", "shop_data")).isEmpty();
    assertThat(ProjectVolume.parse("shop", "hostile")).isEmpty();
  }

  @Test
  void two_paths_never_share_a_volume_name() {
    var pieces = List.of("a", "-", "--", "_", "_x", "2d", "ä", " ", "😀", "$", "__file");
    var random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      var path = new StringBuilder(random.nextBoolean() ? "/" : "");
      for (int left = 1 + random.nextInt(6); left > 0; left--) {
        path.append(pieces.get(random.nextInt(pieces.size())));
        path.append(left > 1 && random.nextInt(3) == 0 ? "/" : "");
      }
      var volume = new ProjectVolume(path.toString(), path.charAt(0) != '/' && i % 2 == 0);
      var name = volume.name("shop");

      assertThat(name).matches("[a-zA-Z0-9][a-zA-Z0-9_.-]+");
      assertThat(ProjectVolume.parse("shop", name)).contains(volume);
      assertThat(ProjectVolume.isOfFile(name)).as(name).isEqualTo(volume.isFile());
    }
  }
}
