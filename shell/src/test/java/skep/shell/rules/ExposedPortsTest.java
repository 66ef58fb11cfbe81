package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A database's port on all addresses is a warning of `up` and a gap in `status`.
final class ExposedPortsTest {
  private static final String EXPOSED =
      "shop_db publishes PostgreSQL's port 5432 as 15432 on all addresses";
  private static final String ADVICE =
      "publish it as \"127.0.0.1:15432:5432\" and connect with `skep forward shop_db 5432`; if it"
          + " is public on purpose, add skep.public-ports=5432 to deploy.labels";
  private static final String OPEN = "neither ufw nor firewalld protects it on node1, node2";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
  }

  private Run run(String command, String keys) throws IOException {
    var project = ComposeDirectory.create(directory, "shop");
    return swarm.skep(
        project.compose("services: {db: {<<: *base, %s}}".formatted(keys)).line(command));
  }

  private String gaps() {
    var lines = "{{range .Lines}}{{.Topic}} {{.State}} {{.Text}} $ {{.Next}}{{println}}{{end}}";
    var all = swarm.skep("status shop --format '%s'".formatted(lines)).out().lines();
    return String.join("\n", all.filter(line -> line.startsWith("ports ")).toList());
  }

  private void firewallsReport(String kind) {
    swarm.reportPortFaults(new PortFault(PublishedPort.tcp(15432), kind, "ufw has an opinion"));
  }

  @Test
  void up_warns_first_and_then_says_what_the_firewalls_do() throws IOException {
    var port = "ports: ['15432:5432']";
    var warning = "warning: %s\nhint:  %s\n".formatted(EXPOSED, ADVICE);
    var note = "note: port 15432 is published on every host, not only on 127.0.0.1\n";

    run("up --dry-run", port).exits(0).complains(warning);
    run("up", port)
        .exits(0)
        .complains(
            warning + "warning: " + OPEN.replace(" it ", " port 5432 of shop_db ") + "\n" + note);
    run("up", port).exits(0).complains(warning.replace(EXPOSED, EXPOSED + "; " + OPEN) + note);

    assertThat(gaps())
        .isEqualTo(
            "ports gap %s; %s. In the project's file, %s $ skep service update --publish-rm 5432/tcp --publish-add 127.0.0.1:15432:5432 shop_db",
            EXPOSED, OPEN, ADVICE);
    assertThat(swarm.skep("doctor").out()).contains(EXPOSED + "; " + OPEN, ADVICE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ports: ['127.0.0.1:15432:5432']",
        "ports: ['15432:5432'], deploy: {labels: [skep.public-ports=5432]}",
        "ports: ['15432:5432'], labels: {skep.public-ports: 5432}"
      })
  void obeying_the_advice_ends_the_warning_and_the_gap(String keys) throws IOException {
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm.skep("user add ann --role view --stack shop --key " + key).exits(0);
    run("up", "ports: ['15432:5432']").exits(0);
    assertThat(swarm.skep(swarm.userClient(1, 1), "status shop").out()).contains("PostgreSQL");

    assertThat(run("up -p shop", keys).exits(0).err()).doesNotContain("warning");

    assertThat(gaps()).isEmpty();
    assertThat(swarm.skep(swarm.userClient(1, 1), "status shop").out())
        .doesNotContain("PostgreSQL");
    assertThat(swarm.ingressTable().routes().getFirst().options().isLeftClosed()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'15432:5432'",
        "'5432'",
        "{target: 5432, published: 15432, mode: host}",
        "'11211:11211/udp'"
      })
  void the_command_of_status_ends_the_gap_and_the_line_for_the_file_keeps_it_closed(String port)
      throws IOException {
    run("up", "ports: [%s]".formatted(port)).exits(0);
    var gap = gaps();

    swarm.skep(gap.replaceFirst(".* \\$ skep ", "")).exits(0);
    assertThat(gaps()).isEmpty();
    run("up", "ports: [%s]".formatted(gap.replaceFirst(".*publish it as (\\S+\").*", "$1")))
        .exits(0)
        .complains("");

    assertThat(gaps()).isEmpty();
    assertThat(swarm.ingressTable().routes()).hasSize(1);
  }

  @Test
  void an_unchanged_file_exposes_the_port_again_and_says_so() throws IOException {
    run("up", "ports: ['15432:5432']").exits(0);
    swarm.skep(gaps().replaceFirst(".* \\$ skep ", "")).exits(0);

    assertThat(run("up", "ports: ['15432:5432']").exits(0).err()).contains(EXPOSED);

    assertThat(gaps()).contains(EXPOSED);
  }

  @Test
  void a_port_that_the_firewall_blocks_is_a_gap_and_no_failure() throws IOException {
    firewallsReport(PortFault.DATABASE_CLOSED);

    var up = run("up", "ports: ['15432:5432']").exits(0);

    assertThat(up.err()).contains("note: the firewall blocks port 5432 of shop_db on node1, node2");
    assertThat(gaps()).contains("ports gap", "the firewall blocks it on node1, node2");
    assertThat(swarm.skep("status shop").exits(10).out()).doesNotContain("FAILING");
    assertThat(swarm.skep("doctor").out())
        .contains("the firewall blocks it")
        .doesNotContain("allow", "degraded");
  }

  @Test
  void the_owners_rule_ends_the_warning_and_the_gap() throws IOException {
    firewallsReport(PortFault.DATABASE_RESTRICTED);
    run("up", "ports: ['15432:5432']").exits(0);

    assertThat(run("up", "ports: ['15432:5432']").exits(0).err()).doesNotContain("warning");
    assertThat(gaps()).isEmpty();
  }

  @Test
  void a_firewall_that_cannot_be_read_is_not_called_open_or_closed() throws IOException {
    firewallsReport(PortFault.DEGRADED);
    run("up", "ports: ['15432:5432']").exits(0);

    assertThat(gaps())
        .contains("skep does not know whether a firewall protects it on node1, node2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"rollback -p shop", "service rollback shop_db", "env set -p shop AT=0.0.0.0"})
  void other_commands_that_expose_the_port_warn_too(String line) throws IOException {
    run("up", "ports: ['15432:5432']").exits(0);
    run("up", "ports: ['${AT:-127.0.0.1}:15432:5432']").exits(0);

    assertThat(swarm.skep(line).exits(0).err()).containsOnlyOnce(EXPOSED);

    assertThat(swarm.ingressTable().routes().getFirst().options().isLeftClosed()).isTrue();
  }

  @Test
  void env_set_replaces_a_port_and_keeps_one_that_a_command_has_added() throws IOException {
    run("up", "ports: ['${PORT:-5432}:5432']").exits(0);
    swarm.skep("service update --publish-add 2525:25 shop_db").exits(0);

    swarm.skep("env set -p shop PORT=127.0.0.1:15432").exits(0);

    assertThat(swarm.ingressTable().routes())
        .extracting(route -> route.published().port())
        .containsExactly(2525, 15432);
    assertThat(gaps()).isEmpty();
  }

  @Test
  void a_port_in_host_mode_bypasses_the_firewall() throws IOException {
    var up = run("up", "ports: [{target: 6379, published: 6379, mode: host}]").exits(0);

    var text = "Redis's port 6379 on all addresses; with mode: host, it bypasses ufw and firewalld";
    assertThat(up.err()).containsOnlyOnce("warning").contains(text);
    assertThat(gaps()).contains(text);
  }

  @Test
  void dockers_commands_warn_too_and_status_has_a_command_for_their_services() throws IOException {
    var file =
        Files.writeString(
            directory.resolve("stack.yml"),
            "services: {db: {image: registry.test/app, ports: ['15432:5432']}}");
    var create = "service create --name cache -p 6379:6379 registry.test/app";

    assertThat(swarm.skep("stack deploy -c %s shop".formatted(file)).exits(0).err())
        .contains(EXPOSED, ADVICE, "protects port 5432 of shop_db");
    assertThat(swarm.skep(create).exits(0).err())
        .contains("Redis's", "protects port 6379 of cache");
    assertThat(swarm.skep("service update --publish-add 3306:3306 cache").exits(0).err())
        .contains("MySQL's", "protects port 3306 of cache");
    swarm.skep(gaps().replaceFirst(".* \\$ skep ", "")).exits(0);

    assertThat(gaps()).isEmpty();
    assertThat(swarm.skep("ingress ls").out()).containsPattern("15432/tcp.*host-ip=127.0.0.1");
  }
}
