package skep.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.HostList.SshAddress;

class HostListTest {
  @Test
  void usual_logins_are_valid() {
    assertThat(
            List.of(
                new SshAddress("", "10.0.0.1", 22, "root", ""),
                new SshAddress("web_1", "fd00::1", 2222, "ann@corp.example", "gate"),
                new SshAddress("", "m1.example.com", 0, "", "a@gate:22,b@[fd00::2]:2200")))
        .allMatch(SshAddress::isValid);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-v",
        "-oUser=x",
        "a b",
        "a;b",
        "$(x)",
        "`x`",
        "%h",
        "${X}",
        "a\n",
        "~/k",
        "a'",
        "a,-v"
      })
  void no_value_can_be_an_option_or_be_expanded(String text) {
    assertThat(
            List.of(
                new SshAddress(text, "h", 22, "", ""),
                new SshAddress("", text, 22, "", ""),
                new SshAddress("", "h", 22, text, ""),
                new SshAddress("", "h", 22, "", text),
                new SshAddress("", "h", 22, "", text + "@gate"),
                new SshAddress("", "h", 22, "", "root@" + text)))
        .noneMatch(SshAddress::isValid);
  }
}
