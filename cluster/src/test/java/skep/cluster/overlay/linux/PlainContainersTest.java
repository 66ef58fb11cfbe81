package skep.cluster.overlay.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.Engine;
import skep.cluster.sim.SimScheduler;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayService;

class PlainContainersTest {
  private static final String DOCKERS =
      "search example.org\nnameserver 127.0.0.11\noptions ndots:0\n";
  private static final String OURS =
      """
      search example.org
      # names of the swarm:
      nameserver 10.0.1.254
      nameserver 127.0.0.11
      options ndots:0
      """;

  private final SimScheduler world = new SimScheduler(1);
  private final List<String> calls = new ArrayList<>();
  private final List<Runnable> watchers = new ArrayList<>();

  @Test
  void the_resolver_of_the_node_is_asked_first() {
    assertThat(resolvConf(DOCKERS, "10.0.1.254")).isEqualTo(OURS);
    assertThat(resolvConf(OURS, "10.0.1.254")).isEqualTo(OURS);
    assertThat(resolvConf(OURS.replace("10.0.1.254", "10.0.9.9"), "10.0.1.254")).isEqualTo(OURS);
  }

  @Test
  void a_container_that_left_has_its_file_again() {
    assertThat(resolvConf(OURS, "")).isEqualTo(DOCKERS);
    assertThat(resolvConf(DOCKERS, "")).isEqualTo(DOCKERS);
  }

  @Test
  void a_file_without_dockers_resolver_is_left_alone() {
    var own = "nameserver 8.8.8.8";

    assertThat(resolvConf(own, "10.0.1.254")).isEqualTo(own);
  }

  private PlainContainers recorded() {
    InvocationHandler recorder =
        (_, method, arguments) -> {
          calls.add(method.getName());
          if (!method.getName().equals("watchNetworks")) {
            return new CompletableFuture<>();
          }
          watchers.add((Runnable) arguments[0]);
          return (AutoCloseable) () -> calls.add("close");
        };
    var engine =
        (Engine)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Engine.class}, recorder);
    return new PlainContainers(engine, "n1", world.process("overlay"), () -> {});
  }

  @Test
  void a_container_that_starts_just_after_another_is_also_looked_for_at_once() {
    recorded().follow(table("10.0.1.", 1));
    calls.clear();

    for (int event = 0; event < 2; event++) {
      watchers.getFirst().run();
      world.runFor(Duration.ofMillis(5));
    }

    assertThat(calls).containsExactly("startingContainers", "startingContainers");
  }

  @Test
  void only_a_change_of_an_attachable_network_makes_a_table_a_reason_to_scan() {
    var plain = recorded();

    for (int task = 1; task <= 30; task++) {
      plain.follow(table("10.0.1.", task));
    }
    assertThat(calls).containsExactly("watchNetworks", "plainContainers");

    calls.clear();
    plain.follow(table("10.0.2.", 1));
    plain.scan(table("10.0.2.", 1));
    plain.follow(OverlayTable.EMPTY);
    assertThat(calls).containsExactly("plainContainers", "plainContainers", "close");
  }

  private static OverlayTable table(String prefix, int task) {
    var tasks = List.of(OverlayResolverTest.task("t" + task, "1", prefix + task));
    var service =
        new OverlayService(
            "s", "web", List.of(), List.of(), tasks, "", List.of(), List.of(), false, List.of(),
            List.of());
    var network = OverlayResolverTest.network("net1", "app", prefix, List.of(service), List.of());
    return new OverlayTable(task, List.of(), List.of(network));
  }

  private static String resolvConf(String text, String resolver) {
    return PlainContainers.resolvConf(text, Optional.of(resolver).filter(ip -> !ip.isEmpty()));
  }
}
