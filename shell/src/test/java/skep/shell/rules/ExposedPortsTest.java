package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;
import skep.model.Task;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A private port listens on the loopback address. In a project that runs in place it listens on
/// all addresses, with a warning of `up` and a gap in `status`.
final class ExposedPortsTest {
  private static final String EXPOSED =
      "shop_db publishes PostgreSQL's port 5432 as 15432 on all addresses";
  private static final String ADVICE =
      "publish it as \"127.0.0.1:15432:5432\" and connect with `skep forward shop_db 5432`; if it"
          + " is public on purpose, add skep.public-ports=5432 to deploy.labels";
  private static final String OPEN = "neither ufw nor firewalld protects it on node1";
  private static final String CONFINED =
      "shop_db publishes PostgreSQL's port 5432 as 15432 on the nodes' loopback address only, except where a firewall rule of yours allows it; reach it with `skep forward shop_db 5432`, or open it to everybody with the label skep.public-ports=5432";

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  private Run run(String command, String keys) throws IOException {
    var project = ComposeDirectory.create(directory.toRealPath(), "shop");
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

  private List<String> addresses() {
    return swarm.ingressTable().routes().getFirst().options().hostIps();
  }

  @Test
  void up_says_that_the_port_is_on_loopback_and_nothing_calls_it_public_or_failing()
      throws IOException {
    var port = "ports: ['15432:5432']";

    assertThat(run("up --dry-run", port).exits(0).err()).containsOnlyOnce(CONFINED);
    var up = run("up", port).exits(0);

    up.complains("warning: " + CONFINED + "\n");
    assertThat(up.out()).contains("127.0.0.1:15432/tcp");
    run("up", port).exits(0).complains("");
    assertThat(addresses()).containsExactly("127.0.0.1");
    assertThat(gaps()).isEmpty();
    assertThat(swarm.skep("service ls").out()).contains("127.0.0.1:15432");
    assertThat(swarm.skep("ingress ls").out()).containsPattern("15432/tcp.*host-ip=127.0.0.1");
    assertThat(swarm.skep("doctor").out()).doesNotContain("15432");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"deploy: {labels: [skep.public-ports=5432]}", "labels: {skep.public-ports: 5432}"})
  void the_label_opens_the_port(String label) throws IOException {
    run("up", "ports: ['15432:5432']").exits(0);

    assertThat(run("up", "ports: ['15432:5432'], " + label).exits(0).err())
        .doesNotContain("warning");

    assertThat(addresses()).isEmpty();
    assertThat(swarm.ingressTable().routes().getFirst().options().isLeftClosed()).isFalse();
    assertThat(gaps()).isEmpty();
  }

  @Test
  void the_label_replaces_a_task_in_host_mode() throws IOException {
    var port = "ports: [{target: 6379, published: 6379, mode: host}]";
    assertThat(run("up", port).exits(0).err()).contains("Redis's port 6379 on the nodes' loopback");
    assertThat(hostPorts()).singleElement().matches(PortConfig::isLoopback);

    var up = run("up", port + ", deploy: {labels: [skep.public-ports=6379]}").exits(0);

    assertThat(up.err() + up.out()).doesNotContain("no restart");
    assertThat(hostPorts()).singleElement().matches(it -> it.hostIps().isEmpty());
  }

