package skep.cluster.agent;

import static java.util.concurrent.CompletableFuture.failedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Engine.EngineListener;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.Gate;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.embedded.ServerlessEngine;
import skep.cluster.overlay.Overlay;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.model.NodeVolumes.VolumeCopy;
import skep.protocol.model.Epoch;

/// An agent between the embedded engine and fake managers, in virtual time. A gate delays each call
/// of the engine by 10 ms, and a stop by 2 s.
abstract class AgentFixture implements AgentListener {
  private static final Duration LATENCY = Duration.ofMillis(10);

  final SimScheduler world = new SimScheduler(1);
  final FakeManagers managers = new FakeManagers(world);

  /// The volumes on the host's disk. A direct change causes no event.
  final TreeMap<String, VolumeCopy> disk = new TreeMap<>();

  @AutoClose
  final ServerlessEngine engine = new ServerlessEngine("host1", disk, world::now, Runnable::run);

  /// What the gate does instead of passing a call on, by the method's name.
  final Map<String, Function<Gate.Call, Object>> rules = new TreeMap<>();

  /// How long the next starts take.
  final List<Duration> startTimes = new ArrayList<>();

  private final List<EngineListener> listeners = new ArrayList<>();
  SimLoop loop = world.process("n1");
  LogKeeper keeper = NoServices.LOGS;
  Ingress ingress = Ingress.NONE;
  int maxOpenCalls;
  private int openCalls;
  private boolean isDown;

  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  AgentFixture() {
    // No process obeys its stop signal.
    rules.put("stop", call -> engine.end(call.argument(0, String.class), 137));
  }

  Agent newAgent(Epoch epoch) {
    return new Agent(
        loop,
        new Agent.Ports(
            Gate.before(Engine.class, engine, this::intercept),
            managers,
            ingress,
            Overlay.NONE,
            (_, _) -> {},
            NoServices.MOUNTS,
            NoServices.COPIES,
            container -> keeper.save(container)),
        new AgentConfig(
            "n1",
            "host1",
            FakeManagers.ADDRESSES,
            epoch,
            Optional.empty(),
            "",
            Optional.empty(),
            Optional.empty(),
            Optional.empty()),
        world.random("agent"),
        this);
  }

  /// Kills the agent. The next one gets a new loop.
  void killAgent() {
    world.crash(loop);
    managers.cut();
    loop = world.process("n1");
  }

  private Object intercept(Gate.Call call) {
    if (call.name().equals("volumes")) {
      return Gate.before(EngineVolumes.class, engine.volumes(), this::intercept);
    }
    if (call.name().equals("watch") && call.arguments().getFirst() instanceof EngineListener own) {
      listeners.add(own);
    }
    return call.returnsFuture() ? delayed(call) : call.pass();
  }

  private CompletableFuture<?> delayed(Gate.Call call) {
    var delay =
        switch (call.name()) {
          case "stop" -> Duration.ofSeconds(2);
          case "start" -> startTimes.isEmpty() ? LATENCY : startTimes.removeFirst();
          default -> LATENCY;
        };
    maxOpenCalls = Math.max(maxOpenCalls, ++openCalls);
    return after(delay)
        .thenCompose(_ -> {
          openCalls--;
          var result =
              isDown
                  ? failedFuture(EngineException.unreachable("engine is down"))
                  : rules.getOrDefault(call.name(), Gate.Call::pass).apply(call);
          return (CompletableFuture<?>) result;
        });
  }

  CompletableFuture<Void> after(Duration delay) {
    var done = new CompletableFuture<Void>();
    world.schedule(delay, () -> done.complete(null));
    return done;
  }

  String containerId(String taskId) {
    return engine.containerOf(taskId).join().orElseThrow().containerId();
  }

  /// Empty if the task has no container.
  Optional<Phase> phase(String taskId) {
    return engine.containerOf(taskId).join().map(TaskContainer::phase);
  }

  /// The name of a task's container, if it was renamed.
  Optional<String> name(String taskId) {
    return engine.containerOf(taskId).join().flatMap(TaskContainer::name);
  }

  void exit(String taskId, int code) {
    engine.end(containerId(taskId), code).join();
  }

  /// The kernel kills a process of the task.
  void oom(String taskId) {
    listeners.forEach(listener -> listener.oomKilled(taskId));
  }

  void health(String taskId, Health health) {
    engine.recordCheck(taskId, health, "");
    listeners.forEach(listener -> listener.changed(taskId));
  }

  void setEngineUp(boolean isUp) {
    isDown = !isUp;
    listeners.forEach(listener -> listener.reachable(isUp));
  }
}
