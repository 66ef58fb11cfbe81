package skep.shell.user;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.cluster.sim.VirtualSwarm;
import skep.common.UsersApi;
import skep.model.ModelJson;
import skep.model.User;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.UserRequests;
import skep.shell.Run;

/// Users of a virtual swarm. They enter by the relay's socket of a follower.
final class UsersInSwarmTest {
  @TempDir static Path directory;
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    for (int number = 1; number < 20; number++) {
      Files.writeString(directory.resolve(number + ".pub"), SampleKeys.line(number));
    }
    Files.writeString(
        directory.resolve("stack.yml"), "services: {web: {image: registry.test/web}}");
    root("stack deploy -c DIR/stack.yml shop").exits(0);
    root("stack deploy -c DIR/stack.yml bank").exits(0);
    root("service wait shop_web bank_web").exits(0);
  }

  private static Run root(String line) {
    return swarm.skep(line.replace("DIR", directory.toString()));
  }

  private static ApiClient client(int key, int node) {
    return swarm.userClient(node, key);
  }

  private static Run as(int key, String line) {
    return swarm.skep(client(key, 2), line.replace("DIR", directory.toString()));
  }

  private static String task(String service) {
    return root("service ps -q --no-trunc -f desired-state=running " + service)
        .exits(0)
        .out()
        .strip();
  }

  private static String changes(String name) {
    return root("changes --format '{{.Who}}|{{.Action}}|{{.Details}}' " + name).exits(0).out();
  }

  @Test
  void add_keeps_what_is_not_given_and_rm_takes_one_key() throws IOException {
    Files.write(directory.resolve("wide.pub"), ("\ufeff" + SampleKeys.line(2)).getBytes(UTF_16LE));
    root("user add bo --key DIR/1.pub").exits(2);
    root("user add bo --key DIR/1.pub --role deploy").exits(1);
    root("user add bo --key DIR/1.pub --role view --port 80").exits(1);
    root("user add bo --key DIR/none.pub --role view").exits(1);
    root("user add bo --key DIR/1.pub --role view --expires 2020-01-01").exits(2);
    root("user add bo --key DIR/1.pub --role deploy --stack shop,pr-* --port 80 --expires 2999-01-01")
        .exits(0);
    assertThat(root("user add bo --key DIR/wide.pub --port 81").exits(0).out())
        .contains("updated bo: role deploy, stack pr-*, stack shop, port 81", "before:");
    assertThat(root("user add cy --key DIR/2.pub --role view").exits(4).err()).contains("user bo");
    assertThat(root("user ls").exits(0).out())
        .containsPattern("bo +deploy +SHA256:.{8} +key1 +2999-01-01")
        .containsPattern("key2 +never");
    assertThat(root("user add bo --role view").exits(0).out())
        .contains("bo: role view, stack pr-*, stack shop\n");

    root("user rm bo --key " + SampleKeys.fingerprint(1).substring(0, 15)).prints("bo\n");
    swarm.await("the follower knows", () -> as(1, "node ls").err().contains("was removed"));
    as(2, "user ls -q").prints("bo\n");
    root("user rm b").exits(3);
    assertThat(changes("bo")).contains("Grants.Ports: 80 -> 81", "Role: deploy -> view", "Keys: ");
  }

  @Test
  void saved_logs_belong_to_the_stack_that_wrote_them() {
    root("user add logan --key DIR/17.pub --role deploy --stack old-*").exits(0);
    swarm.await("the follower knows", () -> as(17, "node ls").err().isEmpty());
    var ids = new ArrayList<String>();
    for (var label :
        List.of("com.docker.stack.namespace=old-1", "com.docker.stack.namespace=bank", "a=b")) {
      root("service create --name reused --update-monitor 1ms --no-resolve-image --container-label com.docker.stack.namespace=old-1 --label "
              + label
              + " web")
          .exits(0);
      ids.add(task("reused"));
      root("service rm reused").exits(0);
    }

    assertThat(root("logs --no-trunc --grep listens reused").out()).contains(ids);
    for (var name : List.of("reused", "old-1", "")) {
      assertThat(as(17, "logs --no-trunc --grep listens " + name).exits(0).out())
          .hasLineCount(1)
          .contains(ids.getFirst());
    }
    for (var name : List.of("*", "bank", "shop_web", ids.get(1), ids.get(2))) {
      assertThat(client(17, 2).get("/skep/logs?stdout=1&stacks=bank&saved=" + name).body())
          .doesNotContain(ids.get(1), ids.get(2), task("shop_web"));
    }
    assertThat(client(17, 2).get("/skep/saved-logs?saved=bank").body().strip()).isEqualTo("[]");
    assertThat(as(17, "service purge-logs reused").exits(1).err()).contains("needs the role admin");
  }

  @Test
  void a_viewer_reads_states_and_own_logs_and_nothing_else() {
    root("user add ann --key DIR/3.pub --role view --stack shop").exits(0);
    var ann = client(3, 2);

    assertThat(UsersApi.caller().from(ann).name()).isEqualTo("ann");
    assertThat(UsersApi.caller().from(swarm.client())).isEqualTo(UserRequests.OPERATOR);
    for (var line :
        List.of(
            "service ls",
            "node ls",
            "stack ps bank",
            "why bank_web",
            "volume ls",
            "route ls",
            "swarm status",
            "changes",
            "info",
            "logs shop_web",
            "stack revisions shop",
            "stack ls")) {
      as(3, line).exits(0);
    }
    assertThat(ann.get("/swarm").body() + ann.get("/info").body()).doesNotContain("SKEPTKN");
    assertThat(ann.get("/skep/logs?stdout=1&stderr=1").body())
        .contains(task("shop_web"))
        .doesNotContain(task("bank_web"));
    assertThat(ann.get("/skep/logs?stdout=1&names=*,service:bank_web," + task("bank_web")).body())
        .contains(task("shop_web"))
        .doesNotContain(task("bank_web"));
    assertThat(as(3, "logs bank_web").exits(1).err()).contains("--stack bank");
    assertThat(as(3, "logs -f bank").exits(1).err()).contains("--stack bank");
    assertThat(as(3, "exec shop_web id").exits(1).err()).contains("needs the role deploy");
    assertThat(as(3, "scale shop_web=2").exits(1).err()).contains("needs the role deploy");
    assertThat(as(3, "user add ann --role admin").exits(1).err()).contains("needs the role admin");
    for (var path :
        List.of(
            "/tasks/" + task("bank_web") + "/logs?stdout=1",
            "/skep/logs?stdout=1&of=shop_web,bank_web",
            "/skep/stacks/shop/variables",
            "/skep/backup")) {
      assertThatThrownBy(() -> ann.get(path))
          .isInstanceOfSatisfying(
              ApiException.class, e -> assertThat(e.status()).as(path).isEqualTo(403));
    }
    assertThatThrownBy(() -> ann.post("/skep/line", "\0user\0ls\0", "r"))
        .hasMessage("page not found");
    assertThatThrownBy(() -> client(3, 4).get("/nodes")).hasMessageContaining("no manager runs");
    as(3, "scale shop_web=2").exits(1);
    assertThat(as(3, "doctor").out()).contains("need the role admin");
    assertThat(changes("ann")).doesNotContain("/skep/probes");
    assertThat(changes("ann"))
        .containsOnlyOnce("/update; this needs the role deploy")
        .contains("ann (key SHA256:", "|refused|");
  }

  @Test
  void a_deployer_enters_only_own_tasks_and_is_recorded() {
    root("user add ci --key DIR/4.pub --role deploy --stack shop").exits(0);

    assertThat(as(4, "exec shop_web echo hush").exits(0).out()).contains("hush");
    assertThat(as(4, "exec bank_web echo hush").exits(1).err()).contains("--stack bank");
    for (var kind :
        List.of(TaskTransfers.READ, TaskTransfers.CONNECT, "backup.export", "new.kind")) {
      var request = new TransferRequest("", kind, Map.of(TaskTransfers.TASK, task("bank_web")));
      assertThatThrownBy(() -> TransferStream.open(client(4, 2), request))
          .isInstanceOfSatisfying(
              ApiException.class, e -> assertThat(e.status()).as(kind).isEqualTo(403));
    }
    assertThatThrownBy(
            () -> client(4, 2).post("/skep/mount-sources", "{\"Paths\":[\"/etc\"]}", "r"))
        .hasMessageContaining("host path /etc");
    var own =
        Map.of(
            TaskTransfers.TASK,
            task("shop_web"),
            TaskTransfers.PATH,
            "/a",
            TaskTransfers.PORT,
            "80");
    for (var kind : List.of(TaskTransfers.READ, TaskTransfers.CONNECT, TaskTransfers.CONNECT)) {
      TransferStream.open(client(4, 2), new TransferRequest("", kind, own)).close();
    }
    assertThat(changes("shop"))
        .containsPattern("ci \\(key SHA256:.{8}\\)\\|exec\\|task shop_web.1")
        .contains("|cp|task shop_web.1", "from /a")
        .containsOnlyOnce("|forward|port 80")
        .doesNotContain("hush");
  }

  @Test
  void a_service_without_a_stack_is_for_administrators() {
    root("user add dee --key DIR/16.pub --role deploy --stack shop").exits(0);
    root("service create -d --name shop_alone --no-resolve-image web").exits(0);

    for (var line : List.of("service logs shop_alone", "service rm shop_alone")) {
      assertThat(as(16, line).exits(1).err()).as(line).contains("belongs to no stack");
    }
    root("service rm shop_alone").exits(0);
  }

  @Test
  void an_administrator_changes_the_swarm_under_a_name() {
    root("user add ops --key DIR/5.pub --role admin").exits(0);

    as(5, "node label node4 zone=a").exits(0);
    assertThat(as(5, "swarm join-token -q worker").exits(0).out()).contains("SKEPTKN");
    assertThat(changes("node4")).contains("ops (key SHA256:");
  }

  @Test
  void streams_and_transfers_end_with_the_key_the_grant_or_the_time() throws Exception {
    for (int key = 6; key <= 9; key++) {
      root("user add u%1$d --key DIR/%1$d.pub --role deploy --stack shop".formatted(key)).exits(0);
    }
    var ends = List.of(follow(6), follow(7), follow(8));
    var kept = follow(9);
    try (var exec =
        TransferStream.open(
            client(6, 2),
            new TransferRequest(
                "", TaskTransfers.EXEC, Map.of(TaskTransfers.TASK, task("shop_web"))))) {
      root("user add u9 --stack shop,more --key DIR/10.pub").exits(0);
      root("user rm u6").exits(0);
      root("user add u7 --stack other").exits(0);
      expireSoon("u8");

      assertThatThrownBy(() -> exec.in().read()).isInstanceOf(IOException.class);
    }
    for (var end : ends) {
      end.get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
    }
    assertThat(kept).isNotDone();
    assertThat(as(8, "service ls").exits(1).err()).contains("has expired");
  }

  @Test
  void a_revoked_command_says_why_it_has_ended() {
    root("user add di --key DIR/11.pub --role deploy --stack bank").exits(0);
    DaemonDialer revoking =
        () -> {
          var connection = swarm.relay(2, 11).dial();
          // A simulated command ends at once, so the node is left waiting for it.
          var out =
              new FilterOutputStream(connection.out()) {
                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                  if (new String(bytes, offset, length, US_ASCII).contains("withheld")) {
                    root("user rm di").exits(0);
                  } else {
                    out.write(bytes, offset, length);
                  }
                }
              };
          return new StreamConnection(connection.in(), out, connection);
        };

    var run =
        swarm.skep(
            ApiClient.over("relay", "", revoking).withTimeout(Await.LIMIT),
            "exec bank_web echo withheld");

    assertThat(run.exits(1).err()).contains("was removed");
  }

  private static void expireSoon(String name) {
    var user = UsersApi.caller().from(client(8, 1));
    var key = user.keys().getFirst().withExpiry(Optional.of(swarm.now().plusSeconds(1)));
    var changed =
        new User(name, user.version(), user.updatedAt(), user.role(), List.of(key), user.grants());
    swarm.client().post(UserRequests.PATH, ModelJson.write(changed), name);
  }

  private static CompletableFuture<String> follow(int key) {
    var end = new CompletableFuture<String>();
    var _ =
        client(key, 2).stream(
            "/services/shop_web/logs?stdout=1&follow=1",
            new ApiClient.LineHandler() {
              @Override
              public void line(String line) {}

              @Override
              public void ended(String why) {
                end.complete(why);
              }
            });
    return end;
  }
}
