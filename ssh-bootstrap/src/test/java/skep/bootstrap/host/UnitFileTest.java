package skep.bootstrap.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;

/// The systemd unit, as systemd itself reads it.
class UnitFileTest {
  private static final Pattern EXPOSURE =
      Pattern.compile("Overall exposure level for skep.service: (\\d+)\\.(\\d)");

  @TempDir Path directory;

  @BeforeEach
  void requireSystemd() {
    assumeTrue(
        Files.isExecutable(Path.of("/usr/bin/systemd-analyze")),
        "no systemd-analyze here: the unit is not checked");
  }

  private static String output(List<String> command) throws IOException, InterruptedException {
    var result = Subprocess.of(command).mergeStderr().noTimeout().run().requireExit();
    assertThat(result.code()).as(result.stdout()).isZero();
    return result.stdout();
  }

  private String analyzed(String... words) throws IOException, InterruptedException {
    // the command is not on this machine, which alone would be a complaint
    var unit = FactsScript.resource("skep.service").replace("/usr/local/bin/skep", "/bin/true");
    var file = Files.writeString(directory.resolve("skep.service"), unit);
    Files.writeString(
        directory.resolve("skep-netns.service"), FactsScript.resource("skep-netns.service"));
    var command = new ArrayList<>(List.of("systemd-analyze"));
    command.addAll(List.of(words));
    command.add(file.toString());
    return output(command);
  }

  @Test
  void systemd_knows_every_word_of_it() throws IOException, InterruptedException {
    var complaints = analyzed("verify").lines();

    assertThat(complaints.filter(line -> line.contains("skep.service"))).isEmpty();
  }

  @Test
  void a_stopped_daemon_has_not_failed() {
    assertThat(FactsScript.resource("skep.service").lines()).contains("SuccessExitStatus=143");
  }

  /// In system.slice its weight would mean nothing to containers in /docker.
  @Test
  void it_outweighs_the_containers_with_both_cgroup_drivers() {
    assertThat(FactsScript.resource("skep.service").lines())
        .contains("Slice=-.slice", "CPUWeight=1000", "IOWeight=1000");
  }

  /// Bootstrap installs none, and `systemd-analyze verify` fails for a missing one.
  @Test
  void no_manual_page_is_named() {
    assertThat(FactsScript.resource("skep.service") + FactsScript.resource("skep-netns.service"))
        .doesNotContain("man:");
  }

  /// 10 is a service that may do everything.
  @Test
  void it_may_do_little_but_what_it_needs() throws IOException, InterruptedException {
    assumeTrue(
        output(List.of("systemd-analyze", "--help")).contains("--offline"),
        "this systemd-analyze rates no files");

    var exposure = EXPOSURE.matcher(analyzed("security", "--offline=yes", "--no-pager"));

    assertThat(exposure.find()).isTrue();
    assertThat(Integer.parseInt(exposure.group(1))).isLessThan(5);
  }
}
