package skep.cluster.api.view;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.StandbyLabels;
import skep.model.CopyLocation;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.protocol.model.StandbyInfo;

/// Standby copies as clients see them.
///
/// @param nodeState by node id
record CopyView(CopyFacts facts, UnaryOperator<String> nodeState) {
  /// Of several homes, one that is lost comes first.
  Optional<StandbyInfo> standby(Volume volume) {
    return volume.homes().stream()
        .sorted(Comparator.comparing(home -> !facts.isLost(home.nodeId())))
        .flatMap(home ->
            facts
                .standby(volume.name(), home)
                .map(standby -> info(volume.name(), home, standby))
                .or(() -> unmet(volume, home))
                .stream())
        .findFirst();
  }

  private StandbyInfo info(String name, Home home, Standby standby) {
    var newer = facts.volumes().newer().of(name, home).stream().findFirst();
    var copy = newer.or(standby::copy).filter(whole -> whole.volumes().contains(name));
    var location = copy.map(StandbyCopy::location).or(standby::target);
    return new StandbyInfo(
        standby.policy().interval(),
        standby.policy().maxPause(),
        copy.map(StandbyCopy::volumes).orElse(List.copyOf(standby.volumes().keySet())),
        location.map(CopyLocation::nodeId).orElse(""),
        location.map(CopyLocation::nodeName).orElse(""),
        location.map(CopyLocation::nodeId).map(nodeState).orElse(""),
        copy.map(StandbyCopy::asOf),
        standby.createdAt(),
        standby.error());
  }

  /// A standby copy that labels ask for, and that the leader cannot keep.
  private Optional<StandbyInfo> unmet(Volume volume, Home home) {
    if (home.state() == HomeState.NEW) {
      return Optional.empty();
    }
    return new StandbyLabels(facts)
        .policy(new TreeMap<>(Collections.singletonMap(volume.name(), home)))
        .map(policy ->
            new StandbyInfo(
                policy.interval(),
                policy.maxPause(),
                List.of(volume.name()),
                "",
                "",
                "",
                Optional.empty(),
                volume.updatedAt(),
                ""));
  }
}
