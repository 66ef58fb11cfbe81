package skep.spec;

import static java.util.Comparator.comparing;
import static skep.model.StandbyPolicy.INTERVAL_LABEL;
import static skep.model.StandbyPolicy.MAX_PAUSE_LABEL;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.ServiceSpec;
import skep.model.StandbyPolicy;
import skep.model.Volume.Storage;
import skep.text.Value;

/// Completes a new spec with the deployed backup schedules and standby copies that it omits, so
/// that only `off` or a new exclusion ends them. The operation is pure and idempotent, so both `up`
/// and the leader can apply it.
public final class KeptBackups {
  private static final String OF_PROJECT = ProjectBackup.LABEL_PREFIX;
  private static final String OF_VOLUME = BackupOptions.LABEL_PREFIX;

  private static final List<String> OF_STANDBY = List.of(INTERVAL_LABEL, MAX_PAUSE_LABEL);
  private static final String REPO = OF_PROJECT + "repo";
  private static final String WARNING = "%s keeps its %s, which was omitted; the %s `%s` ends it";

  /// The options that are valid only with a schedule.
  private static final List<String> OF_SCHEDULE =
      List.of("schedule", "timezone", "keep", "verify-schedule");

  private final Map<String, ServiceSpec> byName = new LinkedHashMap<>();

  /// The deployed services that write to each mount source.
  private final Map<String, List<ServiceSpec>> writers = new TreeMap<>();

  private final Set<String> listed;

  /// @param deployed the services of the stack
  /// @param listed the names of the services in the Compose files. A deployed service that is not
  ///   listed may have been renamed
  public KeptBackups(Collection<ServiceSpec> deployed, Collection<String> listed) {
    this.listed = new TreeSet<>(listed);
    for (var old : deployed.stream().sorted(comparing(this::isListed)).toList()) {
      byName.put(old.name(), old);
      written(old).forEach(it -> writers.computeIfAbsent(it, _ -> new ArrayList<>()).add(old));
    }
  }

  private boolean isListed(ServiceSpec old) {
    return listed.contains(old.name());
  }

  /// Returns the rule for an update of a single service.
  public static KeptBackups of(ServiceSpec deployed) {
    return new KeptBackups(List.of(deployed), List.of(deployed.name()));
  }

  public ServiceSpec completed(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    sources(spec)
        .filter(old -> old.labels().containsKey(REPO))
        .filter(old -> old.name().equals(spec.name()) || !written(spec).isEmpty())
        .findFirst()
        .ifPresent(old -> fill(OF_PROJECT, labels, old.labels(), old, spec));
    if (labels.containsKey(REPO) && !spec.labels().containsKey(REPO)) {
      var excluded = new LinkedHashSet<>(ProjectBackup.exclusions(labels));
      excluded.addAll(ProjectBackup.exclusions(spec.labels()));
      labels.remove(ProjectBackup.NO_BACKUP_LABEL);
      labels.put(OF_PROJECT + ProjectBackup.EXCLUDE, String.join("\n", excluded));
      labels.remove(OF_PROJECT + ProjectBackup.EXCLUDE, "");
    }
    return relabelled(spec, labels, mount -> completed(mount, spec));
  }

  private Map<String, String> completed(Mount mount, ServiceSpec spec) {
    var labels = labels(mount);
    var old = sources(spec).filter(it -> labelsIn(it, mount).isPresent()).findFirst();
    if (old.isEmpty()
        || DataMounts.spec(mount).storage() == Storage.SCRATCH
        || (excludes(spec, mount) && !excludes(old.get(), mount))) {
      return labels;
    }
    var before = labelsIn(old.get(), mount).orElseThrow();
    fill(OF_VOLUME, labels, before, old.get(), spec);
    if (hasStandby(before) && !labels.containsKey(INTERVAL_LABEL)) {
      OF_STANDBY.forEach(label -> labels.computeIfAbsent(label, before::get));
    }
    return labels;
  }

