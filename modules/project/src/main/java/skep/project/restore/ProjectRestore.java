package skep.project.restore;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.Directories;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.MovesApi;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.core.volumes.InPlaceVolumes;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.health.StandbyText;
import skep.model.BackupResult;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.project.data.DataGuard;
import skep.project.data.ProjectName;
import skep.project.data.VolumeAliases;
import skep.project.data.VolumeCensus;
import skep.project.env.DeployRights;
import skep.project.env.SwarmVariables;
import skep.project.files.FileHandling;
import skep.project.files.GuardedPaths;
import skep.project.files.NodeReader;
import skep.project.files.ProjectFiles;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.project.restore.RestorePlan.RestoreStep;
import skep.project.stack.SpecJson;
import skep.project.stack.StackWrite;
import skep.project.volume.BackupClient;
import skep.project.volume.MoveWait;
import skep.project.volume.RepositoryClient;
import skep.project.volume.VolumeClient;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.ProjectSecrets;
import skep.protocol.model.StandbyInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.Utf8Paths;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;
import skep.spec.ProjectData;
import skep.spec.ProjectData.DataKind;
import skep.spec.ProjectData.DataUse;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.text.ByteSize;
import skep.text.Value;

/// The step of `skep up --restore` before the deployment: it restores the volumes and secrets that
/// the swarm lacks. Each run looks at what exists, so it can be repeated. Used for one run.
public final class ProjectRestore {
  /// @param swarm the beginning of the ID of the swarm that made the backups
  /// @param at snapshots after this time are not used
  /// @param skipped the volumes that are not restored, and the variables and files that keep this
  ///   machine's values
  /// @param members the services to fill, one for each cluster of named services
  @RecordBuilder
  public record RestoreOptions(
      Optional<String> swarm,
      Optional<Instant> at,
      List<String> skipped,
      List<String> members,
      boolean isDry)
      implements RestoreOptionsBuilder.With {}

  private final ProjectContext context;
  private final Consumer<StackWrite> executor;
  private final RestoreOptions options;
  private final StackSpecs specs;
  private final boolean isDry;
  private final List<VolumeInfo> known;
  private final ProjectData data;

  /// Why volumes can be neither restored nor used, by name.
  private final SortedMap<String, String> obstacles = new TreeMap<>();

  /// The paths in place that a single file's snapshot may fill.
  private final List<VacantFile> vacant = new ArrayList<>();

  /// Sends the project's files, which a service may need while it loads a dump.
  private Runnable sendFiles = () -> {};

  /// @param specs with their final mounts
  private ProjectRestore(
      ProjectContext context,
      Consumer<StackWrite> executor,
      RestoreOptions options,
      StackSpecs specs) {
    this.context = context;
    this.executor = executor;
    this.options = options;
    this.specs = specs;
    this.isDry = options.isDry();
    this.known = volumesAtRest();
    this.data = ProjectData.of(SpecJson.read(specs).values(), known);
  }

  /// Refuses before anything is built.
  public static void requireRepository(ComposeApp app) {
    if (!ProjectData.hasSettings(SpecJson.read(app.specs()).values())) {
      throw UserError.usage(
          "the Compose files name no repository to restore from",
          "add the top-level key %s, with repo and password-secret".formatted(ProjectBackup.KEY));
    }
  }

  /// Provides variables from the project's backups or its deployed release, because the Compose
  /// files may not load without them. [#run] later stores the values that belong to the restored
  /// data, once it knows the volumes.
  ///
  /// @return `options` with the swarm that was chosen, whose volumes belong to these variables
  public static RestoreOptions variables(
      ProjectContext context,
      Consumer<StackWrite> executor,
      RestoreOptions options,
      ProjectOptions project,
      SwarmVariables variables)
      throws ComposeException {
    var name = new ProjectName(context, project);
    name.followQuietly(VolumeCensus.read(context));
    var stack = name.stack();
    var specs = ComposeApp.backupOfVariables(name.options());
    if (specs.isEmpty()) {
      return options;
    }
    var values = new ValueRestore(context, options, variables, name.options(), stack);
    if (!context.get(ServicesApi.ofStack(stack)).isEmpty()) {
      variables.assume(values.missing(new SavedValues(stack)));
      return options;
    }
    var restore = new ProjectRestore(context, executor, options, specs.get());
    var secrets = ProjectBackup.secretsName(stack);
    var snapshots =
        restore.snapshots(
            Set.of(), volume -> volume.equals(secrets) || volume.startsWith(stack + "_"));
    variables.assume(
        values.missing(restore.history(snapshots).at(options.at().orElse(Instant.MAX))));
    if (snapshots.isEmpty()) {
      return options;
    }
    return options.withSwarm(Optional.of(snapshots.getFirst().snapshot().swarm()));
  }

