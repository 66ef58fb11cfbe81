package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.HistoryEntry.Author;

class AuthorTest {
  @ParameterizedTest
  @CsvSource({
    "root, '', '', ann, ann as root@n1",
    "root, '', '', Zoë O'Neil, Zoë O'Neil as root@n1",
    "root, ops, '', ann, ann via ops@n1 as root",
    "root, ann, '', ann, ann@n1 as root",
    "ann, '', '', ann, ann@n1",
    "root, '', '', '', root@n1",
    "ci, '', SHA256:ab, ann, ann as ci (key SHA256:ab)",
    "root, '', '', bob@n2, bob as root@n1",
    "root, '', '', ci (key SHA256:ab), ci key SHA256 ab as root@n1",
    "root, '', '', a\u001b[2J\7b, a 2J b as root@n1"
  })
  void a_claimed_name_stands_beside_the_verified_one(
      String user, String login, String key, String claim, String text) {
    assertThat(new Author(user, login, "n1", key, Optional.empty()).claiming(claim).text())
        .isEqualTo(text);
  }

  @Test
  void a_long_name_is_cut_and_no_name_is_not_stored() {
    var root = Author.of("root", "", "n1");

    assertThat(root.claiming("𝐚".repeat(99)).person()).contains("𝐚".repeat(32));
    assertThat(ModelJson.write(root.claiming(" "))).doesNotContain("Person");
  }
}
