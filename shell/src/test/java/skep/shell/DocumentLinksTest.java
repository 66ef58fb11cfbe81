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

/// Relative links in the documents lead to a file, and to a heading if they name one. The manual
/// has an index, and does not send users to the source.
class DocumentLinksTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Path DOCS = ROOT.resolve("docs");
  private static final Path INDEX = DOCS.resolve("README.md");

  /// A design page, a source file, a test, or a class with its package or one of its methods.
  private static final Pattern FOR_DEVELOPERS =
      Pattern.compile(
          "design/[\\w-]+\\.md|\\w+\\.java\\b|\\b[A-Z]\\w+(Test|Benchmark)\\b"
              + "|\\bskep(\\.[a-z]+)+\\.[A-Z][a-z]\\w*|\\b[A-Z]\\w+\\.\\w+\\(\\)");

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
  void the_manual_links_only_to_what_the_packages_contain() throws IOException {
    for (var page : manual()) {
      assertThat(LINK.matcher(prose(page)).results())
          .map(link -> page.resolveSibling(link.group(1)).normalize())
          .allMatch(file -> file.startsWith(DOCS) || file.endsWith("CHANGELOG.md"));
    }
  }

  @Test
  void the_index_links_every_page_of_the_manual() throws IOException {
    var links =
        manual().stream()
            .filter(page -> !page.equals(INDEX))
            .map(page -> "(" + DOCS.relativize(page) + ")")
            .toList();
    var index = prose(INDEX);

    assertThat(links).isNotEmpty().filteredOn(link -> !index.contains(link)).isEmpty();
  }

  @Test
  void the_manual_names_no_class_test_or_design_page() throws IOException {
    var found = new ArrayList<String>();
    for (var page : manual()) {
      // An example of the Java client has to import its classes.
      FOR_DEVELOPERS
          .matcher(Files.readString(page).replaceAll("(?s)```java\n.*?```", ""))
          .results()
          .forEach(match -> found.add(ROOT.relativize(page) + ": " + match.group()));
    }

    assertThat(found).isEmpty();
  }

  @Test
  void the_guide_stays_short() throws IOException {
    assertThat(Files.readString(DOCS.resolve("guide.md")).split("\\s+")).hasSizeLessThan(3000);
  }

  /// The pages for users.
  private static List<Path> manual() throws IOException {
    return DocumentedCommandsTest.pages().stream()
        .filter(page -> page.startsWith(DOCS) && !page.startsWith(DOCS.resolve("design")))
        .toList();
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
    return Files.readString(page).replaceAll("(?ms)^ *```.*?^ *```", "");
  }
}
