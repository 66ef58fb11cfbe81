package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.text.Value;

final class MountLayoutTest {
  private static List<Path> paths(String text) {
    return Stream.of(text.split(" ", -1)).filter(each -> !each.isEmpty()).map(Path::of).toList();
  }

  /// The source is mounted at `/t`; a part is written `volume+subpath:target`.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # writable   | have a volume | source | other mount | parts
          /p/a         | ''            | /p/a   | /x          | /p/a+:/t
          /p/a         | ''            | /p/ab  | /x          | ''
          /p /p/a      | ''            | /p/a   | /x          | /p+a:/t
          /p /p/a      | ''            | /p     | /x          | /p+:/t
          /p           | ''            | /p/ro  | /x          | /p+ro:/t
          /p/a /p/a/b  | ''            | /p     | /x          | /p/a+:/t/a
          /p/a         | ''            | /p     | /t/a        | ''
          /p /p/a      | /p/a          | /p     | /x          | /p+:/t /p/a+:/t/a
          /p           | /p/a/b        | /p     | /x          | /p+:/t /p/a/b+:/t/a/b
          /p/a         | /p            | /p/a   | /x          | /p+a:/t
          /p/a         | /p            | /p     | /x          | /p+a:/t/a
          ''           | /p/a          | /p/a   | /x          | ''
          """)
  void every_mount_of_a_path_gets_the_volume_that_has_its_data(
      String writable, String existing, String source, String other, String expected) {
    var service = new ServiceMounts("web", SpecJson.withImage(Value.noFields(), "x"));
    service.put(MountJson.of("bind", source, Path.of("/t"), true));
    service.put(MountJson.of("volume", "other", Path.of(other), true));

    var parts =
        new MountLayout(paths(writable), paths(existing))
            .parts(service.binds().getFirst(), Path.of(source));

    assertThat(
            parts.stream()
                .map(part -> part.root() + "+" + part.subpath() + ":" + part.target())
                .collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }
}
