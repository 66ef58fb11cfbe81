package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.node;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two managers were recovered separately, and `bootstrap apply --keep` reunites their sides. The
/// kept side is manager 1 with the data on host 4. The other side is manager 2, which has other
/// data, and host 3, which has the standby copy of that data.
@Tag("slow")
@OrderedSteps
final class TwoRecoveriesTest {
  private static final String KEEP = "bootstrap apply --keep m1 --yes";
  private static final String CONTAINER =
      "docker ps -q -f label=com.docker.swarm.service.name=db | grep .";
  private static final String FILE = DataSwarm.dataOf("data") + "/side";

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(4);

  @AutoClose("disconnect")
  private Operator operator;

  @BeforeAll
  void split(@TempDir Path home) {
    operator = Operator.at(home);
    var inventory = operator.write("hosts.yaml", hosts.inventory(2));
    operator.type("bootstrap apply --yes --allow-even -f " + inventory).ok();
    hosts.sh(1, "skep volume create --node %s data".formatted(node(4)));
    hosts.sh(
        1,
        "skep service create --name db --update-monitor 1ms --mount src=data,dst=/data "
            + hosts.lab().image("nginx"));
    write(4, "kept");
    awaitGeneration(1, 4, "= 1");

    deafen(List.of(1, 4), List.of(2, 3));
    deafen(List.of(2, 3), List.of(1, 4));
    for (int manager : List.of(1, 2)) {
      hosts.await(manager, "skep swarm status 2>&1 | grep 'NO QUORUM'");
      hosts.sh(manager, "skep swarm recover --yes");
    }
    awaitNode(1, 4, "Ready");
    awaitNode(2, 3, "Ready");
    awaitNode(2, 4, "Down");
    hosts.sh(2, "skep volume home --empty --confirm data data " + node(2));
    write(2, "other");
    hosts.sh(2, "skep volume update --standby 10s --max-pause 1m data");
    hosts.await(2, "skep volume ls | grep '%s, .* old'".formatted(node(3)));
    hosts.lab().hosts().forEach(Host::heal);
  }

  @Test
  @Order(1)
  void no_node_returns_while_the_kept_data_is_on_a_host_that_is_off() {
    hosts.host(4).sync();
    hosts.host(4).kill();
    awaitNode(1, 4, "Down");

    for (var line : List.of(KEEP + " --dry-run", KEEP)) {
      var refused = operator.type(line);

      assertThat(refused.exit()).as("%s", refused).isEqualTo(4);
      assertThat(refused.stderr()).contains("volume data on " + node(4));
    }

    hosts.sh(2, CONTAINER);
    hosts.host(4).start();
    awaitNode(1, 4, "Ready");
    hosts.await(4, CONTAINER);
  }

  @Test
  @Order(2)
  void the_kept_database_runs_on_when_a_standby_copy_returns_without_its_manager() {
    var container = hosts.sh(4, CONTAINER);
    hosts.host(2).sync();
    hosts.host(2).kill();

    var partly = operator.type(KEEP);

    assertThat(partly.exit()).as("%s", partly).isEqualTo(8);
    assertThat(partly.stderr()).contains("the side of %s is given up".formatted(node(3)));
    awaitNode(1, 3, "Ready");
    awaitGeneration(1, 4, "-gt 2");
    assertThat(hosts.sh(1, "skep volume ls")).doesNotContain("WAITING");
    assertThat(hosts.sh(4, CONTAINER)).isEqualTo(container);
  }

  @Test
  @Order(3)
  void the_data_of_the_other_side_stays_as_a_leftover_copy() {
    var container = hosts.sh(4, CONTAINER);
    hosts.host(2).start();
    hosts.await(2, "skep swarm status");

    operator.type(KEEP).ok();

    hosts.await(1, "skep volume ls | grep '%s (leftover)'".formatted(node(2)));
    hosts.await(2, "! " + CONTAINER);
    var advice = "skep volume inspect --pretty data | grep -o 'skep volume backup --copy.*'";
    hosts.sh(1, "cd /root && " + hosts.sh(1, advice));
    assertThat(hosts.sh(1, "tar -xOf /root/data-*.tar --wildcards '*side'")).isEqualTo("other");

    assertThat(hosts.sh(4, "cat " + FILE)).isEqualTo("kept");
    assertThat(hosts.sh(4, CONTAINER)).isEqualTo(container);
  }

  @Test
  @Order(4)
  void the_standby_copy_of_the_other_side_is_listed_saved_and_deleted() {
    var save = "skep volume old-copies --format '{{.Save}}' | grep standby-";
    hosts.await(1, save);

    hosts.sh(1, "cd /root && " + hosts.sh(1, save));
    // The leftover copy has every write of the standby copy, so the standby copy has not diverged.
    hosts.sh(1, "skep volume prune --yes");

    assertThat(hosts.sh(1, "tar -xOf /root/data-standby-*.tar --wildcards '*side'"))
        .isEqualTo("other");
    hosts.await(1, "! " + save);
    assertThat(hosts.sh(2, "cat " + FILE)).isEqualTo("other");
    assertThat(hosts.sh(4, "cat " + FILE)).isEqualTo("kept");
  }

  private void deafen(List<Integer> side, List<Integer> from) {
    side.forEach(it -> hosts.host(it).deafen(from.stream().map(hosts::host).toList()));
  }

  private void write(int host, String text) {
    hosts.await(host, CONTAINER);
    hosts.sh(host, "echo %s >%s".formatted(text, FILE));
  }

  private void awaitNode(int manager, int host, String state) {
    hosts.await(manager, "skep node ls | grep '%s .* %s '".formatted(node(host), state));
  }

  /// @param comparison the end of a `test` command
  private void awaitGeneration(int manager, int host, String comparison) {
    var template =
        "{{range .Copies}}{{if eq .Node \"%s\"}}{{.Generation}}{{end}}{{end}}"
            .formatted(node(host));
    hosts.await(
        manager, "test \"$(skep volume inspect -f '%s' data)\" %s".formatted(template, comparison));
  }
}
