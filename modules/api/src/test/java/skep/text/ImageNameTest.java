package skep.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageNameTest {
  @ParameterizedTest
  @CsvSource({
    "nginx,                     nginx,           nginx,          ,",
    "nginx:1,                   nginx:1,         nginx,         1,",
    "nginx@sha256:ab,           nginx,           nginx,          , sha256:ab",
    "nginx:1@sha512:ab,         nginx:1,         nginx,         1, sha512:ab",
    "host:5000/app,             host:5000/app,   host:5000/app,  ,",
    "host:5000/app@sha256:ab,   host:5000/app,   host:5000/app,  , sha256:ab",
    "host:5000/app:1@sha256:ab, host:5000/app:1, host:5000/app, 1, sha256:ab",
    "[::1]:5000/a/b:1,          [::1]:5000/a/b:1, [::1]:5000/a/b, 1,"
  })
  void cutsANameIntoItsParts(
      String image, String withoutDigest, String repository, String tag, String digest) {
    assertThat(ImageName.withoutDigest(image)).isEqualTo(withoutDigest);
    assertThat(ImageName.repository(image)).isEqualTo(repository);
    assertThat(ImageName.tag(image)).isEqualTo(Optional.ofNullable(tag));
    assertThat(ImageName.digest(image)).isEqualTo(Optional.ofNullable(digest));
  }
}