  /// What a restore needs of the project's plan.
  ///
  /// @param specs with their images
  public record RestoreInputs(
      RestoreOptions options,
      DataGuard guard,
      StackSpecs specs,
      List<Service> deployed,
      FileHandling handling,
      SwarmVariables variables) {}

  /// @param executor deploys the repository's credentials and the variables
  public static void run(
      ProjectContext context, Consumer<StackWrite> executor, RestoreInputs request) {
    var deployed = request.deployed();
    context.warn("Looking for the volumes of " + request.specs().stack());
    // Only the names of the volumes matter here. The plan that counts follows the restore.
    var files =
        ProjectFiles.locate(
            new NodeReader(context),
            request.guard(),
            request.specs(),
            deployed,
            request.handling(),
            request.options().isDry());
    var project = request.guard().options();
    var stack = request.specs().stack();
    var values = new ValueRestore(context, request.options(), request.variables(), project, stack);
    values.readFiles(request.guard().app());
    var restore = new ProjectRestore(context, executor, values.ofVolumes(), files.specs());
    var written = SpecJson.read(request.specs());
    var located = SpecJson.read(files.specs()).values();
    var vacant = VacantFile.all(written, located, restore.data);
    restore.vacant.addAll(vacant);
    restore.sendFiles = () -> files.upload().ifPresent(upload -> upload.send(context));
    var names = deployed.stream().map(Service::name).collect(Collectors.toSet());
    restore.restore(files.newHomes(), values, names);
    // A restored directory may have brought back a link to a file that has snapshots of its own.
    if (!vacant.containsAll(VacantFile.all(written, located, restore.data))) {
      run(context, executor, request);
    }
  }

  /// An interrupted run may have left a restore that the leader is still installing.
  private List<VolumeInfo> volumesAtRest() {
    var client = new VolumeClient(context);
    var all = client.all();
    var names =
        ProjectData.of(SpecJson.read(specs).values(), all).uses().stream()
            .map(DataUse::volume)
            .toList();
    var running =
        context.get(MovesApi.list()).stream()
            .filter(move -> !move.phase().isOver())
            .filter(move -> move.volumes().keySet().stream().anyMatch(names::contains))
            .toList();
    running.forEach(move -> new MoveWait(context).follow(move));
    return running.isEmpty() ? all : client.all();
  }

