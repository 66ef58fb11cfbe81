package skep.project.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Danger;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.compose.ComposeMounts;
import skep.compose.ComposeMounts.FileUse;
import skep.compose.StackSpecs;
import skep.health.SafeText;
import skep.model.ContainerSpec.Mount;
import skep.model.Service;
import skep.project.data.DataGuard;
import skep.project.data.DataMount;
import skep.project.files.MountLayout.VolumePart;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.text.Value;

/// Plans the files of one `skep up`. Planning and sending change no file that a service sees: nodes
/// do that when they start the tasks of the rewritten specs.
public final class ProjectFiles {
  private final NodeReader reader;
  private final PlanContext context;
  private final DataGuard data;
  private final StackSpecs given;
  private final Path directory;
  private final LocalFiles local;
  private final List<ServiceMounts> services;
  private final SwarmFacts facts;
  private final SizeQuestion size;
  private final ComposeMounts mounts;
  private final GuardedPaths guarded;
  private final FileHandling handling;
  private final ContainerUsers users;
  private final UntrackedFiles untracked;

  /// The services that keep their {@link EarlierForms earlier form}.
  private final Set<String> earlier = new TreeSet<>();

  private final FilePlan plan = new FilePlan();
  private final List<WritableVolume> volumes = new ArrayList<>();
  private final List<VolumeCreation> homes = new ArrayList<>();

  /// The options of `skep up` that matter here.
  ///
  /// @param assumesYes whether the user has answered all questions in advance, such as the one
  ///   about a large upload
  /// @param sent paths whose untracked files are sent too
  public record FileOptions(boolean isDry, boolean assumesYes, List<String> sent) {}

  private ProjectFiles(
      NodeReader reader,
      DataGuard data,
      StackSpecs specs,
      List<Service> deployed,
      FileOptions options,
      FileHandling handling,
      ComposeMounts mounts,
      UploadConsent consent) {
    this.handling = handling;
    this.data = data;
    this.reader = reader;
    this.context = reader.context();
    this.given = handling.site().map(site -> InPlaceMounts.placed(specs, site)).orElse(specs);
    this.directory = Path.of(data.app().directory());
    this.mounts = mounts;
    this.guarded = GuardedPaths.of(data.app());
    this.local = new LocalFiles(directory, handling.isMove());
    this.services = ServiceMounts.of(given.services());
    boolean allowsLarge = options.assumesYes() || handling.isMove();
    this.size = new SizeQuestion(context, local, allowsLarge, options.isDry(), consent);
    var readOnly = binds().stream().filter(it -> !it.isWritable()).map(this::absolute);
    this.untracked =
        UntrackedFiles.of(local, options.sent(), readOnly.map(LocalFiles::real).toList());
    this.facts = gather(deployed);
    this.users = new ContainerUsers(reader, facts);
  }

  /// @param specs those of the project, with their images
  /// @param deployed the services that the stack has now
  /// @throws UserError if a file cannot be sent, or would replace what a service wrote
  public static ProjectFiles plan(
      NodeReader reader,
      DataGuard data,
      StackSpecs specs,
      List<Service> deployed,
      FileOptions options,
      FileHandling handling,
      UploadConsent consent) {
    var files =
        new ProjectFiles(
            reader, data, specs, deployed, options, handling, data.app().mounts(), consent);
    files.rewrite(options.isDry());
    files.plan.report(files.context, files.local, files.users.keepsOwners());
    return files;
  }

  /// Only finds out which volumes the project's mounts mean, so it asks and warns of nothing.
  public static ProjectFiles locate(
      NodeReader reader,
      DataGuard data,
      StackSpecs specs,
      List<Service> deployed,
      FileHandling handling,
      boolean isDry) {
    var files =
        new ProjectFiles(
            reader,
            data,
            specs,
            deployed,
            new FileOptions(isDry, true, List.of()),
            handling,
            data.app().mounts(),
            new UploadConsent());
    files.rewrite(isDry);
    FilePlan.refuse(files.plan.conflicts, "nothing was changed");
    return files;
  }

