package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.bootstrap.run.RuntimeImage;
import skep.shell.Commands;
import skep.shell.FakeApi;
import skep.shell.Run;

class InstallCommandTest {
  @TempDir Path directory;

  /// Installs from a Java without `jlink`, so that no runtime is made, wherever the tests' JDK is.
  static Run install(String flags) {
    return install(Path.of("/no/jdk"), flags);
  }

  private static Run install(Path javaHome, String flags) {
    return Run.alone(
        InstallCommand.command(Commands::table, javaHome), Map.of(), "install " + flags);
  }

  private Path jar(String name, String text) throws IOException {
    return jar(name, text, "0.11.0");
  }

  /// A jar with a manifest and one file.
  private Path jar(String name, String text, String version) throws IOException {
    var jar = directory.resolve(name);
    try (var out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry("META-INF/MANIFEST.MF"));
      out.write(("Implementation-Version: " + version + "\n").getBytes(StandardCharsets.UTF_8));
      out.putNextEntry(new ZipEntry("text"));
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return jar;
  }

  @Test
  void the_jar_of_the_single_file_program_is_installed_without_its_launcher() throws IOException {
    var jar = jar("skep.jar", "one");
    var program = directory.resolve("skep");
    Files.writeString(program, "#!/bin/sh\nexec java -jar \"$0\"\n");
    Files.write(program, Files.readAllBytes(jar), StandardOpenOption.APPEND);

    install("--prefix " + directory + "/p --jar " + program).exits(0);
    var check = Run.of(new FakeApi(), "bootstrap check root@127.0.0.1:1 --jar " + program).exits(4);

    assertThat(check.out())
        .as("only the host is at fault")
        .contains("1 problem\n X 127.0.0.1 cannot");
    assertThat(directory.resolve("p/lib/skep.jar")).hasSameBinaryContentAs(jar);
  }

  @Test
  void everything_is_put_where_it_is_looked_for() throws IOException {
    var jar = jar("some.jar", "one");
    var prefix = directory.resolve("prefix");

    install("--prefix " + prefix + " --jar " + jar)
        .exits(0)
        .prints("skep is " + prefix + "/bin/skep\n")
        .complains("warning: " + prefix + "/bin is not in the PATH\n");

    assertThat(prefix.resolve("lib/skep.jar")).hasSameBinaryContentAs(jar);
    assertThat(prefix.resolve("bin/skep")).isExecutable();
    assertThat(Files.readString(prefix.resolve("bin/skep")))
        .contains("jar=${SKEP_JAR:-" + prefix + "/lib/skep.jar}");
    assertThat(prefix.resolve("share/bash-completion/completions/skep"))
        .content()
        .contains("_skep()");
    assertThat(prefix.resolve("share/zsh/site-functions/_skep")).content().startsWith("#compdef");
    assertThat(prefix.resolve("share/fish/vendor_completions.d/skep.fish")).isNotEmptyFile();
    for (var command : Commands.table().commands()) {
      var page = "share/man/man1/skep-" + String.join("-", command.path()) + ".1";
      assertThat(prefix.resolve(page)).isNotEmptyFile();
    }
  }

  @Test
  void a_second_time_replaces_the_first() throws IOException {
    var jar = jar("a.jar", "one");
    install("--prefix " + directory + "/p --jar " + jar).exits(0);
    jar("a.jar", "two");

    install("--prefix " + directory + "/p --jar " + jar).exits(0);

    assertThat(directory.resolve("p/lib/skep.jar")).hasSameBinaryContentAs(jar);
    assertThat(directory.resolve("p/lib")).isDirectoryNotContaining("glob:**.skep*");
  }

