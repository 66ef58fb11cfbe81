package skep.cluster.api.usage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.cluster.api.SampleSwarm;
import skep.core.store.ClusterState;
import skep.health.problems.SwarmReports;
import skep.ingress.table.IngressFacts;

/// `docs/monitoring/metrics.md` has one row for each metric, with its type.
class MetricsPageTest {
  @Test
  void the_page_lists_each_metric_once_with_its_type() throws IOException {
    var page = Files.readString(Path.of("../docs/monitoring/metrics.md"));
    var metrics =
        new Metrics(
            ClusterState.EMPTY,
            SampleSwarm.ledBy("n1"),
            Instant.EPOCH,
            new IngressFacts(0, new TreeMap<>(), new TreeMap<>()),
            List.of(),
            SwarmReports.NONE);

    assertThat(namesAndTypes("^\\| `(skep_\\w+)` \\| (\\w+) \\|", page))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(
            namesAndTypes("^# TYPE (\\w+) (\\w+)$", metrics.text()));
  }

  private static List<String> namesAndTypes(String line, String text) {
    return Pattern.compile(line, Pattern.MULTILINE)
        .matcher(text)
        .results()
        .map(match -> match.group(1) + " " + match.group(2))
        .toList();
  }
}
