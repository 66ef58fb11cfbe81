package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.ProcessResult;
import skep.base.Subprocess;

/// The committed pages as `man -l` shows them, where there is a `man`.
class ManualPagesTest {
  private static final Path PAGES = Path.of("../man").toAbsolutePath().normalize();

  @TempDir Path directory;

  @Test
  void every_page_renders_without_a_warning() throws Exception {
    assumeTrue(isThere(), "no man here (Debian: man-db)");
    var pages = pages();

    // one process for all: man says of each complaint which line, and what is on it
    var shown = man(pages);

    assertThat(shown.stderr()).isEmpty();
    assertThat(shown.code()).isZero();
    for (var page : pages) {
      var title =
          page.getFileName().toString().replace(".1", "").toUpperCase(java.util.Locale.ROOT);
      assertThat(shown.stdout()).contains(title + "(1)");
    }
    assertThat(shown.stdout()).contains("NAME", "SYNOPSIS", "--dry-run");
  }

  @Test
  void a_broken_page_would_be_noticed() throws Exception {
    assumeTrue(isThere(), "no man here (Debian: man-db)");
    var page = Files.writeString(directory.resolve("x.1"), ".TH X 1\n.nosuchmacro\n");

    assertThat(man(List.of(page)).stderr()).contains("nosuchmacro");
  }

  private static List<Path> pages() throws IOException {
    try (var files = Files.list(PAGES)) {
      return files.filter(file -> file.toString().endsWith(".1")).sorted().toList();
    }
  }

  /// Images of systems often have one that only says it was left out.
  private static boolean isThere() {
    var version = Subprocess.of("sh", "-c", "man --version").mergeStderr().run();
    return version.isOk() && version.stdout().startsWith("man ");
  }

  private ProcessResult man(List<Path> pages) throws IOException, InterruptedException {
    var words = new ArrayList<>(List.of("man", "--warnings", "-E", "UTF-8", "-l"));
    pages.forEach(page -> words.add(page.toString()));
    return Subprocess.of(words)
        .environment(Map.of("MANWIDTH", "80", "LC_ALL", "C.UTF-8"))
        .timeout(Duration.ofSeconds(60))
        .run()
        .requireExit();
  }
}
