package skep.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.access.ShownFields.Audience;
import skep.text.JsonText;

final class ShownFieldsTest {

  @Test
  void a_container_does_not_see_what_a_health_check_has_printed() {
    var task = JsonText.read("{\"Status\":{\"Message\":\"starting: health check failed: hush\"}}");

    assertThat(ShownFields.TASK.of(task, Audience.CONTAINER).at("Status.Message").text())
        .isEqualTo("starting: health check failed");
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
