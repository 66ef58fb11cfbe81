package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BuildVersionTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "Git-Commit, 0123456789abcdef0123456789abcdef01234567, 01234567, 1.2.3+01234567",
    "Git-Commit, 0123456789abcdef0123456789abcdef01234567-dirty, 01234567-dirty, 1.2.3+01234567.dirty",
    "Git-Commit, unknown, , 1.2.3",
    "Other, 01234567, , 1.2.3"
  })
  void release_and_commit_come_from_the_manifest(
      String name, String value, String commit, String text) throws IOException {
    var manifest = new Manifest();
    manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
    manifest.getMainAttributes().putValue("Implementation-Version", "1.2.3");
    manifest.getMainAttributes().putValue(name, value);
    var jar = directory.resolve("skep.jar");
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();

    var version = BuildVersion.of(jar.toString());

    assertThat(version.commit()).isEqualTo(Optional.ofNullable(commit));
    assertThat(version.text()).isEqualTo(text);
  }

  @Test
  void classes_without_a_jar_have_none() {
    assertThat(BuildVersion.of(directory.toString()).text()).isEqualTo("development build");
  }
}
