package skep.shell.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.protocol.BlockedPort;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.service.InPlacePorts;

class FirewallWarningsTest {
  private static final String ROUTE = "GET /skep/blocked-ports";
  private static final String CREATE =
      "service create -d --no-resolve-image --name web -p 80:80 nginx";
  private static final BlockedPort OPENING =
      new BlockedPort(
          "s1", "web", "80/tcp", "n1", BlockedPort.PENDING, "opening 80/tcp in ufw", "");

  private final FakeApi api = creating().on(ROUTE, ModelJson.write(List.of(OPENING)));

  private static FakeApi creating() {
    return new FakeApi().on("POST /services/create", "{\"ID\":\"s1\"}");
  }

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
  void the_wait_for_ports_in_place_does_not_narrow_the_list_of_blocked_ports() throws Exception {
    Class.forName(InPlacePorts.class.getName()); // runs its static initializer

    Run.of(api.on(ROUTE, "[]"), CREATE).exits(0);

    assertThat(api.calls).filteredOn(call -> call.startsWith(ROUTE)).containsOnly(ROUTE);
  }

  @Test
  void a_port_that_skep_opens_is_waited_for() {
    Run.of(api.on(ROUTE, "[]"), CREATE).exits(0).complains("");
  }

  @Test
  void a_node_that_needs_seconds_to_start_its_proxy_is_waited_for() {
    var api = creating();
    for (int poll = 0; poll < 50; poll++) {
      api.on(ROUTE, ModelJson.write(List.of(behind("n1"))));
    }
    api.on(ROUTE, ModelJson.write(List.of(blocked("s1", "n1"))));

    assertThat(Run.of(api, CREATE).exits(0).err()).contains("ufw blocks 80/tcp on n1");
  }

  @Test
  void nodes_that_fall_behind_in_turn_are_not() {
    var api = creating();
    api.on(ROUTE, ModelJson.write(List.of(behind("n1"))))
        .on(ROUTE, ModelJson.write(List.of(behind("n2"))));

    Run.of(api, CREATE).exits(0).complains("");

    assertThat(api.calls).filteredOn(call -> call.startsWith(ROUTE)).hasSize(2);
  }

  @Test
  void a_node_that_stays_behind_is_named() {
    var api = creating().on(ROUTE, ModelJson.write(List.of(behind("n1"))));

    assertThat(Run.of(api, CREATE).exits(0).err()).contains("not open yet on n1", "skep doctor");
  }

  private static BlockedPort behind(String node) {
    return new BlockedPort("s1", "web", "80/tcp", node, BlockedPort.BEHIND, "", "");
  }

  @Test
  void the_wait_ends_and_says_so() {
    Run.of(api, CREATE).exits(0).complains("warning: still opening 80/tcp in ufw on n1\n");
  }
}
