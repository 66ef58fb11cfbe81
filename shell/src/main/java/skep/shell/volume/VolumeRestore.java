package skep.shell.volume;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.apache.commons.io.IOUtils;
import org.apache.commons.io.input.CloseShieldInputStream;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.core.volumes.InPlaceVolumes;
import skep.health.BackupText;
import skep.health.SafeText;
import skep.health.ScheduleText;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.ModelJson;
import skep.model.Node;
import skep.project.volume.BackupClient;
import skep.project.volume.HomeFence;
import skep.project.volume.RepositoryClient;
import skep.project.volume.VolumeClient;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.backup.VolumeArchive;
import skep.protocol.model.StandbyInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;
import skep.spec.BackupOptions;
import skep.spec.DataMounts;
import skep.spec.ProjectVolume;
import skep.text.ByteSize;

/// `skep volume restore`. A node unpacks and verifies the backup while the services run; only then
/// does the leader stop them and switch.
final class VolumeRestore {
  private static final int BUFFER_BYTES = 256 << 10;
  private static final String UNCHANGED = "nothing was changed";

  private final CommandContext context;
  private final Arguments arguments;
  private final BackupClient client;
  private final String volume;

  /// The volume whose plan names the repository.
  private BackupClient holder;

  VolumeRestore(CommandContext context, Arguments arguments) {
    this.context = context;
    this.arguments = arguments;
    this.volume = arguments.positional(0);
    this.client = new BackupClient(context, volume);
    this.holder = client;
  }

  /// Returns the checked flags of the repository. Without any, the backup plan's repository is
  /// used.
  static SortedMap<String, String> repository(Arguments arguments) {
    var options = BackupFlags.given(arguments, BackupOptions.REPOSITORY_NAMES);
    if (!options.isEmpty()) {
      BackupFlags.read(options, BackupOptions::repository);
    }
    return options;
  }

  /// Returns the node that reads the repository. Any node can, unless the repository is a
  /// directory.
  static Node reader(BackupClient client, Arguments arguments, SortedMap<String, String> options) {
    if (arguments.has("--node")) {
      return new VolumeClient(client.context()).node(arguments.text("--node"));
    }
    boolean isDirectory =
        options.isEmpty()
            ? client
                .planOwner()
                .stored()
                .plan()
                .filter(it -> it.repository().isDirectory())
                .isPresent()
            : options.getOrDefault("repo", "").startsWith("/");
    var ready = client.readyNodes();
    return client
        .usualNode(options, true)
        .or(() -> ready.stream().filter(_ -> !isDirectory || ready.size() == 1).findFirst())
        .orElseThrow(
            () -> UserError.usage("which node has the repository?", "name it with --node"));
  }

  Exit run() {
    var file = ProjectVolume.hostFile(source()).or(() -> ProjectVolume.hostFile(volume));
    if (file.isPresent() && !arguments.has("--output")) {
      throw new UserError(
          Exit.CONFLICT,
          "%s is a single file: write it out with --output FILE, or run `skep down`, move it away and run `skep up --restore`"
              .formatted(file.get()),
          "");
    }
    if (arguments.positionals().size() > 1) {
      var others = new ArrayList<>(BackupOptions.REPOSITORY_NAMES);
      others.addAll(List.of("output", "snapshot"));
      BackupFlags.refuse(arguments, others, "with a FILE");
      return fromArchive(arguments.positional(1));
    }
    var options = repository(arguments);
    client.stored();
    // If the source volume has no plan, use the target's repository, which may have the backups
    // under the volume's earlier name.
    var ofSource = new BackupClient(context, source()).planOwner();
    holder = ofSource.stored().plan().isPresent() ? ofSource : client;
    return arguments.has("--output") ? dump(options) : fromRepository(options);
  }

