package skep.protocol;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;
import skep.model.ServiceSpec;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.VolumeChanges.VolumeCreation;

/// Transfers and API bodies of volume backups. docs/design/backups.md has the protocol.
public final class VolumeBackups {
  /// The client sends an {@link ExportSpec} as text. The node sends a {@link BackupManifest} as
  /// text, and then a tar archive or the output of the command.
  public static final String EXPORT = "backup.export";

  /// The client sends a {@link RestoreSpec} as text, and then a tar archive. The node sends the
  /// name of a verified copy as text.
  public static final String IMPORT = "backup.import";

  /// The node sends the repository's {@link BackupSnapshot}s as text, oldest first.
  public static final String LIST = "backup.list";

  /// Parameter of {@link #LIST}: if it is set, a repository that does not exist has no snapshots.
  public static final String MAY_BE_MISSING = "may-be-missing";

  /// Parameter of {@link #LIST}: the id of a snapshot whose size the node is to find out.
  public static final String SIZE_OF = "size-of";

  /// The client sends a {@link RestoreSpec} as text. The node sends the name of a verified copy as
  /// text.
  public static final String RESTORE = "backup.restore";

  /// The client sends a {@link RestoreSpec} as text. The node sends the dump in that snapshot.
  public static final String DUMP = "backup.dump";

  /// The node deletes the restored copy with the name {@link #COPY}, and sends an empty text.
  public static final String DISCARD = "backup.discard";

  /// The client sends a {@link RestoreSpec} as text, whose source is a single file. The node writes
  /// that file unless it has data or is mounted, and sends an empty text.
  public static final String RESTORE_FILE = "backup.restore-file";

  /// Runs restic for a client. The client sends restic's stdin as text. The node sends restic's
  /// stdout in chunks, each prefixed with its length in four bytes, and ends them with an empty
  /// chunk. It then sends restic's exit code and stderr as texts.
  public static final String RESTIC = "backup.restic";

  /// Parameter of [#RESTIC]: [BackupStarted#runId].
  public static final String RUN = "run";

  public static final String COPY = "copy";

  /// Parameter of the transfers that read a repository: {@link RepositoryTicket#id}.
  public static final String TICKET = "ticket";

  private VolumeBackups() {}

  /// Body of `POST /skep/volume-backups/NAME/plan`, `.../run` and `.../ticket`.
  ///
  /// @param options as the flags of `skep volume backup`, without dashes; empty: the stored plan
  /// @param node for a ticket: the node that is to read the repository
  /// @param load for a ticket: how that node loads a dump
  /// @param arguments for `.../restic`: restic's command-line arguments
  /// @param secrets for a ticket: base64 data by name, which is used in place of the swarm's
  ///   secrets
  @Json
  public record BackupRequest(
      @Json.Property("Options") SortedMap<String, String> options,
      @Json.Property("Node") String node,
      @Json.Property("Load") Optional<DumpLoad> load,
      @Json.Property("Arguments") List<String> arguments,
      @Json.Property("Secrets") SortedMap<String, String> secrets) {
    public BackupRequest {
      secrets = Fields.map(secrets);
      options = Fields.map(options);
      node = Fields.text(node);
      load = Fields.option(load);
      arguments = Fields.list(arguments);
    }

    public static BackupRequest of(SortedMap<String, String> options, String node) {
      return new BackupRequest(options, node, Optional.empty(), List.of(), new TreeMap<>());
    }

    @Override
    public String toString() {
      return "BackupRequest[" + node + "]";
    }
  }

  /// How a dump becomes the files of a volume.
  ///
  /// @param service the service that loads the dump. It need not be deployed, but its secrets and
  ///   configs must exist
  /// @param volume the volume to fill, as the service names it
  @Json
  public record DumpLoad(
      @Json.Property("Service") ServiceSpec service,
      @Json.Property("Volume") String volume,
      @Json.Property("Command") String command) {
    public DumpLoad {
      service = Fields.need(service, "Service");
      volume = Fields.text(volume);
      command = Fields.text(command);
    }
  }

  /// The response to `POST /skep/volume-backups/NAME/run`.
  @Json
  public record BackupStarted(@Json.Property("RunID") String runId) {}

  /// Names credentials that the leader has sent to a node. It works for one transfer.
  @Json
  public record RepositoryTicket(@Json.Property("ID") String id) {}

