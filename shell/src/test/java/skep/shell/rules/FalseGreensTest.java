package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.ModelJson;
import skep.protocol.NetworkProblem;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// Exit code 0 of `up`, `status` and `doctor` means that the thing works.
final class FalseGreensTest {
  private static final Map<String, String> NO_HOME = Map.of("HOME", "/nowhere");
  private static final String PATH_PROBLEMS = "/skep/networks/problems";

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private ComposeDirectory shop;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("worker", "manager");
    shop = ComposeDirectory.create(directory, "shop").compose("services: {web: {<<: *base}}");
  }

  /// Runs a command against a daemon that, like version 0.10.0, sends the networks' problems only
  /// on a request of their own.
  private Run withPathProblems(Supplier<String> response, String line) {
    var real = new ClientApi(swarm.client());
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          boolean isGet = method.getName().equals("get");
          if (isGet && !(arguments[0] instanceof ApiPath)) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          } else if (isGet) {
            var path = (ApiPath) arguments[0];
            return path.toString().equals(PATH_PROBLEMS)
                ? response.get()
                : real.get(path).replace("NETWORK_PROBLEMS", "OTHER");
          }
          try {
            return method.invoke(real, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    var api =
        (Api)
            Proxy.newProxyInstance(Api.class.getClassLoader(), new Class<?>[] {Api.class}, handler);
    return swarm.skep(NO_HOME, api, line);
  }

  private static String blockedPath(String service) {
    return ModelJson.write(
        List.of(
            new NetworkProblem(
                "n2",
                "node2",
                "shop_default",
                "no packet passes",
                "allow 4789/udp",
                List.of(service))));
  }

  @Test
  void a_blocked_path_fails_each_wait_without_blaming_the_release() throws IOException {
    var lines = List.of(shop.line("up"), shop.line("up"), "stack wait shop");
    for (var line : lines) {
      var run = withPathProblems(() -> blockedPath("shop_web"), line).exits(8);

      assertThat(run.err())
          .contains("no packet passes", "allow 4789/udp")
          .doesNotContain("rollback");
      assertThat(run.out()).doesNotContain("is up");
    }
    shop.compose("services: {web: {<<: *base, environment: {A: '${A:-a}'}}}");
    assertThat(
            withPathProblems(() -> blockedPath("shop_web"), shop.line("up --format json"))
                .exits(8)
                .out())
        .contains("\"Verdict\":\"succeeded\"", "\"ExitCode\":8");

    withPathProblems(() -> blockedPath("shop_web"), "rollback -p shop").exits(8);
    withPathProblems(() -> blockedPath("shop_web"), shop.line("compose up --wait")).exits(1);
    withPathProblems(() -> blockedPath("shop_web"), shop.line("compose up -d")).exits(0);
    withPathProblems(() -> blockedPath("shop_web"), shop.line("up --no-wait")).exits(0);
  }

  @Test
  void a_fault_of_another_project_or_of_a_moment_does_not_count() {
    withPathProblems(() -> blockedPath("mail_web"), shop.line("up")).exits(0);

    var reads = new AtomicInteger();
    withPathProblems(
            () -> reads.incrementAndGet() < 4 ? blockedPath("shop_web") : "[]", shop.line("up"))
        .exits(0);
  }

  @Test
  void problems_that_cannot_be_read_are_no_success() {
    var run =
        withPathProblems(
            () -> {
              throw new ApiException(500, "busy", "", "");
            },
            shop.line("up"));

    assertThat(run.exits(8).err()).contains("could not be read: busy");
  }

  @Test
  void a_port_that_the_hosts_cannot_open_fails_up_until_it_is_free() throws IOException {
    shop.compose("services: {web: {<<: *base, ports: ['15000:5000/udp']}}");
    swarm.reportPortFaults(
        new PortFault(new PublishedPort(15000, "udp"), "OTHER", "the port is in use"));
    assertThat(swarm.skep(shop.line("up")).exits(8).err())
        .contains("the port is in use", "Free the port");

    swarm.reportPortFaults();
    swarm.skep(shop.line("up")).exits(0);
  }

  @Test
  void a_down_node_counts_only_while_a_service_waits_for_it() throws IOException {
    shop.compose(
        """
        services:
          web: {<<: *base, deploy: {replicas: 3}}
          mail: {<<: *base, deploy: {placement: {constraints: [node.hostname==node2]}}}
        """);
    swarm.skep(shop.line("up")).exits(0);
    swarm.killHost(2);
    swarm.pass(Duration.ofMinutes(1));
    assertThat(swarm.skep(shop.line("up web")).exits(8).err())
        .contains("node2 is down", "shop_mail waits");

    swarm.skep("stop shop_mail --no-wait").exits(0);
    swarm.skep(shop.line("up web")).exits(0);
  }

  @Test
  void a_deployer_and_a_viewer_keep_their_exit_codes() throws IOException {
    var deployer = Files.writeString(directory.resolve("ci.pub"), SampleKeys.line(1));
    var viewer = Files.writeString(directory.resolve("ann.pub"), SampleKeys.line(2));
    swarm
        .skep("user add ci --role deploy --stack shop --image registry.test/ --key " + deployer)
        .exits(0);
    swarm.skep("user add ann --role view --stack shop --key " + viewer).exits(0);

    swarm.skep(swarm.userClient(1, 1), shop.line("up")).exits(0);
    assertThat(swarm.skep(swarm.userClient(1, 1), shop.line("up")).exits(0).out())
        .contains("is up to date");
    swarm.skep(swarm.userClient(1, 2), "stack wait shop").exits(0);
    swarm.skep(swarm.userClient(1, 2), "doctor").exits(0);
    assertThat(swarm.skep("changes --format {{.Action}}").out()).doesNotContain("refused");
  }

  @Test
  void status_fails_for_a_service_outside_projects() {
    swarm.skep("service create -d --name loose registry.test/web exit 1").exits(0);
    swarm.pass(Duration.ofMinutes(1));
    assertThat(swarm.skep("status").exits(1).out())
        .contains("services outside projects", "loose fails");

    swarm.skep(shop.line("up")).exits(0);
    assertThat(swarm.skep("status --format json").exits(1).out().lines())
        .hasSize(2)
        .last()
        .asString()
        .contains("\"State\":\"failing\"", "loose");
    assertThat(swarm.skep("status shop").exits(10).out()).doesNotContain("loose");

    swarm.skep("service rm loose").exits(0);
    assertThat(swarm.skep("status").exits(10).out()).doesNotContain("outside");
  }

  @Test
  void doctor_on_a_worker_says_once_what_it_may_not_check() {
    var out = swarm.skep(swarm.client(2), "doctor").out();

    assertThat(out).containsOnlyOnce("Worker nodes can't be used").doesNotContain("unknown");
    swarm.skep("doctor").exits(0);
  }
}
