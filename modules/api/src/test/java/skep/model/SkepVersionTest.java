package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SkepVersionTest {
  @Test
  void the_constants_agree_with_the_pom_and_the_feature_levels() throws IOException {
    assertThat(Files.readString(Path.of("pom.xml")))
        .contains("<version>" + SkepVersion.CURRENT + "</version>");
    assertThat(SkepVersion.ofLevel(Feature.LEVEL).minor()).isEqualTo(SkepVersion.CURRENT.minor());
    assertThat(SkepVersion.ofLevel(Feature.OLDEST_LEVEL)).isEqualTo(SkepVersion.OLDEST);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0.1.0",
    "1, 0.2.0",
    "2, 0.3.0",
    "18, 0.3.0",
    "19, 0.4.0",
    "43, 0.4.0",
    "44, 0.5.0",
    "48, 0.9.0",
    "49, 0.10.0"
  })
  void a_level_names_its_release(int level, String release) {
    assertThat(SkepVersion.ofLevel(level)).hasToString(release);
  }

  @ParameterizedTest
  @CsvSource({
    "0.9.0, 0.10.0, true",
    "0.10.0+49a7f853, 0.10.1, true",
    "0.11.0+0123abcd.dirty, 0.11.0+fedc3210, false",
    "0.1.0-SNAPSHOT, 0.10.0, true",
    "1.0.0, 0.99.0, false"
  })
  void versions_compare_by_their_numbers_alone(String first, String second, boolean isOlder) {
    var other = SkepVersion.parse(second).orElseThrow();

    assertThat(SkepVersion.parse(first).orElseThrow().isOlderThan(other)).isEqualTo(isOlder);
  }

  @ParameterizedTest
  @CsvSource({"development build", "''", "0.10", "0.10.0.1", "99999999999.0.0"})
  void other_texts_are_no_versions(String text) {
    assertThat(SkepVersion.parse(text)).isEmpty();
  }
}
