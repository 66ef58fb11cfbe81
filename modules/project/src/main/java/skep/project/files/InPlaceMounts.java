package skep.project.files;

import static skep.model.ComposeLabels.HOST_COPY;
import static skep.spec.ProjectBackup.LABEL_PREFIX;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeMounts.FileUse;
import skep.compose.StackSpecs;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ComposeLabels;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.Task;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.Utf8Paths;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.spec.ProjectMount;
import skep.text.JsonText;
import skep.text.Value;

/// Binds the paths of a project that runs in place, as Compose does. Writable directories get one
/// of the [InPlaceVolumes].
record InPlaceMounts(
    InPlaceSite site, LocalFiles local, SwarmFacts facts, FilePlan plan, GuardedPaths guarded) {
  private static final int NAME_CHARS_MAX = 255;

  /// The backup labels whose values list volumes or paths.
  private static final List<String> NAMING =
      List.of(
          LABEL_PREFIX + ProjectBackup.EXCLUDE,
          LABEL_PREFIX + BackupOptions.LIVE,
          LABEL_PREFIX + ProjectBackup.DUMP,
          ProjectBackup.NO_BACKUP_LABEL);

  InPlaceMounts {
    guarded = guarded.map(LocalFiles::real);
  }

  /// The specs with the label and the constraint.
  static StackSpecs placed(StackSpecs specs, InPlaceSite site) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) ->
        SpecJson.withConstraint(
            SpecJson.withLabel(withPaths(spec, site), ComposeLabels.IN_PLACE, site.directory()),
            site.constraint()));
    return specs.withServices(services);
  }

  /// Backups know a directory by the path in its mount, which is absolute here.
  private static Value withPaths(Value spec, InPlaceSite site) {
    var labels = SpecJson.read(spec).labels();
    var project = Utf8Paths.of(site.directory());
    UnaryOperator<String> absolute =
        path ->
            Utf8Paths.text(LocalFiles.asMounted(project.resolve(Utf8Paths.of(path)).normalize()));
    for (var label : NAMING.stream().filter(it -> labels.containsKey(it)).toList()) {
      var names = labels.getOrDefault(label, "").lines();
      var paths = names.map(name -> name.matches("[./].*") ? absolute.apply(name) : name);
      spec = SpecJson.withLabel(spec, label, String.join("\n", paths.toList()));
    }
    return spec;
  }

  /// @param sources the absolute path of each of the service's bind mounts
  /// @param isJob whether it runs only once, and so needs no backups
  void bind(ServiceMounts service, Map<BindMount, Path> sources, boolean isJob) {
    var directories = new LinkedHashMap<BindMount, Path>();
    var realPaths = new TreeMap<String, Value>();
    sources.forEach((bind, source) -> {
      if (bind.source().startsWith("/") && HostMounts.isSystemPath(source)) {
        return;
      }
      guarded.requireHere(local, LocalFiles.real(source));
      if (!isJob && holdsData(local, bind, source)) {
        directories.put(bind, LocalFiles.real(source));
      } else {
        bindPlainly(bind, source);
        var real = LocalFiles.real(source);
        if (bind.isWritable() && !real.equals(source)) {
          realPaths.put(Utf8Paths.text(source), Value.of(Utf8Paths.text(real)));
        }
      }
    });
    if (!realPaths.isEmpty()) {
      service.setLabel(ProjectBackup.REAL_PATHS_LABEL, JsonText.write(new Value.Fields(realPaths)));
    }
    // Other services do not count, so that `up SERVICE` gives the same mounts as `up`.
    var layout = new MountLayout(directories.values(), List.of());
    directories.forEach((bind, source) -> {
      var root = layout.rootOf(source).orElseThrow();
      var path = Utf8Paths.text(root);
      var name = InPlaceVolumes.name(path);
      var project =
          new ProjectMount(path, Utf8Paths.text(root.relativize(source)), Optional.empty());
      var mount =
          ServiceMounts.volume(name, project, bind.target(), true, "")
              .withLocalDriver(ProjectMount.driverOptions(path));
      put(service, source, guarded.guard(mount, source));
    });
  }

  /// Docker makes a directory of a source that is missing.
  private static boolean holdsData(LocalFiles local, BindMount bind, Path source) {
    return bind.isWritable()
        && !bind.isTemplate()
        && !bind.service().isGlobal()
        && Set.of("CreateMountpoint").containsAll(options(bind))
        && (local.isDirectory(source) || local.isMissing(source))
        && !HostMounts.isSystemPath(LocalFiles.real(source))
        && InPlaceVolumes.name(Utf8Paths.text(LocalFiles.real(source))).length() <= NAME_CHARS_MAX;
  }

  /// The paths by which a volume may know the data of a mount: as written, and without links.
  static List<Path> dataPaths(LocalFiles local, BindMount bind, Path source) {
    return holdsData(local, bind, source)
        ? Stream.of(source, LocalFiles.real(source)).distinct().toList()
        : List.of();
  }

  /// @throws UserError if another node has data of the mount's directory
  void requireDataHere(BindMount bind, Path source, FileHandling handling) {
    var homes =
        dataPaths(local, bind, source).stream()
            .flatMap(path -> new DirectoryHomes(facts).of(path).stream())
            .toList();
    boolean isSettled =
        homes.stream()
            .anyMatch(it ->
                it.isInPlace()
                    && it.isOn(site.node())
                    && LocalFiles.real(source).startsWith(it.root()));
    if (isSettled && !handling.isNewSite()) {
      return;
    }
    for (var home : homes) {
      // The mount's own volume has to get a new home, which `requireFit` demands.
      boolean isOwn = home.isInPlace() && home.root().equals(LocalFiles.real(source));
      boolean isBrought = handling.usesDirectory() && local.hasFiles(home.shared());
      if (home.isOn(site.node()) || isOwn) {
        continue;
      }
      var path = Utf8Paths.text(home.shared());
      if (isBrought) {
        requireStopped(home, path);
        plan.warnings.add(
            "%s on %s is the data now; changes that were not copied stay on %s"
                .formatted(path, site.node(), home.copy().node()));
      } else {
        throw new UserError(
            Exit.CONFLICT,
            "the data of %s is on %s, as volume %s, and the project runs in place on %s"
                .formatted(path, home.copy().node(), home.volume().name(), site.node()),
            "stop its services, bring it here with %s, and run `skep up --use-directory`; nothing was changed"
                .formatted(copyCommand(home.copy().node(), path)));
      }
    }
  }

  /// A copy of a directory that a task still writes is outdated already.
  private void requireStopped(DirectoryHomes.DirectoryHome home, String path) {
    var writer =
        facts.tasks().stream()
            .filter(
                task -> task.isLive() && task.nodeId().equals(Optional.of(home.copy().nodeId())))
            .filter(task -> !task.staysStopped())
            .map(Task::serviceName)
            .filter(home.volume().services()::contains)
            .findFirst();
    if (writer.isPresent()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s still writes %s on %s".formatted(writer.get(), path, home.copy().node()),
          "run `skep stop %s`, copy the files again, and repeat this command; nothing was changed"
              .formatted(writer.get()));
    }
  }

  /// skep does not copy host directories between nodes.
  private static String copyCommand(String node, String path) {
    return "`rsync -a %1$s:%2$s %2$s`".formatted(node, ShellWords.quoted(path + "/"));
  }

  private static Set<String> options(BindMount bind) {
    return bind.mount().parsed().bindOptions().fields().keySet();
  }

  /// Links stay in the path, so that a restart follows one that was changed.
  private void bindPlainly(BindMount bind, Path source) {
    var mount = bind.mount().withSource(Utf8Paths.text(source));
    if (guarded.covering(LocalFiles.real(source)).isPresent()) {
      put(bind.service(), source, mount.withoutCreation());
      return;
    }
    // The syntax in which an Engine creates a source has no other options.
    boolean mayCreate = Set.of("CreateMountpoint", "Propagation").containsAll(options(bind));
    put(bind.service(), source, mayCreate ? mount.creatingSource() : mount);
  }

  /// Binds a secret or config that has `file:`. Only the swarm can expand a template, and a pipe is
  /// gone when the container starts.
  void bind(ServiceMounts service, FileUse use) {
    var source = Utf8Paths.of(use.source());
    if (use.isTemplate()
        || (use.isStored() && (!local.isFile(source) || source.startsWith("/dev")))) {
      return;
    }
    var target = Utf8Paths.of(use.target()).normalize();
    service.correctFile(use.isSecret(), target, Optional.empty());
    put(service, source, MountJson.of("bind", use.source(), target, false));
  }

  private void put(ServiceMounts service, Path source, MountJson mount) {
    service.put(mount);
    if (!facts.isMounted(service.name(), mount.source())) {
      plan.row(
          source.startsWith(local.project()) ? local.display(source) : Utf8Paths.text(source),
          "bind mount",
          "in place on " + site.node());
    }
  }

  /// @throws UserError if the service could never start on the project's node
  void requireFit(ServiceMounts service) {
    if (facts.nodes().stream().noneMatch(service::allows)) {
      throw new UserError(
          Exit.CONFLICT,
          "the constraints of %s exclude %s, where the project runs in place"
              .formatted(service.name(), site.node()),
          "remove them from the Compose file; nothing was changed");
    }
    for (var mount : SpecJson.mounts(service.spec())) {
      var name = mount.source().replace("{{.Task.Slot}}", "1");
      var homes =
          facts.volume(name).stream()
              .flatMap(volume -> volume.copies(CopyRole.HOME).stream())
              .filter(CopyInfo::exists)
              .map(CopyInfo::node)
              .toList();
      // By name, because a host that has joined again finds its volumes under a new id.
      if (!homes.isEmpty() && !homes.contains(site.node())) {
        var command = InPlaceVolumes.isOne(name) ? "home --empty" : "mv";
        var copy =
            InPlaceVolumes.directory(name)
                .map(path ->
                    "bring its files here with %s, and "
                        .formatted(copyCommand(homes.getFirst(), path)))
                .orElse("");
        throw new UserError(
            Exit.CONFLICT,
            "volume %s is on %s, and the project runs in place on %s"
                .formatted(name, homes.getFirst(), site.node()),
            "%srun `skep volume %s %s %s` first; nothing was changed"
                .formatted(copy, command, name, site.node()));
      }
    }
  }

  /// Returns the stack without the secrets and configs that have become bind mounts, so that the
  /// swarm stores no copy of them. A project with backups keeps these objects, because its backups
  /// read them from the swarm. They then get a label that restricts them to administrators.
  ///
  /// @param before the stack as the files have it
  static StackSpecs withoutBoundFiles(StackSpecs before, StackSpecs after) {
    var unused = used(before);
    unused.removeAll(used(after));
    var secrets = new TreeMap<>(after.secrets());
    var configs = new TreeMap<>(after.configs());
    boolean hasBackups =
        SpecJson.read(after).values().stream()
            .anyMatch(it -> ProjectBackup.of(it.labels()).isPresent());
    for (var files : List.of(secrets, configs)) {
      files.keySet().removeIf(name -> unused.contains(name) && !hasBackups);
      files.replaceAll((name, file) ->
          unused.contains(name) ? SpecJson.withLabel(file, HOST_COPY, "true") : file);
    }
    return new StackSpecs(
        after.stack(), after.networks(), secrets, configs, after.services(), after.warnings());
  }

  /// Labels name the credentials of backups.
  private static Set<String> used(StackSpecs specs) {
    var names = new TreeSet<String>();
    for (var spec : SpecJson.read(specs).values()) {
      var container = spec.taskTemplate().containerSpec();
      container.files().forEach(file -> names.add(file.name()));
      names.addAll(spec.labels().values());
      container.mounts().forEach(mount -> names.addAll(DataMounts.spec(mount).labels().values()));
    }
    return names;
  }
}
