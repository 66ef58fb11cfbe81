package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// What commands make of `post_start` in a movable project.
final class HooksTest {
  @AutoClose private final VirtualSwarm swarm;

  @TempDir Path directory;

  HooksTest() throws IOException {
    swarm = new VirtualSwarm();
  }

  private Run skep(String line) throws IOException {
    var path = directory.toRealPath().resolve("shop").toString();
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", path), line);
  }

  @Test
  void a_failed_hook_fails_up_although_its_task_restarts() throws IOException {
    var project = ComposeDirectory.create(directory.toRealPath(), "shop");
    var file = "services: {web: {<<: *base, restart: always, post_start: [%s]}}";

    project.compose(file.formatted("{command: exit 3}"));
    var failed = skep("compose up -d").exits(1);
    assertThat(failed.out() + failed.err()).contains("post_start hook 1 exited with 3");

    project.compose(file.formatted("{command: exit 0, environment: {TOKEN: hushhush}}"));
    var fixed = skep("up").exits(0);
    assertThat(fixed.out() + fixed.err()).contains("post_start changed").doesNotContain("hushhush");
    assertThat(skep("changes").exits(0).out()).doesNotContain("hushhush");

    var inspect = "service inspect shop_web --format {{.Spec.TaskTemplate.ContainerSpec}}";
    assertThat(skep(inspect).exits(0).out()).contains("hushhush");
    project.compose(file.formatted(""));
    skep("up").exits(0);
    assertThat(skep(inspect).exits(0).out()).doesNotContain("hushhush");
  }
}
