package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.shell.system.DoctorCheck.CheckScope;

/// Only the list of problems reaches the dashboard, the metrics and the webhook. So a new check of
/// the swarm needs a kind of problem there; the exceptions below are not meant to grow.
final class DoctorCheckTest {

  private static List<DoctorCheck> checks(CheckScope scope) {
    return Arrays.stream(DoctorCheck.values()).filter(check -> check.scope() == scope).toList();
  }

  @Test
  void each_check_of_the_swarm_names_its_kinds_of_problem() {
    assertThat(checks(CheckScope.LISTED))
        .allSatisfy(check -> assertThat(check.kinds).as(check.name()).isNotEmpty());
  }

  @Test
  void only_these_checks_are_about_one_machine() {
    assertThat(checks(CheckScope.HOST))
        .extracting(DoctorCheck::word)
        .containsExactlyInAnyOrder(
            "daemon",
            "program",
            "swarm",
            "host",
            "engine",
            "swarm mode",
            "disk",
            "boot",
            "ports",
            "clocks",
            "outside");
  }

  @Test
  void only_these_checks_send_test_traffic() {
    assertThat(checks(CheckScope.PROBE))
        .extracting(DoctorCheck::word)
        .containsExactlyInAnyOrder(
            "acme",
            "firewall",
            "ports",
            "backends",
            "clocks",
            "paths",
            "names",
            "published",
            "egress",
            "users");
  }

  @Test
  void advice_cannot_fail() {
    assertThat(checks(CheckScope.ADVICE))
        .isNotEmpty()
        .allSatisfy(check ->
            assertThatIllegalArgumentException().isThrownBy(() -> Finding.fail(check, "", "")));
  }
}
