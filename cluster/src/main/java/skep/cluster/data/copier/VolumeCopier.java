package skep.cluster.data.copier;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.LongConsumer;
import skep.cluster.transfer.TransferRules;
import skep.model.Volume.Marker;

/// Moves the bytes of this node's volumes. The node has a *store* of copies. Each has a name that
/// the caller chooses ({@link WholeCopy#NAME}), and a name has at most one whole copy, which only a
/// newer whole copy replaces.
///
/// Thread-safe. Every method blocks, and an interrupt cancels it. The message of an {@link
/// IOException} is one line for the operator. After any failure or crash a call may be repeated.
public interface VolumeCopier extends AutoCloseable {
  /// The kind of transfer that a round opens to its target node.
  String TRANSFER = TransferRules.VOLUME_COPY;

  /// Parameter of the transfer: the name of the copy.
  String COPY_PARAM = TransferRules.COPY_PARAM;

  /// Parameter of the transfer: the volumes, separated by commas. The target accepts no others.
  String VOLUMES_PARAM = TransferRules.VOLUMES_PARAM;

  /// The text that every error message contains if a copy store is full, whether the store is on
  /// this node or on another.
  String NO_ROOM = "not enough disk space for the copy";

  /// Copies volumes of this node into a store. One round at a time may write to a name.
  ///
  /// @param progress gets the bytes sent so far, about once a second
  /// @throws PauseExceededException if the freeze would have taken too long, or did
  CopyRound.Result round(CopyRound round, LongConsumer progress) throws IOException;

  /// The whole copies in this node's store, with data that was set aside, by name. Cheap.
  List<WholeCopy> copies() throws IOException;

  /// Deletes the copy and unfinished rounds of this name, if there are any. Refused while it is
  /// written or held.
  void delete(String name) throws IOException;

  /// Makes a whole copy the data of this node's volumes of the same names, and creates those that
  /// are missing. The copy leaves the store. Data that was there becomes a copy with {@link
  /// WholeCopy#isSetAside}, which can be installed in turn. Refused while a running container
  /// mounts one of the volumes.
  ///
  /// An interrupted call leaves volumes without markers, so that no task starts on them, and must
  /// be repeated. Repeating a finished call changes nothing. The node reports its volumes
  /// afterwards.
  ///
  /// @param id {@link WholeCopy#id}; refused if the name has another copy by now
  /// @param markers the new marker of each volume in the copy
  /// @return the data that was set aside; empty if the volumes were missing or empty
  Optional<WholeCopy> install(String name, String id, SortedMap<String, Marker> markers)
      throws IOException;

  /// Keeps the current whole copy of a name unchanged until closed, also during newer rounds.
  HeldCopy hold(String name) throws IOException;

  /// Starts a copy as an empty directory, for programs to fill. Closing it without a commit
  /// discards it.
  ///
  /// @param expectedBytes refused unless the disk has room for them; 0 if unknown. A program is
  ///   ended anyway before it fills the disk
  IncomingCopy create(String name, long expectedBytes) throws IOException;

  /// Creates a volume that binds the host directory in the option `device`, which must exist.
  default void bind(String volume, SortedMap<String, String> options) throws IOException {
    throw new IOException("this node's engine has no host directories");
  }

  /// Returns the paths at which programs can read a volume in place. Fails if `expected` has a
  /// marker for the volume and the volume does not carry that marker.
  default LiveFiles files(String volume, SortedMap<String, Marker> expected) throws IOException {
    throw new IOException("this node's engine has no files");
  }

  /// Fails if a running container mounts this path of the host.
  default void requireUnmounted(String path) throws IOException {
    throw new IOException("this node's engine has no host files");
  }

  /// Deletes what programs were filling when the host or the copier crashed.
  default void removeLeftovers() throws IOException {}

  /// Runs a program in an empty directory.
  CopierProgram.ProgramExit run(CopierProgram program, InputStream stdin, OutputStream stdout)
      throws IOException;

  @Override
  void close();

  /// A directory with one subdirectory for each volume, named like it. Volumes of `skep up` also
  /// have a file `.skep-files/NAME`, which is installed with them if it is there.
  interface CopyDirectory extends AutoCloseable {
    /// Runs a program with this as its working directory, and returns when it has ended. The path
    /// differs between rounds. Neither stream is closed; if one fails, the program is killed.
    CopierProgram.ProgramExit run(CopierProgram program, InputStream stdin, OutputStream stdout)
        throws IOException;

    @Override
    void close();
  }

  /// Programs must only read it.
  interface HeldCopy extends CopyDirectory {
    WholeCopy copy();
  }

  interface IncomingCopy extends CopyDirectory {
    /// Adds a file of the host as `name`, with its owner and mode. The containers that write it are
    /// frozen meanwhile.
    default CopiedFile addHostFile(String path, String name, Duration maxPause) throws IOException {
      throw new IOException("this node's engine has no host files");
    }

    /// Syncs the directory and makes it the whole copy of its name.
    ///
    /// @param directories for each volume, its directory as a relative path, such as `pgdata` or
    ///   `.`; refused if one is missing or behind a symbolic link. Everything else is discarded
    /// @param instant of the data
    WholeCopy commit(SortedMap<String, String> directories, Instant instant) throws IOException;
  }

  /// @param record the file that records what `skep up` has sent to the volume; it may not exist
  record LiveFiles(Path data, Path record) {}

  /// @param instant the copy has everything that was written before
  record CopiedFile(Instant instant, long bytes) {}

  /// A round was given up because of {@link CopyRound#maxPause}. Nothing is frozen any more.
  final class PauseExceededException extends IOException {
    private static final long serialVersionUID = 1;

    private final String reason;
    private final Duration needed;

    /// @param needed an estimate or a lower bound of how long the freeze would have to last
    public PauseExceededException(String reason, Duration needed) {
      super(reason + "; raise --max-pause");
      this.reason = reason;
      this.needed = needed;
    }

    /// Returns the message without the advice to raise `--max-pause`.
    public String reason() {
      return reason;
    }

    public Duration needed() {
      return needed;
    }
  }

  /// Whether the node only simulates volumes, so that it can neither make nor read backups.
  default boolean isSimulated() {
    return false;
  }
}
