package skep.shell.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackupSnippetTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s3:host/bucket        | s3:host/bucket/${COMPOSE_PROJECT_NAME}
          s3:host/bucket/shop/  | s3:host/bucket/${COMPOSE_PROJECT_NAME}
          s3:host/shop          | s3:host/shop/${COMPOSE_PROJECT_NAME}
          s3:host/b/workshop    | s3:host/b/workshop/${COMPOSE_PROJECT_NAME}
          s3:host/b/$HOME       | s3:host/b/$$HOME/${COMPOSE_PROJECT_NAME}
          s3:host/b/a: #b       | "s3:host/b/a: #b/${COMPOSE_PROJECT_NAME}"
          s3:http://[::1]:90/b  | "s3:http://[::1]:90/b/${COMPOSE_PROJECT_NAME}"
          """)
  void the_repository_ends_with_the_project_and_stays_text(String given, String written) {
    var location = BackupSnippet.location(given, "shop", it -> it.contains("/"));

    assertThat(BackupSnippet.of(new TreeMap<>(Map.of("repo", location))))
        .isEqualTo("\nx-skep-backup:\n  repo: " + written + "\n");
  }
}
