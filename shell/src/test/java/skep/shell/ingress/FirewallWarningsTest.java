package skep.shell.ingress;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.client.BlockedPort;
import skep.model.ModelJson;
import skep.shell.FakeApi;
import skep.shell.Run;

class FirewallWarningsTest {
  private static final String ROUTE = "GET /skep/blocked-ports";
  private static final String CREATE =
      "service create -d --no-resolve-image --name web -p 80:80 nginx";
  private static final BlockedPort OPENING =
      new BlockedPort(
          "s1", "web", "80/tcp", "n1", BlockedPort.PENDING, "opening 80/tcp in ufw", "");

  private final FakeApi api =
      new FakeApi()
          .on("POST /services/create", "{\"ID\":\"s1\"}")
          .on(ROUTE, ModelJson.write(List.of(OPENING)));

  private static BlockedPort blocked(String service, String node) {
    return new BlockedPort(
        service,
        "",
        "80/tcp",
        node,
        BlockedPort.BLOCKED,
        "ufw blocks 80/tcp",
        "sudo ufw allow 80/tcp");
  }

  @Test
  void publishing_prints_the_command_that_opens_the_services_port() {
    api.on(
        ROUTE,
        ModelJson.write(List.of(blocked("s1", "n2"), blocked("s1", "n1"), blocked("s2", "n3"))));

    Run.of(api, CREATE)
        .exits(0)
        .complains(
            "warning: ufw blocks 80/tcp on n1, n2\nhint:  on n1, n2: sudo ufw allow 80/tcp\n");
  }

  @Test
  void a_port_that_skep_opens_is_waited_for() {
    Run.of(api.on(ROUTE, "[]"), CREATE).exits(0).complains("");
  }

  @Test
  void the_wait_ends_and_says_so() {
    Run.of(api, CREATE).exits(0).complains("warning: still opening 80/tcp in ufw on n1\n");
  }
}
