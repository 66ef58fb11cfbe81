package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.sim.VirtualSwarm;

/// A change of a node's labels or role that takes the last node from a running service.
@SuppressWarnings("NullAway.Init") // set before each test
final class LastNodeTest {
  private static final String FINDING = "web would stop on node1, and no other node could run it";
  private static final String ON_SSD =
      "service create --no-resolve-image --name web --constraint node.labels.disk==ssd %s app";

  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
    swarm.skep("node label node1 disk=ssd").exits(0);
  }

  private void create(String constraint) {
    swarm
        .skep(
            "service create --no-resolve-image --name web --constraint node.hostname==node1 --constraint %s app"
                .formatted(constraint))
        .exits(0);
  }

  @ParameterizedTest
  @CsvSource({
    "node.labels.disk==ssd, node update --label-rm disk node1",
    "node.labels.disk==ssd, node label node1 disk=hdd",
    "node.labels.zone!=b, node update --label-add zone=b node1"
  })
  void a_script_needs_the_flag(String constraint, String line) {
    create(constraint);

    assertThat(swarm.skep(line).exits(9).err()).contains(FINDING, constraint, "--yes");
    assertThat(swarm.skep(line + " --dry-run").exits(0).err()).contains(FINDING);
    swarm.pass(Duration.ofSeconds(5));
    assertThat(swarm.running("web")).hasSize(1);

    assertThat(swarm.skep(line + " --yes").exits(0).err()).contains(FINDING);
    swarm.await("web stops", () -> swarm.running("web").isEmpty());
  }

  @Test
  void a_change_of_role_is_guarded_too() {
    create("node.role==manager");

    assertThat(swarm.skep("node demote node1").exits(9).err()).contains(FINDING);
    assertThat(swarm.skep("node update --role worker node1").exits(9).err()).contains(FINDING);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--mount type=volume,src=data,dst=/data"})
  void a_silent_node_may_still_run_the_service(String mount) throws IOException {
    try (var three = new VirtualSwarm("manager", "manager")) {
      three.skep("node label node2 disk=ssd").exits(0);
      three.skep(ON_SSD.formatted(mount)).exits(0);
      if (!mount.isEmpty()) {
        three.skep("node label node1 disk=ssd").exits(0);
      }
      three.killHost(2);

      assertThat(three.skep("node label node2 disk-").exits(9).err())
          .contains("web would stop on node2", mount.isEmpty() ? "" : "its data is on node2");
      three.skep("node label node2 disk- --yes").exits(0);
    }
  }

  @Test
  void a_node_that_the_scheduler_would_refuse_is_no_substitute() {
    var port = "--publish mode=host,published=8080,target=80";
    swarm.skep(ON_SSD.formatted(port)).exits(0);
    swarm.skep("node label node2 disk=ssd").exits(0);
    swarm
        .skep(
            "service create --no-resolve-image --name other --constraint node.hostname==node2 %s app"
                .formatted(port))
        .exits(0);

    assertThat(swarm.skep("node label node1 disk-").exits(9).err())
        .contains(FINDING, "node2 cannot take web.1", "port");
  }

  @Test
  void a_service_that_also_runs_on_another_node_needs_no_consent() {
    swarm.skep("node label node2 disk=ssd").exits(0);
    swarm
        .skep(ON_SSD.formatted("--replicas 2 --publish mode=host,published=8080,target=80"))
        .exits(0);

    swarm.skep("node label node1 disk-").exits(0).complains("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--mode global", "--mount type=volume,src=data,dst=/data"})
  void a_constraint_that_the_service_has_dropped_stops_no_task(String options) {
    swarm.skep(ON_SSD.formatted(options)).exits(0);
    var container = swarm.running("web").getFirst();
    swarm.skep("service update --constraint-rm node.labels.disk==ssd web").exits(0);

    swarm.skep("node label node1 disk-").exits(0).complains("");

    swarm.pass(Duration.ofSeconds(30));
    assertThat(swarm.running("web")).contains(container);
    assertThat(container.isToldToStop()).isFalse();
  }

  @Test
  void the_hint_also_works_for_data_on_a_silent_node() throws IOException {
    try (var three = new VirtualSwarm("manager", "manager")) {
      three.skep("node label node2 disk=ssd").exits(0);
      three.skep(ON_SSD.formatted("--mount type=volume,src=data,dst=/data")).exits(0);
      three.killHost(2);
      assertThat(three.skep("node label node2 disk-").exits(9).err())
          .contains("first change the service's constraints");

      three.skep("service update -d --constraint-rm node.labels.disk==ssd web").exits(0);

      three.skep("node label node2 disk-").exits(0);
    }
  }

  @Test
  void another_node_must_meet_the_present_constraints() {
    swarm.skep("node label node1 zone=a").exits(0);
    swarm.skep(ON_SSD.formatted("")).exits(0);
    swarm.skep("node label node2 disk=ssd").exits(0);
    swarm.skep("service update --constraint-add node.labels.zone==a web").exits(0);

    assertThat(swarm.skep("node label node1 disk-").exits(9).err())
        .contains(FINDING, "node.labels.zone==a");
  }

  @Test
  void another_node_need_not_meet_a_dropped_constraint() {
    swarm.skep("node label node1 zone=a").exits(0);
    swarm.skep(ON_SSD.formatted("--constraint node.labels.zone==a")).exits(0);
    swarm.skep("node label node2 disk=ssd").exits(0);
    var old = swarm.running("web").getFirst();
    swarm.skep("service update --constraint-rm node.labels.zone==a web").exits(0);

    swarm.skep("node label node1 disk-").exits(0);

    swarm.await("web moves", () -> swarm.running("web").stream().anyMatch(it -> !it.equals(old)));
  }

  @Test
  void a_constraint_that_the_service_has_gained_leaves_it_running() {
    swarm.skep("node label node1 zone=a").exits(0);
    swarm.skep(ON_SSD.formatted("")).exits(0);
    swarm.skep("service update --constraint-add node.labels.zone==a web").exits(0);

    swarm.skep("node label node1 zone- --yes").exits(0);

    swarm.pass(Duration.ofSeconds(30));
    assertThat(swarm.running("web")).singleElement().matches(it -> !it.isToldToStop());
  }

  @Test
  void a_person_is_asked() {
    create("node.labels.disk==ssd");

    swarm.skep("node label node1 disk-", "n").exits(9);
    swarm.skep("node label node1 disk-", "y").exits(0).prints("");
  }

  @Test
  void a_service_that_has_another_active_node_or_does_not_run_needs_no_consent() {
    swarm.skep(ON_SSD.formatted("")).exits(0);
    swarm.skep("node label node2 disk=ssd").exits(0);
    swarm.skep("node pause node2").exits(0);
    swarm.skep("node label node1 disk-").exits(9);

    swarm.skep("node activate node2").exits(0);
    swarm.skep("node label node1 disk-").exits(0).complains("");

    swarm.skep("service scale web=0").exits(0);
    swarm.skep("node label node2 disk-").exits(0).complains("");
  }
}