  @Test
  void a_newer_or_unknown_version_is_not_replaced() throws IOException {
    var newer = jar("newer.jar", "one", "0.12.0");
    var installed = directory.resolve("p/lib/skep.jar");
    var older = "--prefix " + directory + "/p --jar " + jar("older.jar", "two");
    install(older).exits(0);
    install("--prefix " + directory + "/p --jar " + newer).exits(0);

    assertThat(install(older).exits(4).err())
        .contains("is skep 0.12.0, and skep never replaces it with the older 0.11.0");
    install("--dry-run " + older).exits(4);
    assertThat(installed).hasSameBinaryContentAs(newer);

    Files.writeString(installed, "");
    assertThat(install(older).exits(4).err()).contains("does not tell its version");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.9.0", "0.12.0"})
  void a_host_that_bootstrap_manages_takes_no_other_build(String version) throws IOException {
    var given = jar("given.jar", "one").toString();
    var other = jar("other.jar", "two", version);

    assertThatThrownBy(() -> InstallCommand.requireSameBuild(given, other))
        .hasMessageContainingAll("runs skep " + version, "would not run skep 0.11.0");
    var otherBuild = jar("build.jar", "three");
    assertThatThrownBy(() -> InstallCommand.requireSameBuild(given, otherBuild))
        .hasMessageContaining("another build");
    InstallCommand.requireSameBuild(
        given, Files.copy(Path.of(given), directory.resolve("same.jar")));
    InstallCommand.requireSameBuild(given, directory.resolve("absent.jar"));
  }

  @Test
  void a_java_that_other_users_would_not_find_is_installed_too() throws IOException {
    var prefix = directory.resolve("p");
    var system = Path.of("/usr/lib/jvm/temurin-25-jdk-amd64");
    var fetched = javaWith(".cache/skep/jdk/25.abcdef/jdk", "jlink");
    var sdkman = javaWith(".sdkman/candidates/java/25.0.1-tem", "jlink");
    var bundled = javaWith("tarball/skep-java", "java");

    assertThat(InstallCommand.needsRuntime(prefix, system)).isFalse();
    assertThat(InstallCommand.needsRuntime(prefix, Path.of("/opt/java/openjdk"))).isTrue();
    for (var home : List.of(fetched, sdkman, bundled)) {
      assertThat(install(home, "--dry-run --prefix " + prefix).exits(0).out())
          .contains(prefix + "/lib/skep-java");
    }

    RuntimeImage.install(bundled, prefix.resolve("lib/skep-java"));
    assertThat(prefix.resolve("lib/skep-java/bin/java")).isExecutable();
    assertThat(InstallCommand.needsRuntime(prefix, system)).as("is renewed").isTrue();
  }

  private Path javaWith(String home, String program) throws IOException {
    var file = Files.createDirectories(directory.resolve(home + "/bin")).resolve(program);
    Files.writeString(file, "#!/bin/sh\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    return directory.resolve(home);
  }

  @Test
  void a_dry_run_writes_nothing() {
    var run = Run.of(new FakeApi(), "install --dry-run --prefix " + directory + "/p").exits(0);

    assertThat(run.out().lines().toList())
        .contains(directory + "/p/bin/skep", directory + "/p/lib/skep.jar");
    assertThat(directory.resolve("p")).doesNotExist();
  }

  @Test
  void an_impossible_request_is_refused_in_two_lines() throws IOException {
    Run.of(new FakeApi(), "install --jar /no/such.jar")
        .exits(2)
        .complains("error: no such file: /no/such.jar\nhint:  name it with --jar PATH\n");
    var text = Files.writeString(directory.resolve("text.jar"), "no jar");
    Run.of(new FakeApi(), "bootstrap apply h1 --jar " + text)
        .exits(2)
        .complains("error: %s is not a jar\nhint:  name it with --jar PATH\n".formatted(text));
    var file = Files.writeString(directory.resolve("file"), "");
    assertThat(
            install("--prefix " + file + " --jar " + jar("a.jar", "one"))
                .exits(1)
                .err()
                .lines()
                .toList())
        .hasSize(2)
        .last()
        .isEqualTo("hint:  run it as root, or use --prefix ~/.local");
    assertThat(List.of(Files.readString(file))).containsExactly("");
  }
}
