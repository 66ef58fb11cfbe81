package skep.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.access.ShownFields.Audience;
import skep.text.JsonText;

final class ShownFieldsTest {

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
