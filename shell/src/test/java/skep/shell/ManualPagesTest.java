package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

    // Each file would start its own formatters. `.lf` makes a warning name its page and line.
    var all = new StringBuilder();
    for (var page : pages) {
      all.append(".lf 1 ").append(page.getFileName()).append('\n').append(Files.readString(page));
    }
    var shown = man(all.toString());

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

    assertThat(man(".TH X 1\n.TH Y 1\n.nosuchmacro\n").stderr()).contains("nosuchmacro");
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

  private ProcessResult man(String text) throws IOException, InterruptedException {
    var file = Files.writeString(directory.resolve("pages.1"), text);
    return Subprocess.of("man", "--warnings", "-E", "UTF-8", "-l", file.toString())
        .environment(Map.of("MANWIDTH", "80", "LC_ALL", "C.UTF-8"))
        .timeout(Duration.ofSeconds(60))
        .run()
        .requireExit();
  }
}
