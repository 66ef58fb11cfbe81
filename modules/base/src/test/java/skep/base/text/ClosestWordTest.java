package skep.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClosestWordTest {
  @ParameterizedTest
  @CsvSource({
    "wbe, web",
    "docker-node2, node2",
    "worker, shop_worker",
    "redi, redis",
    "--replica, --replicas",
    "nothing, "
  })
  void a_word_is_near_by_its_letters_its_start_or_its_end(String word, String nearest) {
    var known = List.of("web", "node1", "node2", "shop_worker", "redis", "--replicas");

    assertThat(ClosestWord.of(word, known).orElse(null)).isEqualTo(nearest);
  }
}
