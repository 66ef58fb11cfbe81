package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.plan.BootstrapPlan.Release.JavaRuntime;
import skep.bootstrap.plan.Preflight.HostProblem;

class SoftwareChecksTest {
  private static final String NO_ENGINE = "docker.installed= docker.process= missing=docker ";

  @ParameterizedTest
  @CsvSource({
    "missing=docker, sudo apt-get -y -q install docker-cli",
    "missing=docker os=ubuntu24, sudo apt-get -y -q install docker.io",
    "missing=bridge missing=gzip packages=apk, sudo apk add iproute2 gzip",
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
    "missing=tar packages=, install tar"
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
  void a_member_without_a_program_can_be_upgraded() {
    var facts = Reports.member(Reports.facts("missing=bridge"), "10.0.0.1");

    assertThat(SoftwareChecks.problems("h", facts, false))
        .extracting(HostProblem::grade)
        .containsExactly(HostProblem.Grade.NOTE);
  }

  @ParameterizedTest
  @CsvSource({
    "skep.guard-error=unsupported, false, PROBLEM, unsupported",
    "skep.guard-error=unsupported skep.member=yes, false, PROBLEM, unsupported",
    "skep.guard-error=unsupported skep.member=yes, true, NOTE, unsupported",
    "missing=nft feature.nft=no, false, PROBLEM, its kernel has no nftables",
    "missing=nft packages= skep.member=yes, false, PROBLEM, nft is missing"
  })
  void a_host_that_cannot_load_the_guard_is_neither_installed_nor_upgraded(
      String lines, boolean isCurrent, HostProblem.Grade grade, String cause) {
    var facts = Reports.facts(lines);

    var problem =
        SoftwareChecks.guard(Reports.of("h", "10.0.0.1", facts), facts, isCurrent).orElseThrow();

    assertThat(problem.grade()).isEqualTo(grade);
    assertThat(problem.text()).endsWith("guard the ports of tasks: " + cause);
  }

  @Test
  void nftables_is_installed_and_tested_before_any_other_step() throws InventoryException {
    var facts = Reports.facts("missing=nft");
    var host = Reports.of("m1", "10.0.0.1", facts);
    var release =
        Facts.release("0.11.0", "a".repeat(64), 1, new JavaRuntime("own", "amd64", "glibc", 1));

    var first =
        BootstrapPlan.of(HostWords.inventory("skep", List.of("10.0.0.1")), List.of(host), release)
            .steps()
            .getFirst();

    assertThat(SoftwareChecks.problems("m1", facts, false)).isEmpty();
    assertThat(SoftwareChecks.guard(host, facts, false)).isEmpty();
    assertThat(first.title()).isEqualTo("install nftables");
    assertThat(first.costOfSkipping()).isEmpty();
    var verify = ((Work.Shell) first.work()).verify();
    assertThat(Subprocess.of("sh", "-c", "nft() { :; }\n" + verify).run().isOk()).isTrue();
    var refused =
        Subprocess.of(
                "sh",
                "-c",
                "nft() { echo '/dev/stdin:9:5-9: Error: Not supported' >&2; false; }\n" + verify)
            .run();
    assertThat(refused.isOk()).isFalse();
    assertThat(refused.stdout()).isEqualTo(SoftwareChecks.NO_GUARD + ": Not supported\n");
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
