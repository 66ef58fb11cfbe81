package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.ca.RandomIds;
import skep.cluster.node.manager.SwarmBackups;
import skep.core.orchestrator.Dirty;
import skep.core.reconcile.Pass;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreCodec;
import skep.core.store.StoredObjects;
import skep.model.Task;
import skep.protocol.backup.BackupException;

/// The first passes after an upgrade run while the nodes' descriptions are still those of the old
/// release.
class UpgradedStateTest {
  @ParameterizedTest
  @MethodSource("skep.cluster.node.ReleaseData#all")
  void the_first_passes_replace_no_task(ReleaseData release) throws IOException, BackupException {
    var state = SwarmBackups.state(release.backup());
    var now =
        state.tasks().values().stream().map(Task::updatedAt).max(Instant::compareTo).orElseThrow();
    var ids = new RandomIds(new SecureRandom());
    var tasks = liveTasks(state);
    assertThat(tasks).isNotEmpty();

    for (int i = 0; i < 5; i++) {
      var draft = new Draft(state);
      var _ = Pass.run(draft, Dirty.everything(state), now.plusSeconds(i), ids);
      var written = StoreCodec.encode(draft.batch(), state);
      state = StoredObjects.applied(state, StoreCodec.decode(written, state));
    }

    assertThat(liveTasks(state)).isEqualTo(tasks);
  }

  private static List<String> liveTasks(ClusterState state) {
    return state.tasks().values().stream()
        .filter(Task::isLive)
        .map(
            task -> task.id() + " " + task.nodeId() + " " + task.desiredState() + " " + task.spec())
        .toList();
  }
}
