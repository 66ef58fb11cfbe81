package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.health.NodeData;
import skep.shell.FakeApi;

/// What `bootstrap rm`, `reset` and `replace` say about the data on host `two`.
final class HostDataTest {
  private final FakeApi api =
      new FakeApi()
          .on(
              "GET /skep/volumes",
              """
              [{"Name":"old","Type":"local","State":"ok","Copies":[
                {"NodeID":"n2","Node":"two","NodeState":"ready","Role":"leftover","Exists":true}]},
               {"Name":"pgdata","Type":"local","State":"ok","Services":["db"],"Copies":[
                {"NodeID":"n2","Node":"two","NodeState":"ready","Role":"home","Exists":true,
                 "Tasks":["db.1"]}]},
               {"Name":"planned","Type":"local","State":"unused","Copies":[
                {"NodeID":"n2","Node":"two","NodeState":"ready","Role":"home"}]}]
              """)
          .on(
              "GET /tasks",
              """
              [{"ID":"t","Slot":1,"NodeID":"n2","Status":{"State":"running"},"Spec":{"ContainerSpec":
                {"Image":"web","Mounts":[{"Type":"bind","Source":"/srv","Target":"/d"}]}}}]
              """);

  @Test
  void a_host_that_leaves_has_its_homes_bind_mounts_and_copies_named() {
    var until = " until the host joins again or you follow `skep volume inspect --pretty ";

    assertThat(String.join("\n", HostData.lines(api, "n2", "two", NodeData::removalEffects)))
        .hasLineCount(4)
        .containsSubsequence(
            "volume pgdata stays on two: db.1 cannot run" + until + "pgdata`",
            "volume planned stays on two: no service can use it" + until + "planned`",
            "bind mount /srv stays on two",
            "a copy of volume old stays on two");
  }

  @Test
  void the_end_of_the_swarm_names_the_volumes_that_exist() {
    assertThat(HostData.lines(api, "n2", "two", HostData::keptVolumes))
        .containsExactly(
            "volume old stays in the Docker Engine of two",
            "volume pgdata stays in the Docker Engine of two");
  }

  @Test
  void a_swarm_that_cannot_list_volumes_says_so() {
    assertThat(HostData.lines(new FakeApi(), "n2", "two", NodeData::removalEffects))
        .containsExactly("the swarm cannot list the volumes on two; they stay on the host");
  }
}
