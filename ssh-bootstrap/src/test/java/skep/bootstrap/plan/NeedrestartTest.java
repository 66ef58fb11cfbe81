package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.base.Subprocess;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Release;

class NeedrestartTest {
  private static final String STEP = "needrestart.exempt";
  private static final Release RELEASE =
      Facts.release(
          "1", "a".repeat(64), 1, new Release.JavaRuntime("java-25", "amd64", "glibc", 1));

  /// Evaluates standard input after a default as needrestart does, and prints the exempt arguments.
  private static final String EXEMPT_UNITS =
      """
      my %nrconf = (override_rc => {qr(^docker) => 0});
      eval do { local $/; <STDIN> };
      die $@ if $@;
      my $overrides = $nrconf{override_rc};
      for my $unit (@ARGV) {
        print "$unit\\n" if grep { $unit =~ /$_/ && !$overrides->{$_} } keys %$overrides;
      }
      """;

  @Test
  void skeps_units_are_exempt_and_other_overrides_stay() throws Exception {
    var exempt =
        Subprocess.of(
                "perl",
                "-Mstrict",
                "-e",
                EXEMPT_UNITS,
                "skep.service",
                "skep-proxy-1f.service",
                "skep-resolver-1f.service",
                "skeptic.service",
                "ssh.service",
                "docker.service")
            .input(HostScripts.needrestart())
            .run()
            .requireExit();

    assertThat(exempt.stdout().lines())
        .as(exempt.stderr())
        .containsExactly(
            "skep.service", "skep-proxy-1f.service", "skep-resolver-1f.service", "docker.service");
  }

  private static List<String> steps(String facts) throws InventoryException {
    var inventory = HostWords.inventory("skep", List.of("h1"));
    var host = Reports.member(Reports.facts(facts), "10.0.0.1");
    var report = Reports.of(inventory.hosts().getFirst(), Optional.of(host));
    return BootstrapPlan.of(inventory, List.of(report), RELEASE).steps().stream()
        .map(BootstrapStep::id)
        .toList();
  }

  @Test
  void a_missing_or_changed_file_is_written_and_a_reset_removes_it() throws InventoryException {
    var intact = "skep.needrestart=" + HostScripts.hash(HostScripts.needrestart());

    assertThat(steps("init=systemd")).contains(STEP);
    assertThat(steps("init=systemd skep.needrestart=0123")).contains(STEP);
    assertThat(steps("init=systemd " + intact)).doesNotContain(STEP);
    assertThat(steps("init=openrc")).doesNotContain(STEP);
    assertThat(BootstrapPlan.undos())
        .filteredOn(undo -> undo.id().equals(STEP))
        .singleElement()
        .matches(undo -> undo.script().startsWith("rm -f " + HostScripts.NEEDRESTART));
  }
}
