package skep.cluster.manager;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.RoundRules;
import skep.core.volumes.VolumeFacts;
import skep.model.CopyLocation;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyAction;
import skep.protocol.model.CopyJob.CopyOutcome;
import skep.protocol.model.CopyJob.ReplacedData;

/// The copy jobs of a {@link DataWorld}, which end only when a test says so.
record CopyingNodes(DataWorld swarm) {
  CopyFacts facts() {
    return new CopyFacts(swarm.facts());
  }

  /// Of the nodes that are ready, without the pulls that accompany standby rounds.
  List<CopyJob> jobs() {
    return allJobs().stream()
        .filter(job ->
            facts().standbys().stream().noneMatch(s -> job.id().equals(s.roundId() + "-images")))
        .toList();
  }

  List<CopyJob> allJobs() {
    var state = swarm.world.state();
    return state.nodes().values().stream()
        .filter(VolumeFacts::isReady)
        .flatMap(node -> CopyJobs.of(state, node.id()).stream())
        .toList();
  }

  /// Changes the target's disk, and tells nobody.
  List<ReplacedData> install(CopyJob job) {
    var disk = swarm.disk(job.copy().nodeId());
    var replaced = job.volumes().keySet().stream().filter(name -> disk.containsKey(name)).toList();
    job.volumes()
        .forEach(
            (name, marker) -> disk.put(name, DataWorld.marked(marker.id(), marker.generation())));
    return replaced.isEmpty()
        ? List.of()
        : List.of(new ReplacedData("aside-" + job.id(), replaced));
  }

  /// @param error empty: it succeeds
  void end(CopyJob job, String error) {
    var nodeId = job.action().isRound() ? job.sourceId() : job.copy().nodeId();
    var draft = new Draft(swarm.world.state());
    var now = swarm.world.now();
    List<ReplacedData> replaced = List.of();
    if (job.action() == CopyAction.INSTALL && error.isEmpty()) {
      replaced = install(job);
      new Observations(draft, now)
          .volumes(nodeId, swarm.disk(nodeId), Optional.empty(), Optional.empty());
    }
    CopyJobs.record(
        draft, nodeId, new CopyOutcome(job.id(), error, Optional.of(now), replaced), now);
    swarm.world.commit(draft);
  }

  /// Ends all jobs, and lets everybody act.
  ///
  /// @return whether there were any
  boolean succeed() {
    var jobs = jobs();
    jobs.forEach(job -> end(job, ""));
    swarm.run();
    return !jobs.isEmpty();
  }

  /// Until only standby rounds are left.
  void finishAll() {
    do {
      succeed();
    } while (jobs().stream().anyMatch(job -> job.action() != CopyAction.FROZEN_ROUND));
  }

  /// Rounds into `copy` that the home has not recorded.
  List<VolumeRound> unseenRounds(String home, CopyLocation copy, String... names) {
    return Stream.of(names)
        .map(name ->
            new VolumeRound(
                copy.id(),
                name,
                swarm.facts().marker(home, name).orElseThrow(),
                9,
                swarm.world.now()))
        .toList();
  }

  /// The home and the node of `copy` both report a new round.
  void recordRound(String home, CopyLocation copy, String... names) {
    var rounds = new ArrayList<VolumeRound>();
    for (var name : names) {
      var own = Objects.requireNonNull(swarm.disk(home).get(name));
      var record = RoundRules.counted(name, own, copy.id(), swarm.world.now());
      swarm.disk(home).put(name, new VolumeCopy(own.storage(), own.marker(), false, record, false));
      rounds.add(record.getLast());
    }
    swarm.stores.put(copy.nodeId(), rounds);
    swarm.run();
  }

  /// The node of `copy` reports a round that the home lacks.
  void witness(String home, CopyLocation copy, String... names) {
    swarm.stores.put(copy.nodeId(), unseenRounds(home, copy, names));
    swarm.run();
  }

  /// The same, and the home confirms it.
  void goBack(String home, CopyLocation copy, String... names) {
    witness(home, copy, names);
    for (var name : names) {
      swarm
          .disk(home)
          .computeIfPresent(
              name,
              (_, own) ->
                  new VolumeCopy(
                      own.storage(),
                      own.marker(),
                      false,
                      RoundRules.begun(name, own.marker().orElseThrow(), List.of()),
                      true));
    }
    swarm.run();
  }
}