  /// @param command empty: export the files
  /// @param copy id of replaced data in the node's store; empty: the volumes themselves
  @Json
  public record ExportSpec(
      @Json.Property("Source") BackupSource source,
      @Json.Property("MaxPauseMillis") long maxPauseMillis,
      @Json.Property("Command") String command,
      @Json.Property("Copy") String copy) {
    public ExportSpec {
      copy = Fields.text(copy);
      source = Fields.need(source, "Source");
      command = Fields.text(command);
    }
  }

  /// What a backup holds.
  @Json
  public record BackupManifest(
      @Json.Property("Volumes") List<String> volumes, @Json.Property("TakenAt") Instant takenAt) {
    public BackupManifest {
      volumes = Fields.list(volumes);
      takenAt = Fields.need(takenAt, "TakenAt");
    }
  }

  /// @param snapshot restic's id; empty for an archive
  /// @param sources by the name of each volume to restore: its name in the backup, or an empty text
  ///   if the whole archive is its content
  /// @param bound the volumes to create first, with the options that bind them to a host directory
  /// @param emptied directories that are restored without their content, as `VOLUME/PATH` with the
  ///   volume's name in the backup
  @Json
  public record RestoreSpec(
      @Json.Property("Snapshot") String snapshot,
      @Json.Property("Sources") SortedMap<String, String> sources,
      @Json.Property("Bound") List<VolumeCreation> bound,
      @Json.Property("Emptied") List<String> emptied) {
    public RestoreSpec {
      snapshot = Fields.text(snapshot);
      sources = Fields.map(sources);
      bound = Fields.list(bound);
      emptied = Fields.list(emptied);
    }

    public static RestoreSpec of(String snapshot, SortedMap<String, String> sources) {
      return new RestoreSpec(snapshot, sources, List.of(), List.of());
    }
  }

  /// A snapshot that skep made.
  ///
  /// @param swarm id of the swarm that made it
  /// @param isPlanned whether retention applies to it
  /// @param sizeBytes of its files; absent if restic has not stored it, see {@link #SIZE_OF}
  /// @param lastGood present if retention was stopped when it was made: the short ID of the last
  ///   snapshot before the change
  /// @param isIncomplete whether it lacks data of a file that is mounted by itself
  /// @param node the name of the node that made the snapshot; empty if an earlier version of skep
  ///   made it
  @Json
  @RecordBuilder
  public record BackupSnapshot(
      @Json.Property("ID") String id,
      @Json.Property("TakenAt") Instant takenAt,
      @Json.Property("Volumes") List<String> volumes,
      @Json.Property("Dump") boolean isDump,
      @Json.Property("Planned") boolean isPlanned,
      @Json.Property("Swarm") String swarm,
      @Json.Property("SizeBytes") Optional<Long> sizeBytes,
      @Json.Property("LastGood") Optional<String> lastGood,
      @Json.Property("Incomplete") boolean isIncomplete,
      @Json.Property("Node") String node)
      implements BackupSnapshotBuilder.With {
    /// The beginning of the restic tag that holds [#lastGood].
    public static final String LAST_GOOD_TAG = "last-good=";

    private static final int SHORT_ID_CHARS = 8;

    public BackupSnapshot {
      volumes = Fields.list(volumes);
      sizeBytes = Fields.option(sizeBytes);
      lastGood = Fields.option(lastGood);
      node = Fields.text(node);
    }

    /// Describes the swarm that made the snapshot, as in `1a2b3c4d with node db1`. The node's name
    /// helps to recognize the swarm, which has no name of its own.
    public String shownSwarm() {
      return shortId(swarm) + (node.isEmpty() ? "" : " with node " + node);
    }

    public BackupSnapshot withSizeBytes(long bytes) {
      return withSizeBytes(Optional.of(bytes));
    }

    /// Reads [#lastGood] from restic's tags.
    public static Optional<String> lastGoodOf(List<String> tags) {
      return tags.stream()
          .filter(tag -> tag.startsWith(LAST_GOOD_TAG))
          .map(tag -> tag.substring(LAST_GOOD_TAG.length()))
          .findFirst();
    }

    public static String shortId(String id) {
      return id.substring(0, Math.min(SHORT_ID_CHARS, id.length()));
    }
  }
}