  /// @param directories of hosts, each with the node that has it
  /// @param deployed names of the project's services; a project with any keeps its variables
  private void restore(
      List<VolumeCreation> directories, ValueRestore values, Set<String> deployed) {
    var stack = specs.stack();
    var wanted = wantedVolumes();
    var tasks = vacant.isEmpty() ? List.<Task>of() : context.get(TasksApi.ofStack(stack));
    vacant.removeIf(file -> !isWanted(file, wanted, tasks));
    boolean lacksFiles =
        Stream.of(StoredNames.values()).anyMatch(kind -> !kind.missing(context, specs).isEmpty());
    boolean takesVariables = deployed.isEmpty() && data.settings().isPresent();
    var snapshots =
        wanted.isEmpty() && vacant.isEmpty() && !lacksFiles && !takesVariables
            ? List.<FoundSnapshot>of()
            : snapshots(wanted);
    var uses = withFiles(wanted, snapshots, tasks);
    var history = history(snapshots);
    var homes = homes();
    directories.forEach(directory -> homes.putIfAbsent(directory.name(), directory.node()));
    var aliases = VolumeAliases.ofLabels(history.at(Instant.MAX).keptAs);
    leaveMembersEmpty(wanted, snapshots, aliases, deployed);
    var project = new RestoredProject(context, SpecJson.read(specs), uses);
    var room = RestoreRoom.read(context, project.specs(), wanted.isEmpty() ? List.of() : snapshots);
    var point =
        new RestorePoint(
            options.at(), context.ui(), each -> BackupClient.holdOn(context, each), this::describe);
    var plan =
        point.plan(
            snapshots,
            usable -> RestorePlan.of(uses, wanted, homes, usable, aliases, project, room));
    requireNoObstacle(plan);
    plan.steps().forEach(this::requireGuardedPaths);
    var time = point.timeOfSecrets(plan, history, it -> values.relevant(history.at(it), specs));
    boolean hasRestored = values.restore(history.at(time), specs, executor);
    if (!plan.steps().isEmpty()) {
      values.provideFiles(specs, executor);
    } else if (!hasRestored) {
      context.line("nothing to restore");
    }
    plan.steps().forEach(step -> restore(step, project));
  }

  private void leaveMembersEmpty(
      Set<String> wanted,
      List<FoundSnapshot> snapshots,
      VolumeAliases aliases,
      Set<String> deployed) {
    var until = options.at().orElse(Instant.MAX);
    new MemberRestores(
            data.uses().stream().filter(use -> !data.isExcluded(use)).toList(),
            wanted,
            options,
            deployed,
            snapshots.stream().filter(it -> !it.snapshot().takenAt().isAfter(until)).toList(),
            aliases,
            context.ui(),
            this::describe)
        .startingEmpty(SpecJson.read(specs).values())
        .forEach((cluster, volumes) -> {
          volumes.forEach(wanted::remove);
          context.line(
              "cluster %s continues from the data of one member; starting empty once that is healthy: %s"
                  .formatted(cluster, String.join(", ", volumes)));
        });
  }

  /// An empty file that a task mounts may be empty by design.
  private boolean isWanted(VacantFile file, Set<String> wanted, List<Task> tasks) {
    if (!file.isEmptyFile()) {
      return file.directory().map(wanted::contains).orElse(true);
    }
    if (options.skipped().contains(file.name())) {
      return false;
    }
    var users = file.users(tasks);
    if (!users.isEmpty()) {
      context.line("%s stays empty: %s".formatted(file.path(), stopFirst(users)));
    }
    return users.isEmpty();
  }

  private static String stopFirst(List<String> services) {
    return "a task mounts it; to restore it, run `skep stop %s` first"
        .formatted(String.join(" ", services));
  }

  /// The project's uses with those of the single files to restore. A path whose newest snapshot is
  /// that of a file takes the place of its directory in `wanted`.
  private List<DataUse> withFiles(
      Set<String> wanted, List<FoundSnapshot> snapshots, List<Task> tasks) {
    var until = options.at().orElse(Instant.MAX);
    var usable = snapshots.stream().filter(it -> !it.snapshot().takenAt().isAfter(until)).toList();
    var uses = new ArrayList<>(data.uses());
    for (var file : vacant) {
      int rank = file.namesIn(usable).indexOf(file.name());
      if (rank == 0) {
        file.directory().ifPresent(wanted::remove);
        if (!options.skipped().contains(file.name())) {
          wanted.add(file.name());
          uses.add(file.use());
          if (!file.users(tasks).isEmpty()) {
            obstacles.put(
                file.name(),
                stopFirst(file.users(tasks))
                    + ", but save the task's file before with `skep cp`: it may be newer");
          }
        }
      } else if (rank > 0) {
        context.warn(
            "note: %s was a single file in older snapshots; --restore-at reaches those"
                .formatted(file.path()));
      } else if (file.isEmptyFile()) {
        if (file.namesIn(snapshots).isEmpty()) {
          context.warn("warning: %s stays empty: it has no snapshot".formatted(file.path()));
        } else {
          obstacles.put(file.name(), "it has no snapshot");
        }
      }
    }
    return uses;
  }

