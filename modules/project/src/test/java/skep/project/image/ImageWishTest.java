package skep.project.image;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.project.image.ImageWish.Supply;
import skep.project.image.ImageWish.When;

final class ImageWishTest {
  @ParameterizedTest
  @CsvSource({
    "MISSING, MISSING, true,  true,  HOST",
    "MISSING, NEVER,   false, true,  SWARM",
    "MISSING, MISSING, false, false, PULL",
    "ALWAYS,  MISSING, true,  false, PULL",
    "ALWAYS,  ALWAYS,  true,  false, BUILD",
    "NEVER,   MISSING, false, false, BUILD",
    "NEVER,   NEVER,   false, false, NONE"
  })
  void the_host_comes_first_unless_more_is_asked(
      When pull, When build, boolean isOnHost, boolean isInSwarm, Supply supply) {
    assertThat(new ImageWish(pull, build).supply(isOnHost, isInSwarm)).isEqualTo(supply);
  }
}
