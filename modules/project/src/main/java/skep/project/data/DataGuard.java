package skep.project.data;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.health.VolumeText;
import skep.model.Service;
import skep.project.data.DataChoice.DataQuestion;
import skep.project.data.FreshStarts.FreshStart;
import skep.protocol.model.VolumeInfo;

/// Stops `up` before a path that had data gets a new volume, and finds out which services hand
/// their data over. Used for one attempt.
public final class DataGuard {
  private final PlanContext context;
  private final DataChoice choice;
  private final ProjectName name;
  private final ComposeApp app;
  private final String project;
  private VolumeCensus swarm;
  private final Set<String> inFiles = new TreeSet<>();
  private VolumeAliases stored;
  private VolumeAliases aliases;

  /// The mounts of this run, under the names that follow from the files.
  private List<DataMount> wanted = List.of();

  private final List<DataMount> declined = new ArrayList<>();

  private List<DataMount> takeovers = List.of();

  private final SortedSet<String> replaced = new TreeSet<>();

  private DataGuard(
      PlanContext context,
      DataChoice choice,
      ProjectName name,
      VolumeCensus swarm,
      ComposeApp app) {
    this.app = app;
    this.context = context;
    this.choice = choice;
    this.name = name;
    this.project = app.name();
    this.swarm = swarm;
    this.stored = VolumeAliases.of(project, swarm.volumes());
    this.aliases = stored;
    inFiles.addAll(app.specs().services().keySet());
    inFiles.addAll(app.omitted());
  }

  /// Reads the project under the name that the options give it.
  @FunctionalInterface
  public interface ProjectReader {
    ComposeApp read(ProjectOptions options) throws ComposeException;
  }

  /// Reads the project as the stack that has its data, and asks if that is not clear.
  ///
  /// @throws UserError with exit code 9 if a renamed project would start empty
  public static DataGuard open(
      PlanContext context, DataChoice choice, ProjectOptions options, ProjectReader reader)
      throws ComposeException {
    var name = new ProjectName(context, options);
    // Faults of the files are reported also without a swarm.
    ComposeApp app;
    try {
      app = reader.read(name.options());
    } catch (ComposeException e) {
      // The variables that the files require may be stored under an earlier name.
      var first = name.stack();
      name.followIfReachable();
      if (name.stack().equals(first)) {
        throw e;
      }
      app = reader.read(name.options());
    }
    var swarm = VolumeCensus.read(context);
    name.follow(swarm);
    name.askIfRenamed(choice, swarm, app);
    if (!name.stack().equals(app.name())) {
      app = reader.read(name.options());
    }
    return new DataGuard(context, choice, name, swarm, app);
  }

  public ComposeApp app() {
    return app;
  }

  /// The options that {@link #app} was read with.
  public ProjectOptions options() {
    return name.options();
  }

  /// The project's name without `-p` and `COMPOSE_PROJECT_NAME`.
  public String usualName() {
    return name.usual();
  }

  /// By the name of a volume, the project that has mounted it last; empty text if it is not known.
  public SortedMap<String, String> volumeOwners() {
    var owners = new TreeMap<String, String>();
    swarm
        .volumes()
        .forEach(volume -> owners.put(volume.name(), VolumeHistory.of(volume).project()));
    return owners;
  }

  /// Reads the swarm again, for a build or a restore may have come between.
  public List<VolumeInfo> readVolumes() {
    swarm = VolumeCensus.read(context);
    stored = VolumeAliases.of(project, swarm.volumes());
    aliases = stored;
    return swarm.volumes();
  }

  /// Changes nothing in the swarm.
  ///
  /// @param mounts all of this run, under the names that follow from the files
  /// @return the volumes that these names mean
  /// @throws UserError if data would be left behind, or get a second writer
  public VolumeAliases check(List<DataMount> mounts) {
    wanted = mounts;
    requireDistinct();
    var starts = new LinkedHashMap<DataQuestion, FreshStart>();
    if (!choice.isRestore()) {
      new FreshStarts(project, swarm, inFiles, resolved())
          .find()
          .forEach(start -> starts.put(question(start), start));
    }
    var kept = choice.kept(List.copyOf(starts.keySet()));
    starts.forEach((question, start) -> {
      if (kept.contains(question)) {
        aliases = aliases.plus(start.mount().source(), start.kept());
        replaced.addAll(orphansOf(start));
      } else {
        declined.addAll(start.former());
      }
    });
    findRivals();
    stored
        .sources()
        .forEach((alias, source) -> {
          if (isWanted(alias)) {
            context.warn(
                "note: %s is kept in volume %s"
                    .formatted(DataMount.shown(alias), DataMount.shown(source)));
          }
        });
    return aliases;
  }

  private List<DataMount> resolved() {
    return wanted.stream().map(each -> each.withSource(aliases.resolve(each.source()))).toList();
  }

  private boolean isWanted(String source) {
    return wanted.stream().anyMatch(mount -> mount.overlaps(source));
  }

