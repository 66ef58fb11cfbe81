package skep.cluster.node;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.cluster.node.process.IngressRuntime;
import skep.cluster.node.state.NodeSettings;
import skep.common.Api;
import skep.shell.Run;
import skep.shell.waits.SystemPacer;

/// Real daemons in real time, with Raft, TLS and the proxy: the leader `node1`, the worker `node2`,
/// and the manager `node3`, which takes the commands and serves the published ports.
///
/// All tests of a class share one swarm, which they get from [Shared]. Each test uses names of its
/// own, and leaves the swarm as it found it. The swarm is closed after the class, because its idle
/// daemons would use more CPU time during the other classes than starting a new swarm does.
public final class RealSwarm extends ScriptedSwarm {
  private final List<NodeSettings> settings = new ArrayList<>();

  /// Those that run, by the node's number.
  private final Map<Integer, Daemon> daemons = new TreeMap<>();

  /// Resolves a parameter of this type. The swarm is formed when a test first needs it.
  public static final class Shared implements ParameterResolver {
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == RealSwarm.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      var ofClass = context;
      while (ofClass.getTestMethod().isPresent()) {
        ofClass = ofClass.getParent().orElseThrow();
      }
      var store = ofClass.getStore(ExtensionContext.Namespace.GLOBAL);
      if (store.get(RealSwarm.class) == null) {
        try {
          store.put(RealSwarm.class, new RealSwarm());
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      return requireNonNull(store.get(RealSwarm.class));
    }
  }

  private RealSwarm() throws IOException {
    var first = Demo.address();
    add(false);
    // With this heartbeat, a busy machine does not make a node Down.
    skep("swarm init --dispatcher-heartbeat 10s" + addressFlags(first)).exits(0);
    skep("swarm update --ingress-grace 20ms").exits(0);
    for (var role : List.of("worker", "manager")) {
      var token = skep(client(1), "swarm join-token -q " + role).exits(0).out().strip();
      add(role.equals("manager"));
      skep("swarm join --token " + token + addressFlags(Demo.address()) + " " + first).exits(0);
    }
    await(
        "all nodes are ready",
        () -> skep(client(1), "node ls --format {{.Status}}").out().equals("Ready\n".repeat(3)));
  }

  private static String addressFlags(String address) {
    return " --listen-addr %1$s --advertise-addr %1$s".formatted(address);
  }

  private void add(boolean servesPorts) throws IOException {
    var name = "node" + (settings.size() + 1);
    var host = addHost(Timing.SYSTEM);
    settings.add(
        new NodeSettings(
                directory().resolve(name),
                directory().resolve(name + ".sock"),
                name,
                _ -> host.engine(),
                servesPorts ? IngressRuntime::portable : _ -> withoutPorts(),
                "test")
            .withDialer(registry())
            .withOverlay((_, _) -> host.engine().overlay())
            .withCopier(Optional.of(host.copier())));
    startDaemon(settings.size());
  }

  @Override
  public Path socket(int node) {
    return settings.get(node - 1).socket();
  }

  @Override
  public ApiClient client() {
    return client(settings.size());
  }

  @Override
  public Run skep(Map<String, String> environment, Api api, String line, String... typed) {
    return Run.paced(new SystemPacer.InterruptiblePacer(), api, environment, line, typed);
  }

  @Override
  public CompletableFuture<Run> inBackground(Api api, String line) {
    return CompletableFuture.supplyAsync(
        () -> skep(NO_HOME, api, line), Thread::startVirtualThread);
  }

  @Override
  public void await(Supplier<String> what, BooleanSupplier condition) {
    Await.await(what, condition);
  }

  @Override
  public void killDaemon(int node) throws IOException {
    requireNonNull(daemons.remove(node)).close();
  }

  @Override
  public void startDaemon(int node) throws IOException {
    daemons.put(node, new Daemon(settings.get(node - 1)));
  }

  @Override
  protected void stopDaemons() throws IOException {
    for (var daemon : daemons.values()) {
      daemon.close();
    }
  }
}
