package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.access.ShownFields.Audience;
import skep.text.JsonText;
import skep.text.Value;

final class ShownFieldsTest {

  @Test
  void a_container_does_not_see_what_a_health_check_has_printed() {
    var task = JsonText.read("{\"Status\":{\"Message\":\"starting: health check failed: hush\"}}");

    assertThat(ShownFields.TASK.of(task, Audience.CONTAINER).at("Status.Message").text())
        .isEqualTo("starting: health check failed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '>',
      textBlock =
          """
          Host(`a.test`) && Header(`X-Token`, `hush`) > Host(`a.test`) && Header(***)
          (PathPrefix(`/a`) || !query("k", "hu)sh")) && Host(`b.test`) > (PathPrefix(`/a`) || !query(***)) && Host(`b.test`)
          Future(`hush > Future(***)
          Host:a.test;Headers:X-Token,hush;Path:/b > Host:a.test;Headers:***;Path:/b
          Host(`a.test`) > Host(`a.test`)
          """)
  void a_user_sees_only_the_hosts_and_paths_of_a_rule(String rule, String shown) {
    var labels = new Value.Fields(Map.of("Traefik.http.routers.r.rule", Value.of(rule)));
    var service = Value.noFields().with("Spec.Labels", labels);
    var event = Value.noFields().with("Actor.Attributes", labels);

    for (var seen :
        List.of(
            ShownFields.SERVICE.of(service, Audience.USER).at("Spec.Labels"),
            ShownFields.EVENT.of(event, Audience.USER).at("Actor.Attributes"))) {
      assertThat(seen.fields().values()).containsExactly(Value.of(shown));
    }
    assertThat(ShownFields.SERVICE.of(service, Audience.CONTAINER)).isEqualTo(service);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '>',
      textBlock =
          """
          USER      > {"Env":["TOKEN=hush"]}                             > {"Env":["TOKEN="]}
          CONTAINER > {"Env":["TOKEN=hush"]}                             > {"Env":["TOKEN="]}
          USER      > {"Env":["VIRTUAL_HOST=a"]}                         > {"Env":["VIRTUAL_HOST="]}
          CONTAINER > {"Env":["VIRTUAL_HOST=a"]}                         > {"Env":["VIRTUAL_HOST=a"]}
          USER      > {"Command":"run --token hush"}                     > {"Command":"***"}
          USER      > {"Labels":{"token":"hush","traefik.enable":"1"}}   > {"Labels":{"traefik.enable":"1"}}
          USER      > {"Labels":{"skep.route.a":"80,basic-auth=a:hush"}} > {"Labels":{"skep.route.a":"80"}}
          USER      > {"Labels":{"skep.future":"hush","skep.owner":"a"}} > {"Labels":{"skep.owner":"a"}}
          CONTAINER > {"Labels":{"skep.standby":"5m","skep.owner":"a"}}  > {"Labels":{}}
          USER      > {"Source":"tree-0123456789012345678901234567890123456789"} > {"Source":"tree"}
          """)
  void values_that_may_be_secret_are_left_out(Audience audience, String stored, String shown) {
    assertThat(ShownFields.ALL.of(JsonText.read(stored), audience)).isEqualTo(JsonText.read(shown));
  }

  @Test
  void a_user_sees_no_token_in_the_reason_of_a_closed_route() {
    var route = Value.noFields().with("Closed", "the rule Host(`a`) && HeaderRegexp(`X`, `hush`)");

    assertThat(ShownFields.ALL.of(route, Audience.USER).get("Closed").text())
        .isEqualTo("the rule Host(`a`) && HeaderRegexp(***)");
  }

  @Test
  void of_a_projects_backup_settings_a_user_sees_only_what_is_excluded() {
    var service =
        JsonText.read(
            """
            {"Labels":{"skep.compose.backup.repo":"hush","skep.compose.backup.exclude":"cache"}}
            """);

    assertThat(JsonText.write(ShownFields.ALL.of(service, Audience.USER)))
        .contains("cache")
        .doesNotContain("hush");
    assertThat(JsonText.write(ShownFields.ALL.of(service, Audience.CONTAINER)))
        .doesNotContain("cache");
  }

  @Test
  void a_user_sees_that_a_backup_has_failed_but_not_what_its_command_printed() {
    var volume =
        JsonText.read(
            """
            {"Name":"data","Backup":{"Failure":"exited with code 1: hush","Last":{"Error":""},
             "Verification":{"Failure":"hush","LastResult":{"Error":"hush"}}}}
            """);

    var shown = ShownFields.ALL.of(volume, Audience.USER);

    assertThat(JsonText.write(shown)).doesNotContain("hush");
    assertThat(shown.at("Backup.Failure").text()).isNotEmpty();
    assertThat(shown.at("Backup.Verification.Failure").text()).isNotEmpty();
    assertThat(shown.at("Backup.Last.Error").text()).isEmpty();
    assertThat(ShownFields.ALL.of(volume, Audience.WORKER)).isEqualTo(volume);
  }
}
