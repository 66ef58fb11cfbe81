package skep.cluster.api.images;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.SampleSwarm;
import skep.cluster.sim.SimScheduler;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.RegistryLogin;
import skep.model.Service;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.protocol.RegistryRequests.RegistryResponse;

/// When the leader asks a registry.
final class LoginSchedulerTest {
  private final SimScheduler world = new SimScheduler(1);
  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private RegistryResponse response = new RegistryResponse(404, "manifest unknown");
  private int requests;

  @BeforeEach
  void start() {
    var spec =
        StoredObjects.spec("web", 1)
            .withTaskTemplate(TaskSpec.of(ContainerSpec.ofImage("r.test/a")));
    var node = StoredObjects.node("n1", NodeRole.MANAGER);
    var status = "{\"RaftID\": \"%s\", \"Voter\": true}".formatted(manager.group().self());
    manager.write(draft -> {
      draft.put(Service.created("s1", world.now(), spec, Version.NONE));
      draft.put(StoredObjects.task("t1", "n1"));
      draft.put(new RegistryLogin("r.test", Version.NONE, world.now(), "me", "hush"));
      draft.put(node.withManagerStatus(Optional.of(ModelJson.read(ManagerStatus.class, status))));
    });
    manager.nodes =
        (_, _, _) -> {
          requests++;
          return CompletableFuture.completedFuture(ApiResponse.json(200, response));
        };
    new LoginScheduler(world.process("leader"), manager, () -> true, () -> "id").start();
  }

  private int requestsIn(int hours) {
    requests = 0;
    world.runFor(Duration.ofHours(hours));
    return requests;
  }

  @Test
  void a_login_is_checked_once_a_day_and_soon_after_a_task_was_rejected() {
    assertThat(requestsIn(60)).isEqualTo(3);

    var rejected = TaskStatus.of(world.now(), TaskState.REJECTED, "");
    manager.write(draft ->
        draft.put(StoredObjects.task("t2", "n1").withStatus(rejected).withUpdatedAt(world.now())));

    assertThat(requestsIn(3)).isOne();
    assertThat(manager.submitted).isEmpty();
  }

  @Test
  void a_registry_that_is_away_is_asked_each_hour() {
    response = new RegistryResponse(503, "no response");

    assertThat(requestsIn(5)).isEqualTo(5);
    assertThat(manager.submitted).isEmpty();
  }
}
