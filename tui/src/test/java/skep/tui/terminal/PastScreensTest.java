package skep.tui.terminal;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.SampleShop;
import skep.tui.cells.Area.Size;

/// The screens with recorded numbers.
final class PastScreensTest {
  @Test
  void nodes_give_way_to_a_long_row() {
    Golden.check("applications-130x40", SampleShop.after(new Size(130, 40), "1"));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          applications | 1
          plots-day    | + %
          past         | < < <
          past-service | < < < j j j Enter
          """)
  void a_screen_looks_as_it_did(String name, String keys) {
    Golden.check(name + "-160x45", SampleShop.after(new Size(160, 45), keys));
    Golden.check(name + "-80x24", SampleShop.after(new Size(80, 24), keys));
  }
}
