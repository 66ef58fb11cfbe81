package skep.shell.volume;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.VolumeBackup.BackupSource;
import skep.project.volume.BackupClient;
import skep.project.volume.VolumeClient;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.ExportSpec;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.spec.BackupOptions;
import skep.text.ByteSize;

/// `skep volume backup --copy`: writes a copy that is not the volume's data to a file. That does
/// not count as a backup of the volume.
record OldCopyExport(CommandContext context, Arguments arguments) {
  static final Option COPY =
      Option.value("--copy", "NODE|ID", "Write this old copy to FILE; see `volume old-copies`");

  Exit run() {
    if (arguments.positionals().size() < 2) {
      throw UserError.usage("--copy needs a FILE", "name one, or - for stdout");
    }
    BackupFlags.refuse(arguments, BackupOptions.NAMES, "with --copy");
    BackupFlags.refuse(arguments, List.of("cancel"), "with --copy");
    var download = new BackupDownload(context, arguments.positional(1));
    var volume = new VolumeClient(context).get(arguments.positional(0));
    var spec = spec(volume, arguments.text(COPY.name()));
    var request = new TransferRequest(spec.source().nodeId(), VolumeBackups.EXPORT, Map.of());
    var what = "the copy of volume %s on %s".formatted(volume.name(), spec.source().node());
    try (var stream = context.api().transfer(request)) {
      long size =
          download.write(
              () -> {
                stream.writeText(ModelJson.write(spec));
                var _ = stream.readText(); // The manifest, which the archive has too.
                return stream.in();
              },
              true);
      if (!download.isPipe()) {
        context.line(
            "wrote %s to %s (%s)".formatted(what, download.target(), ByteSize.format(size)));
      }
      return Exit.OK;
    } catch (IOException e) {
      throw BackupClient.failed(
          "cannot read " + what,
          e,
          download.isPipe() ? "discard the output: it is incomplete" : "no file was written");
    }
  }

  private ExportSpec spec(VolumeInfo volume, String reference) {
    long pause = BackupFlags.read(new TreeMap<>(), BackupOptions::maxPause).toMillis();
    for (var copy : volume.replaced()) {
      if (copy.id().equals(reference)) {
        return new ExportSpec(source(copy.nodeId(), copy.volumes()), pause, "", copy.id());
      }
    }
    for (var copy : volume.copies()) {
      if (List.of(copy.node(), copy.nodeId()).contains(reference)
          && copy.role() != CopyRole.HOME
          && copy.exists()) {
        return new ExportSpec(source(copy.nodeId(), List.of(volume.name())), pause, "", "");
      }
    }
    var ids =
        volume.replaced().stream()
            .filter(copy -> List.of(copy.nodeName(), copy.nodeId()).contains(reference))
            .map(copy -> "--copy " + copy.id())
            .toList();
    if (!ids.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "the earlier data of volume %s on %s has to be named by its id"
              .formatted(volume.name(), reference),
          "use " + String.join(" or ", ids));
    }
    throw new UserError(
        Exit.NOT_FOUND,
        "volume %s has no copy \"%s\" besides its home".formatted(volume.name(), reference),
        "see `skep volume inspect --pretty %s`".formatted(volume.name()));
  }

  private BackupSource source(String nodeId, List<String> volumes) {
    var node = context.get(NodesApi.get(nodeId));
    if (node.status().state() != NodeState.READY) {
      throw new UserError(
          Exit.CONFLICT,
          "node %s is %s".formatted(node.name(), node.status().state().wire()),
          "try again when it is back");
    }
    return new BackupSource(node.id(), node.name(), volumes, new TreeMap<>(), "");
  }
}
