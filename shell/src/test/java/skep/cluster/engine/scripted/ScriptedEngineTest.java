package skep.cluster.engine.scripted;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.engine.Engine;
import skep.cluster.engine.HealthCheckContract;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.model.ContainerSpec;

/// The engine with scripted containers keeps the contract of the real one.
final class ScriptedEngineTest implements HealthCheckContract {
  private final ScriptedEngine engine;

  ScriptedEngineTest(@TempDir Path dataRoot) {
    engine = new ScriptedEngine("node1", dataRoot, Timing.SYSTEM);
  }

  @AfterEach
  void powerOff() {
    engine.powerOff();
  }

  @Override
  public Engine engine() {
    return engine;
  }

  @Override
  public ContainerSpec lasting() {
    return ContainerSpec.ofImage("web").withArgs(List.of("http", "80", "200", "up"));
  }

  @Override
  public ContainerSpec crashing() {
    return ContainerSpec.ofImage("web").withArgs(List.of("exit", "1"));
  }

  @Override
  public List<String> check(boolean passes) {
    return List.of("CMD", passes ? "passes" : "fails");
  }

  @Override
  public ContainerSpec missing() {
    return ContainerSpec.ofImage("missing");
  }
}