  /// A restore creates the host directories that it fills, with their parents.
  private void requireGuardedPaths(RestoreStep step) {
    data.uses().stream()
        .filter(use -> step.names().containsKey(use.volume()))
        .flatMap(use -> ProjectMount.requiredPath(use.mount()).stream())
        .distinct()
        .forEach(path -> GuardedPaths.requireOn(context, step.node(), path));
  }

  private void restore(RestoreStep step, RestoredProject project) {
    var snapshot = step.source().snapshot();
    var repository = new RepositoryClient(context, step.source().repository());
    context.line(
        "%s %s on %s from snapshot %s (%s) of %s"
            .formatted(
                isDry ? "would restore" : "restoring",
                String.join(", ", step.names().keySet()),
                step.node().name(),
                BackupSnapshot.shortId(snapshot.id()),
                repository
                    .sizeBytes(snapshot, step.node())
                    .map(ByteSize::format)
                    .orElse("size unknown"),
                describe(snapshot)));
    if (isDry) {
      return;
    }
    var file = ProjectVolume.hostFile(step.names().firstKey());
    if (file.isPresent()) {
      repository.restoreFile(snapshot, step.spec(), step.node());
      context.line("restored %s on %s".formatted(file.get(), step.node().name()));
    } else {
      var load = project.load(step.names().firstKey()).filter(_ -> snapshot.isDump());
      // Managers keep unused files only briefly, so these are sent right before the load.
      load.ifPresent(_ -> sendFiles.run());
      repository.restore(snapshot, step.spec(), step.node(), load);
    }
  }

  /// The volumes that no node has, unless they are excluded or skipped.
  private SortedSet<String> wantedVolumes() {
    var byName = new TreeMap<String, DataUse>();
    data.uses().forEach(use -> byName.putIfAbsent(use.volume(), use));
    for (var name : options.skipped()) {
      if (!byName.containsKey(name) && !isFile(name)) {
        throw UserError.usage(
            "--restore-skip: the project has no volume " + SafeText.line(name),
            "its volumes: " + String.join(", ", byName.keySet()));
      }
    }
    byName.keySet().removeAll(options.skipped());
    byName.values().removeIf(data::isExcluded);
    for (var volume : known) {
      var copies =
          volume.copies().stream()
              .filter(copy -> copy.exists() && copy.role() != CopyRole.SET_ASIDE)
              .toList();
      if (StandbyText.isLost(volume) && byName.containsKey(volume.name())) {
        lossObstacle(volume).ifPresent(why -> obstacles.put(volume.name(), why));
        byName.keySet().removeAll(obstacles.keySet());
        continue;
      }
      if (copies.isEmpty() || isEmptiedDirectory(volume) || byName.remove(volume.name()) == null) {
        continue;
      }
      if (volume.services().isEmpty()
          && copies.stream().allMatch(it -> it.generation().isEmpty())) {
        obstacles.put(
            volume.name(),
            "%s has a volume of this name that skep has not used, and it may be empty; `skep volume restore` replaces it"
                .formatted(copies.getFirst().node()));
      } else {
        context.line(
            "%s keeps the data that it has on %s; only `skep volume restore` replaces data"
                .formatted(volume.name(), copies.getFirst().node()));
      }
    }
    return new TreeSet<>(byName.keySet());
  }

  /// Returns why the data of a lost host must not be restored from a backup yet. A standby copy or
  /// the host itself may still have newer data.
  private static Optional<String> lossObstacle(VolumeInfo volume) {
    var last = volume.backup().flatMap(BackupInfo::last);
    var backedUp = last.flatMap(BackupResult::takenAt).orElse(Instant.MIN);
    if (StandbyText.isPromotable(volume)
        && volume.standby().flatMap(StandbyInfo::asOf).filter(backedUp::isAfter).isEmpty()) {
      return Optional.of(
          "its host is lost, and its standby copy is newer than the last backup that this swarm knows; run `%s` first"
              .formatted(StandbyText.promoteCommand(volume)));
    }
    return volume.copies(CopyRole.HOME).stream()
        .filter(home -> !List.of(CopyInfo.READY, CopyInfo.REMOVED).contains(home.nodeState()))
        .findFirst()
        .map(home ->
            "its data is on %1$s, which is %2$s; if that host is lost for good, power it off and run `skep node rm --force %1$s` first"
                .formatted(home.node(), home.nodeState()));
  }

