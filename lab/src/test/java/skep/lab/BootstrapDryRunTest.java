package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Every `bootstrap` command with `--dry-run`, in each format. The shell's `DryRunAndFormatTest`
/// has all other commands.
@Tag("lab")
@Tag("slow")
final class BootstrapDryRunTest {
  @TempDir Path home;

  private Result skep(String line) {
    return Operator.at(home).skep(line.split(" "));
  }

  private void dryRun(String command, SoftAssertions softly) {
    for (var format : List.of("table", "json")) {
      var result = skep("bootstrap %s --dry-run --format %s".formatted(command, format));
      var what = "%s as %s: %s".formatted(command, format, result.stderr());
      softly.assertThat(result.exit()).as(what).isZero();
      softly
          .assertThat(result.stdout())
          .as(what)
          .matches(format.equals("json") ? "(?s)[\\[{].*[]}]\\s*" : "(?s)[^\\[{].*");
    }
  }

  @Test
  void a_dry_run_prints_its_plan_and_changes_nothing() throws IOException {
    try (var bare = BareHosts.three()) {
      var hosts =
          "hosts: [{name: m1, address: h1, role: manager}, {name: n2, address: h2, role: worker}]";
      var file = Operator.at(home).write("hosts.yaml", hosts);
      var softly = new SoftAssertions();
      dryRun("apply -f " + file, softly);
      dryRun("adopt -f " + file, softly);
      assertThat(bare.host(1).exec("test", "-e", "/usr/local/bin/skep").exit()).isOne();

      skep("bootstrap apply --yes -f " + file).ok();
      var saved = home.resolve(".config/skep/skep.yaml");
      var inventory = Files.readString(saved);
      for (var command : List.of("resume", "add root@h3", "replace n2 root@h3", "rm n2")) {
        dryRun(command, softly);
      }

      softly.assertAll();
      assertThat(saved).hasContent(inventory);
      assertThat(skep("node ls --format {{.Status}}{{.Availability}}").ok().lines())
          .containsExactly("ReadyActive", "ReadyActive");
      assertThat(bare.host(3).exec("test", "-e", "/usr/local/bin/skep").exit()).isOne();
    }
  }
}
