package skep.project.up;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.UserInterface.DataDecision;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeMounts.FileUse;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.core.deployments.VisitorTerms;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.model.StoredFile.SecretReference;
import skep.project.data.DataChoice;
import skep.project.data.DataChoice.DataOptions;
import skep.project.data.DataGuard;
import skep.project.env.DeployRights;
import skep.project.env.DeployedProject;
import skep.project.env.SwarmVariables;
import skep.project.env.ValueComparison;
import skep.project.env.ValueNotes;
import skep.project.files.NodeReader;
import skep.project.files.ProjectFiles;
import skep.project.origin.OriginList;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.StackWrite;
import skep.project.stack.Stacks;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.StackRead;
import skep.protocol.tree.Utf8Paths;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.text.Value;

/// The files of deployed services that were edited here since they were sent. Under Compose, a
/// restart shows them to the container, and applies no change of the Compose file. So only those
/// mounts count that the Compose file has as it had them in the deployment. Used for one run.
///
/// Only paths that the local files name are read, because a deployer may have written the stored
/// files.
public final class EditedFiles {
  private final ProjectContext context;
  private final StackBasis basis;
  private final DeployedProject deployed;
  private final ComposeApp app;
  private final ProjectFiles files;

  /// By service, the local path of each mount, secret and config that counts, by its target.
  private final SortedMap<String, SortedMap<Path, String>> sources = new TreeMap<>();

  private final SortedMap<String, Value> services = new TreeMap<>();
  private final SortedMap<String, Value> secrets = new TreeMap<>();
  private final SortedMap<String, Value> configs = new TreeMap<>();

  /// The local path of each of those secrets and configs, by name.
  private final SortedMap<String, String> storedPaths = new TreeMap<>();

  private final Set<String> paths = new TreeSet<>();

  /// Needs no request.
  public static boolean mayHaveCopies(Service service) {
    var container = service.taskSpec().containerSpec();
    return service.rules().usesProjectFiles()
        && !service.rules().bindsDirectory()
        && (container.files().stream()
                .anyMatch(file -> file.name().startsWith(service.stack() + "_"))
            || container.mounts().stream().anyMatch(EditedFiles::isCopy));
  }

  private static boolean isCopy(Mount mount) {
    return ProjectMount.shippedTree(mount).isPresent()
        || ProjectMount.of(mount).filter(project -> !project.isHostDirectory()).isPresent();
  }

  /// Changes nothing.
  ///
  /// @param chosen services of one stack
  /// @return empty if they have no copies, or if this directory is not the stack's origin
  /// @throws UserError if a file cannot be sent, or would replace what a service wrote
  public static Optional<EditedFiles> find(
      ProjectContext context, ProjectOptions given, List<Service> chosen) throws ComposeException {
    var names = chosen.stream().filter(EditedFiles::mayHaveCopies).map(Service::name).toList();
    var directory = names.isEmpty() ? Optional.<String>empty() : ComposeApp.directory(given);
    if (directory.isEmpty()) {
      return Optional.empty();
    }
    var stack = chosen.getFirst().stack();
    var shared = new AttemptContext(context);
    var basis = new StackBasis(shared.snapshot(), stack, List.of(StackRead.values()));
    if (basis.token().isEmpty() || !OriginList.isFrom(shared, stack, Path.of(directory.get()))) {
      return Optional.empty();
    }
    var variables = new SwarmVariables(shared);
    // As for a restore, nothing is asked about renames: the deployed volumes stay in any case.
    var choice = new DataChoice(shared, new DataOptions(DataDecision.UNDECIDED, true, true, true));
    var data =
        DataGuard.open(
            shared,
            choice,
            given.withName(stack).withStored(variables),
            it -> ComposeApp.read(it, true));
    new DeployRights(shared, variables, data.app()).beforeBuild();
    return Optional.of(new EditedFiles(shared, basis, data, names));
  }

