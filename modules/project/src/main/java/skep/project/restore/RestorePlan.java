package skep.project.restore;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.project.data.VolumeAliases;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.spec.DataMounts;
import skep.spec.ProjectData.DataUse;

/// Decides which snapshot restores each volume of a project, and on which node. Pure.
///
/// @param obstacles why a volume cannot be restored, by its name
record RestorePlan(List<RestoreStep> steps, SortedMap<String, String> obstacles) {
  /// A snapshot, and where it can be read.
  ///
  /// @param repository its options
  /// @param nodes that can read it
  record FoundSnapshot(
      BackupSnapshot snapshot, SortedMap<String, String> repository, List<Node> nodes) {}

  /// @param names in the snapshot, by volume
  /// @param bound the volumes that are host directories
  /// @param emptied directories of the snapshot that later steps fill
  record RestoreStep(
      FoundSnapshot source,
      SortedMap<String, String> names,
      List<VolumeCreation> bound,
      List<String> emptied,
      Node node) {
    RestoreSpec spec() {
      return new RestoreSpec(source.snapshot().id(), names, bound, emptied);
    }
  }

  /// Answers the plan's questions about the project's services and the swarm.
  interface RestoreAbilities {
    /// Returns how to load a dump of the volume, or empty if no service can load one.
    Optional<DumpLoad> load(String volume);

    /// Returns why the scheduler would not place all these services on the node, or empty if it
    /// would.
    Optional<String> refusal(Node node, Set<String> services);
  }

  /// @param wanted the volumes without data
  /// @param homes node ids by volume name
  /// @param snapshots of one swarm, oldest first
  /// @param aliases of that swarm
  static RestorePlan of(
      List<DataUse> uses,
      SortedSet<String> wanted,
      Map<String, String> homes,
      List<FoundSnapshot> snapshots,
      VolumeAliases aliases,
      RestoreAbilities abilities,
      RestoreRoom room) {
    var obstacles = new TreeMap<String, String>();
    var sources = new TreeMap<String, FoundSnapshot>();
    var names = new TreeMap<String, String>();
    for (var name : wanted) {
      var own = uses.stream().filter(use -> use.volume().equals(name)).toList();
      var former = aliases.resolve(name);
      var meant = uses.stream().anyMatch(use -> use.volume().equals(former)) ? name : former;
      var newest =
          snapshots.reversed().stream()
              .filter(found ->
                  found.snapshot().volumes().stream().anyMatch(List.of(name, meant)::contains))
              .findFirst();
      if (newest.isPresent()) {
        names.put(name, newest.get().snapshot().volumes().contains(meant) ? meant : name);
        obstacle(own.getFirst(), newest.get().snapshot(), abilities)
            .ifPresentOrElse(
                why -> obstacles.put(name, why), () -> sources.put(name, newest.get()));
      } else if (own.stream().anyMatch(use -> !use.mount().readOnly())) {
        obstacles.put(name, "it has no snapshot");
      }
    }
    var steps = new ArrayList<RestoreStep>();
    var open = new TreeSet<>(sources.keySet());
    var placed = new TreeMap<>(homes);
    var restoredBytes = new TreeMap<String, Long>();
    while (!open.isEmpty()) {
      var tied = tiedTo(open.first(), uses);
      var bySource = new LinkedHashMap<FoundSnapshot, List<String>>();
      for (var use : tied) {
        if (open.remove(use.volume())) {
          bySource
              .computeIfAbsent(sources.get(use.volume()), _ -> new ArrayList<>())
              .add(use.volume());
        }
      }
      var refusals = new ArrayList<String>();
      Predicate<Node> takes =
          it -> {
            var refusal = abilities.refusal(it, services(uses, tied, placed, it));
            refusal.ifPresent(refusals::add);
            return refusal.isEmpty();
          };
      long bytes =
          bySource.keySet().stream().mapToLong(it -> it.snapshot().sizeBytes().orElse(0L)).sum();
      ToLongFunction<Node> filled = it -> bytes + restoredBytes.getOrDefault(it.id(), 0L);
      boolean isShared = tied.stream().allMatch(use -> use.slot() == 0);
      // Among the nodes with room, the data of replicas is spread, and a project stays together.
      var order =
          Comparator.comparing((Node it) ->
                  room.shortage(it, services(uses, tied, placed, it), filled.applyAsLong(it)))
              .thenComparingLong(it -> replicas(uses, tied, placed, it))
              .thenComparing(it -> !(isShared && homes.containsValue(it.id())))
              .thenComparingLong(it -> -room.unclaimedMemory(it));
      var node = candidates(tied, homes, bySource.keySet()).sorted(order).filter(takes).findFirst();
      node.ifPresent(it -> restoredBytes.merge(it.id(), bytes, Long::sum));
      node.ifPresent(it -> tied.forEach(use -> placed.put(use.volume(), it.id())));
      bySource.forEach((source, volumes) -> {
        if (node.isEmpty()) {
          var why = refusals.isEmpty() ? noNode(tied) : String.join("; ", refusals);
          volumes.forEach(name -> obstacles.put(name, why));
          return;
        }
        var own = new TreeMap<>(names);
        own.keySet().retainAll(volumes);
        steps.add(new RestoreStep(source, own, bound(tied, volumes), List.of(), node.get()));
      });
    }
    return new RestorePlan(NestedRestores.of(uses, steps).ordered(), obstacles);
  }

