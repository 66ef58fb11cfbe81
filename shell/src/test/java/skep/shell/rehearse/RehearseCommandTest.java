package skep.shell.rehearse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.SkepVersion;
import skep.protocol.model.RehearsalReport;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;

final class RehearseCommandTest {
  private static final String ROUTE = "GET /skep/rehearsal-state";
  private static final String SMALL = MadeUpState.small();

  private final FakeApi api =
      with(SMALL)
          .on("GET /nodes/n4", "{\"ID\":\"n4-id\",\"Spec\":{}}")
          .refuse("GET /nodes/n9", 404, "node n9 not found");

  private static FakeApi with(String state) {
    return new FakeApi().on(ROUTE, state).on("GET /skep/status", ModelJson.write(Views.status(3)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--fail-on quorum | 1",
        "--fail-on quorum --only hosts | 0",
        "--fail-on image --only hosts | 0",
        "--fail-on image --only hosts,pairs | 1",
        "--fail-on down,volume,short n1-id | 0",
        "--fail-on data n1-id | 1",
        "--fail-on any n1-id | 1",
        "--fail-on any --drain n1-id | 0",
        "--fail-on quorum --fail-on volume n4 | 1",
        "--fail-on down --drain n4 | 1",
        "--fail-on short rack=r3 | 0",
        "--fail-on short node.labels.rack=r1 | 1",
        "n4 | 0",
        "n9 | 3",
        "rack=r9 | 3",
        "--drain | 2",
        "--only hosts n4 | 2",
        "--only host | 2",
        "--fail-on down, | 2"
      })
  void exit_codes(String arguments, int exit) {
    Run.of(api, "rehearse " + arguments).exits(exit);
  }

  @Test
  void a_met_condition_still_prints_the_report_and_names_a_failure() {
    var run = Run.of(api, "rehearse --fail-on volume --only hosts --format json").exits(1);

    assertThat(ModelJson.read(RehearsalReport.class, run.out()).hosts()).hasSize(5);
    assertThat(run.err()).contains("--fail-on volume is met by 1 of 5", "skep rehearse n4");
  }

  @Test
  void managers_of_another_version_are_named() {
    var older =
        with(
            SMALL.replace(
                "\"ManagerLevel\":" + Feature.LEVEL, "\"ManagerLevel\":" + Feature.OLDEST_LEVEL));
    assertThat(Run.of(older, "rehearse").exits(0).err())
        .contains(
            "the leader runs skep " + SkepVersion.OLDEST, "this is skep " + SkepVersion.CURRENT);

    var unknown = with(SMALL.replace("\"NodeVolumes\"", "\"NewKind\""));
    assertThat(Run.of(unknown, "rehearse").exits(1).err()).contains("that the managers have");
  }
}