  /// Reads the files of deployed services again. It pulls nothing, and asks and warns of nothing.
  ///
  /// @param specs as deployed, except that the mounts to read are as the Compose file has them
  /// @param uses the secrets and configs to read
  /// @throws UserError if a file cannot be sent, or would replace what a service wrote
  public static ProjectFiles reread(
      NodeReader reader,
      DataGuard data,
      StackSpecs specs,
      List<Service> deployed,
      List<FileUse> uses) {
    var files =
        new ProjectFiles(
            reader,
            data,
            specs,
            deployed,
            new FileOptions(false, true, List.of()),
            FileHandling.COPY,
            new ComposeMounts(uses, List.of(), new TreeMap<>(), List.of()),
            new UploadConsent());
    files.rewrite(true);
    files.homes.clear();
    files.plan.requireSafe();
    return files;
  }

  /// Asks before an untracked file of this checkout replaces one that another checkout has
  /// deployed.
  ///
  /// @param isForeign tests a key such as `file PATH`, and the path
  /// @return whether each untracked file changes, by its path
  public SortedMap<String, Boolean> confirmUntracked(
      BiPredicate<String, String> isForeign, boolean isDry) {
    var foreign =
        plan.untracked.keySet().stream()
            .filter(path ->
                plan.untracked.getOrDefault(path, false) && isForeign.test("file " + path, path))
            .toList();
    if (!foreign.isEmpty()) {
      var finding =
          "this checkout has another %s than the checkout that deployed it"
              .formatted(SafeText.line(String.join(", ", foreign)));
      var hint =
          "`%s` deploys it; to keep the swarm's, move yours away"
              .formatted(FilePlan.sendCommand(foreign));
      new Danger(finding, hint).confirm(context, isDry, false, "Replace it?");
    }
    return plan.untracked;
  }

  /// The mount that a service is to have in place of a deployed copy; empty if its files are the
  /// same, or if they would come from another volume.
  public Optional<MountJson> edited(String name, MountJson deployed) {
    var service =
        services.stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
    boolean isEarlierForm =
        SpecJson.mounts(service.earlierSpec()).stream()
            .anyMatch(mount -> isSameCopy(mount.parsed(), deployed.parsed()));
    if (isEarlierForm) {
      return Optional.empty();
    }
    return service
        .mountAt(deployed.target())
        .filter(mount -> !isSameCopy(mount.parsed(), deployed.parsed()))
        .filter(mount ->
            ProjectMount.isOne(deployed.parsed())
                ? mount.source().equals(deployed.source())
                : ProjectMount.shippedTree(mount.parsed()).isPresent());
  }

  private static boolean isSameCopy(Mount one, Mount other) {
    return one.target().equals(other.target())
        && one.source().equals(other.source())
        && ProjectMount.of(one).equals(ProjectMount.of(other));
  }

  /// Warns of the edited files that git does not track, which stay here.
  public void warnOfUnsent() {
    if (!plan.unsent.isEmpty()) {
      context.warn(
          "warning: changes that git does not track are not sent; `%s` sends them"
              .formatted(FilePlan.sendCommand(plan.unsent)));
    }
  }

  private List<BindMount> binds() {
    return services.stream().flatMap(service -> service.binds().stream()).toList();
  }

  private SwarmFacts gather(List<Service> deployed) {
    var nodes = context.get(NodesApi.list());
    var binds = binds();
    var paths = new TreeSet<String>();
    var bound =
        deployed.stream()
            .flatMap(each ->
                DataMounts.writableBinds(each.spec().taskTemplate().containerSpec()).stream())
            .toList();
    for (var bind : handling.site().isPresent() ? List.<BindMount>of() : binds) {
      var path = Utf8Paths.text(absolute(bind));
      if (!bind.isTemplate() && (bind.source().startsWith("/") || bound.contains(path))) {
        paths.add(path);
        guarded.covering(absolute(bind)).map(Utf8Paths::text).ifPresent(paths::add);
      }
    }
    for (var bind : handling.site().isPresent() ? binds : List.<BindMount>of()) {
      InPlaceMounts.dataPaths(local, bind, absolute(bind))
          .forEach(it -> paths.add(Utf8Paths.text(it)));
    }
    var images =
        new TreeSet<>(
            services.stream().map(service -> SwarmFacts.imageOf(service, deployed)).toList());
    var sources = reader.sources(paths, images);

    return new SwarmFacts(
        given.stack(),
        nodes,
        deployed,
        binds.isEmpty() ? List.of() : context.get(TasksApi.ofStack(given.stack())),
        data.readVolumes(),
        sources);
  }

  private Path absolute(BindMount bind) {
    return directory.resolve(Utf8Paths.of(bind.source())).normalize();
  }

