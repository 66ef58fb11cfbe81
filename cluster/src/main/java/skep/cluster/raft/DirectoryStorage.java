package skep.cluster.raft;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.text.Failures;

/// A log directory with `raft.log`, temporarily `raft.log.new`, and `raft.ack`, the record of what
/// was acknowledged. Only the owner can access it (0700, files 0600), because the log contains the
/// swarm's secrets.
public final class DirectoryStorage implements LogStorage {
  private static final System.Logger LOG = System.getLogger(DirectoryStorage.class.getName());
  private static final String LIVE = "raft.log";
  private static final String CREATED = "raft.log.new";
  private static final String ACKS = "raft.ack";

  private final Path directory;
  private final DataKeys keys;
  private volatile @Nullable AckFile acks;

  /// Creates `directory` if it is missing.
  public DirectoryStorage(Path directory, DataKeys keys) throws IOException {
    this.directory = directory;
    this.keys = keys;
    var existing = directory.toAbsolutePath();
    while (existing != null && !Files.exists(existing)) {
      existing = existing.getParent();
    }
    Files.createDirectories(directory, ownerOnly("rwx------"));
    if (isPosix()) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    }
    if (existing != null) {
      force(existing);
    }
  }

  @Override
  public LogFile open() throws IOException {
    Files.deleteIfExists(directory.resolve(CREATED));
    boolean isNew = !Files.exists(directory.resolve(LIVE));
    var file = openFile(LIVE, Set.of(CREATE, READ, WRITE));
    if (isNew) {
      force(directory);
    }
    return file;
  }

  @Override
  public LogFile create() throws IOException {
    return openFile(CREATED, Set.of(CREATE, READ, WRITE, TRUNCATE_EXISTING));
  }

  @Override
  public void replace(LogFile created) throws IOException {
    created.force();
    Files.move(directory.resolve(CREATED), directory.resolve(LIVE), ATOMIC_MOVE);
    force(directory);
  }

  @Override
  public byte[] readAcks() {
    var file = directory.resolve(ACKS);
    if (!Files.exists(file)) {
      return new byte[0];
    }
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      LOG.log(Level.WARNING, file + " cannot be read", e);
      return new byte[(int) AckRecord.FILE_BYTES];
    }
  }

  @Override
  public void writeAcks(long position, ByteBuffer page) throws IOException {
    var file = acks;
    if (file == null) {
      file = openAcks();
      acks = file;
    }
    file.write(position, page);
  }

  @Override
  public void forceAcks() throws IOException {
    var file = acks;
    if (file != null) {
      file.channel().force(false);
    }
  }

  @Override
  public void forceAcksSoon() {
    Thread.startVirtualThread(() -> {
      try {
        forceAcks();
      } catch (IOException e) {
        LOG.log(Level.DEBUG, "closed meanwhile, or the next write fails too", e);
      }
    });
  }

  @Override
  public void close() throws IOException {
    var file = acks;
    if (file != null) {
      file.channel().close();
      acks = null;
    }
  }

  /// Opens the file with its full length, because direct writes must not change the length.
  private AckFile openAcks() throws IOException {
    var path = directory.resolve(ACKS);
    boolean isNew = !Files.exists(path);
    try (var file = FileChannel.open(path, Set.of(CREATE, WRITE), ownerOnly("rw-------"))) {
      if (file.size() < AckRecord.FILE_BYTES) {
        file.write(ByteBuffer.allocate((int) (AckRecord.FILE_BYTES - file.size())), file.size());
      }
      file.force(true);
    }
    if (isNew) {
      force(directory);
    }
    try {
      return new AckFile(FileChannel.open(path, WRITE, direct()), true);
    } catch (IOException | ReflectiveOperationException | UnsupportedOperationException e) {
      return new AckFile(FileChannel.open(path, WRITE), false);
    }
  }

  /// `ExtendedOpenOption.DIRECT`, by name: not every JDK has it, and the compiler warns about it.
  private static OpenOption direct() throws ReflectiveOperationException {
    return (OpenOption)
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
  }

  /// @param isDirect whether writes bypass the operating system's cache; if the file system does
  ///   not support that, each write is forced
  /// @param buffer aligned for direct writes
  private record AckFile(FileChannel channel, boolean isDirect, ByteBuffer buffer) {
    AckFile(FileChannel channel, boolean isDirect) {
      this(
          channel,
          isDirect,
          ByteBuffer.allocateDirect((int) AckRecord.FILE_BYTES)
              .alignedSlice(AckRecord.BLOCK_BYTES));
    }

    void write(long position, ByteBuffer page) throws IOException {
      buffer.clear().put(page).flip();
      long at = position;
      while (buffer.hasRemaining()) {
        at += channel.write(buffer, at);
      }
      if (!isDirect) {
        channel.force(false);
      }
    }
  }

  @Override
  public String name() {
    return directory.resolve(LIVE).toString();
  }

  @Override
  public DataKeys keys() {
    return keys;
  }

  /// Whether the log in `directory` needs no other key. Changes nothing, so it may be in use.
  public static boolean isSealedWith(Path directory, SealKey key) throws IOException {
    var path = directory.resolve(LIVE);
    try (var file = new ChannelFile(path, FileChannel.open(path, READ))) {
      return LogRecords.isSealedWith(file, key);
    } catch (NoSuchFileException _) {
      return true;
    }
  }

  private LogFile openFile(String name, Set<? extends OpenOption> options) throws IOException {
    var path = directory.resolve(name);
    return new ChannelFile(path, FileChannel.open(path, options, ownerOnly("rw-------")));
  }

  private FileAttribute<?>[] ownerOnly(String permissions) {
    return isPosix()
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  private boolean isPosix() {
    return directory.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /// A file's name is durable only after its directory was forced. Windows cannot do that and does
  /// not need it.
  private static void force(Path directory) throws IOException {
    if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return;
    }
    try (var channel = FileChannel.open(directory, READ)) {
      channel.force(true);
    }
  }

  private record ChannelFile(Path path, FileChannel channel) implements LogFile {
    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public void read(ByteBuffer target, long position) throws IOException {
      long at = position;
      try {
        while (target.hasRemaining()) {
          int count = channel.read(target, at);
          if (count < 0) {
            return;
          }
          at += count;
        }
      } catch (ClosedChannelException stopping) {
        throw stopping;
      } catch (IOException badSector) {
        throw new CorruptLogException(path.toString(), at, Failures.message(badSector));
      }
    }

    @Override
    public void append(ByteBuffer source) throws IOException {
      long at = channel.size();
      while (source.hasRemaining()) {
        at += channel.write(source, at);
      }
    }

    @Override
    public void force() throws IOException {
      channel.force(false);
    }

    @Override
    public void truncate(long size) throws IOException {
      channel.truncate(size);
      channel.force(true);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