  private boolean isFile(String name) {
    return vacant.stream().anyMatch(file -> file.name().equals(name))
        || data.items().stream()
            .anyMatch(item ->
                item.kind() == DataKind.FILE
                    && ProjectVolume.nameOfHostFile(item.name()).equals(name));
  }

  /// In place, a volume outlasts the deletion of its directory. One that a service mounts may be
  /// empty by design.
  private static boolean isEmptiedDirectory(VolumeInfo volume) {
    return volume.services().isEmpty()
        && InPlaceVolumes.directory(volume.name())
            .filter(ProjectRestore::isEmptyDirectory)
            .isPresent();
  }

  static boolean isEmptyDirectory(String path) {
    var directory = Utf8Paths.of(path);
    try {
      return Files.notExists(directory) || Directories.list(directory).isEmpty();
    } catch (IOException _) {
      return false; // Only a service's user may read it, so it has been used.
    }
  }

  /// Node ids by the names of the volumes that are to stay where they are.
  private Map<String, String> homes() {
    var homes = new TreeMap<String, String>();
    for (var volume : known) {
      volume.copies(CopyRole.HOME).stream()
          .filter(home -> home.exists() && !home.nodeState().equals(CopyInfo.REMOVED))
          .forEach(home -> homes.put(volume.name(), home.nodeId()));
    }
    return homes;
  }

  /// Those of the chosen swarm among the ones that have backed up the project, oldest first.
  private List<FoundSnapshot> snapshots(Set<String> wanted) {
    var names = new TreeSet<>(data.uses().stream().map(DataUse::volume).toList());
    names.add(ProjectBackup.secretsName(specs.stack()));
    vacant.forEach(file -> names.add(file.name()));
    return snapshots(wanted, names::contains);
  }

  /// @param isOwn whether a volume's name is of the project
  private List<FoundSnapshot> snapshots(Set<String> wanted, Predicate<String> isOwn) {
    // The leader would refuse a deployer only after the credentials were stored.
    if (DeployRights.deployer(context).isPresent()) {
      throw new UserError(
          Exit.FAILED,
          "only an administrator may restore backups; nothing was changed",
          "an administrator runs `skep up -p %s --restore`".formatted(specs.stack()));
    }
    var sources = new ArrayList<BackupOptions>();
    data.settings().ifPresent(settings -> sources.add(settings.options()));
    data.uses().stream()
        .filter(use -> data.settings().isEmpty() || wanted.contains(use.volume()))
        .forEach(use -> use.labels().ifPresent(sources::add));
    provideCredentials(sources);
    var found =
        sources.stream()
            .map(ProjectRestore::repository)
            .distinct()
            .flatMap(repository -> list(repository).stream())
            .sorted(Comparator.comparing(each -> each.snapshot().takenAt()))
            .toList();
    var swarm =
        new SwarmChoice(context.ui(), this::describe)
            .among(
                found.stream()
                    .map(FoundSnapshot::snapshot)
                    .filter(each -> each.volumes().stream().anyMatch(isOwn))
                    .toList(),
                options.swarm().orElse(""));
    return found.stream().filter(it -> swarm.equals(Optional.of(it.snapshot().swarm()))).toList();
  }

  static SortedMap<String, String> repository(BackupOptions options) {
    var values = new TreeMap<>(options.values());
    values.keySet().retainAll(BackupOptions.REPOSITORY_NAMES);
    return values;
  }

