package skep.project.volume;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.MovesApi;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.VolumeMove;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.VolumeChanges.InstallOrder;

/// One repository, for commands that are not about a single volume.
///
/// @param options the flags of the repository, without dashes
public record RepositoryClient(ProjectContext context, SortedMap<String, String> options) {
  /// With the repository's options, a ticket needs no volume.
  private BackupClient client() {
    return new BackupClient(context, "repository");
  }

  /// The ready nodes that can read backups, managers first.
  public static List<Node> readers(ProjectContext context) {
    return new RepositoryClient(context, new TreeMap<>()).client().readyNodes();
  }

  /// Oldest first.
  public List<BackupSnapshot> snapshots(Node node) {
    return client().snapshots(node, options);
  }

  /// Empty if the node cannot tell.
  public Optional<Long> sizeBytes(BackupSnapshot snapshot, Node node) {
    return client().sizeBytes(snapshot, node, options);
  }

  /// Makes part of a snapshot the data of volumes, and waits for that.
  public void restore(
      BackupSnapshot snapshot, RestoreSpec spec, Node node, Optional<DumpLoad> load) {
    String copy;
    try {
      copy = client().restore(spec, node, options, load);
    } catch (IOException e) {
      throw failed(snapshot, e);
    }
    var fence = HomeFence.ofInstall(context, spec.sources().keySet());
    install(context, node, spec.sources(), copy, Optional.of(snapshot.takenAt()), fence);
  }

  /// Lets the node write a single file that has no data.
  public void restoreFile(BackupSnapshot snapshot, RestoreSpec spec, Node node) {
    try (var stream = client().open(VolumeBackups.RESTORE_FILE, node, options)) {
      stream.writeText(ModelJson.write(spec));
      stream.readText();
    } catch (IOException e) {
      throw failed(snapshot, e);
    }
  }

  /// A dump that fits into memory.
  public byte[] dump(BackupSnapshot snapshot, Node node) {
    try (var stream = client().open(VolumeBackups.DUMP, node, options)) {
      stream.writeText(ModelJson.write(RestoreSpec.of(snapshot.id(), new TreeMap<>())));
      return stream.in().readAllBytes();
    } catch (IOException e) {
      throw failed(snapshot, e);
    }
  }

  private static UserError failed(BackupSnapshot snapshot, IOException cause) {
    return BackupClient.failed(
        "cannot restore snapshot " + BackupSnapshot.shortId(snapshot.id()),
        cause,
        "the same command continues from here");
  }

  /// Makes an unpacked backup the data of its volumes, and waits for that.
  ///
  /// @param takenAt the time of the backup, which the leader compares with the standby copies
  public static Exit install(
      ProjectContext context,
      Node node,
      SortedMap<String, String> sources,
      String copy,
      Optional<Instant> takenAt,
      HomeFence fence) {

    var order = new InstallOrder(List.copyOf(sources.keySet()), node.id(), copy);
    VolumeMove begun;
    try {
      begun = fence.send(MovesApi.install(order, takenAt));
    } catch (ApiException | UserError e) {
      if ((e instanceof ApiException refusal && Exit.of(refusal) != Exit.TIMED_OUT)
          || (e instanceof UserError error && error.exit() == Exit.FAILED)) {
        discard(context, node, copy);
      }
      throw e;
    }
    var move = fence.await(() -> new MoveWait(context).follow(begun));
    context.line("restored %s on %s".formatted(move.name(), node.name()));
    new VolumeClient(context).reportOldCopies(move.volumes().keySet());
    return Exit.OK;
  }

  /// Deletes an unpacked backup, which the node would otherwise keep for a day.
  private static void discard(ProjectContext context, Node node, String copy) {
    var request =
        new TransferRequest(node.id(), VolumeBackups.DISCARD, Map.of(VolumeBackups.COPY, copy));
    try (var stream = context.api().transfer(request)) {
      stream.readText();
    } catch (IOException | ApiException e) {
      context.warn("warning: the unpacked backup stays on %s for a day".formatted(node.name()));
    }
  }
}
