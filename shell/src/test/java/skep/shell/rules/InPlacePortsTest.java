package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// Two projects in place share the ports of a host. Calls of the engine stand for `docker`.
final class InPlacePortsTest {
  private static final String PORT = "ports: ['2525:25']";

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
    directory = directory.toRealPath();
  }

  private ComposeDirectory write(String project, String keys) throws IOException {
    return ComposeDirectory.create(directory, project)
        .compose("services: {mail: {<<: *base, %s}}".formatted(keys));
  }

  private Run up(String project, String keys) throws IOException {
    write(project, keys);
    return in(project, "up --in-place --timeout 1m");
  }

  private Run in(String project, String line) {
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PWD", directory.resolve(project).toString()), line);
  }

  private String container() {
    return in("one", "compose ps -aq").exits(0).out().strip();
  }

  private void stop(String how) {
    switch (how) {
      case "docker kill" ->
          swarm.engine(1).streams().kill(swarm.container("one_mail").task().id(), "KILL").join();
      case "docker rm" -> swarm.engine(1).remove(container()).join();
      default -> in("one", how).exits(0);
    }
    if (how.startsWith("docker")) {
      swarm.pass(Duration.ofSeconds(1));
    }
  }

  private List<String> served() {
    return swarm.ingressTable().routes().stream().map(PortRoute::serviceName).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "compose stop, compose start, ingress",
    "compose stop, compose restart, host",
    "docker kill, start mail, ingress",
    "docker rm, up, ingress",
    "docker rm, up, host",
    "stop mail, start mail, ingress"
  })
  void a_stop_frees_the_port_and_a_start_names_its_new_owner(String stop, String start, String mode)
      throws IOException {
    var ports =
        "ports: [{target: 25, published: %d, mode: %s}]".formatted(VirtualSwarm.freePort(), mode);
    up("one", ports).exits(0);
    assertThat(up("two", ports).exits(1).err()).contains("in use by service one_mail");
    stop(stop);
    assertThat(served()).isEmpty();
    up("two", ports).exits(0);
    assertThat(in("one", start).exits(1).err()).contains("in use by service two_mail", "hint:");
    assertThat(swarm.running("one_mail")).isEmpty();
    in("two", "compose stop").exits(0);
    in("one", start).exits(0);
    assertThat(served()).isEqualTo(mode.equals("host") ? List.of() : List.of("one_mail"));
    in("two", "stop mail").exits(0);
  }

  @Test
  void a_restart_an_update_and_a_crash_free_nothing() throws IOException {
    up("one", PORT + ", restart: 'no'").exits(0);
    var project = write("one", PORT + ", restart: 'no', environment: [A=1]");
    for (var command : List.of("compose restart", "up")) {
      var run = swarm.inBackground(project.line(command));
      swarm.await(
          command + " ends",
          () -> {
            assertThat(served()).containsExactly("one_mail");
            return run.isDone();
          });
      run.join().exits(0);
    }
    swarm.container("one_mail").run("exit 1");
    swarm.pass(Duration.ofSeconds(30));
    assertThat(served()).containsExactly("one_mail");
  }

  @Test
  void a_movable_project_keeps_its_port() throws IOException {
    write("one", PORT);
    in("one", "up").exits(0);
    stop("compose stop");
    assertThat(served()).containsExactly("one_mail");
  }

  @Test
  void routes_stay_and_do_not_take_the_port_of_a_stopped_proxy() throws IOException {
    up(
            "one",
            PORT
                + ", command: http 25 200 ok, labels: {traefik.http.routers.a.rule: Host(`a.test`)}")
        .exits(0);
    stop("compose stop");
    assertThat(served()).isEmpty();
    assertThat(swarm.ingressTable().httpRoutes()).hasSize(1);
    up("two", "command: http 80 200 ok, ports: ['80:80']").exits(0);
    in("two", "compose stop").exits(0);
    assertThat(swarm.ingressTable().isEmpty()).isTrue();
  }

  @Test
  void docker_start_leaves_the_port_to_its_new_owner_and_status_says_so() throws IOException {
    up("one", PORT).exits(0);
    stop("compose stop");
    up("two", PORT).exits(0);
    swarm.engine(1).start(container()).join();
    swarm.pass(Duration.ofSeconds(2));
    assertThat(served()).containsExactly("two_mail");
    assertThat(in("one", "status").exits(1).out()).contains("without its port 2525/tcp");
    assertThat(in("one", "why mail").out()).contains("without its port", "publish another");
    in("two", "restart mail").exits(0);
    in("two", "compose stop").exits(0);
    assertThat(served()).containsExactly("one_mail");
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose start", "compose up -d", "start mail", "up"})
  void a_start_fails_while_a_program_has_the_port(String start) throws IOException {
    up("one", "ports: ['127.0.0.1:2525:25']").exits(0);
    stop("compose stop");
    swarm.reportPortFaults(new PortFault(PublishedPort.tcp(2525), PortFault.IN_USE, "it is taken"));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(in("one", start).exits(1).err()).contains("it is taken", "stop that program");
    }
    swarm.reportPortFaults();
    in("one", start).exits(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_release_fails_and_stays_while_a_program_has_the_port_of_its_url(boolean isStopped)
      throws IOException {
    var web = "ports: ['8080:80'], command: http 80 200 ";
    assertThat(up("one", web + "old").exits(0).out()).contains("its URL answered");
    if (isStopped) {
      stop("compose stop");
    }
    swarm.reportPortFaults(new PortFault(PublishedPort.tcp(8080), PortFault.IN_USE, "it is taken"));

    var up = up("one", web + "new").exits(1);
    assertThat(up.out() + up.err()).contains("it is taken").doesNotContain("answered", "rollback");
    assertThat(in("one", "stack wait one").exits(1).err())
        .contains("it is taken")
        .doesNotContain("rollback");
    assertThat(in("one", "status").exits(1).out())
        .containsPattern("release +FAILING")
        .doesNotContain("answered", "rollback");
    swarm.pass(Duration.ofMinutes(1));
    var task = swarm.container("one_mail").task();
    assertThat(task.spec().containerSpec().args()).contains("new");

    swarm.reportPortFaults();
    assertThat(in("one", "up").exits(0).out()).contains("its URL answered");
    assertThat(in("one", "status").out()).containsPattern("release +ok").doesNotContain("FAILING");
    assertThat(swarm.container("one_mail").task().id()).isEqualTo(task.id());
  }

  @ParameterizedTest
  @CsvSource({"compose start, 'no'", "compose start, always", "up, 'no'", "up, always"})
  void status_says_how_to_free_a_port_that_the_engine_cannot_open(String start, String restart)
      throws IOException {
    var keys = "ports: ['192.0.2.11:25:25'], restart: '%s'".formatted(restart);
    up("one", keys).exits(0);
    stop("compose stop");
    swarm.engine(1).refuseStarts("Bind for 192.0.2.11:25 failed: port is already allocated");
    write("one", keys + ", environment: [A=1]");
    in("one", start).exits(1);
    swarm.pass(Duration.ofSeconds(30));

    for (var command : List.of("status", "why mail")) {
      assertThat(in("one", command).out())
          .contains("stop the program that has the port")
          .doesNotContain("service logs", "skep rollback");
    }
    swarm.engine(1).refuseStarts("");
    if (start.equals("up")) {
      swarm.pass(Duration.ofMinutes(1));
      assertThat(in("one", "status").out())
          .contains("`skep restart one_mail`")
          .doesNotContain("skep rollback");
      in("one", "restart one_mail").exits(0);
    }
    in("one", "up").exits(0);
    assertThat(in("one", "status").out()).containsPattern("release +ok").doesNotContain("FAILING");
  }

  @Test
  void projects_share_a_number_on_different_addresses() throws IOException {
    up("one", "ports: ['192.0.2.11:25:25', '[2001:db8::1]:25:25', '127.0.0.1:25:25']").exits(0);
    assertThat(swarm.container("one_mail").task().endpoint().ports())
        .containsExactly(
            PortConfig.of("tcp", 25, 25, "host")
                .withHostIps(List.of("127.0.0.1", "192.0.2.11", "2001:db8::1")));
    assertThat(served()).isEmpty();
    up("two", "ports: [{target: 25, published: 25, host_ip: 192.0.2.12}, '192.0.2.13:25:587']")
        .exits(0);
    for (var address : List.of("", "0.0.0.0:", "192.0.2.12:", "[2001:DB8:0::1]:")) {
      assertThat(up("three", "ports: ['%s25:25']".formatted(address)).exits(1).err())
          .contains("port 25/tcp is already in use");
    }
  }

  @Test
  void a_movable_project_gets_no_port_on_one_address() throws IOException {
    write("one", "ports: ['192.0.2.11:25:25']");
    assertThat(in("one", "up").exits(1).err()).contains("not on 192.0.2.11 only", "--in-place");
    write("one", "ports: ['${BIND:-127.0.0.1}:25:25']");
    in("one", "up").exits(0);
    assertThat(in("one", "env set BIND=192.0.2.11").exits(1).err())
        .contains("not on 192.0.2.11 only");
    up("two", "ports: ['${BIND:-192.0.2.12}:25:25']").exits(0);
    in("two", "env set BIND=192.0.2.11").exits(0);
  }

  @Test
  void a_deployer_cannot_take_a_freed_port() throws IOException {
    up("one", PORT).exits(0);
    stop("compose stop");
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm
        .skep(
            "user add ci --role deploy --stack two --image registry.test/ --port 2525 --key " + key)
        .exits(0);
    assertThat(swarm.skep(swarm.userClient(1, 1), write("two", PORT).line("up")).exits(1).err())
        .contains("port 2525/tcp, which belongs to service one_mail");
    in("one", "compose start").exits(0);
  }
}
