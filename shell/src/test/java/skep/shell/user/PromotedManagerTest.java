package skep.shell.user;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.node.RealSwarm;

/// The socket for users follows the role of its node.
@ExtendWith(RealSwarm.Shared.class)
final class PromotedManagerTest {
  @Test
  void a_worker_serves_keys_once_it_is_promoted(RealSwarm swarm, @TempDir Path directory)
      throws IOException {
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm.skep("user add promoted --role view --key " + key).exits(0);
    var user = swarm.userClient(2, 1);
    assertThat(swarm.skep(user, "node ls").err()).contains("no manager runs");

    swarm.skep("node promote node2").exits(0);
    swarm.await(
        "the new manager serves the key",
        () -> swarm.skep(user, "node ls").out().contains("node2"));

    swarm.skep("node demote node2").exits(0);
    swarm.await(
        "it is a worker again",
        () -> swarm.skep(user, "node ls").err().contains("no manager runs"));
    swarm.skep("node wait node2").exits(0);
    swarm.skep("user rm promoted").exits(0);
  }
}
