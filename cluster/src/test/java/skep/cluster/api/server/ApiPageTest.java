package skep.cluster.api.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.cluster.api.Route;

/// `docs/reference/api.md` has one row for each route that is not Docker's, with the access that it
/// needs. Internal routes are in `docs/design/api.md`.
class ApiPageTest {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| `([A-Z]+ /[^`]+)` \\| (\\w+) \\|");
  private static final Pattern OURS = Pattern.compile("skep|certificates|metrics");

  @Test
  void the_page_lists_each_route_once_with_its_access() throws IOException {
    var pages =
        Files.readString(Path.of("../docs/reference/api.md"))
            + Files.readString(Path.of("../docs/design/api.md"));
    var rows = ROW.matcher(pages).results().map(row -> row.group(1) + " " + row.group(2));
    var routes =
        Endpoints.routes().stream()
            .filter(route -> OURS.matcher(route.pattern().getFirst()).matches())
            .map(route -> Endpoints.name(route) + " " + access(route))
            .toList();

    assertThat(rows).isNotEmpty().containsExactlyInAnyOrderElementsOf(routes);
  }

  private static String access(Route route) {
    return route.answerer() instanceof Route.Answerer.Node
        ? "local"
        : route.workers().name().toLowerCase(Locale.ROOT);
  }
}