  private void rewrite(boolean isDry) {
    if (handling.site().isPresent()) {
      bindInPlace(new InPlaceMounts(handling.site().get(), local, facts, plan, guarded), isDry);
    } else {
      copy(isDry);
    }
  }

  private void bindInPlace(InPlaceMounts inPlace, boolean isDry) {
    for (var service : services) {
      var sources = new LinkedHashMap<BindMount, Path>();
      service.binds().forEach(bind -> sources.put(bind, absolute(bind)));
      sources.forEach((bind, source) -> inPlace.requireDataHere(bind, source, handling));
      inPlace.bind(service, sources, handling.job().equals(Optional.of(service.name())));
      usesOf(service).forEach(use -> inPlace.bind(service, use));
    }
    addFromImages(isDry);
    var aliases = data.check(dataMounts(Map.of(), Map.of()));
    services.forEach(service -> service.resolve(aliases));
    services.forEach(inPlace::requireFit);
  }

  private List<FileUse> usesOf(ServiceMounts service) {
    return mounts.files().stream().filter(use -> use.service().equals(service.name())).toList();
  }

  private void addFromImages(boolean isDry) {
    var images =
        new ImageVolumeMounts(reader, facts, plan).add(services, mounts.volumesFrom(), !isDry);
    new RoutePorts(mounts.openPorts(), facts.deployed(), plan).set(services, images);
  }

  private void copy(boolean isDry) {
    var ofProject = new LinkedHashMap<BindMount, Path>();
    var ofHost = new ArrayList<BindMount>();
    for (var bind : binds()) {
      var source = projectSource(bind);
      if (source.isPresent()) {
        ofProject.put(bind, source.get());
      } else if (bind.source().startsWith("/")) {
        ofHost.add(bind);
      } else {
        var mount = bind.mount().withSource(Utf8Paths.text(absolute(bind)));
        bind.service().put(mount);
        ofHost.add(new BindMount(bind.service(), mount));
      }
    }
    homes.addAll(new HostMounts(facts, plan, guarded, ofHost).rewrite());
    var secrets = new SecretFiles(local, facts, plan, users);
    for (var service : services) {
      usesOf(service).forEach(use -> secrets.add(service, use));
    }
    addFromImages(isDry);
    rewrite(ofProject, ofHost, secrets);
  }

  /// Leaves the mounts of otherwise unchanged services as an earlier version of skep made them.
  ///
  /// @param isRecreated whether the tasks of a service are replaced anyway
  /// @param changedBy the services that a deployment of these specs would change
  public void keepEarlierForms(
      Predicate<String> isRecreated, Function<StackSpecs, Set<String>> changedBy) {
    if (handling.site().isPresent()) {
      return;
    }
    var others = services.stream().filter(service -> !isRecreated.test(service.name())).toList();
    earlier.addAll(EarlierForms.unchanged(changedBy, given, others, facts));
    if (!earlier.isEmpty()) {
      context.warn(
          ("note: owners and modes of files, and inherited volumes, stay as deployed in %s until"
                  + " the next change; `skep up --force-recreate` applies them now")
              .formatted(FilePlan.some(earlier)));
    }
  }

  /// The real path of a mount's source on this machine; empty if it means a path of the nodes.
  private Optional<Path> projectSource(BindMount bind) {
    var written = absolute(bind);
    boolean isAbsolute = bind.source().startsWith("/");
    var path =
        isAbsolute && !written.startsWith(directory)
            ? WorkingDirectory.withoutLink(written, context.environment())
            : written;
    if (bind.isTemplate()
        || (isAbsolute
            && (!path.startsWith(directory)
                || directory.getNameCount() == 0
                || HostMounts.isSystemPath(path)))
        || isDataOnNode(written)) {
      return Optional.empty();
    }
    var relative = directory.relativize(path);
    // If the directory is a link, `..` may mean the parent of that.
    boolean isBesideLink =
        local.exists(path) && !local.exists(local.project().resolve(relative).normalize());
    var source = local.resolve(isBesideLink ? local.project().relativize(path) : relative);
    return local.find(source).filter(file -> file.kind() == EntryKind.UNTRACKED).isPresent()
        ? Optional.empty()
        : Optional.of(source);
  }

  /// `stack deploy` on a node has bound the project's directory there, so the data stays in it.
  private boolean isDataOnNode(Path path) {
    var text = Utf8Paths.text(path);
    var census = new HostPathCensus(text, facts);
    return facts.volume(new ProjectVolume(text, false).name("")).isPresent()
        || (!census.having().isEmpty()
            && !census.isNoDirectory()
            && facts.allMounts().stream()
                .anyMatch(mount -> mount.source().equals(text) && !mount.readOnly()));
  }

