package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleRecords;
import skep.core.orchestrator.AwaitedPorts;
import skep.model.ComposeLabels;
import skep.model.RolloutLabels;
import skep.model.ServiceSpec;
import skep.model.TaskProbe;
import skep.spec.SharedNetwork;

/// What a deployment by `skep up` says about the order of updates, and does with a failed one.
final class UpdatePlanTest {
  private final DataWorld data = new DataWorld();
  private final ServiceSpec web = labelled(DataWorld.spec("web", 2), ComposeLabels.MARK, "true");
  private final ServiceSpec db =
      labelled(DataWorld.spec("db", 1, "data"), ComposeLabels.MARK, "true");

  @BeforeEach
  void start() {
    data.world.nodes("n1");
    assertThat(data.deploy(web, db)).doesNotContain("order ");
  }

  private static ServiceSpec labelled(ServiceSpec spec, String key, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(key, value);
    return spec.withLabels(labels);
  }

  private static ServiceSpec changed(ServiceSpec spec) {
    return spec.withTaskTemplate(spec.taskTemplate().withImage("new"));
  }

  private List<String> images() {
    for (int i = 0; i < 4; i++) {
      data.world.pass(Duration.ofSeconds(5));
      data.run();
    }
    return data.live("web").stream().map(task -> task.spec().containerSpec().image()).toList();
  }

  @Test
  void the_plan_has_the_order_of_the_services_whose_tasks_are_replaced() {
    assertThat(data.deploy(labelled(web, "a", "b"), db)).doesNotContain("order ");

    assertThat(data.deploy(changed(web), changed(db)))
        .contains("order start-first: it has several replicas")
        .contains("order stop-first: it has a writable volume");
  }

  @Test
  void services_in_one_network_namespace_stop_first_and_await_no_port() {
    var template = DataWorld.spec("app", 1).taskTemplate();
    var joined =
        template
            .withContainerSpec(
                template
                    .containerSpec()
                    .withLabels(new TreeMap<>(Map.of(SharedNetwork.LABEL, "web"))))
            .withNetworks(List.of(SampleRecords.networkTarget("none")));
    var app =
        labelled(DataWorld.spec("app", 2).withTaskTemplate(joined), ComposeLabels.MARK, "true");
    data.deploy(web, db, app);
    data.world.measured(new TaskProbe("", List.of("80/tcp"), 0, 0));

    assertThat(data.deploy(changed(web), db, changed(app)))
        .contains("order stop-first: it shares a network namespace")
        .doesNotContain("start-first");

    var owner = data.live("web").getFirst();
    assertThat(AwaitedPorts.of(data.world.state(), data.service("web"), owner).isEmpty()).isTrue();
    assertThat(images()).containsExactly("new", "new");
    assertThat(data.live("app"))
        .hasSize(2)
        .allMatch(task -> task.networkOf().equals(Optional.of(owner.id())));
  }

  @Test
  void after_two_failed_updates_a_rollback_leads_to_the_version_that_runs() {
    var running = data.service("web").spec();
    data.world.broken(data.world.state().nodes().keySet());
    data.deploy(changed(web), db);

    data.deploy(web.withTaskTemplate(web.taskTemplate().withImage("newer")), db);

    assertThat(data.service("web").previousSpec()).contains(running);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_next_deployment_tries_a_failed_update_again(boolean hasNewLabel) {
    data.world.broken(data.world.state().nodes().keySet());
    data.deploy(changed(web), db);
    data.world.broken(List.of());
    assertThat(images()).hasSize(2).doesNotContain("new");

    var again = hasNewLabel ? labelled(web, RolloutLabels.EXPOSE, "90/tcp") : web;
    assertThat(data.deploy(changed(again), db)).contains("order start-first");

    assertThat(images()).containsExactly("new", "new");
  }
}
