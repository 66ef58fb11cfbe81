package skep.project.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RoutePortsTest {
  @ParameterizedTest
  @CsvSource({
    "3000 9000, '', 3000",
    "22 80, '', 80",
    "'', '', 80",
    "'', 3000, 3000",
    "3000, 80, 80",
    "3000, 8080, 3000"
  })
  void the_image_decides_unless_that_replaces_the_tasks_of_an_earlier_version(
      String exposed, String current, String chosen) {
    var ports = exposed.isEmpty() ? List.<String>of() : List.of(exposed.split(" "));

    assertThat(RoutePorts.choose(ports, Optional.of(current).filter(port -> !port.isEmpty())))
        .isEqualTo(chosen);
  }
}
