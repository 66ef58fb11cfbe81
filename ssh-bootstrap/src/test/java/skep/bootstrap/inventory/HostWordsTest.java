package skep.bootstrap.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.bootstrap.inventory.Inventory.InventoryException;

final class HostWordsTest {
  @ParameterizedTest
  @CsvSource({
    "web.example,           web, web.example,  '',       0",
    "ops@192.0.2.1:2222,    m1,  192.0.2.1,    ops,      2222",
    "ann@corp@web,          web, web,          ann@corp, 0",
    "ops@[2001:db8::1]:22,  m1,  2001:db8::1,  ops,      22",
    "[fe80::1%eth0],        m1,  fe80::1%eth0, '',       0"
  })
  void a_url_means_the_same_as_a_plain_word(
      String word, String name, String address, String user, int port) throws InventoryException {
    for (var form : List.of(word, "ssh://" + word, "ssh://" + word + "/")) {
      assertThat(HostWords.inventory("skep", List.of(form)).hosts().getFirst())
          .extracting(HostEntry::name, HostEntry::address, HostEntry::login)
          .containsExactly(name, address, new HostEntry.Login(user, port, "", ""));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ssh://", "ssh://-v", "[-v]", "ssh://ops@", "tcp://ops@web", "web:x", "web:65536"})
  void other_words_are_refused(String word) {
    assertThatThrownBy(() -> HostWords.inventory("skep", List.of(word)))
        .hasMessageContaining("names no host");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a b", "../prod", "-x"})
  void a_name_that_an_inventory_file_may_not_have_is_refused(String name) {
    assertThatThrownBy(() -> HostWords.inventory(name, List.of("web")))
        .hasMessageContaining("is not a valid name for a swarm");
  }
}
