package skep.shell.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;

class FileCommandsTest {
  private static final String USES =
      """
      [{"ID":"s1","Version":{"Index":3},"CreatedAt":"2026-01-01T00:00:00Z",
        "UpdatedAt":"2026-01-01T00:00:00Z","Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},
        "TaskTemplate":{"ContainerSpec":{"Image":"nginx","Configs":[{"ConfigID":"c1",
        "ConfigName":"site","SkepVersionID":"%s","File":{"Name":"site"}}]}}}}]
      """;

  private @TempDir Path directory;
  private final FakeApi api = new FakeApi();

  private String file() throws IOException {
    return Files.writeString(directory.resolve("site.conf"), "new").toString();
  }

  private static String config(String version) {
    return """
    {"ID":"c1","Version":{"Index":7},"CreatedAt":"2026-01-01T00:00:00Z",
     "UpdatedAt":"2026-01-01T00:00:00Z","SkepVersionID":"%s",
     "Spec":{"Name":"site","Labels":{"a":"b"},"Data":"b2xk"}}
    """
        .formatted(version);
  }

  @Test
  void new_data_names_the_services_that_keep_the_earlier() throws Exception {
    api.on("GET /configs/site", config("v1"))
        .on("GET /configs/site", config("v2"))
        .on("POST /configs/c1/update", "")
        .on("GET /services", USES.formatted("v1"));

    Run.of(api, "config update site " + file())
        .exits(0)
        .prints("site\n")
        .complains(
            "these services keep the earlier data: web; `skep config update --roll site` updates"
                + " them\n");

    assertThat(api.body("POST /configs/c1/update"))
        .contains("\"Data\":\"bmV3\"", "\"Labels\":{\"a\":\"b\"}");
    assertThat(api.calls).anyMatch(call -> call.startsWith("POST /configs/c1/update?version=7"));
  }

  @ParameterizedTest
  @CsvSource({"v1, 0", "v2, 4"})
  void an_update_is_sent_again_unless_somebody_else_has_replaced_the_data(String now, int exit)
      throws Exception {
    api.on("GET /configs/site", config("v1"))
        .on("GET /configs/c1", config(now).replace("\"Index\":7", "\"Index\":8"))
        .refuse("POST /configs/c1/update", 409, "update out of sequence", "OUT_OF_SEQUENCE")
        .on("POST /configs/c1/update", "")
        .on("GET /services", "[]");

    Run.of(api, "config update site " + file()).exits(exit);
  }

  @Test
  void roll_updates_them_in_the_same_request() throws Exception {
    api.on("GET /configs/site", config("v2"))
        .on("POST /configs/c1/update", "")
        .on("GET /services", USES.formatted("v2"));

    Run.of(api, "config update --roll -d site").exits(0).prints("site\n").complains("");

    assertThat(api.calls).anyMatch(call -> call.contains("roll=1"));
  }

  @Test
  void without_data_and_without_roll_there_is_nothing_to_do() throws Exception {
    Run.of(api, "secret update token")
        .exits(2)
        .complains("error: the new data is missing\nhint:  name a file, or - for stdin\n");
  }
}
