package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.access.DeployerInputs;
import skep.core.orchestrator.Dirty;
import skep.core.reconcile.Pass;
import skep.core.requests.ControlHandler;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.core.volumes.VolumeFacts;
import skep.health.GroupView.RaftRole;
import skep.model.ComposeLabels;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.ServiceSpec;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// The leader's work for a project grows with its size, not with the square. Work is counted in
/// allocated bytes, which the machine's load does not change.
class LargeProjectTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final AtomicInteger made = new AtomicInteger();

  private String nextId() {
    return "id%06d".formatted(made.incrementAndGet());
  }

  @Test
  void ten_times_the_services_with_volumes_take_about_ten_times_the_work() {
    var _ = work(5); // loads the classes
    var small = work(50);
    var large = work(500);

    // The trees of the state add a logarithm.
    assertThat(large.first()).isLessThan(13 * small.first());
    assertThat(large.again()).isLessThan(13 * small.again());
  }

  @Test
  void the_check_of_who_owns_the_new_volumes_reads_the_swarm_once() {
    assertLinear(state -> {
      var added =
          state.services().values().stream()
              .map(it -> it.withSpec(DataWorld.spec(it.name(), 1, it.name() + "_new")))
              .toList();
      return () -> assertThat(DeployerInputs.check(state, state, added, false)).isEmpty();
    });
  }

  @Test
  void the_users_of_all_volumes_are_found_with_one_search_for_stopped_services() {
    assertLinear(state ->
        () -> {
          var facts = new VolumeFacts(state);
          assertThat(
                  facts.names().stream()
                      .mapToInt(name -> facts.usersIncludingStopped(name).size())
                      .sum())
              .isEqualTo(state.services().size());
        });
  }

  private void assertLinear(Function<ClusterState, Runnable> work) {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    var bytes = new ArrayList<Long>();
    for (int services : List.of(5, 30, 300)) { // The first round loads the classes.
      var measured = work.apply(deploy(new DataWorld().world.state(), services, 0));
      long start = threads.getCurrentThreadAllocatedBytes();
      measured.run();
      bytes.add(threads.getCurrentThreadAllocatedBytes() - start);
    }
    assertThat(bytes.get(2)).isLessThan(15 * bytes.get(1));
  }

  private record Work(long first, long again) {}

  private Work work(int services) {
    var swarm = new DataWorld();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadAllocatedBytes();
    var deployed = deploy(swarm.world.state(), services, 0);
    long between = threads.getCurrentThreadAllocatedBytes();
    var updated = deploy(running(deployed), services, 1);
    long end = threads.getCurrentThreadAllocatedBytes();
    assertThat(deployed.tasks().values().stream().filter(task -> task.nodeId().isPresent()).count())
        .isEqualTo(services);
    assertThat(updated.services().values())
        .allMatch(service -> service.spec().taskTemplate().forceUpdate() == 1);
    return new Work(between - start, end - between);
  }

  private ClusterState deploy(ClusterState before, int services, long restarts) {
    var specs =
        IntStream.range(0, services).mapToObj(i -> spec(i, restarts)).toArray(ServiceSpec[]::new);
    var draft = new Draft(before);
    var group = SampleGroup.group("n1", RaftRole.LEADER, 1, Optional.of("n1"), 0, List.of());
    var _ = new ControlHandler(draft, NOW, this::nextId, group).handle(DataWorld.stack(specs));
    var observations = new Observations(draft, NOW);
    before
        .nodes()
        .keySet()
        .forEach(node ->
            observations.volumes(
                node, volumesOn(before, node), Optional.empty(), Optional.empty()));
    var _ = Pass.dryRun(draft, Dirty.of(before, draft.state(), draft.batch()), NOW, this::nextId);
    RevisionKeeper.record(before, draft, NOW, _ -> false, Optional.empty());
    return applied(before, draft);
  }

  private static ClusterState running(ClusterState state) {
    var draft = new Draft(state);
    var status = TaskStatus.of(NOW, TaskState.RUNNING, "");
    state.tasks().values().forEach(task -> draft.put(task.withStatus(status)));
    return applied(state, draft);
  }

  private static SortedMap<String, VolumeCopy> volumesOn(ClusterState state, String node) {
    var volumes = new TreeMap<String, VolumeCopy>();
    for (var task : state.tasksOfNode(node).values()) {
      volumes.put(task.spec().containerSpec().mounts().getFirst().source(), DataWorld.UNMARKED);
    }
    return volumes;
  }

  private static ClusterState applied(ClusterState before, Draft draft) {
    return ((StoreFsm.Outcome.Applied) StoreFsm.apply(before, draft.batch())).state();
  }

  private static ServiceSpec spec(int number, long restarts) {
    var spec = DataWorld.spec("app_s" + number, 1, "app_data" + number);
    var labels = new TreeMap<>(spec.labels());
    labels.put(ComposeLabels.MARK, "true");
    return spec.withLabels(labels).withTaskTemplate(spec.taskTemplate().withForceUpdate(restarts));
  }
}