  private Exit fromArchive(String file) {
    if (file.equals("-") && !arguments.has("--confirm")) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "stdin carries the backup, so there is no way to ask; " + UNCHANGED,
          "use --confirm " + volume);
    }
    Node node;
    SortedMap<String, String> sources;
    String copy;
    Optional<Instant> takenAt;
    HomeFence fence;
    try (var raw = open(context, file)) {
      var in = decompressed(raw);
      var manifest = VolumeArchive.peek(in);
      if (manifest.isEmpty()) {
        BackupFlags.refuse(arguments, List.of("from"), "with an archive that skep did not make");
      }
      sources = manifest.map(it -> sources(it.volumes())).orElse(new TreeMap<>(Map.of(volume, "")));
      client.stored();
      node = target(new TreeMap<>(), false);
      takenAt = manifest.map(it -> it.takenAt());
      fence = confirm(node, sources, takenAt.map(this::time), takenAt);
      var request = new TransferRequest(node.id(), VolumeBackups.IMPORT, Map.of());
      try (var stream = context.api().transfer(request)) {
        stream.writeText(ModelJson.write(RestoreSpec.of("", sources)));
        upload(in, stream);
        copy = stream.readText();
      }
    } catch (IOException e) {
      throw BackupClient.failed(
          "cannot restore " + (file.equals("-") ? "stdin" : file), e, UNCHANGED);
    }
    return RepositoryClient.install(context, node, sources, copy, takenAt, fence);
  }

  private static InputStream open(CommandContext context, String file) throws IOException {
    return file.equals("-")
        ? CloseShieldInputStream.wrap(TakenTerminal.stdin(context.environment()))
        : Files.newInputStream(Path.of(file));
  }

  private static BufferedInputStream decompressed(InputStream raw) throws IOException {
    var in = new BufferedInputStream(raw, BUFFER_BYTES);
    in.mark(2);
    boolean isGzip = (in.read() | (in.read() << 8)) == GZIPInputStream.GZIP_MAGIC;
    in.reset();
    return isGzip
        ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_BYTES), BUFFER_BYTES)
        : in;
  }

  private static void upload(InputStream in, TransferStream stream) throws IOException {
    IOUtils.copy(in, stream.out(), BUFFER_BYTES);
    stream.out().close();
  }

  private Exit fromRepository(SortedMap<String, String> options) {
    var node = target(options, true);
    var snapshot = snapshot(node, options);
    var id = BackupSnapshot.shortId(snapshot.id());
    // Prefer the target's service for the load, because its image will run on the resulting files.
    var load = snapshot.isDump() ? client.load().or(holder::load) : Optional.<DumpLoad>empty();
    if (snapshot.isDump() && load.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "snapshot %s is a dump, and no deployed service has a command to load it; %s"
              .formatted(id, UNCHANGED),
          "give it one under x-skep-backup.dump, or write the dump to a file or a pipe with --output FILE|-");
    }
    var sources = sources(snapshot.volumes());
    var takenAt = Optional.of(snapshot.takenAt());
    var fence = confirm(node, sources, Optional.of(describe(snapshot, node, options)), takenAt);
    String copy;
    try {
      load.ifPresent(it ->
          context.warn("Loading the dump with an isolated container of " + it.service().name()));
      copy = holder.restore(RestoreSpec.of(snapshot.id(), sources), node, options, load);
    } catch (IOException e) {
      throw BackupClient.failed("cannot restore snapshot " + id, e, UNCHANGED);
    }
    return RepositoryClient.install(context, node, sources, copy, takenAt, fence);
  }

  private Exit dump(SortedMap<String, String> options) {
    var download = new BackupDownload(context, arguments.text("--output"));
    var node = reader(holder, arguments, options);
    var snapshot = snapshot(node, options);
    var id = BackupSnapshot.shortId(snapshot.id());
    var files = new TreeMap<String, String>();
    if (ProjectVolume.hostFile(source()).isPresent()) {
      files.put(source(), source());
    } else if (!snapshot.isDump()) {
      throw new UserError(
          Exit.CONFLICT,
          "snapshot %s holds files, and --output is for dumps".formatted(id),
          "`skep volume restic` gets single files; `skep volume restore --from %s NEW` fills a new volume"
              .formatted(source()));
    }
    var origin = describe(snapshot, node, options);
    try (var stream = holder.open(VolumeBackups.DUMP, node, options)) {
      stream.writeText(ModelJson.write(RestoreSpec.of(snapshot.id(), files)));
      download.write(stream::in, false);
    } catch (IOException e) {
      throw BackupClient.failed("cannot read snapshot " + id, e, "");
    }
    context.warn("wrote the %s of %s".formatted(files.isEmpty() ? "dump" : "file", origin));
    return Exit.OK;
  }

  /// The volume's name in the backup.
  private String source() {
    return arguments.has("--from") ? arguments.text("--from") : volume;
  }

  private BackupSnapshot snapshot(Node node, SortedMap<String, String> options) {
    var wanted = Optional.of(arguments.text("--snapshot")).filter(_ -> arguments.has("--snapshot"));
    return new SnapshotChoice(
            source(),
            context.console(),
            each -> describe(each, node, options),
            each -> BackupClient.holdOn(context, each))
        .among(holder.snapshots(node, options), wanted);
  }

  private String describe(BackupSnapshot snapshot, Node node, SortedMap<String, String> options) {
    boolean isOwn = context.get(ManagersApi.swarm()).id().equals(snapshot.swarm());
    return "%s, %s, made by %s"
        .formatted(
            time(snapshot.takenAt()),
            holder.sizeBytes(snapshot, node, options).map(ByteSize::format).orElse("size unknown"),
            isOwn
                ? "this swarm"
                : "another swarm (%s)".formatted(SafeText.line(snapshot.shownSwarm())));
  }

  /// Maps the name of each volume to restore to its name in the backup.
  private SortedMap<String, String> sources(List<String> contained) {
    if (!contained.contains(source())) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the backup has no volume %s, but %s; %s"
              .formatted(source(), String.join(", ", contained), UNCHANGED),
          "restore one of them under this name with --from");
    }
    var sources = new TreeMap<String, String>();
    if (arguments.has("--from")) {
      sources.put(volume, source());
    } else {
      contained.forEach(name -> sources.put(name, name));
    }
    return sources;
  }

  private Node target(SortedMap<String, String> options, boolean usesRepository) {
    if (arguments.has("--node")) {
      return new VolumeClient(context).node(arguments.text("--node"));
    }
    var ready = client.readyNodes();
    boolean hasHome = client.info().filter(it -> !it.copies(CopyRole.HOME).isEmpty()).isPresent();
    return client
        .usualNode(options, usesRepository)
        .or(() -> ready.stream().filter(_ -> !hasHome && ready.size() == 1).findFirst())
        .orElseThrow(() ->
            UserError.usage(
                "volume %s has %s"
                    .formatted(volume, hasHome ? "no single home that is ready" : "no home"),
                "name the node that is to get the data with --node"));
  }

  /// Says what the restore replaces, and asks for confirmation unless it replaces nothing.
  private HomeFence confirm(
      Node node,
      SortedMap<String, String> sources,
      Optional<String> origin,
      Optional<Instant> takenAt) {
    context.warn(
        "Restoring %s on %s from %s."
            .formatted(
                String.join(", ", sources.keySet()),
                node.name(),
                origin
                    .map(text -> "the backup of " + text)
                    .orElse("an archive without a checksum")));
    var all = new VolumeClient(context).all();
    var replaced =
        all.stream()
            .filter(each -> sources.containsKey(each.name()) && !each.copies().isEmpty())
            .toList();
    for (var each : replaced) {
      if (StandbyText.isLost(each)) {
        context.warn("LOST: everything that was written to %s after that.".formatted(each.name()));
        warnOfNewerCopy(each, takenAt);
      }
      if (each.state() == VolumeState.MISSING) {
        continue;
      }
      context.warn(
          "The current data of %s (%s) is set aside%s."
              .formatted(
                  each.name(),
                  VolumeText.location(each),
                  each.services().isEmpty()
                      ? ""
                      : ", and " + String.join(", ", each.services()) + " restarted"));
    }
    for (var each : all) {
      if (each.copyOn(node.id()).isPresent() && isInside(each.name(), sources.keySet())) {
        context.warn("That includes %s, which is a directory inside it.".formatted(each.name()));
      }
    }
    var users = replaced.stream().flatMap(each -> each.services().stream()).toList();
    takenAt.ifPresent(at -> MigrationWarnings.print(context, users, at));
    var fence = HomeFence.ofInstall(context, sources.keySet());
    if (!replaced.isEmpty()) {
      fence.announce();
      Confirmation.byName(context, arguments, "volume", volume);
    }
    return fence;
  }

  private static Instant copiedAt(VolumeInfo volume) {
    return volume.standby().flatMap(StandbyInfo::asOf).orElse(Instant.MIN);
  }

  private void warnOfNewerCopy(VolumeInfo lost, Optional<Instant> takenAt) {
    var copiedAt = copiedAt(lost);
    if (StandbyText.isPromotable(lost) && takenAt.filter(copiedAt::isBefore).isEmpty()) {
      context.warn(
          "The standby copy on %s is from %s, and is kept. To continue from it, run `%s` instead of this restore."
              .formatted(
                  lost.standby().orElseThrow().node(),
                  time(copiedAt),
                  StandbyText.promoteCommand(lost)));
    }
  }

  private static boolean isInside(String volume, Set<String> restored) {
    var inner = InPlaceVolumes.hostDirectory(volume);
    return inner.isPresent()
        && !restored.contains(volume)
        && restored.stream()
            .flatMap(name -> InPlaceVolumes.hostDirectory(name).stream())
            .anyMatch(outer -> DataMounts.isWithin(inner.get(), outer));
  }

  private String time(Instant at) {
    return "%s (%s)"
        .formatted(
            ScheduleText.time(context.pacer().zone().getId(), at),
            BackupText.ago(at, context.pacer().now()));
  }
}
