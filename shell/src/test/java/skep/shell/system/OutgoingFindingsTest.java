package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.protocol.OutgoingCheck;

class OutgoingFindingsTest {
  @Test
  void a_target_is_ok_only_if_every_manager_reached_it() {
    var checks =
        List.of(
            new OutgoingCheck("m1", "acme", "https://ca.test", true, ""),
            new OutgoingCheck("m1", "webhook", "https://hook.test", true, ""),
            new OutgoingCheck("m2", "webhook", "https://hook.test", true, "untrusted"),
            new OutgoingCheck("m3", "webhook", "https://hook.test", false, "it does not respond"));

    assertThat(OutgoingFindings.of(checks))
        .extracting(finding -> finding.grade().word() + " " + finding.found())
        .containsExactly(
            "ok every manager reaches https://ca.test",
            "FAIL https://hook.test from m2: untrusted",
            "unknown not tested on m3: it does not respond");
  }
}
