package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;

/// Runs the scripts with a path that has a stand-in for `apt-get`, and no `wg`.
@EnabledOnOs(OS.LINUX)
final class LocalPackagesTest {
  @TempDir Path path;
  private final List<String> notes = new ArrayList<>();

  @BeforeEach
  void fillPath() throws IOException {
    var link = "for p in awk cut head sed seq uname; do ln -s $(command -v $p) .; done";
    assertThat(Subprocess.of("sh", "-ec", link).in(path).run().isOk()).isTrue();
    for (var name : List.of("id", "modprobe", "nft")) {
      program(name, "");
    }
  }

  private void program(String name, String text) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(path.resolve(name), "#!/bin/sh\n" + text),
        PosixFilePermissions.fromString("rwx------"));
  }

  private void install(boolean isEncrypted) {
    new LocalPackages(Map.of("PATH", path.toString()), notes::add).install(isEncrypted);
  }

  @Test
  void the_tools_are_installed_once_and_only_for_encryption() throws IOException {
    program(
        "apt-get", "case $* in *wireguard-tools*) /bin/cp %1$s/id %1$s/wg ;; esac".formatted(path));

    install(false);
    assertThat(notes).isEmpty();
    install(true);
    install(true);

    assertThat(notes).containsExactly("installing wireguard-tools");
  }

  @Test
  void a_failure_is_a_warning_with_the_package_and_the_flag() throws IOException {
    program("apt-get", "[ $2 = update ] || { echo E: No such package; exit 100; }");

    install(true);

    assertThat(notes.getLast())
        .startsWith("warning: wg is still missing")
        .contains("wireguard-tools", "--encrypt=false", "E: No such package");
  }
}
