package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.cluster.sim.SimCluster.Host;
import skep.core.store.ClusterState;

/// Plays the loss of most managers, and the recovery or the restore that follows.
final class NewEpochs {
  private NewEpochs() {}

  /// Returns the hosts of the other managers, when they run again.
  ///
  /// @param backup the state to restore; empty for a recovery
  static List<Host> play(SimScheduler world, SimCluster cluster, Optional<ClusterState> backup) {
    var managers = cluster.hosts().values().stream().filter(it -> it.isManager).toList();

    var survivor = managers.get((int) (world.seed() / 2 % managers.size()));
    var lost = managers.stream().filter(it -> !it.equals(survivor)).toList();
    lost.forEach(host -> host.die(false));
    world.runFor(Duration.ofSeconds(20));
    backup.ifPresentOrElse(
        state -> cluster.restore(survivor, state), () -> cluster.recover(survivor));
    world.runFor(Duration.ofSeconds(5));
    lost.forEach(Host::start);
    return lost;
  }
}
