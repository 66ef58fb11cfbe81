package skep.shell.volume;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.client.VolumeBackups;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.client.VolumeBackups.RestoreSpec;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.kit.CommandContext;
import skep.shell.kit.UserError;

/// One repository, for commands that are not about a single volume.
///
/// @param options the flags of the repository, without dashes
public record RepositoryClient(CommandContext context, SortedMap<String, String> options) {
  /// With the repository's options, a ticket needs no volume.
  private BackupClient client() {
    return new BackupClient(context, "repository");
  }

  /// The ready nodes that can read backups, managers first.
  public static List<Node> readers(CommandContext context) {
    return new RepositoryClient(context, new TreeMap<>()).client().readyNodes();
  }

  /// Oldest first.
  public List<BackupSnapshot> snapshots(Node node) {
    return client().snapshots(node, options);
  }

  /// Makes part of a snapshot the data of these volumes, and waits for that.
  public void restore(BackupSnapshot snapshot, Collection<String> volumes, Node node) {
    var sources = new TreeMap<String, String>();
    volumes.forEach(name -> sources.put(name, name));
    String copy;
    try (var stream = client().open(VolumeBackups.RESTORE, node, options)) {
      stream.writeText(ModelJson.write(new RestoreSpec(snapshot.id(), sources)));
      copy = stream.readText();
    } catch (IOException e) {
      throw failed(snapshot, e);
    }
    VolumeRestore.install(context, node, sources, copy);
  }

  /// A dump that fits into memory.
  public byte[] dump(BackupSnapshot snapshot, Node node) {
    try (var stream = client().open(VolumeBackups.DUMP, node, options)) {
      stream.writeText(ModelJson.write(new RestoreSpec(snapshot.id(), new TreeMap<>())));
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
}
