package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The page "Your web application" agrees with `examples/django`. [DjangoTest] follows it on real
/// hosts.
final class WebApplicationPageTest {
  static final String PAGE = "start/web-application.md";

  /// The only section whose diff is not for `compose.yaml`.
  static final String LAPTOP_SECTION = "Back on your machine";

  private static final Path EXAMPLE = Path.of("../examples/django");

  @Test
  void the_diffs_lead_from_the_development_file_to_the_production_file() throws IOException {
    var file = read("development/compose.yaml");
    for (var heading : ManualBlock.headings(PAGE)) {
      for (var block : ManualBlock.under(PAGE, heading)) {
        if (block.language().equals("diff") && !heading.equals(LAPTOP_SECTION)) {
          file = block.appliedTo(file);
        }
      }
    }

    assertThat(withoutComments(file)).isEqualTo(withoutComments(read("compose.yaml")));
  }

  @Test
  void the_production_file_names_the_commands_that_deploy_it_on_the_page() throws IOException {
    var commands = ManualBlock.under(PAGE, "Deploying").getFirst().text();

    assertThat(read("compose.yaml")).contains(commands.replaceAll("(?m)^", "#   "));
  }

  private static List<String> withoutComments(String yaml) {
    return yaml.lines()
        .filter(line -> !line.strip().startsWith("#"))
        .map(line -> line.replaceFirst(" # .*", ""))
        .toList();
  }

  private static String read(String name) throws IOException {
    return Files.readString(EXAMPLE.resolve(name));
  }
}
