package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Relative links in the documents lead to a file, and to a heading if they name one.
class DocumentLinksTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#]*)(?:#([^)]*))?\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

  @Test
  void every_link_resolves() throws IOException {
    var pages = new ArrayList<>(DocumentedCommandsTest.pages());
    pages.add(ROOT.resolve("CHANGELOG.md"));
    var broken = new ArrayList<String>();
    int count = 0;
    for (var page : pages) {
      for (var link = LINK.matcher(prose(page)); link.find(); count++) {
        var target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        var anchor = link.group(2);
        if (!Files.exists(target) || (anchor != null && !anchors(target).contains(anchor))) {
          broken.add(ROOT.relativize(page) + ": " + link.group());
        }
      }
    }

    assertThat(count).isGreaterThan(100);
    assertThat(broken).isEmpty();
  }

  @Test
  void the_readme_links_every_page_of_the_manual() throws IOException {
    var links =
        DocumentedCommandsTest.pages().stream()
            .filter(page -> page.startsWith(ROOT.resolve("docs")))
            .filter(page -> !page.getParent().endsWith("design"))
            .map(page -> "(" + ROOT.relativize(page) + ")")
            .toList();
    var readme = prose(ROOT.resolve("README.md"));

    assertThat(links).isNotEmpty().filteredOn(link -> !readme.contains(link)).isEmpty();
  }

  /// The anchors that GitHub gives to headings.
  private static List<String> anchors(Path page) throws IOException {
    return HEADING
        .matcher(prose(page))
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static String prose(Path page) throws IOException {
    return Files.readString(page).replaceAll("(?ms)^```.*?^```", "");
  }
}
