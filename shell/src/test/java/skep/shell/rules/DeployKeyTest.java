package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A deployer's key from `user add` to `user rm`. It enters by the socket that the SSH relay uses.
final class DeployKeyTest {
  private final int port = ScriptedSwarm.freePort();

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager", "manager");
  }

  private ApiClient relay(int node) {
    return swarm.userClient(node, 1);
  }

  private Run ci(int node, String line) {
    return swarm.skep(relay(node), line);
  }

  private void deploy(int node, String version) throws IOException {
    var shop = ComposeDirectory.create(directory, "shop").compose(composeFile(version, port));
    ci(node, shop.line("up")).exits(0);
    assertThat(swarm.container("shop_web").task().spec().containerSpec().args()).endsWith(version);
  }

  private static String composeFile(String version, int port) {
    return """
    services:
      web:
        <<: *base
        command: http 80 200 %s
        ports: ["%d:80"]
        deploy: {<<: *deploy, placement: {constraints: [node.hostname == node3]}}
    """
        .formatted(version, port);
  }

  @Test
  void a_key_deploys_through_any_manager_and_a_change_of_leader_until_it_is_revoked()
      throws IOException {
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm
        .skep(
            "user add ci --role deploy --stack shop --image registry.test/ --port %d --key %s"
                .formatted(port, key))
        .exits(0);
    deploy(1, "first");

    swarm.killLeader();
    deploy(2, "second");

    worksInItsOwnTasks();
    revocationEndsWhatIsOpen();
    assertThat(swarm.skep("changes --format '{{.User}} {{.Action}}'").exits(0).out())
        .contains("ci create", "ci scale", "ci refused", "ci exec", "ci cp", "ci forward");
  }

  private void worksInItsOwnTasks() {
    assertThat(ci(2, "run shop_web exit 0").exits(0).out()).contains("exits with code 0");
    ci(2, "exec shop_web echo ran").exits(0).prints("ran\n");
    // The embedded engine has no files to copy and no network namespace to forward to.
    for (var kind : List.of(TaskTransfers.READ, TaskTransfers.CONNECT)) {
      transfer(kind).close();
    }
    ci(2, "service scale shop_web=2").exits(0);
    assertThat(swarm.running("shop_web")).hasSize(2);
    assertThat(swarm.skep("changes --format {{.Action}}").out()).doesNotContain("refused");

    assertThat(ci(2, "service update --mount-add type=bind,src=/,dst=/h shop_web").exits(1).err())
        .contains("only an administrator may set bind mount of /");
  }

  private TransferStream transfer(String kind) {
    var task = swarm.running("shop_web").getFirst().task().id();
    var parameters =
        Map.of(TaskTransfers.TASK, task, TaskTransfers.PATH, "/a", TaskTransfers.PORT, "80");
    return TransferStream.open(relay(2), new TransferRequest("", kind, parameters));
  }

  private void revocationEndsWhatIsOpen() {
    var firstLine = new CompletableFuture<String>();
    var end = new CompletableFuture<String>();
    var _ =
        relay(2).stream(
            "/services/shop_web/logs?stdout=1&follow=1",
            new ApiClient.LineHandler() {
              @Override
              public void line(String line) {
                firstLine.complete(line);
              }

              @Override
              public void ended(String why) {
                end.complete(why);
              }
            });
    assertThat(firstLine).succeedsWithin(Await.LIMIT);
    try (var exec = transfer(TaskTransfers.EXEC)) {
      assertThat(end).isNotDone();

      swarm.skep("user rm ci").exits(0);

      assertThat(end).succeedsWithin(Await.LIMIT);
      assertThatThrownBy(() -> exec.in().read()).isInstanceOf(IOException.class);
    }
    assertThat(ci(2, "service ls").exits(1).err()).contains("this SSH key was removed");
  }
}
