package skep.ingress.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.ingress.HoldWindow;

class HoldLimitTest {
  @ParameterizedTest
  @CsvSource({"1048576, 1024", "1024, 24"})
  void four_routes_fill_a_node(long files, long ofRoute) {
    var limit = new HoldLimit(new FileBudget(files));
    var routes = Stream.generate(HoldWindow::new).limit(5).toList();

    var taken =
        routes.stream()
            .map(route -> IntStream.range(0, 2000).filter(_ -> limit.take(route)).count());

    assertThat(taken).containsExactly(ofRoute, ofRoute, ofRoute, ofRoute, 0L);
    limit.give(routes.getFirst());
    assertThat(limit.take(routes.getLast())).isTrue();
  }
}
