package skep.project.restore;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserInterface;
import skep.core.members.ServiceCluster;
import skep.health.SafeText;
import skep.model.ClusterObject;
import skep.model.ServiceSpec;
import skep.project.data.VolumeAliases;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.spec.ProjectData.DataUse;

/// Chooses the one member of each cluster that a restore fills. The snapshots of the members are
/// from different instants, so they would not fit together.
///
/// The replicas of one service are alike, so the newest snapshot is right for them. Among several
/// services the user chooses, because an empty primary would erase the data of a restored replica.
///
/// @param uses of the volumes that backups are to cover
/// @param wanted names of the volumes that no node has, and that the user has not skipped
/// @param deployed full names of the project's services that exist
/// @param snapshots that may be used
/// @param describe formats a snapshot's time and swarm
record MemberRestores(
    List<DataUse> uses,
    Set<String> wanted,
    RestoreOptions options,
    Set<String> deployed,
    List<FoundSnapshot> snapshots,
    VolumeAliases aliases,
    UserInterface ui,
    Function<BackupSnapshot, String> describe) {
  private static final String FLAG = "--restore-member";
  private static final String UNCHANGED = "; nothing was restored or started";

  /// One run of backups takes the members' snapshots within this time.
  private static final Duration ONE_RUN = Duration.ofHours(1);

  /// @param service its name in the project's files
  private record Candidate(String service, String fullName, List<String> volumes) {
    boolean isNamed(String name) {
      return name.equalsIgnoreCase(service) || name.equalsIgnoreCase(fullName);
    }
  }

  /// Returns the wanted volumes that start empty instead of being restored, by the name of their
  /// cluster.
  SortedMap<String, List<String>> startingEmpty(Collection<ServiceSpec> services) {
    var clusters = clusters(services);
    var all = clusters.values().stream().flatMap(List::stream).toList();
    options.members().forEach(name -> named(all, name));
    var empty = new TreeMap<String, List<String>>();
    clusters.forEach((name, members) ->
        chosen(name, members).ifPresent(own -> empty.put(name, wantedBeside(own, members))));
    empty.values().removeIf(List::isEmpty);
    return empty;
  }

  private SortedMap<String, List<Candidate>> clusters(Collection<ServiceSpec> services) {
    var clusters = new TreeMap<String, List<Candidate>>();
    for (var spec : services) {
      var slots = new TreeMap<Integer, List<String>>();
      uses.stream()
          .filter(use -> use.service().equals(spec.name()) && !use.mount().readOnly())
          .forEach(use ->
              slots
                  .computeIfAbsent(Math.max(1, use.slot()), _ -> new ArrayList<>())
                  .add(use.volume()));
      var service =
          spec.name()
              .substring(spec.labels().getOrDefault(ClusterObject.STACK_LABEL, "").length() + 1);
      for (var volumes : slots.values()) {
        ServiceCluster.nameOf(spec)
            .map(name -> clusters.computeIfAbsent(name, _ -> new ArrayList<>()))
            .ifPresent(members -> members.add(new Candidate(service, spec.name(), volumes)));
      }
    }
    return clusters;
  }

  /// A member that has data is preferred to any snapshot. The result is empty if no member has data
  /// or a snapshot. All volumes then stay wanted, so the restore fails for their missing snapshots.
  private Optional<Candidate> chosen(String cluster, List<Candidate> members) {
    var open =
        members.stream()
            .filter(it -> Collections.disjoint(it.volumes(), options.skipped()))
            .toList();
    var given =
        members.stream().filter(it -> options.members().stream().anyMatch(it::isNamed)).toList();
    if (isSeveral(given)) {
      throw UserError.usage(
          "%s names several members of cluster %s".formatted(FLAG, cluster),
          "name only the one that becomes the primary");
    }
    var best = best(open);
    boolean isClear = !isSeveral(open) || open.stream().allMatch(this::hasData) || onlyGrows(open);
    if (best.isEmpty() || (given.isEmpty() && isClear)) {
      return best;
    }
    var service = given.isEmpty() ? asked(cluster, open) : given;
    var chosen = best(service.stream().filter(open::contains).toList());
    var name = service.getFirst().service();
    if (hasData(best.get()) && chosen.filter(this::hasData).isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s cannot be filled, because %s of its cluster still has data%s"
              .formatted(name, best.get().service(), UNCHANGED),
          "name that member and make it the primary, or delete the volumes of all members. They may hold the only or newest copy of the data, so first save each with `skep volume backup VOLUME FILE`");
    }
    if (chosen.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has no snapshot, or is skipped%s".formatted(name, UNCHANGED),
          "fill %s with %s, after you have made it the primary in the Compose file"
              .formatted(best.get().service(), FLAG));
    }
    if (time(best.get()).minus(ONE_RUN).isAfter(time(chosen.get())) && !hasData(chosen.get())) {
      ui.warn(
          "warning: %s has a newer backup than %s: %s"
              .formatted(best.get().service(), name, backupText(best.get())));
    }
    return chosen;
  }

  /// Whether the cluster is deployed, and all members without data are new to it. A member that is
  /// deployed or has a snapshot may be the primary, and would erase the others' data if it started
  /// empty.
  private boolean onlyGrows(List<Candidate> members) {
    return members.stream().anyMatch(it -> hasData(it) && deployed.contains(it.fullName()))
        && members.stream()
            .filter(it -> !hasData(it))
            .noneMatch(it -> deployed.contains(it.fullName()) || time(it).isAfter(Instant.MIN));
  }

  private List<Candidate> asked(String cluster, List<Candidate> members) {
    ui.warn(
        "Cluster %s continues from the data of one member. That one has to become the primary, or the empty members erase its data."
            .formatted(cluster));
    members.forEach(member -> ui.warn("  " + member.service() + "  " + backupText(member)));
    var name =
        ui.chooseMember()
            .orElseThrow(() ->
                new UserError(
                    Exit.NEEDS_CONFIRMATION,
                    "no member of cluster %s was chosen%s".formatted(cluster, UNCHANGED),
                    "name the one that starts as the primary with %s SERVICE".formatted(FLAG)));
    return named(members, name);
  }

  private static List<Candidate> named(List<Candidate> members, String name) {
    var found = members.stream().filter(member -> member.isNamed(name)).toList();
    if (found.isEmpty()) {
      var names =
          members.stream().map(Candidate::service).distinct().collect(Collectors.joining(", "));
      throw UserError.usage(
          "%s is not a cluster's member with backups%s".formatted(SafeText.line(name), UNCHANGED),
          names.isEmpty() ? "leave out " + FLAG : "choose one of " + names);
    }
    return found;
  }

  private static boolean isSeveral(List<Candidate> members) {
    return members.stream().map(Candidate::service).distinct().count() > 1;
  }

  private List<String> wantedBeside(Candidate own, List<Candidate> members) {
    return members.stream()
        .flatMap(member -> member.volumes().stream())
        .filter(volume -> wanted.contains(volume) && !own.volumes().contains(volume))
        .distinct()
        .toList();
  }

  private Optional<Candidate> best(List<Candidate> members) {
    return members.stream()
        .filter(member -> time(member).isAfter(Instant.MIN))
        .max(Comparator.comparing(this::hasData).thenComparing(this::time));
  }

  private boolean hasData(Candidate member) {
    return !wanted.containsAll(member.volumes());
  }

  private String backupText(Candidate member) {
    return member.volumes().stream()
        .map(volume ->
            wanted.contains(volume)
                ? newest(volume).map(describe).orElse("no snapshot")
                : "has data")
        .distinct()
        .collect(Collectors.joining("; "));
  }

  /// Returns the time of the oldest snapshot that a member would get, or the minimum if one is
  /// missing.
  private Instant time(Candidate member) {
    return member.volumes().stream()
        .filter(wanted::contains)
        .map(volume -> newest(volume).map(BackupSnapshot::takenAt).orElse(Instant.MIN))
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  private Optional<BackupSnapshot> newest(String volume) {
    var names = List.of(volume, aliases.resolve(volume));
    return snapshots.stream()
        .map(FoundSnapshot::snapshot)
        .filter(snapshot -> !snapshot.isDump() && !Collections.disjoint(snapshot.volumes(), names))
        .max(Comparator.comparing(BackupSnapshot::takenAt));
  }
}
