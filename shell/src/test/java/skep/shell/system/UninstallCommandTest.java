package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.shell.Run;

final class UninstallCommandTest {
  @TempDir Path root;

  @BeforeEach
  void install() throws IOException {
    try (var out = new ZipOutputStream(Files.newOutputStream(root.resolve("a.jar")))) {
      out.putNextEntry(new ZipEntry("text"));
    }
    InstallCommandTest.install("--prefix %s/usr/local --jar %s/a.jar".formatted(root, root))
        .exits(0);
    Files.delete(root.resolve("a.jar"));
    create(
        "usr/local/lib/skep-java/bin/java",
        "home/.cache/skep/1-2-3-4-5-6-skepnodes.aot",
        "home/.cache/skep/jdk/25.abcdef/release",
        "home/.cache/skep/prod.sock",
        "home/.config/skep/prod.yaml",
        "home/.local/state/skep/history");
  }

  private void create(String... files) throws IOException {
    for (var file : files) {
      Files.createDirectories(root.resolve(file).getParent());
      Files.writeString(root.resolve(file), "");
    }
  }

  private List<String> files() throws IOException {
    try (var paths = Files.walk(root)) {
      return paths.filter(Files::isRegularFile).map(path -> root.relativize(path) + "").toList();
    }
  }

  /// Runs the command on the machine under `root`, from this program file.
  private Run uninstall(String program, String flags, String... typed) {
    var command =
        UninstallCommand.command(() -> new BootUnit(root, _ -> true), () -> root.resolve(program));
    return Run.alone(command, Map.of("HOME", root + "/home"), "uninstall " + flags, typed);
  }

  private Run uninstallInstalled(String flags, String... typed) {
    return uninstall("usr/local/lib/skep.jar", flags, typed);
  }

  @Test
  void program_and_caches_go_and_everything_else_stays() throws IOException {
    var others =
        List.of(
            "usr/local/bin/other",
            "usr/local/share/man/man1/skeptic.1",
            "home/.cache/skep/notes.txt",
            "var/lib/docker/volumes/data/_data/row",
            "elsewhere/file");
    create(others.toArray(String[]::new));
    Files.createSymbolicLink(root.resolve("home/.cache/skep/runtimes"), root.resolve("elsewhere"));

    var run = uninstallInstalled("", "y").exits(0);

    assertThat(run.out().replace(root + "", ""))
        .contains(
            "  caches: 3 in /home/.cache/skep\n",
            "  completions: 3 in /usr/local/share\n",
            "  program: /usr/local/lib/skep.jar\n",
            "--purge removes them",
            "`skep bootstrap reset`");
    assertThat(files())
        .containsAll(others)
        .contains("home/.config/skep/prod.yaml", "home/.local/state/skep/history")
        .hasSize(others.size() + 2);
  }

  /// A keeper ends when its socket is gone.
  @Test
  void a_kept_login_is_named_and_ended() throws IOException {
    var socket = "home/.cache/skep/0123456789-abcdef0123.login";
    create(socket);

    var run = uninstallInstalled("--yes").exits(0);

    assertThat(run.out()).contains("  kept SSH connections: 1\n");
    assertThat(run.err()).isEmpty();
    assertThat(files()).doesNotContain(socket);
  }

  @Test
  void purge_leaves_nothing() throws IOException {
    create("var/cache/skep/1-2-3-4-5-6-skep.aot", "home/.cache/skep/image-configs");

    uninstallInstalled("--purge --yes").exits(0);

    assertThat(files()).isEmpty();
    assertThat(root.resolve("home/.cache/skep")).doesNotExist();
    assertThat(uninstallInstalled("--purge").exits(0).out()).startsWith("nothing to delete\n");
  }

  @Test
  void nothing_is_removed_without_consent() throws IOException {
    var before = files();

    uninstallInstalled("--purge")
        .exits(9)
        .complains("error: not confirmed; nothing was removed\nhint:  use --yes\n");
    uninstallInstalled("--purge", "").exits(9);
    assertThat(uninstallInstalled("--purge --yes --dry-run").exits(0).out())
        .contains("would remove", ".config/skep");

    assertThat(files()).containsExactlyInAnyOrderElementsOf(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"var/lib/skep/certificates/node", "etc/init.d/skep"})
  void a_node_keeps_its_program(String sign) throws IOException {
    create(sign);
    var before = files();

    for (var program : List.of("usr/local/lib/skep.jar", "opt/skep/current/skep.jar")) {
      assertThat(uninstall(program, "--yes").exits(4).err())
          .contains("this machine is a node", "skep bootstrap reset");
    }

    assertThat(files()).containsExactlyInAnyOrderElementsOf(before);
  }

  @Test
  void a_deb_is_left_to_apt() throws IOException {
    create("usr/lib/skep/skep");

    assertThat(uninstall("usr/lib/skep/skep", "--yes").exits(0).out())
        .contains("sudo apt remove skep");

    assertThat(files()).contains("usr/lib/skep/skep").noneMatch(file -> file.contains(".cache"));
  }

  @Test
  void a_checkout_stays_and_can_remove_an_installed_copy() throws IOException {
    var jar = "src/shell/target/skep.jar";
    create(jar);

    assertThat(uninstall(jar, "--yes").exits(0).out()).contains(jar + " was not put there");
    assertThat(files()).contains(jar, "usr/local/bin/skep");

    uninstall(jar, "--yes --purge --prefix " + root + "/usr/local").exits(0);
    assertThat(files()).containsExactly(jar);
  }
}
