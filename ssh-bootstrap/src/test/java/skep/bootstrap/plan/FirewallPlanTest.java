package skep.bootstrap.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.bootstrap.host.HostFacts.SkepFacts;
import skep.bootstrap.host.PortScripts.Reach;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.Inventory.InventoryException;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.BootstrapPlan.BootstrapStep;
import skep.bootstrap.plan.BootstrapPlan.Stage;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.bootstrap.plan.Preflight.PortTry;

class FirewallPlanTest {
  private static final String UFW = "firewall=ufw";
  private static final String MEMBER = UFW + " member=yes";
  private static final String OPENED = MEMBER + " open-firewall=yes firewall-opened=yes";
  private static final PortTry SWARM =
      new PortTry("h2", "h1", PortTry.Purpose.SWARM, 2377, true, Reach.SILENT, Optional.empty());
  private static final PortTry DATA =
      new PortTry("h2", "h1", PortTry.Purpose.DATA, 40000, true, Reach.SILENT, Optional.empty());
  private static final List<PortTry> CLOSED = List.of(SWARM, DATA);

  /// @param facts of h1 and h2
  private static FirewallPlan plan(Optional<Boolean> flag, String... facts)
      throws InventoryException {
    var hosts = new ArrayList<HostReport>();
    for (var entry : HostWords.inventory("skep", List.of("h1", "h2")).hosts()) {
      var files = new TreeMap<String, String>();
      for (var fact : facts[hosts.size()].split(" ", -1)) {
        files.put(fact.replaceFirst("=.*", ""), fact.replaceFirst(".*=", ""));
      }
      var skep =
          files.containsKey("member")
              ? Facts.member("n", true, files)
              : new SkepFacts(files, false, Optional.empty());
      var found = Optional.of(Facts.of(entry.name(), Facts.DOCKER, skep));
      hosts.add(new HostReport(entry, 1, "known", List.of(), found, Optional.empty()));
    }
    return FirewallPlan.of(hosts, Set.of("h1", "h2"), flag);
  }

  /// Of a run in which h2 joins.
  private static List<String> steps(FirewallPlan plan) {
    return steps(plan, Role.WORKER);
  }

  private static List<String> steps(FirewallPlan plan, Role role) {
    var join = new BootstrapStep("h2", "swarm.join", "", "", new Work.Join(role, "", 2377), "");
    return plan
        .addedTo(new BootstrapPlan(List.of(new Stage("", true, List.of(join)))))
        .steps()
        .stream()
        .map(step -> step.host() + " " + step.id())
        .toList();
  }

  @Test
  void without_the_flag_the_commands_are_only_printed() throws InventoryException {
    var plan = plan(Optional.empty(), MEMBER, "firewall=firewalld firewall-zone=dmz");

    assertThat(steps(plan)).containsExactly("h2 swarm.join");
    assertThat(plan.relevant(CLOSED)).isEqualTo(CLOSED);
    assertThat(plan.notes())
        .extracting(HostProblem::fix)
        .satisfiesExactly(
            fix -> assertThat(fix).endsWith("h1: sudo ufw allow 80,443/tcp"),
            fix ->
                assertThat(fix)
                    .endsWith("--permanent --zone=dmz --add-port=80/tcp --add-port=443/tcp"));
    assertThat(FirewallPlan.fix(plan.hosts(), "h1", "10.0.0.2"))
        .endsWith("sudo ufw allow from 10.0.0.2");
    assertThat(FirewallPlan.fix(plan.hosts(), "h2", "10.0.0.1"))
        .endsWith("--zone=trusted --add-source=10.0.0.1");
  }

  @Test
  void members_open_their_ports_before_a_host_joins() throws InventoryException {
    var plan = plan(Optional.of(true), MEMBER, UFW);

    assertThat(plan.relevant(CLOSED)).isEmpty();
    assertThat(steps(plan))
        .containsExactly(
            "h1 firewall.allow",
            "h2 firewall.allow",
            "h1 firewall.open",
            "h2 swarm.join",
            "h2 firewall.open");
  }

  @Test
  void a_new_manager_is_promoted_once_its_ports_are_open() throws InventoryException {
    assertThat(steps(plan(Optional.empty(), OPENED, UFW), Role.MANAGER))
        .endsWith("h2 swarm.join", "h2 firewall.open", "h2 node.promote");
    assertThat(steps(plan(Optional.empty(), MEMBER, UFW), Role.MANAGER))
        .containsExactly("h2 swarm.join");
  }

  @Test
  void members_remember_the_consent_and_a_new_host_cannot_bring_it() throws InventoryException {
    assertThat(steps(plan(Optional.empty(), OPENED, UFW)))
        .containsExactly("h2 firewall.allow", "h2 swarm.join", "h2 firewall.open");
    assertThat(steps(plan(Optional.empty(), MEMBER, "open-firewall=yes")))
        .containsExactly("h2 swarm.join");
    assertThat(steps(plan(Optional.of(false), OPENED, UFW)))
        .containsExactly("h1 firewall.revoke", "h2 swarm.join");
  }

  @Test
  void ports_that_something_else_blocks_remain_problems() throws InventoryException {
    assertThat(plan(Optional.of(true), "", UFW).relevant(CLOSED)).isEqualTo(CLOSED);
    assertThat(plan(Optional.of(true), OPENED, OPENED).relevant(CLOSED)).isEqualTo(CLOSED);
    assertThat(plan(Optional.of(true), OPENED, UFW).relevant(CLOSED)).containsExactly(SWARM);
  }
}
