package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage.FromAgent;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.sim.SimScheduler;
import skep.core.overlay.table.OverlayChange;
import skep.core.overlay.table.OverlayTable;
import skep.model.NodeDescription;
import skep.model.Task;

class OverlaySubscriberTest {
  private final SimScheduler world = new SimScheduler(1);
  private final TroubledOverlay overlay = new TroubledOverlay();
  private final List<FromAgent> sent = new ArrayList<>();
  private final OverlaySubscriber subscriber =
      new OverlaySubscriber(world.process("n1"), overlay, sent::add);

  /// Networks whose problems come and go.
  private static final class TroubledOverlay implements Overlay {
    private final TreeMap<String, String> problems = new TreeMap<>(Map.of("net1", "no bridge"));
    private Consumer<SortedMap<String, String>> listener = _ -> {};

    @Override
    public Optional<NodeDescription.DataPath> dataPath() {
      return Optional.empty();
    }

    @Override
    public CompletableFuture<SortedMap<String, String>> serve(OverlayTable table) {
      return CompletableFuture.completedFuture(new TreeMap<>(problems));
    }

    @Override
    public CompletableFuture<TaskNetworks> join(Task task) {
      return CompletableFuture.completedFuture(TaskNetworks.NONE);
    }

    @Override
    public void onProblems(Consumer<SortedMap<String, String>> onChange) {
      listener = onChange;
    }
  }

  private List<FromAgent> drainSent() {
    world.runFor(Duration.ofMillis(10));
    var all = List.copyOf(sent);
    sent.clear();
    return all;
  }

  @Test
  void the_manager_hears_when_a_problem_is_over() {
    subscriber.connected();
    overlay.listener.accept(new TreeMap<>());
    assertThat(drainSent()).isEmpty();

    subscriber.received(
        OverlayChange.between(OverlayTable.EMPTY, new OverlayTable(7, List.of(), List.of())));
    assertThat(drainSent()).containsExactly(new OverlayServed(7, overlay.problems));

    overlay.listener.accept(new TreeMap<>());
    assertThat(drainSent()).containsExactly(new OverlayServed(7, new TreeMap<>()));
  }
}