  private static Optional<String> obstacle(
      DataUse use, BackupSnapshot snapshot, RestoreAbilities abilities) {
    if (snapshot.isDump() && abilities.load(use.volume()).isEmpty()) {
      return Optional.of(
          "its newest snapshot is a dump, which x-skep-backup.dump would load; or start it empty, and load what `skep volume restore --snapshot %s --output FILE %s` writes"
              .formatted(BackupSnapshot.shortId(snapshot.id()), use.volume()));
    }
    // A restore would create a plain volume, which the Engine then uses in place of this one.
    var spec = DataMounts.spec(use.mount());
    if (spec.hasDriverConfig() && !isBound(use)) {
      return Optional.of("it has a driver or driver options, so skep cannot write its files");
    }
    return Optional.empty();
  }

  private static boolean isBound(DataUse use) {
    var spec = DataMounts.spec(use.mount());
    var flags = List.of(spec.options().getOrDefault("o", "").split(","));
    return List.of("", "local").contains(spec.driver())
        && (flags.contains("bind") || flags.contains("rbind"));
  }

  private static List<VolumeCreation> bound(List<DataUse> uses, List<String> volumes) {
    return uses.stream()
        .filter(use -> volumes.contains(use.volume()) && isBound(use))
        .map(use ->
            new VolumeCreation(
                use.volume(), "", DataMounts.spec(use.mount()).options(), new TreeMap<>(), ""))
        .distinct()
        .toList();
  }

  private static String noNode(List<DataUse> tied) {
    return "no active node meets the constraints of %s, has their other volumes and can read the repository"
        .formatted(String.join(", ", tied.stream().map(DataUse::service).distinct().toList()));
  }

  /// The uses of all volumes that must be on one node with this one.
  private static List<DataUse> tiedTo(String volume, List<DataUse> uses) {
    var tied = new ArrayList<>(uses.stream().filter(use -> use.volume().equals(volume)).toList());
    for (int i = 0; i < tied.size(); i++) {
      var next = tied.get(i);
      for (var use : uses) {
        if ((use.volume().equals(next.volume()) || use.isInTaskOf(next)) && !tied.contains(use)) {
          tied.add(use);
        }
      }
    }
    return tied;
  }

  /// The services that `node` would have to run: those of `tied`, and those whose data it has.
  private static Set<String> services(
      List<DataUse> uses, List<DataUse> tied, Map<String, String> homes, Node node) {
    return uses.stream()
        .filter(use -> tied.contains(use) || node.id().equals(homes.get(use.volume())))
        .map(DataUse::service)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Counts the volumes on `node` that belong to single replicas of the services of `tied`.
  private static long replicas(
      List<DataUse> uses, List<DataUse> tied, Map<String, String> homes, Node node) {
    return uses.stream()
        .filter(use -> use.slot() > 0 && node.id().equals(homes.get(use.volume())))
        .filter(use -> tied.stream().anyMatch(it -> it.service().equals(use.service())))
        .count();
  }

  /// The active nodes that can read `sources`, meet the constraints and have the other volumes.
  private static Stream<Node> candidates(
      List<DataUse> tied, Map<String, String> homes, Set<FoundSnapshot> sources) {
    var nodes = new ArrayList<>(sources.iterator().next().nodes());
    sources.forEach(source -> nodes.retainAll(source.nodes()));
    nodes.removeIf(node -> node.spec().availability() != Availability.ACTIVE);
    for (var use : tied) {
      nodes.removeIf(node ->
          !Constraint.allMet(use.constraints(), node)
              || !homes.getOrDefault(use.volume(), node.id()).equals(node.id()));
    }
    return nodes.stream();
  }
}
