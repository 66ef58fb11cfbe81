package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// All replicas were placed while only one node was active.
final class SharedHostsTest {
  private static final String NOTE = "all 2 replicas of shop_web run on";
  private static final String COMMAND = "skep restart shop_web";

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm("worker");

  @TempDir Path directory;

  SharedHostsTest() throws IOException {}

  private String status() {
    return swarm.skep("status -p shop").out();
  }

  private String rehearsal() {
    return swarm.skep("rehearse").exits(0).out().replace('\n', ' ');
  }

  @Test
  void status_and_rehearse_note_replicas_on_one_host_until_their_command_is_obeyed()
      throws IOException {
    swarm.skep(swarm.client(1), "swarm update --worker-access full").exits(0);
    var worker = swarm.skep("node ls -q --filter role=worker").exits(0).out().strip();
    swarm.skep("node drain " + worker).exits(0);
    var project =
        ComposeDirectory.create(directory, "shop")
            .compose(
                """
                services:
                  web: {<<: *base, deploy: {replicas: 2}}
                  data: {<<: *base, deploy: {replicas: 2}, volumes: ["files:/files"]}
                  admin:
                    <<: *base
                    deploy: {replicas: 2, placement: {constraints: [node.role==manager]}}
                volumes: {files: {}}
                """);
    swarm.skep(project.line("up")).exits(0);
    assertThat(status() + rehearsal()).doesNotContain("replicas of");

    swarm.skep("node activate " + worker).exits(0);
    assertThat(status())
        .containsPattern("note +" + NOTE)
        .contains(COMMAND)
        .containsOnlyOnce("replicas of");
    assertThat(rehearsal()).contains(NOTE, COMMAND).containsOnlyOnce("replicas of");

    swarm.skep(COMMAND.substring("skep ".length())).exits(0);
    assertThat(swarm.skep("node ps " + worker).out()).contains("shop_web");
    assertThat(status() + rehearsal()).doesNotContain("replicas of");
  }
}
