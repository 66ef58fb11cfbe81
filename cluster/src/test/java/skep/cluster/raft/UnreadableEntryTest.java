package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.raft.LogStorage.NewerLogException;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.sim.SimScheduler;
import skep.core.store.Batch;
import skep.core.store.StoreAction;
import skep.core.store.StoreCodec;
import skep.health.GroupView.RaftRole;
import skep.model.Feature;
import skep.model.Task;
import skep.protocol.model.Epoch;

/// A manager that has an entry in its log which its version of skep cannot read.
class UnreadableEntryTest {
  private static final Duration SOON = Duration.ofSeconds(10);

  private final SimScheduler world = new SimScheduler(1);
  private final SimDisk disk = new SimDisk();
  private final List<String> stopped = new ArrayList<>();
  private GroupStore store;
  private RaftGroup group;

  @BeforeEach
  void a_manager_leads() throws IOException {
    start();
  }

  @Test
  void it_stops_and_says_so_and_applies_nothing_that_comes_later() {
    var _ =
        group.propose("\u0001{\"BaseRevision\":0,\"Actions\":[{\"Forget\":{}}]}".getBytes(UTF_8));
    var _ = group.propose(StoreCodec.encode(removal()));
    world.runFor(SOON);

    assertThat(stopped).singleElement().asString().contains("cannot be read", "Forget");
    assertThat(group.status().role()).isEqualTo(RaftRole.STOPPED);
    assertThat(store.state().revision()).isZero();
  }

  @Test
  void an_entry_of_a_newer_version_stops_it_at_once_and_after_a_restart() {
    var newer = new Batch(0, removal().actions(), List.of(), Feature.LEVEL + 1);
    var _ = group.propose(StoreCodec.encode(newer));
    world.runFor(SOON);

    assertThat(stopped).singleElement().asString().contains("written by a newer version of skep");
    assertThatThrownBy(() -> RaftLog.open(disk))
        .isInstanceOf(NewerLogException.class)
        .hasMessageContaining("upgrade skep on this host");
  }

  /// MicroRaft terminates after any exception of its store, as it does after its removal.
  @Test
  void a_bug_in_the_log_stops_it_and_does_not_count_as_its_removal() {
    disk.onForce(() -> {
      throw new IllegalStateException("a bug");
    });

    var _ = group.propose(StoreCodec.encode(removal()));
    world.runFor(SOON);

    assertThat(stopped).singleElement().asString().contains("fatal failure");
    assertThat(group.status().role()).isEqualTo(RaftRole.STOPPED);
  }

  private void start() throws IOException {
    var loop = world.process("m1");
    store =
        new GroupStore(
            loop,
            new GroupStore.Ended() {
              @Override
              public void failed(String why) {
                stopped.add(why);
              }

              @Override
              public void removed() {
                stopped.add("removed");
              }

              @Override
              public void outdated(Epoch newer) {}
            });
    group =
        RaftGroup.start(
            RaftGroupConfig.of("m1", new TreeSet<>(List.of("m1"))),
            new RaftPorts(
                loop,
                new SimNetwork(world).transport("m1"),
                RaftLog.open(disk),
                store,
                store,
                world.random("m1")));
    store.startWith(group);
    assertThat(world.runUntil(() -> group.status().isLeader(), SOON)).isTrue();
  }

  private static Batch removal() {
    return new Batch(0, List.of(new StoreAction.Remove(Task.KIND, "t1")), List.of());
  }
}
