package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.GenericResource.Piece;

/// What a task gets of a node's resources.
class GenericResourceTest {
  private static List<GenericResource> resources(String text) {
    return Arrays.stream(text.split(" "))
        .filter(each -> !each.isEmpty())
        .map(each -> each.split("="))
        .map(each ->
            each[1].matches("\\d+")
                ? GenericResource.amount(each[0], Long.parseLong(each[1]))
                : new GenericResource(Optional.of(new Piece(each[0], each[1])), Optional.empty()))
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      emptyValue = "",
      value = {
        "gpu=a gpu=b ssd=3|''         |gpu=1      |DOCKER_RESOURCE_GPU=a",
        "gpu=a gpu=b ssd=3|gpu=a      |gpu=1 ssd=2|DOCKER_RESOURCE_GPU=b DOCKER_RESOURCE_SSD=2",
        "gpu=a gpu=b ssd=3|''         |gpu=2      |DOCKER_RESOURCE_GPU=a,b",
        "gpu=a gpu=b ssd=3|''         |gpu=1 gpu=a|DOCKER_RESOURCE_GPU=a,b",
        "gpu=a gpu=b ssd=3|gpu=b      |gpu=b      |-",
        "gpu=a gpu=b ssd=3|gpu=a      |gpu=2      |-",
        "gpu=a gpu=b ssd=3|ssd=1 ssd=1|ssd=2      |-",
        "gpu=a gpu=b ssd=3|''         |fpga=1     |-",
        "''               |''         |gpu=1      |-",
      })
  void a_task_gets_what_others_left(String all, String used, String wanted, String environment) {
    var free = GenericResource.without(resources(all), resources(used));

    var taken = GenericResource.take(free, resources(wanted)).map(GenericResource::environment);

    assertThat(taken.map(each -> String.join(" ", each)).orElse(null)).isEqualTo(environment);
  }
}
