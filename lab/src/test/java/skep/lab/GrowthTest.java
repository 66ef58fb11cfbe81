package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GrowthTest {
  @ParameterizedTest
  @CsvSource({
    "a leak,                 10 12 14 16 18 20 22 24, true",
    "a leak under spikes,    90 12 14 90 90 20 22 90, true",
    "a warm-up,              1 9 20 20 20 20 20 20,   false",
    "a cache that has filled, 5 10 15 20 25 26 26 26, false",
    "one more pool,          9 9 9 9 9 9 30 30,       false",
    "growing spikes,         9 20 9 40 9 60 9 80,     false",
    "within the allowance,   1 2 3 4 5 6 7 8,         false"
  })
  void only_a_floor_that_goes_on_rising_is_growth(String name, String samples, boolean grows) {
    var values = Stream.of(samples.split(" ")).map(Long::valueOf).toList();

    assertThat(new Growth(name, 4, values).keepsGrowing()).isEqualTo(grows);
  }

  @Test
  void too_few_samples_are_no_pass() {
    assertThatThrownBy(() -> new Growth("heap", 4, List.of(1L, 1L)).keepsGrowing())
        .hasMessage("heap has only 2 samples");
  }
}
