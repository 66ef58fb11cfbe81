package skep.bootstrap.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.inventory.Inventory.InventoryException;

class ShownNamesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # hosts as given        | their own names | shown
          192.0.2.1 192.0.2.2     | web db          | web db
          192.0.2.1 192.0.2.2     | web ?           | web 192.0.2.2
          192.0.2.1 192.0.2.2     | debian debian   | 192.0.2.1 192.0.2.2
          a.test b.test           | web ?           | web b
          a.test b.test           | debian debian   | a b
          a.test b.test           | b web           | a web
          m1 m2                   | ? ?             | m1 m2
          192.0.2.1 192.0.2.2     | m1 n2           | m1 n2
          192.0.2.1 192.0.2.2     | n2 m1           | 192.0.2.1 192.0.2.2
          192.0.2.1:1 192.0.2.1:2 | web ?           | web n2
          192.0.2.1 [2001:db8::1] | a;reboot ?      | 192.0.2.1 2001:db8::1
          """)
  void a_host_is_shown_by_a_name_that_means_no_other(String words, String own, String shown)
      throws InventoryException {
    var hosts = HostWords.inventory("skep", List.of(words.split(" "))).hosts();
    var names = Stream.of(own.split(" ")).map(name -> name.replace("?", "")).toList();

    assertThat(String.join(" ", ShownNames.of(hosts, names))).isEqualTo(shown);
  }
}
