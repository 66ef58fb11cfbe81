package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.protocol.TaskTransfers.UnsavedFiles;

final class FileLossWarningTest {
  private static Optional<UnsavedFiles> lost(int count, String... paths) {
    return Optional.of(new UnsavedFiles(count, List.of(paths)));
  }

  @Test
  void each_service_that_may_lose_files_is_named_once() {
    var replicas = new TreeMap<String, List<Optional<UnsavedFiles>>>();
    replicas.put("cache", List.of(lost(0)));
    replicas.put("db", List.of(lost(0), Optional.empty()));
    replicas.put("web", List.of(lost(1, "/a"), lost(5, "/b", "/c\n\033[2J"), Optional.empty()));

    var lines = FileLossWarning.lines(replicas);

    assertThat(lines).hasSize(2);
    assertThat(lines.getFirst())
        .startsWith("warning: web loses 5 files outside its volumes: /b, /c")
        .contains("and 3 more", "`skep compose cp`")
        .doesNotContain("\n", "\033");
    assertThat(lines.getLast()).startsWith("warning: any files outside the volumes of db are lost");
  }
}
