package skep.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static skep.compose.PlacementKeysTest.app;
import static skep.compose.PlacementKeysTest.up;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.spec.ErrorThreshold;

class ErrorThresholdTest {
  @Test
  void the_label_moves_to_the_service_where_a_change_replaces_no_task() throws ComposeException {
    var app = app(up("app: {image: a, labels: {skep.error-threshold: 0.5%}}"));

    assertThat(app.get("Labels").get(ErrorThreshold.LABEL).text()).isEqualTo("0.5%");
    assertThat(app.get("TaskTemplate").toString()).doesNotContain(ErrorThreshold.LABEL);
  }

  @ParameterizedTest
  @ValueSource(strings = {"5", "0.05", "101%", "-1%", "off", ""})
  void anything_but_a_percentage_is_refused(String value) {
    assertThatExceptionOfType(ComposeException.class)
        .isThrownBy(() -> up("app: {image: a, labels: {skep.error-threshold: '" + value + "'}}"))
        .withMessageContaining("must be a percentage from 0% to 100%");
  }
}
