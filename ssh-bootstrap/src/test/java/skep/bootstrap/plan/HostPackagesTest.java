package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;

/// Runs the installation against a stand-in for `apt-get` whose first updates fail.
final class HostPackagesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "Could not get lock, 0,  false, 1,  0, installed",
    "Could not get lock, 3,  false, 4,  0, installed",
    "Could not get lock, 99, false, 36, 1, apt-get update: Could not get lock",
    "Failed to fetch,    99, false, 1,  1, apt-get update: Failed to fetch",
    "Failed to fetch,    99, true,  1,  0, installed"
  })
  void the_update_is_repeated_only_while_the_lists_are_locked(
      String error, int failures, boolean hasLists, int updates, int exit, String lastLine)
      throws Exception {
    var apt =
        """
        #!/bin/sh
        if [ "$2" = update ]; then
          echo >>updates
          [ $(wc -l <updates) -gt %d ] || { echo 'E: %s' >&2; exit 100; }
          touch lists
        elif %s || [ -e lists ]; then echo installed
        else echo 'E: Unable to locate package'; exit 100
        fi
        """
            .formatted(failures, error, hasLists);
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve("apt-get"), apt),
        PosixFilePermissions.fromString("rwx------"));
    var work = HostPackages.installation(Facts.platform("h1", "amd64", ""), List.of("stand-in"));

    var result =
        Subprocess.of("sh", "-ec", "PATH=$PWD:$PATH; sleep() { :; }\n" + work.action())
            .in(directory)
            .timeout(Duration.ofSeconds(60))
            .run()
            .requireExit();

    assertThat(result.code()).isEqualTo(exit);
    assertThat(result.stdout()).endsWith(lastLine + "\n");
    assertThat(Files.readAllLines(directory.resolve("updates"))).hasSize(updates);
  }

  @ParameterizedTest
  @CsvSource({
    "apt,    apt-get, Reading lists\\nE: Unable to locate it, E: Unable to locate it",
    "dnf,    dnf,     No match for it\\nError: none\\nTry this, No match for it | Error: none",
    "zypper, zypper,  Loading\\nNo provider found,            No provider found"
  })
  void an_optional_program_that_fails_quotes_the_package_manager_and_spares_the_next(
      String manager, String command, String output, String quoted) throws Exception {
    var script =
        "#!/bin/sh\ncase $* in *first*) printf '%s'; exit 1 ;; *second*) touch second ;; esac"
            .formatted(output);
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(command), script),
        PosixFilePermissions.fromString("rwx------"));
    var work =
        HostPackages.attempt(
            Reports.facts("packages=" + manager).platform(), List.of("first", "second"));

    var result =
        Subprocess.of("sh", "-ec", "PATH=$PWD:$PATH\n" + work.action())
            .in(directory)
            .timeout(Duration.ofSeconds(60))
            .run();

    assertThat(result.stdout()).isEqualTo("first is still missing: " + quoted + "\n");
    assertThat(result.code()).isEqualTo(1);
    assertThat(directory.resolve("second")).exists();
  }
}
