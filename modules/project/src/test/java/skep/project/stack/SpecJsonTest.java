package skep.project.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import skep.common.UserError;
import skep.text.JsonText;
import skep.text.Value;

class SpecJsonTest {
  private static Value spec(String container) {
    return JsonText.read(
        "{'Name':'p_web','TaskTemplate':{'ContainerSpec':{%s}}}"
            .formatted(container)
            .replace('\'', '"'));
  }

  @Test
  void an_edit_that_matches_nothing_adds_no_field() {
    var spec = spec("'Image':'x'");

    assertThat(SpecJson.withoutLabels(spec, _ -> true)).isEqualTo(spec);
    assertThat(SpecJson.withoutVolumeLabels(spec, _ -> true)).isEqualTo(spec);
    assertThat(SpecJson.withNetworkTargets(spec, _ -> "other")).isEqualTo(spec);
    assertThat(SpecJson.withoutFiles(spec, _ -> true)).isEqualTo(spec);
  }

  @Test
  void an_edit_writes_no_default_and_keeps_unknown_fields() {
    var files = "'Secrets':[{'SecretName':'a'},{'SecretName':'b','Later':1%s}]";

    assertThat(SpecJson.withNewest(spec(files.formatted("")), file -> file.name().equals("b")))
        .isEqualTo(spec(files.formatted(",'SkepVersionID':'newest'")));
  }

  @Test
  void a_value_that_does_not_fit_is_an_error_that_names_the_service() {
    assertThatThrownBy(() -> SpecJson.read(spec("'Healthcheck':{'Retries':'many'}")))
        .isInstanceOf(UserError.class)
        .hasMessageStartingWith("service p_web has an invalid setting: ");
  }
}