  private List<PortConfig> hostPorts() {
    return swarm.state().tasks().values().stream()
        .filter(Task::isLive)
        .flatMap(task -> task.endpoint().ports().stream())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"up", "up --in-place"})
  void a_service_with_only_internal_networks_has_loopback_ports(String up) throws IOException {
    var file =
        "services: {web: {<<: *base, ports: ['2525:25']%s}}\nnetworks: {default: {internal: true}}";
    var project = ComposeDirectory.create(directory.toRealPath(), "shop");

    assertThat(swarm.skep(project.compose(file.formatted("")).line(up)).exits(0).err())
        .contains(
            "loopback address only, because it has only internal networks", "skep.public-ports=25");
    assertThat(addresses()).containsExactly("127.0.0.1");

    swarm
        .skep(project.compose(file.formatted(", labels: [skep.public-ports=25]")).line(up))
        .exits(0);
    assertThat(addresses()).isEmpty();
  }

  @Test
  void a_router_on_a_private_entry_point_is_closed_until_its_label_changes() throws IOException {
    var labels =
        "command: variable RUN, environment: {RUN: http 80 200 hello}, labels: ['traefik.http.routers.r.rule=Host(`a.test`)', traefik.http.services.s.loadbalancer.server.port=80, %s]";
    var advice = "traefik.http.routers.r.entrypoints=web";

    var up = run("up", labels.formatted("traefik.http.routers.r.entrypoints=vpn"));
    assertThat(up.err()).contains("entry point vpn may be private", "set " + advice);
    assertThat(swarm.ingressTable().httpRoutes().getFirst().spec().closed()).isNotEmpty();

    run("up", labels.formatted(advice)).exits(0);
    assertThat(swarm.ingressTable().httpRoutes().getFirst().spec().closed()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"rollback -p shop", "service rollback shop_db", "env set -p shop AT=0.0.0.0"})
  void other_commands_confine_the_port_too(String line) throws IOException {
    run("up", "ports: ['15432:5432']").exits(0);
    run("up", "ports: ['${AT:-127.0.0.1}:15432:5432']").exits(0);

    assertThat(swarm.skep(line).exits(0).err()).containsOnlyOnce(CONFINED);
    assertThat(addresses()).containsExactly("127.0.0.1");
  }

  @Test
  void dockers_commands_confine_the_port_too() throws IOException {
    var file =
        Files.writeString(
            directory.resolve("stack.yml"),
            "services: {db: {image: registry.test/app, ports: ['15432:5432']}}");

    assertThat(swarm.skep("stack deploy -c %s shop".formatted(file)).exits(0).err())
        .containsOnlyOnce(CONFINED);
    assertThat(
            swarm.skep("service create --name cache -p 6379:6379 registry.test/app").exits(0).err())
        .containsOnlyOnce("Redis's port 6379 on the nodes' loopback");
    assertThat(swarm.skep("service update --publish-add 9229:9229 cache").exits(0).err())
        .contains("debugger's port 9229")
        .doesNotContain("Redis");
    assertThat(swarm.ingressTable().routes()).hasSize(3).allMatch(it -> it.options().isConfined());
  }

  @Test
  void env_set_replaces_a_port_and_keeps_one_that_a_command_has_added() throws IOException {
    run("up", "ports: ['${PORT:-5432}:5432']").exits(0);
    swarm.skep("service update --publish-add 2525:25 shop_db").exits(0);

    swarm.skep("env set -p shop PORT=127.0.0.1:15432").exits(0);

    assertThat(swarm.ingressTable().routes())
        .extracting(route -> route.published().port())
        .containsExactly(2525, 15432);
  }

  @Test
  void a_project_in_place_follows_compose_and_has_a_gap() throws IOException {
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm.skep("user add ann --role view --stack shop --key " + key).exits(0);

    assertThat(run("up --in-place", "ports: ['15432:5432']").exits(0).err())
        .containsOnlyOnce(EXPOSED + "; " + ADVICE);

    assertThat(addresses()).isEmpty();
    assertThat(gaps())
        .isEqualTo(
            "ports gap %s; %s. In the project's file, %s $ skep service update --publish-rm 5432/tcp --publish-add 127.0.0.1:15432:5432 shop_db",
            EXPOSED, OPEN, ADVICE);
    assertThat(swarm.skep("doctor").out()).contains(EXPOSED + "; " + OPEN, ADVICE);
    assertThat(swarm.skep(swarm.userClient(1, 1), "status shop").out()).contains("PostgreSQL");
    run("up", "ports: ['15432:5432'], labels: [skep.public-ports=5432]").exits(0);
    assertThat(gaps()).isEmpty();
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
    run("up --in-place", "ports: [%s]".formatted(port)).exits(0);
    var gap = gaps();

    swarm.skep(gap.replaceFirst(".* \\$ skep ", "")).exits(0);
    assertThat(gaps()).isEmpty();

    run("up", "ports: [%s]".formatted(gap.replaceFirst(".*publish it as (\\S+\").*", "$1")))
        .exits(0);
    assertThat(gaps()).isEmpty();
    assertThat(addresses()).containsExactly("127.0.0.1");
  }

  @ParameterizedTest
  @CsvSource({
    "DATABASE_CLOSED, the firewall blocks it on node1",
    "DEGRADED, skep does not know whether a firewall protects it on node1",
    "DATABASE_RESTRICTED, ''"
  })
  void the_gap_says_what_the_firewalls_do(String kind, String text) throws IOException {
    firewallsReport(kind);
    run("up --in-place", "ports: ['15432:5432']").exits(0);

    assertThat(gaps()).contains(text).matches(it -> it.isEmpty() == text.isEmpty());
    assertThat(swarm.skep("status shop").out()).doesNotContain("FAILING");
  }
}
