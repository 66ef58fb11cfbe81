package skep.core.rehearse;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.model.ClusterInfo;
import skep.protocol.model.RehearsalReport.ShortService;

/// What an outage costs the clusters of a swarm.
record ClusterLosses(List<ServiceCluster> clusters, Aftermath before, Aftermath after) {

  /// The clusters that have fewer healthy members than before.
  List<ShortService> shortages() {
    var found = new ArrayList<ShortService>();
    for (var cluster : clusters) {
      long had = healthy(cluster, before);
      long left = healthy(cluster, after);
      int size = cluster.members().size();
      if (left < had) {
        var reason = (ClusterInfo.isMajority(left, size) ? "a" : "no") + " majority is left";
        found.add(
            new ShortService(
                cluster.stack() + "/" + cluster.name(), left, left, had, size, reason));
      }
    }
    return found;
  }

  /// Whether the service belongs to a cluster of which a healthy member is left, with all data.
  boolean survives(String service) {
    return clusters.stream()
        .filter(
            it -> it.members().stream().anyMatch(member -> member.service().name().equals(service)))
        .anyMatch(cluster -> healthy(cluster, after) > 0);
  }

  private static long healthy(ServiceCluster cluster, Aftermath outcome) {
    return cluster.members().stream()
        .flatMap(member -> Stream.ofNullable(outcome.served(member.service()).get(member.name())))
        .filter(task -> task.unhealthy().isEmpty())
        .count();
  }
}
