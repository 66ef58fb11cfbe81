package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.common.watch.SteppedWatch;
import skep.model.ModelJson;
import skep.shell.FakeDaemon;
import skep.shell.Views;

final class FirstRowsTest {
  @Test
  void the_objects_and_the_status_take_one_round_trip(@TempDir Path directory) throws IOException {
    var trips = new RoundTrips(directory.resolve("s"));
    var beforeStream = new ArrayList<Integer>();
    try (var daemon = new FakeDaemon(directory.resolve("s"));
        var watch =
            new SteppedWatch(
                ApiClient.over("", "", trips),
                InstantSource.system(),
                (_, _) -> {
                  beforeStream.add(trips.count());
                  return () -> {};
                })) {
      daemon.answer("/swarm", "{\"ID\":\"c\"}");
      daemon.answer("/skep/status", ModelJson.write(Views.status(3)));

      assertThat(watch.beat().status()).isPresent();
      assertThat(beforeStream).as(trips.toString()).containsExactly(1);
    }
  }
}