  /// Returns the deployed services from which `spec` may inherit settings: first the service of the
  /// same name, and then those that write the same data. A new service may also inherit from any
  /// other service.
  private Stream<ServiceSpec> sources(ServiceSpec spec) {
    var own = byName.get(spec.name());
    var sharing =
        written(spec).stream()
            .flatMap(it -> writers.getOrDefault(it, List.of()).stream())
            .sorted(comparing(this::isListed));
    return own == null
        ? Stream.concat(sharing, byName.values().stream())
        : Stream.concat(Stream.of(own), sharing);
  }

  /// Copies omitted options from `before` into `labels`. Labels that name no repository inherit all
  /// options that they lack, and other labels inherit only the schedule. A project's commands
  /// depend on one service's image, so only that service inherits them, also after a rename.
  private void fill(
      String prefix,
      Map<String, String> labels,
      Map<String, String> before,
      ServiceSpec old,
      ServiceSpec spec) {
    var given = BackupOptions.under(prefix, labels).values();
    var kept = BackupOptions.under(prefix, before).values();
    if (!hasSchedule(prefix, before) && (given.isEmpty() || given.containsKey("repo"))) {
      return;
    }
    if (given.containsKey("repo")) {
      kept.keySet().retainAll(given.containsKey("schedule") ? List.of() : OF_SCHEDULE);
    } else if (!isListed(old) && sharesData(old, spec)) {
      kept.replace("service", old.name(), spec.name());
    } else if (prefix.equals(OF_PROJECT) && !old.name().equals(spec.name())) {
      kept.keySet().removeAll(ProjectBackup.OF_RELEASE);
    }
    kept.forEach((name, value) -> labels.putIfAbsent(prefix + name, value));
  }

  /// Returns the spec of an earlier release with the backup and standby settings of `current`. Only
  /// the [ProjectBackup#OF_RELEASE] settings are rolled back.
  public static ServiceSpec rolledBack(ServiceSpec target, ServiceSpec current) {
    return relabelled(
        target,
        rolledBack(OF_PROJECT, target.labels(), current.labels()),
        mount -> labelsIn(current, mount).map(now -> rolledBack(mount, now)).orElse(labels(mount)));
  }

  private static Map<String, String> rolledBack(Mount mount, Map<String, String> current) {
    var labels = rolledBack(OF_VOLUME, labels(mount), current);
    // A volume has one method, so the earlier release's dump replaces a live backup.
    if (labels.containsKey(OF_VOLUME + "command")) {
      labels.remove(OF_VOLUME + BackupOptions.LIVE);
    }
    OF_STANDBY.forEach(label -> labels.compute(label, (_, _) -> current.get(label)));
    return labels;
  }

  private static Map<String, String> rolledBack(
      String prefix, Map<String, String> target, Map<String, String> current) {
    var kept = BackupOptions.under(prefix, current).values();
    if (!kept.isEmpty()) {
      ProjectBackup.OF_RELEASE.forEach(it -> kept.compute(it, (_, _) -> target.get(prefix + it)));
    }
    var labels = new TreeMap<>(target);
    labels.keySet().removeIf(label -> label.startsWith(prefix));
    kept.forEach((name, value) -> labels.put(prefix + name, value));
    return labels;
  }