  /// Creates those that the files define, or gives them the files' data, as the deployment would.
  private void provideCredentials(List<BackupOptions> sources) {
    var names = new TreeSet<String>();
    try {
      sources.forEach(source -> names.addAll(source.repository().secretNames()));
    } catch (IllegalArgumentException e) {
      throw UserError.usage(String.valueOf(e.getMessage()), "");
    }
    var defined = new TreeMap<>(specs.secrets());
    defined.keySet().retainAll(isDry ? Set.of() : names);
    names.removeAll(defined.keySet());
    names.removeAll(StoredNames.SECRETS.inSwarm(context));
    if (!names.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the swarm lacks the repository's credentials"
              + (isDry ? ", and a dry run creates none" : "; nothing was restored or started"),
          "run " + StoredNames.SECRETS.howToCreate(names));
    }
    if (!defined.isEmpty()) {
      var document = Value.noFields().with("secrets", new Value.Fields(defined));
      executor.accept(new StackWrite(specs.stack(), document));
    }
  }

  /// Any node reads a server. A directory may be on any of them.
  private List<FoundSnapshot> list(SortedMap<String, String> repository) {
    var client = new RepositoryClient(context, repository);
    var nodes = RepositoryClient.readers(context);
    if (nodes.isEmpty()) {
      throw new UserError(Exit.CONFLICT, "no ready node can read backups", "see `skep node ls`");
    }
    if (!repository.getOrDefault("repo", "").startsWith("/") || nodes.size() == 1) {
      return client.snapshots(nodes.getFirst()).stream()
          .map(snapshot -> new FoundSnapshot(snapshot, repository, nodes))
          .toList();
    }
    var readers = new LinkedHashMap<BackupSnapshot, List<Node>>();
    for (var node : nodes) {
      try {
        client
            .snapshots(node)
            .forEach(each -> readers.computeIfAbsent(each, _ -> new ArrayList<>()).add(node));
      } catch (UserError e) {
        if (e.exit() != Exit.FAILED) {
          throw e;
        }
        context.warn("warning: " + e.getMessage());
      }
    }
    return readers.entrySet().stream()
        .map(each -> new FoundSnapshot(each.getKey(), repository, each.getValue()))
        .toList();
  }

  private String describe(BackupSnapshot snapshot) {
    boolean isOwn = context.get(ManagersApi.swarm()).id().equals(snapshot.swarm());
    return "swarm %s%s, %s (%s)"
        .formatted(
            SafeText.line(snapshot.shownSwarm()),
            isOwn ? " (this one)" : "",
            ScheduleText.time(context.pacer().zone().getId(), snapshot.takenAt()),
            BackupText.ago(snapshot.takenAt(), context.pacer().now()));
  }

  private void requireNoObstacle(RestorePlan plan) {
    obstacles.putAll(plan.obstacles());
    if (obstacles.isEmpty()) {
      return;
    }
    var lines = new StringBuilder("nothing was restored or started, because of these volumes");
    options.at().ifPresent(time -> lines.append(", as of " + time.truncatedTo(ChronoUnit.SECONDS)));
    lines.append(':');
    obstacles.forEach((name, why) -> lines.append("\n  " + name + ": " + why));
    throw new UserError(
        Exit.CONFLICT,
        lines.toString(),
        "check the project's name (-p)%s; to start without their backups, add --restore-skip "
                .formatted(options.at().isPresent() ? " and --restore-at" : "")
            + String.join(" --restore-skip ", obstacles.keySet()));
  }

  private SecretHistory history(List<FoundSnapshot> snapshots) {
    return new SecretHistory(specs.stack(), snapshots, this::storedSecrets);
  }

  private Optional<ProjectSecrets> storedSecrets(FoundSnapshot found) {
    var bytes =
        new RepositoryClient(context, found.repository())
            .dump(found.snapshot(), found.nodes().getFirst());
    try {
      return Optional.of(ModelJson.read(ProjectSecrets.class, bytes));
    } catch (IllegalArgumentException _) {
      // The parser's message may quote a secret.
      context.warn(
          "warning: the secrets in snapshot %s are incomplete; trying another one"
              .formatted(BackupSnapshot.shortId(found.snapshot().id())));
      return Optional.empty();
    }
  }
}
