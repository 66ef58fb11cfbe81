package skep.project.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.project.image.DockerfileImages.ImageSource;

class DockerfileImagesTest {
  /// A semicolon separates lines.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          FROM base                                                  |     | base
          from --platform=$BUILDPLATFORM a as x; FROM x              |     | a
          FROM scratch; COPY --chown=1 --from=a:1 /x /x              |     | a:1
          FROM a; RUN --mount=type=bind,from=b,target=/b true        |     | a b
          FROM a AS one; FROM b AS two; FROM c; COPY --from=0 / /    |     | c a
          FROM a AS one; FROM own-image AS two                       | ONE | a
          FROM node AS node; FROM node                               |     | node
          ARG TAG="1"; ARG GIVEN=x; FROM $GIVEN:${TAG}-${TARGETARCH} |     | given:1-arm64
          ARG R; FROM ${R:+$R/}a:${NONE:-2}                          |     | a:2
          FROM a:${GIVEN:-undeclared}                                |     | a:undeclared
          FROM \\; # comment;; a \\; AS x                            |     | a
          FROM a; RUN python3 <<'END'; from os import path; END      |     | a
          FROM a; RUN echo $((1 << 2)); FROM b                       |     | b
          COPY --from=a / /; FROM                                    |     | ~~
          """)
  void finds_the_images_that_the_target_needs(String file, String target, String expected) {
    var images =
        DockerfileImages.of(
            file.replace(";", "\r\n"),
            target == null ? "" : target,
            Map.of("GIVEN", "given"),
            Map.of("TARGETARCH", "arm64"));

    assertThat(String.join(" ", images.stream().map(ImageSource::name).toList()))
        .isEqualTo(expected);
  }
}