  /// @param sources of the mounts of project files
  private void rewrite(Map<BindMount, Path> sources, List<BindMount> ofHost, SecretFiles secrets) {
    var existing = existingVolumes();
    var writable = new ArrayList<>(writtenByOthers());
    sources.forEach((bind, source) -> {
      if (bind.isWritable()) {
        writable.add(source);
      }
    });
    untracked.requireWithin(Stream.concat(writable.stream(), sources.values().stream()).toList());
    var layout = new MountLayout(writable, existing.keySet());
    sources.forEach((bind, source) -> {
      // Data that is in a volume already needs no directory on this machine.
      boolean isMounted =
          facts.mountsOf(bind.service().name()).stream()
              .anyMatch(old -> old.target().equals(Utf8Paths.text(bind.target())));
      if (layout
          .rootOf(source)
          .filter(root -> existing.containsKey(root) && (root.equals(source) || isMounted))
          .isEmpty()) {
        guarded.requireHere(local, absolute(bind));
      }
    });
    var parts = new TreeMap<Path, List<VolumePart>>();
    sources.forEach((bind, source) ->
        layout
            .parts(bind, source)
            .forEach(part -> parts.computeIfAbsent(part.root(), _ -> new ArrayList<>()).add(part)));
    var aliases = data.check(dataMounts(parts, existing));
    services.forEach(service -> service.resolve(aliases));
    var tools =
        new WritableVolume.Tools(reader, local, facts, aliases, plan, size, users, untracked);
    parts.forEach((root, own) -> {
      boolean isFile = existing.getOrDefault(root, local.isFile(root));
      volumes.add(new WritableVolume(tools, layout, isFile, own));
    });
    var omitted = new OmittedFiles(context, local, facts, plan, untracked);
    var copied = new LinkedHashMap<>(sources);
    copied.values().removeIf(source -> layout.rootOf(source).isPresent());
    // A kept file needs a file as its mount point in the copy around it, so it comes first.
    copied.entrySet().removeIf(each -> omitted.keepsFile(each.getKey(), each.getValue()));
    var copies = new LinkedHashMap<BindMount, ReadOnlyCopy>();
    copied.forEach((bind, source) -> {
      var files = fileTargets(bind.service(), sources, existing, ofHost);
      var targets = bind.service().targets();
      copies.put(bind, new ReadOnlyCopy(local, source, bind.target(), targets, files::contains));
    });
    askBeforeReading(copies.values(), secrets);
    volumes.forEach(WritableVolume::plan);
    var readOnly = new ReadOnlyMounts(local, facts, plan, users, omitted);
    copies.forEach((bind, copy) -> readOnly.ship(bind, copy));
    secrets.ship();
  }

  /// The volumes of this run, with those that its directories become.
  private List<DataMount> dataMounts(
      Map<Path, List<VolumePart>> parts, Map<Path, Boolean> existing) {
    var all = new ArrayList<DataMount>();
    services.forEach(service -> all.addAll(service.dataMounts()));
    parts.forEach((root, own) -> {
      boolean isFile = existing.getOrDefault(root, local.isFile(root));
      var name = new ProjectVolume(local.relative(root), isFile).name(given.stack());
      for (var part : own) {
        var service = part.bind().service();
        var subpath = Utf8Paths.text(root.relativize(part.source()));
        all.add(
            new DataMount(
                service.name(), Utf8Paths.text(part.target()), name, subpath, service.image()));
      }
    });
    return all;
  }

  /// One question for all mounts, which are listed by now.
  private void askBeforeReading(Collection<ReadOnlyCopy> copies, SecretFiles secrets) {
    var files = new ArrayList<>(secrets.files());
    copies.forEach(copy -> files.addAll(copy.files()));
    volumes.forEach(volume -> files.addAll(volume.filesToRead()));
    var unread =
        new HashSet<>(size.beforeReading(files, () -> DeployedTrees.sizes(context, facts)));
    // A comparison with a volume needs the real hashes.
    volumes.stream()
        .filter(WritableVolume::exists)
        .forEach(volume -> volume.filesToRead().forEach(unread::remove));
    local.leaveUnread(unread);
  }

