package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.bootstrap.plan.Preflight.HostProblem;

class SoftwareChecksTest {
  private static final String NO_ENGINE = "docker.installed= docker.process= missing=docker ";

  @ParameterizedTest
  @CsvSource({
    "missing=nft, sudo apt-get -y -q install nftables",
    "missing=docker, sudo apt-get -y -q install docker-cli",
    "missing=docker os=ubuntu24, sudo apt-get -y -q install docker.io",
    "missing=bridge missing=nft packages=apk, sudo apk add iproute2 nftables",
    "missing=ip missing=bridge missing=tar packages=dnf, sudo dnf -y install iproute tar",
    NO_ENGINE + "os=amzn2023 packages=dnf, sudo dnf -y install docker",
    NO_ENGINE + "os=fedora43 packages=dnf, sudo dnf -y install moby-engine"
  })
  void a_missing_program_blocks_unless_skep_may_install_it(String lines, String command) {
    var facts = Reports.facts(lines);

    assertThat(SoftwareChecks.problems("h", facts, false))
        .singleElement()
        .matches(HostProblem::isBlocking)
        .extracting(HostProblem::fix)
        .asString()
        .endsWith(command);
    assertThat(SoftwareChecks.problems("h", facts, true)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    NO_ENGINE + "os=rocky9 packages=dnf, rhel/docker-ce.repo",
    NO_ENGINE + "os=almalinux10 packages=dnf, containerd.io kernel-modules-extra-$(uname -r)",
    NO_ENGINE + "docker.unsupported=PODMAN, is Podman",
    NO_ENGINE + "docker.unsupported=SNAP, as a snap",
    NO_ENGINE + "docker.unsupported=ROOTLESS, rootless Docker",
    "docker.process= docker.unsupported=ROOTLESS, rootless Docker",
    "missing=nft packages=, install nft"
  })
  void what_no_installation_fixes_is_refused_by_name(String lines, String text) {
    assertThat(SoftwareChecks.problems("h", Reports.facts(lines), true))
        .singleElement()
        .matches(HostProblem::isBlocking)
        .asString()
        .contains(text);
  }

  @Test
  void rootless_docker_may_run_beside_the_root_engine() {
    assertThat(SoftwareChecks.problems("h", Reports.facts("docker.unsupported=ROOTLESS"), false))
        .isEmpty();
  }

  @Test
  void a_member_without_nft_can_be_upgraded() {
    var facts = Reports.member(Reports.facts("missing=nft"), "10.0.0.1");

    assertThat(SoftwareChecks.problems("h", facts, false))
        .extracting(HostProblem::grade)
        .containsExactly(HostProblem.Grade.NOTE);
  }

  @Test
  void a_missing_restic_names_epel_only_where_it_comes_from_there() {
    var restic = List.of("restic");

    assertThat(
            HostPackages.attempt(Reports.facts("os=rocky9 packages=dnf").platform(), restic)
                .verify())
        .contains("sudo dnf install epel-release");
    assertThat(
            HostPackages.attempt(Reports.facts("os=fedora43 packages=dnf").platform(), restic)
                .verify())
        .doesNotContain("EPEL");
  }
}