  private EditedFiles(
      ProjectContext context, StackBasis basis, DataGuard data, List<String> names) {
    this.context = context;
    this.basis = basis;
    this.app = data.app();
    this.deployed = DeployedProject.read(context, app.name());
    var wanted = new TreeMap<String, Value>();
    for (var name : names) {
      if (deployed.specs().containsKey(name) && app.specs().services().containsKey(name)) {
        sources.put(name, unchangedSources(name));
        wanted.put(name, withLocalMounts(name));
      }
    }
    var uses =
        app.mounts().files().stream()
            .filter(use -> sourcesOf(use.service()).containsKey(target(use)))
            .toList();
    this.files =
        ProjectFiles.reread(
            new NodeReader(context),
            data,
            app.specs().withServices(wanted),
            context.get(ServicesApi.ofStack(app.name())),
            uses);

    wanted.keySet().forEach(this::compare);
    askLeader();
  }

  private Value live(String service) {
    return deployed.specs().getOrDefault(service, Value.nothing());
  }

  private SortedMap<Path, String> sourcesOf(String service) {
    return sources.getOrDefault(service, new TreeMap<>());
  }

  private static Path target(FileUse use) {
    return Utf8Paths.of(use.target()).normalize();
  }

  /// The deployed files are only compared. A deployer may have written them, so they must not say
  /// what this machine reads.
  private SortedMap<Path, String> unchangedSources(String service) {
    var now = sourcesIn(app, service);
    for (var part : deployed.parts()) {
      if (part.services().contains(service)) {
        now.entrySet().retainAll(sourcesIn(part.app(), service).entrySet());
      }
    }
    now.replaceAll((_, source) -> shown(source));
    return now;
  }

  /// `${PWD}/conf` is `./conf` also behind a link.
  private String shown(String source) {
    var path = WorkingDirectory.withoutLink(Utf8Paths.of(source), context.environment());
    var directory = Utf8Paths.of(app.directory());
    return path.startsWith(directory) ? "./" + Utf8Paths.text(directory.relativize(path)) : source;
  }

  /// Paths within the project are relative, because it may have been deployed from another clone.
  private static SortedMap<Path, String> sourcesIn(ComposeApp project, String service) {
    var found = new TreeMap<Path, String>();
    for (var mount :
        SpecJson.mounts(project.specs().services().getOrDefault(service, Value.nothing()))) {
      if (mount.parsed().type().equals("bind")) {
        found.put(mount.target(), mount.source());
      }
    }
    project.mounts().files().stream()
        .filter(use -> use.service().equals(service))
        .forEach(use -> found.put(target(use), use.source()));
    var directory = Utf8Paths.of(project.directory());
    found.replaceAll((_, source) -> {
      var path = directory.resolve(Utf8Paths.of(source)).normalize();
      var shown =
          path.startsWith(directory) || !source.startsWith("/") ? directory.relativize(path) : path;
      return new ProjectVolume(Utf8Paths.text(shown), false).display();
    });
    return found;
  }

  /// The deployed spec, with the bind mounts that its copies stand for.
  private Value withLocalMounts(String service) {
    var local = SpecJson.mounts(app.specs().services().getOrDefault(service, Value.nothing()));
    var mounts = new ArrayList<>(SpecJson.mounts(live(service)));
    mounts.replaceAll(old ->
        isCopy(old.parsed()) && sourcesOf(service).containsKey(old.target())
            ? local.stream()
                .filter(mount -> mount.target().equals(old.target()))
                .filter(mount -> mount.parsed().readOnly() == old.parsed().readOnly())
                .findFirst()
                .orElse(old)
            : old);
    return mounts.isEmpty() ? live(service) : SpecJson.withMounts(live(service), mounts);
  }

