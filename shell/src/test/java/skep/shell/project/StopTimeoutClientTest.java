package skep.shell.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;

/// What a command does about a stop timeout, beside sending it.
final class StopTimeoutClientTest {
  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":1},"Spec":{"Name":"shop_db","Labels":{"com.docker.stack.namespace":"shop"},
       "Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{"ContainerSpec":{"Image":"db"}}}}\
      """;

  @TempDir Path directory;

  private static String task(String fields) {
    return """
    [{"ID":"t1","ServiceID":"s1","ServiceName":"shop_db","NodeID":"n1",%s
      "Spec":{"ContainerSpec":{"Image":"db"}},"Status":{"State":"running"}}]\
    """
        .formatted(fields);
  }

  private static FakeApi swarm(String tasks) {
    return new FakeApi()
        .on("GET /nodes", "[]")
        .on("GET /services", "[" + SERVICE + "]")
        .on("GET /services/s1", SERVICE)
        .on("POST /services/s1/update", "{}")
        .on(
            "POST /skep/stacks/shop",
            "{\"Changes\":[{\"Kind\":\"service\",\"Name\":\"shop_db\",\"Action\":\"remove\"}]}")
        .on("GET /tasks", tasks);
  }

  private Run compose(FakeApi api, String line) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"), "{name: shop, services: {db: {image: db}}}");
    return Run.in(Map.of("HOME", "/nowhere", "PWD", directory.toString()), api, "compose " + line);
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "-1, 86400", "100000, 86400"})
  void the_longest_timeout_is_a_day(int given, int sent) throws IOException {
    var api = swarm("[]");

    compose(api, "stop -t " + given).exits(0);

    assertThat(api.calls).anyMatch(call -> call.contains("stopTimeout=" + sent + "&"));
  }

  @Test
  void a_write_with_a_timeout_is_repeated_under_its_id() throws IOException {
    var api =
        new FakeApi()
            .on("GET /nodes", "[]")
            .on("GET /services", "[" + SERVICE + "]")
            .on("GET /tasks", "[]")
            .refuse("POST /skep/stacks/shop", 504, "the leader was lost", "OUTCOME_UNKNOWN")
            .on("POST /skep/stacks/shop", "{}");

    compose(api, "down -t 60").exits(0);

    assertThat(api.requestIds).hasSizeGreaterThan(1);
    assertThat(api.requestIds.get(1)).isEqualTo(api.requestIds.getFirst());
  }

  @Test
  void the_waits_outlast_the_timeout_of_a_task() throws IOException {
    var stopping = task("\"DesiredState\":\"remove\",\"SkepStopTimeout\":600000000000,");
    var api = swarm(stopping);

    assertThat(waited(compose(api, "stop -t 600").exits(1))).isEqualTo(12);
    assertThat(waited(Run.of(api, "stack rm shop").exits(5))).isEqualTo(12);
    assertThat(waited(Run.of(api, "stack rm --timeout 1m shop").exits(5))).isEqualTo(1);
  }

  private static long waited(Run run) {
    return Duration.between(Run.START, run.now()).toMinutes();
  }
}
