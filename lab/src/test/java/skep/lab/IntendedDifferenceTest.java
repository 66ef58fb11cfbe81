package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class IntendedDifferenceTest {
  @Test
  void the_comparison_excuses_only_what_the_manual_lists() throws IOException {
    var page = Files.readString(Path.of("../docs/start/from-compose.md"));
    var table = page.substring(page.indexOf("## Differences"));

    assertThat(IntendedDifference.ALL)
        .allSatisfy(difference -> assertThat(table).contains("\n| " + difference.row()));
  }
}
