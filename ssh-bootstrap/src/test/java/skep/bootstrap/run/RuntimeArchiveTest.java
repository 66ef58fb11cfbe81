package skep.bootstrap.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;

class RuntimeArchiveTest {
  @TempDir Path directory;

  private Path archive(String home, String version, int machine, String loader) throws Exception {
    var root = Files.createDirectory(directory.resolve("root"));
    var bin = Files.createDirectories(root.resolve(home).resolve("bin"));
    Files.writeString(
        bin.resolve("java"),
        "\177ELF" + "\0".repeat(14) + (char) machine + "\0" + loader,
        ISO_8859_1);
    Files.writeString(bin.resolveSibling("release"), "JAVA_VERSION=\"" + version + "\"\n");
    var file = directory.resolve("my jre.tar.gz");
    var tar = Subprocess.of("tar", "-C", root.toString(), "-czf", file.toString(), home);
    assertThat(tar.noTimeout().run().code()).isZero();
    return file;
  }

  @ParameterizedTest
  @CsvSource({
    "jdk-25.0.2+10-jre, 62, /lib64/ld-linux-x86-64.so.2, amd64/glibc",
    "., 183, /lib/ld-musl-aarch64.so.1, aarch64/musl"
  })
  void the_platform_is_read_from_the_launcher(
      String home, int machine, String loader, String platform) throws Exception {
    assertThat(RuntimeArchive.read(archive(home, "25.0.2", machine, loader)).platform())
        .isEqualTo(platform);
  }

  @ParameterizedTest
  @CsvSource({
    "jre, 21.0.9, 62, older than Java 25",
    "jre/Contents/Home, 25, 62, no bin/java",
    "jre, 25, 40, neither for amd64"
  })
  void a_wrong_runtime_is_refused(String home, String version, int machine, String message)
      throws Exception {
    var file = archive(home, version, machine, "");

    assertThatThrownBy(() -> RuntimeArchive.read(file)).hasMessageContaining(message);
  }

  @Test
  void other_files_are_refused() throws Exception {
    var page = Files.writeString(directory.resolve("jre.tar.gz"), "<html>");

    assertThatThrownBy(() -> RuntimeArchive.read(page))
        .hasMessageEndingWith("not a complete .tar.gz archive");
    assertThatThrownBy(() -> RuntimeArchive.read(directory))
        .hasMessageEndingWith("not a readable file");
  }
}
