package skep.core.requests;

import static java.util.stream.Collectors.joining;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.VolumeFacts;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.model.Volume.Storage;
import skep.protocol.OtherSide;
import skep.protocol.OtherSide.OtherCopy;

/// Keeps this swarm's data in use when the nodes from the other side of a recovery return. The copy
/// with the highest generation wins, so each home that a copy from the other side would displace
/// gets a generation above that copy's. Only a ready node can write the new marker, so the whole
/// request is refused if the node of such a home is not ready.
public final class KeptHomes {
  private KeptHomes() {}

  /// @param otherGeneration the highest generation that the other side has of the volume
  private record ThreatenedHome(String volume, Node node, long otherGeneration) {}

  static String keep(Draft draft, OtherSide other, Instant now, Supplier<String> ids) {
    if (other.copies().stream()
        .anyMatch(it -> it.generation() < 0 || it.generation() > Integer.MAX_VALUE)) {
      throw new ControlException(
          Kind.INVALID, "invalid generation: give a number from 0 to " + Integer.MAX_VALUE);
    }
    var homes = threatened(new CopyFacts(draft.state()), other);
    requireReady(homes);
    for (var home : homes) {
      var choice =
          new ControlRequest.SetVolumeHome(
              home.volume(), home.node().id(), Optional.empty(), false);
      new VolumeRequests(draft, now, ids).setHome(choice, home.otherGeneration());
    }
    return "";
  }

  /// Returns the homes that a copy from the other side would displace. A home does not count if its
  /// node was removed, or is lost and about to return, because this swarm has no data of its own
  /// there.
  private static List<ThreatenedHome> threatened(CopyFacts facts, OtherSide other) {
    var threatened = new ArrayList<ThreatenedHome>();
    for (var volume : facts.state().all(Volume.KIND).values()) {
      var name = volume.name();
      // A copy on a node that is also a home of the volume displaces no other home.
      long highest =
          other.copies().stream()
              .filter(copy -> name.equals(copy.volume()) && volume.homeOn(copy.nodeId()).isEmpty())
              .mapToLong(OtherCopy::generation)
              .reduce(0, Math::max);
      for (var home : volume.homes()) {
        var id = home.nodeId();
        // An existing home has data, although its node may not have reported the marker yet.
        var marker =
            home.state() == HomeState.EXISTING
                ? Optional.of(home.marker())
                : facts.volumes().marker(id, name);
        if (marker.filter(it -> it.generation() < highest).isPresent()
            && facts.volumes().storage(name) == Storage.LOCAL
            && !facts.isMissing(name, home)
            && !(facts.isLost(id) && other.returningNodes().contains(id))) {
          facts
              .state()
              .node(id)
              .ifPresent(node -> threatened.add(new ThreatenedHome(name, node, highest)));
        }
      }
    }
    return threatened;
  }

  /// Refuses the request unless the nodes of all these homes are ready. A node that is neither
  /// Ready nor Down soon gets one of these states, so it causes `OUT_OF_SEQUENCE`, on which the
  /// client retries. A node that is only cut off is refused later, by [VolumeRequests#setHome].
  private static void requireReady(List<ThreatenedHome> homes) {
    var down =
        homes.stream()
            .filter(it -> !VolumeFacts.isReady(it.node()) && !it.node().isCutOff())
            .toList();
    for (var home : down) {
      var state = home.node().status().state();
      if (state != NodeState.DOWN) {
        throw new ControlException(
            Kind.OUT_OF_SEQUENCE, home.node().name() + " is " + state.wire());
      }
    }
    if (!down.isEmpty()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "the other side's data would replace data on a node that is down: "
              + down.stream()
                  .map(it -> "volume %s on %s".formatted(it.volume(), it.node().name()))
                  .collect(joining(", ")),
          "start %1$s, or use the other side's data with `skep node rm --force %1$s` on the side that you keep (this removes the node, and the swarm loses the volumes that only it has); then run this command again"
              .formatted(
                  down.stream().map(it -> it.node().name()).distinct().collect(joining(" "))));
    }
  }
}
