package skep.project.files;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Node;
import skep.project.files.DirectoryHomes.DirectoryHome;
import skep.project.files.MountLayout.VolumePart;
import skep.project.files.ServiceMounts.BindMount;
import skep.project.stack.SpecJson.MountJson;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.tree.Utf8Paths;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;

/// Gives writable host directories a home: each becomes a volume that binds the directory. Other
/// host paths stay bind mounts. Pure.
public final class HostMounts {
  private final SwarmFacts facts;
  private final FilePlan plan;
  private final GuardedPaths guarded;
  private final List<BindMount> binds;

  /// @param binds with absolute sources
  HostMounts(SwarmFacts facts, FilePlan plan, GuardedPaths guarded, List<BindMount> binds) {
    this.guarded = guarded;
    this.facts = facts;
    this.plan = plan;
    this.binds = binds.stream().filter(bind -> !bind.isTemplate()).toList();
  }

  static Path source(BindMount bind) {
    return Utf8Paths.of(bind.source()).normalize();
  }

  /// Whether the path belongs to the operating system, and holds no data of a service.
  public static boolean isSystemPath(Path path) {
    return DataMounts.belongsToSystem(Utf8Paths.text(path));
  }

  private HostPathCensus census(Path path) {
    return new HostPathCensus(Utf8Paths.text(path), facts);
  }

  /// Rewrites the mounts.
  ///
  /// @return the homes to store before the deployment
  List<VolumeCreation> rewrite() {
    var existing =
        facts.projectVolumes().stream()
            .filter(ProjectVolume::isOnHost)
            .map(volume -> Utf8Paths.of(volume.path()))
            .toList();
    var candidates = binds.stream().filter(bind -> mayHaveHome(bind, existing)).toList();
    var writable =
        candidates.stream()
            .filter(BindMount::isWritable)
            .map(HostMounts::source)
            .filter(path -> existing.contains(path) || !census(path).isNoDirectory())
            .toList();
    var layout = new MountLayout(writable, existing);
    var parts = candidates.stream().flatMap(b -> layout.parts(b, source(b)).stream()).toList();
    for (var part : parts) {
      requireCurrent(part);
      var absent =
          guarded.covering(part.source()).map(this::census).filter(HostPathCensus::isLackedByAll);
      if (absent.isPresent() && !existing.contains(part.root())) {
        throw GuardedPaths.missing(absent.get().path(), "any node");
      }
    }
    var homes = new ArrayList<VolumeCreation>();
    for (var root : parts.stream().map(VolumePart::root).distinct().toList()) {
      if (!existing.contains(root)) {
        var users = parts.stream().filter(part -> part.root().equals(root)).map(VolumePart::bind);
        firstHome(root, allowedFor(users)).ifPresent(homes::add);
      }
    }
    parts.forEach(part -> part.bind().service().put(guarded.guard(mount(part), part.source())));
    binds.stream()
        .filter(bind -> !candidates.contains(bind) || layout.rootOf(source(bind)).isEmpty())
        .forEach(this::keep);
    return homes;
  }

  /// A directory that was last used in place on one node is newer than its volume on another.
  private void requireCurrent(VolumePart part) {
    var name = new ProjectVolume(Utf8Paths.text(part.root()), false).name("");
    if (facts.isMounted(part.bind().service().name(), name)) {
      return;
    }
    var own =
        facts.volume(name).stream().flatMap(it -> it.copies(CopyRole.HOME).stream()).findAny();
    for (var other :
        own.isEmpty() ? List.<DirectoryHome>of() : new DirectoryHomes(facts).of(part.source())) {
      if (other.isInPlace()
          && !other.isOn(own.get().node())
          && other.volume().services().stream()
              .allMatch(it -> it.startsWith(facts.stack() + "_"))) {
        throw new UserError(
            Exit.CONFLICT,
            "the data of %s is on %s, where it was used in place, but volume %s has its home on %s"
                .formatted(
                    Utf8Paths.text(other.shared()), other.copy().node(), name, own.get().node()),
            "forget the outdated one with `skep volume rm %s` or `skep volume rm %s`, which leave the files; nothing was changed"
                .formatted(name, other.volume().name()));
      }
    }
  }

  private boolean mayHaveHome(BindMount bind, List<Path> existing) {
    var path = source(bind);
    if (isSystemPath(path)
        || bind.service().isGlobal()
        || !List.of("", "private", "rprivate")
            .contains(bind.mount().parsed().bindOptions().get("Propagation").text())) {
      return false;
    }
    // Services that constraints keep apart have a directory each.
    var users = binds.stream().filter(b -> source(b).equals(path) && !b.service().isGlobal());
    return facts.nodes().stream().anyMatch(allowedFor(users))
        && (existing.contains(path) || !(census(path).isShared() || census(path).isUnknown()));
  }

  private static Predicate<Node> allowedFor(Stream<BindMount> binds) {
    var services = binds.map(BindMount::service).toList();
    return node -> services.stream().allMatch(service -> service.allows(node));
  }

  private Optional<VolumeCreation> firstHome(Path root, Predicate<Node> allowed) {
    var path = Utf8Paths.text(root);
    var name = new ProjectVolume(path, false).name("");
    var home = census(root).home(allowed, name);
    plan.row(
        path,
        "volume " + name,
        home.map(node -> "the directory on " + node.name())
            .orElse("on no node yet; created with the first task"));
    return home.map(node ->
        new VolumeCreation(name, "", ProjectMount.driverOptions(path), new TreeMap<>(), node.id()));
  }

  private static MountJson mount(VolumePart part) {
    var path = Utf8Paths.text(part.root());
    return ServiceMounts.volume(
            new ProjectVolume(path, false).name(""),
            new ProjectMount(path, part.subpath(), Optional.empty()),
            part.target(),
            part.bind().isWritable(),
            "")
        .withLocalDriver(ProjectMount.driverOptions(path));
  }

  /// As exporters of a host's metrics have it.
  private static boolean watchesHost(BindMount bind) {
    return List.of("/", "/proc").contains(Utf8Paths.text(source(bind)));
  }

  /// Compose creates a missing source. That is safe only if no node has it.
  private void keep(BindMount bind) {
    var service = bind.service();
    if (watchesHost(bind)
        && !service.isGlobal()
        && facts.nodes().stream().filter(service::allows).count() > 1) {
      plan.warnings.add(
          service.name()
              + " watches only the node that it happens to run on; for every node, set"
              + " deploy.mode: global");
    }
    boolean isGuarded = guarded.covering(source(bind)).isPresent();
    if (bind.createsSource() && !isGuarded) {
      return;
    }
    var census = census(source(bind));
    boolean wasCreated =
        facts.mountsOf(bind.service().name()).stream()
            .filter(mount -> mount.source().equals(bind.source()))
            .anyMatch(mount -> mount.bindOptions().get("CreateMountpoint").isTrue());
    boolean isNew = census.isLackedByAll() && !isSystemPath(source(bind));
    if ((wasCreated || isNew) && !isGuarded) {
      bind.service().put(bind.mount().creatingSource());
      if (!wasCreated) {
        plan.row(census.path(), "bind mount", "on no node yet; created empty for each task");
      }
    } else {
      service.put(bind.mount().withoutCreation());
      BindWarnings.of(bind, census).ifPresent(plan.warnings::add);
    }
  }
}
