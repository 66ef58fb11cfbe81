package skep.shell.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.client.ApiClient;
import skep.cluster.api.CommandHandler;
import skep.cluster.node.Demo;
import skep.shell.Run;

/// What a promotion leaves on the old home, in a swarm of five nodes in this process.
@Tag("lab") // It waits until a node counts as down.
@Timeout(120)
final class DivergedDataTest {
  @AutoClose private final Demo demo = Demo.start(false, "test", CommandHandler.NONE);

  DivergedDataTest() throws IOException {}

  private Run skep(String line) {
    return Run.live(ApiClient.unix(demo.socket()), line);
  }

  private String inspect(String volume, String template) {
    return skep("volume inspect -f '%s' %s".formatted(template, volume)).exits(0).out().strip();
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(Duration.ofMillis(200));
    }
  }

  @Test
  void diverged_data_is_a_problem_and_outlasts_prunes_and_a_move_back() throws Exception {
    var names = List.of("stays", "returns");
    skep("node wait node1 node2 node3 node4 node5").exits(0);
    for (var name : names) {
      skep("volume create --node node4 --label skep.standby=1h " + name).exits(0);
      skep("service create -d --no-resolve-image --name %1$s --mount src=%1$s,dst=/data db"
              .formatted(name))
          .exits(0);
    }
    for (var name : names) {
      await(
          () -> !inspect(name, "{{if .Standby}}{{if .Standby.AsOf}}whole{{end}}{{end}}").isEmpty());
    }
    demo.kill("node4");
    await(() -> inspect("stays", "{{(index .Copies 0).NodeState}}").equals("down"));

    for (var name : names) {
      assertThat(skep("volume promote --yes " + name).exits(0).err())
          .contains("skep volume backup --copy node4")
          .doesNotContain("prune");
    }
    assertThat(skep("volume backup --copy node4 stays -").exits(4).err()).contains("node4 is down");
    var _ = demo.revive();
    await(() -> skep("volume ls").err().contains("stays has diverged"));

    assertThat(skep("doctor").out())
        .containsPattern("volumes +FAIL +volume stays has diverged")
        .contains("skep volume backup --copy node4 stays", "skep volume prune --diverged stays");
    skep("volume mv returns node4").exits(0);
    assertThat(skep("volume prune --yes").exits(0).err())
        .contains("stays on node4: diverged", "returns on node4: diverged");
    skep("volume prune --yes stays returns").exits(0).prints("nothing to delete\n");
    skep("volume prune --yes --diverged").exits(2);
    skep("volume backup --copy node4 returns -").exits(3);

    for (var name : names) {
      assertThat(skep("volume ls -f name=" + name).out()).contains("node4 (diverged)");
      await(() -> !skep("volume prune --dry-run --diverged " + name).out().isEmpty());
      assertThat(skep("volume prune --yes --diverged " + name).exits(0).out())
          .contains("deleted %s on node4: diverged".formatted(name));
      await(() -> !skep("volume ls -f name=" + name).out().contains("diverged"));
    }
  }
}