  /// Returns a warning for each schedule or standby copy that [#completed] keeps. Each warning
  /// names the setting that would end it.
  public List<String> warnings(Collection<ServiceSpec> specs) {
    var lines = new LinkedHashSet<String>();
    for (var spec : specs) {
      var kept = completed(spec);
      if (hasSchedule(OF_PROJECT, kept.labels()) && !hasSchedule(OF_PROJECT, spec.labels())) {
        var off = spec.labels().containsKey(REPO) ? "schedule: off" : keyThatEnds(kept);
        lines.add(WARNING.formatted("the project", "backup schedule", "setting", off));
      }
      for (var mount : mounts(spec)) {
        var labels = labelsIn(kept, mount).orElse(labels(mount));
        var name = "volume " + mount.source();
        if (hasSchedule(OF_VOLUME, labels) && !hasSchedule(OF_VOLUME, labels(mount))) {
          lines.add(
              WARNING.formatted(name, "backup schedule", "label", OF_VOLUME + "schedule: off"));
        }
        if (hasStandby(labels) && !hasStandby(labels(mount))) {
          lines.add(WARNING.formatted(name, "standby copy", "label", INTERVAL_LABEL + ": off"));
        }
      }
    }
    return List.copyOf(lines);
  }

  private static String keyThatEnds(ServiceSpec spec) {
    return BackupOptions.under(OF_PROJECT, spec.labels()).values().entrySet().stream()
        .filter(option -> BackupOptions.REPOSITORY_NAMES.contains(option.getKey()))
        .map(option -> "%s: \"%s\", ".formatted(option.getKey(), option.getValue()))
        .collect(Collectors.joining("", ProjectBackup.KEY + ": {", "schedule: off}"));
  }

  /// Returns the spec with these service and mount labels. It adds [ComposeLabels#OMITS_BACKUPS] if
  /// a schedule is kept whose repository the project's files do not name.
  private static ServiceSpec relabelled(
      ServiceSpec spec, Map<String, String> labels, Function<Mount, Map<String, String>> ofMount) {
    boolean isOmitted = hasSchedule(OF_PROJECT, labels) && !spec.labels().containsKey(REPO);
    var mounts = new ArrayList<Mount>();
    for (var mount : mounts(spec)) {
      var own = ofMount.apply(mount);
      isOmitted |= hasSchedule(OF_VOLUME, own) && !labels(mount).containsKey(OF_VOLUME + "repo");
      var fields = new TreeMap<String, Value>();
      own.forEach((label, value) -> fields.put(label, Value.of(value)));
      mounts.add(own.equals(labels(mount)) ? mount : mount.withVolumeLabels(fields));
    }
    if (isOmitted && spec.rules().usesProjectFiles()) {
      labels.put(ComposeLabels.OMITS_BACKUPS, "true");
    }
    var task = spec.taskTemplate();
    return spec.withLabels(new TreeMap<>(labels))
        .withTaskTemplate(task.withContainerSpec(task.containerSpec().withMounts(mounts)));
  }

  private static boolean hasSchedule(String prefix, Map<String, String> labels) {
    return BackupOptions.under(prefix, labels).hasSchedule();
  }

  private static boolean hasStandby(Map<String, String> labels) {
    return StandbyPolicy.parseInterval(labels.getOrDefault(INTERVAL_LABEL, "")).isPresent();
  }

  private static boolean excludes(ServiceSpec spec, Mount mount) {
    return ProjectBackup.exclusions(spec.labels()).contains(mount.source());
  }

  private static boolean sharesData(ServiceSpec one, ServiceSpec other) {
    return !Collections.disjoint(written(one), written(other));
  }

  private static List<String> written(ServiceSpec spec) {
    return mounts(spec).stream().filter(it -> !it.readOnly()).map(Mount::source).toList();
  }

  /// Returns the labels of the mount through which `spec` uses the volume of `mount`. Among several
  /// such mounts, the one with the same target is preferred.
  private static Optional<Map<String, String>> labelsIn(ServiceSpec spec, Mount mount) {
    return mounts(spec).stream()
        .filter(it -> DataMounts.isNamedVolume(it) && it.source().equals(mount.source()))
        .min(comparing(it -> !it.target().equals(mount.target())))
        .map(KeptBackups::labels);
  }

  private static Map<String, String> labels(Mount mount) {
    return new TreeMap<>(DataMounts.spec(mount).labels());
  }

  private static List<Mount> mounts(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().mounts();
  }
}
