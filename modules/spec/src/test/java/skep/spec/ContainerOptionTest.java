package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

class ContainerOptionTest {
  private static ContainerOption option(String flag) {
    return ContainerOption.ALL.stream()
        .filter(option -> option.flag().equals(flag))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "--privileged|true|true",
        "--shm-size|64m|67108864",
        "--cpu-quota|50000|50000",
        "--cpu-quota|50ms|50000",
        "--ipc|host|host",
        "--device|/dev/a|{PathOnHost:/dev/a,PathInContainer:/dev/a,CgroupPermissions:rwm}",
        "--device|/dev/a:r|{PathOnHost:/dev/a,PathInContainer:/dev/a,CgroupPermissions:r}",
        "--device|/dev/a:/dev/b:rw|{PathOnHost:/dev/a,PathInContainer:/dev/b,CgroupPermissions:rw}",
        "--device-read-bps|/dev/a:1k|{Path:/dev/a,Rate:1024}",
        "--gpus|all|[{Capabilities:[[gpu]],Count:-1}]",
        "--gpus|\"device=0,1\",driver=nvidia|"
            + "[{Capabilities:[[gpu]],DeviceIDs:[0,1],Driver:nvidia}]"
      })
  void values(String flag, String text, String json) {
    assertThat(option(flag).parse(text).text().replace("\"", "")).isEqualTo(json);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "--pid|container:x|'container:x' is not host",
        "--cpu-shares|many|'many' is not a whole number",
        "--device|/a:/b:/c|'/a:/b:/c' is not a device",
        "--device-read-bps|/dev/a|'/dev/a' is not PATH:RATE",
        "--gpus|two|unexpected key 'two' in 'two'"
      })
  void values_refused(String flag, String text, String complaint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> option(flag).parse(text))
        .withMessage(complaint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "{\"Privileged\":true,\"Devices\":[{\"PathOnHost\":\"/dev/a\"}]}|",
        "{\"Privilegd\":true}|unknown container option Privilegd; did you mean Privileged?",
        "{\"Privileged\":\"yes\"}|Privileged must be true or false",
        "{\"PidMode\":\"container:x\"}|PidMode must be host",
        "{\"Devices\":[{\"PathOnHost\":1}]}|Devices must be a list of devices",
        "{\"ShmSize\":1.5}|ShmSize must be a size such as 64m"
      })
  void what_is_wrong_is_named(String options, String problem) {
    assertThat(ContainerOption.problem(JsonText.read(options)).orElse(""))
        .isEqualTo(problem == null ? "" : problem);
  }

  @Test
  void empty_options_are_none() {
    var spec =
        ModelJson.read(
            ContainerSpec.class,
            "{\"SkepOptions\":{\"Privileged\":false,\"Devices\":[],\"StorageOpt\":{\"a\":\"\"}}}");

    assertThat(spec.options()).isEqualTo(Value.nothing());
    assertThat(ModelJson.write(spec)).doesNotContain("SkepOptions");
  }
}
