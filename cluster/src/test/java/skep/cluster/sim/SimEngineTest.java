package skep.cluster.sim;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.engine.Engine;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.EngineVolumes;
import skep.model.ContainerSpec;

/// The engine of the simulations keeps the contract of the real one.
final class SimEngineTest implements EngineContract {
  private final SimScheduler world = new SimScheduler(1);
  private final Engine engine =
      awaited(Engine.class, new SimEngine(world, "h1", Optional.of("id")));

  /// The contract waits in real time, so each call runs the world until it has its result.
  private <T> T awaited(Class<T> port, T target) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (_, method, arguments) -> {
              var result = method.invoke(target, arguments);
              if (result instanceof CompletableFuture<?>) {
                world.runFor(Duration.ofMinutes(1));
              }
              return result instanceof EngineVolumes volumes
                  ? awaited(EngineVolumes.class, volumes)
                  : result;
            }));
  }

  @Override
  public Engine engine() {
    return engine;
  }

  @Override
  public ContainerSpec lasting() {
    return ContainerSpec.ofImage("web");
  }

  @Override
  public ContainerSpec crashing() {
    return ContainerSpec.ofImage("crash");
  }

  @Override
  public ContainerSpec missing() {
    return ContainerSpec.ofImage("missing");
  }
}
