package skep.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.base.testing.SourceTree;

/// Keeps sentences out of decisions. It reads the sources, and does not follow a text into a
/// variable.
class SentencesTest {
  private static final Pattern MATCH_ON_TEXT =
      Pattern.compile(
          "\\b(err|reason|message|error)\\(\\)\\s*"
              + "\\.(startsWith\\(|endsWith\\(|contains\\(|matches\\(|equals\\([\"A-Z]).*");

  @Test
  void only_the_translation_matches_the_text_of_a_status() throws IOException {
    var found = new ArrayList<String>();
    for (var file : SourceTree.mainSources()) {
      if (!file.startsWith(SourceTree.ROOT.resolve("ingress"))
          && !file.startsWith(SourceTree.ROOT.resolve("ssh-bootstrap"))) {
        MATCH_ON_TEXT
            .matcher(Files.readString(file))
            .results()
            .forEach(match -> found.add(file.getFileName() + ": " + match.group()));
      }
    }

    assertThat(found)
        .as("decide on TaskStatus.cause(), or translate the text in StatusTexts")
        .isNotEmpty()
        .allMatch(line -> line.startsWith("StatusTexts.java: "));
  }
}