  private void compare(String service) {
    var spec = live(service);
    var mounts = new ArrayList<>(SpecJson.mounts(spec));
    for (int i = 0; i < mounts.size(); i++) {
      var old = mounts.get(i);
      var edited = isCopy(old.parsed()) ? files.edited(service, old) : Optional.<MountJson>empty();
      if (edited.isPresent()) {
        mounts.set(i, edited.get());
        spec = SpecJson.withMounts(spec, mounts);
        paths.add(sourcesOf(service).getOrDefault(old.target(), Utf8Paths.text(old.target())));
      }
    }
    var local = SpecJson.container(app.specs().services().getOrDefault(service, Value.nothing()));
    for (var file : SpecJson.container(spec).files()) {
      boolean isSecret = file instanceof SecretReference;
      var path = sourcesOf(service).get(Utf8Paths.of(file.path()).normalize());
      var stored = (isSecret ? app.specs().secrets() : app.specs().configs()).get(file.name());
      boolean isSame =
          local.files().stream()
              .anyMatch(own -> own.name().equals(file.name()) && own.path().equals(file.path()));
      if (path != null && stored != null && isSame) {
        (isSecret ? secrets : configs).put(file.name(), stored);
        storedPaths.put(file.name(), path);
        spec = SpecJson.withNewest(spec, other -> other.path().equals(file.path()));
      }
    }
    if (!spec.equals(live(service))) {
      services.put(service, spec);
    }
  }

  /// Only the leader knows whether a secret has new data.
  private void askLeader() {
    if (storedPaths.isEmpty()) {
      return;
    }
    var changes = new StackWrite(specs()).editing().preview(context);
    if (leaveOutForeign(changes)) {
      changes = new StackWrite(specs()).editing().preview(context);
    }
    services.keySet().retainAll(Stacks.changedServices(changes).keySet());
    changes.changes().stream()
        .filter(change -> change.details().contains(StackChange.FILE_IS_EDITED))
        .forEach(change -> context.warn("warning: " + KeptData.line(change)));
    changes.changes().stream()
        .filter(change -> !change.kind().equals("service") && !change.keepsData())
        .flatMap(change -> Stream.ofNullable(storedPaths.get(change.name())))
        .forEach(paths::add);
  }

  /// Leaves out the files that would replace another checkout's data, and returns whether there are
  /// any.
  private boolean leaveOutForeign(StackChanges changes) {
    var rows = new ArrayList<>(changes.changes().stream().filter(KeptData::replacesData).toList());
    if (!rows.isEmpty()) {
      var notes = notes();
      rows.removeIf(row ->
          !notes.isForeign(
              KeptData.shown(row),
              storedPaths.getOrDefault(row.name(), "").replaceFirst("^\\./", "")));
    }
    for (var row : rows) {
      (row.kind().equals("secret") ? secrets : configs).remove(row.name());
      context.warn(
          "note: %s keeps the data that another checkout has deployed; `skep up --use-file %s` replaces it"
              .formatted(KeptData.shown(row), row.name()));
    }
    return !rows.isEmpty();
  }

  private ValueNotes notes() {
    var checkout = OriginList.checkoutId(context, Path.of(app.directory()));
    return new ValueNotes(
        context, deployed.parts(), checkout, new ValueComparison(app.directory()));
  }

  private StackSpecs specs() {
    return new StackSpecs(app.name(), new TreeMap<>(), secrets, configs, services, List.of());
  }

  /// The edited files and directories, as the user writes them.
  public List<String> paths() {
    return List.copyOf(paths);
  }

  /// Warns of the edited files that [#send] leaves here.
  public void warnOfUnsent() {
    files.warnOfUnsent();
  }

  /// Sends the files, and has the tasks of their services replaced. Does not wait for that.
  ///
  /// @return the ids of these services, by name
  public SortedMap<String, String> send() {
    if (services.isEmpty()) {
      return new TreeMap<>();
    }
    files.confirmUntracked((key, file) -> notes().isForeign(key, file), false);
    var steps = new ArrayList<UpStep>();
    files.upload().map(UpStep.SendFiles::new).ifPresent(steps::add);
    services.replaceAll((_, spec) -> SpecJson.restarted(spec));
    var write = new StackWrite(specs()).editing().judgedBy(VisitorTerms.VERDICT_ONLY);
    steps.add(new UpStep.Deploy(write.interrupting(true).plannedOn(basis)));
    try {
      return Stacks.changedServices(new StepExecutor(context).perform(steps).orElseThrow());
    } catch (OutdatedPlan _) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has changed while this command ran".formatted(app.name()),
          "run it again; nothing was changed");
    }
  }
}