  /// Whether each holds a file, by path. One of the other kind than the local path does not count.
  private SortedMap<Path, Boolean> existingVolumes() {
    var existing = new TreeMap<Path, Boolean>();
    for (var volume : facts.projectVolumes()) {
      var path = pathOf(volume.path());
      if (!volume.isOnHost() && !(volume.isFile() ? local.isDirectory(path) : local.isFile(path))) {
        existing.merge(path, volume.isFile(), Boolean::logicalOr);
      }
    }
    return existing;
  }

  private Path pathOf(String relative) {
    return local.project().resolve(Utf8Paths.of(relative)).normalize();
  }

  /// The paths that services write which this run leaves out.
  private List<Path> writtenByOthers() {
    var paths = new ArrayList<Path>();
    for (var service : facts.deployed()) {
      for (var mount : facts.mountsOf(service.name())) {
        if (!mount.readOnly() && !given.services().containsKey(service.name())) {
          ProjectMount.of(mount)
              .filter(project -> !project.isHostDirectory())
              .map(project ->
                  ProjectVolume.isOfFile(mount.source())
                      ? project.path()
                      : project.path() + "/" + project.subpath())
              .ifPresent(path -> paths.add(pathOf(path)));
        }
      }
    }
    return paths;
  }

  /// Where the service mounts single files.
  private Set<Path> fileTargets(
      ServiceMounts service,
      Map<BindMount, Path> sources,
      Map<Path, Boolean> existing,
      List<BindMount> ofHost) {
    var targets = new TreeSet<>(service.fileTargets());
    Stream.concat(
            sources.entrySet().stream()
                .filter(
                    each -> existing.getOrDefault(each.getValue(), local.isFile(each.getValue())))
                .map(Map.Entry::getKey),
            ofHost.stream()
                .filter(bind ->
                    new HostPathCensus(Utf8Paths.text(absolute(bind)), facts).isNoDirectory()))
        .filter(bind -> bind.service().equals(service))
        .forEach(bind -> targets.add(bind.target()));
    return targets;
  }

  /// The specs with their mounts rewritten.
  public StackSpecs specs() {
    var specs = new TreeMap<String, Value>();
    services.forEach(service ->
        specs.put(
            service.name(),
            earlier.contains(service.name()) ? EarlierForms.kept(service) : service.spec()));
    var rewritten = given.withServices(specs);
    return handling.site().isPresent()
        ? InPlaceMounts.withoutBoundFiles(given, rewritten)
        : rewritten;
  }

  /// The line for a run that changes no service.
  ///
  /// @param areImagesKnown false for a dry run that has left out a build or a pull
  public String upToDate(boolean areImagesKnown) {
    if (!areImagesKnown) {
      var line =
          "%s changes only if an image does, which a dry run cannot tell".formatted(given.stack());
      return plan.unsent.isEmpty()
          ? line
          : line
              + "; local changes were not sent; `%s` sends them"
                  .formatted(FilePlan.sendCommand(plan.unsent));
    }
    return plan.unsent.isEmpty()
        ? given.stack() + " is up to date"
        : "no service of %s changes, but local changes were not sent; `%s` sends them"
            .formatted(given.stack(), FilePlan.sendCommand(plan.unsent));
  }

  /// What is new or changes: the files, what they become, and a detail.
  public List<List<String>> rows() {
    return List.copyOf(plan.rows);
  }

  /// The host directories that a node has, and that have no home yet.
  public List<VolumeCreation> newHomes() {
    return List.copyOf(homes);
  }

  /// What there is to send; asks first if that is much.
  public Optional<TreeUpload> upload() {
    if (plan.trees.isEmpty()) {
      return Optional.empty();
    }
    var missing = reader.missing(plan.trees.values());
    size.beforeSending(missing);
    long bytes = missing.values().stream().mapToLong(Long::longValue).sum();
    return Optional.of(new TreeUpload(local, facts.nodes(), plan.trees, bytes));
  }

  /// Checks, once the services run, that every changed file has arrived.
  ///
  /// @throws UserError if a service wrote one after the plan was made
  public void verify() {
    var conflicts = new ArrayList<String>();
    for (var volume : volumes) {
      try {
        conflicts.addAll(volume.lateConflicts());
      } catch (IOException | ApiException e) {
        context.warn(
            "warning: cannot check that the files have arrived: " + ApiException.reason(e));
      }
    }
    FilePlan.refuse(
        conflicts, "the services were updated, and these files were left as they wrote them");
  }
}