  /// A name whose volume was kept under another cannot mean a second volume.
  private void requireDistinct() {
    stored
        .sources()
        .forEach((alias, source) -> {
          if (isWanted(source) && (isWanted(alias) || isNewBesideOthers(source))) {
            throw new UserError(
                Exit.CONFLICT,
                "volume %s has the data of %s since a rename, so its name is taken"
                    .formatted(DataMount.shown(source), DataMount.shown(alias)),
                "give the new volume, directory or service another name; nothing was changed");
          }
        });
  }

  /// Whether a service gets the volume while one that this run leaves out has it.
  private boolean isNewBesideOthers(String source) {
    var inRun = wanted.stream().map(DataMount::service).toList();
    return wanted.stream()
        .filter(mount -> mount.overlaps(source) && !swarm.usersOf(mount).contains(mount.service()))
        .flatMap(mount -> swarm.usersOf(mount).stream())
        .anyMatch(user -> inFiles.contains(user) && !inRun.contains(user));
  }

  private List<String> orphansOf(FreshStart start) {
    var old = start.former().getFirst();
    return old.service().equals(start.mount().service()) ? List.of() : orphansOn(old);
  }

  private List<String> orphansOn(DataMount mount) {
    var users = swarm.usersOf(mount);
    return swarm.servicesOf(project).stream()
        .map(Service::name)
        .filter(service -> users.contains(service) && !inFiles.contains(service))
        .toList();
  }

  private DataQuestion question(FreshStart start) {
    var mount = start.mount();
    var orphans = orphansOf(start);
    return new DataQuestion(
        "%s of %s had data in %s, and would start empty in %s"
            .formatted(
                mount.target(),
                mount.service(),
                start.former().stream().map(this::describe).collect(joining(" or ")),
                DataMount.shown(mount.source())),
        "%s mounts %s from now on%s"
            .formatted(
                mount.service(),
                DataMount.shown(start.kept()),
                orphans.isEmpty() ? "" : ", and %s is removed first".formatted(names(orphans))),
        start.obstacle());
  }

  private String describe(DataMount old) {
    var volumes = swarm.dataOf(old);
    return volumes.size() == 1
        ? "volume %s (%s)"
            .formatted(volumes.getFirst().name(), VolumeText.location(volumes.getFirst()))
        : "the %d volumes %s".formatted(volumes.size(), DataMount.shown(old.source()));
  }

  private static String names(Iterable<String> services) {
    return String.join(", ", services);
  }

  /// A later rename of the service, or an older checkout, must not add a writer to kept data.
  private void findRivals() {
    takeovers =
        resolved().stream()
            .filter(mount -> aliases.sources().values().stream().anyMatch(mount::overlaps))
            .filter(mount -> !swarm.usersOf(mount).contains(mount.service()))
            .toList();

    for (var mount : takeovers) {
      var rivals = orphansOn(mount);
      if (!replaced.containsAll(rivals) && !choice.mayRemoveWriters()) {
        throw new UserError(
            Exit.NEEDS_CONFIRMATION,
            "%s would use volume %s together with %s, which is no longer in the files"
                .formatted(mount.service(), DataMount.shown(mount.source()), names(rivals)),
            "--keep-data removes %s first; nothing was changed".formatted(names(rivals)));
      }
      replaced.addAll(rivals);
    }
  }

  /// The services that have to go, because their data goes to others.
  public SortedSet<String> replaced() {
    return replaced;
  }

  /// Mounts by which a service gets kept data for the first time.
  public List<DataMount> takeovers() {
    return takeovers;
  }

  /// The labels that store the decisions before the deployment.
  public List<LabelChange> labelsBefore() {
    var labels = new ArrayList<>(name.labels().toList());
    // The services that are about to change may be all that knows their mounts.
    labels.addAll(new MountRecorder(swarm, project).labels(name.origin(), List.of()));
    for (var alias : aliases.sources().entrySet()) {
      var keptAs = VolumeAliases.label(alias.getKey(), alias.getValue());
      for (var volume : volumesOf(alias.getValue())) {
        labels.addAll(
            VolumeHistory.update(
                volume, VolumeHistory.PROJECT, project, VolumeHistory.KEPT_AS, keptAs));
      }
    }
    return labels;
  }

  private List<VolumeInfo> volumesOf(String source) {
    return swarm.volumes().stream()
        .filter(volume -> DataMount.slot(source, volume.name()).isPresent())
        .toList();
  }

  /// Whether the project or the swarm has any volume.
  public boolean hasVolumes() {
    return !wanted.isEmpty() || !swarm.volumes().isEmpty();
  }

  /// The labels that record the mounts.
  ///
  /// @param after the deployment
  public List<LabelChange> labelsAfter(VolumeCensus after) {
    var labels = new ArrayList<>(new MountRecorder(after, project).labels(name.origin(), declined));
    // The files have the volume's own name again.
    stored.sources().values().stream()
        .filter(this::isWanted)
        .flatMap(source -> volumesOf(source).stream())
        .forEach(volume -> labels.addAll(VolumeHistory.update(volume, VolumeHistory.KEPT_AS, "")));
    return labels;
  }

  /// The labels that keep what the services mount beyond their removal.
  public List<LabelChange> labelsBeforeRemoval() {
    return new MountRecorder(swarm, project).beforeRemoval(name);
  }
}
