package skep.cluster.seal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.cluster.seal.SealKey.SealException;
import skep.model.ModelJson;
import skep.text.Failures;

/// File with a node's data key, which seals all other secrets on its disk. The data key is wrapped
/// by a second key. Without autolock, that key is in the same file, which then opens for everybody
/// who can read it. With autolock, it is the operator's unlock key and is never on this host's
/// disk.
///
/// Each new unlock key brings a new data key. The earlier ones are wrapped with it until {@link
/// #dropEarlier}. Versions of skep that know only one key refuse the file during that time.
///
/// Thread-safe. Each change replaces the whole file; a crash leaves the old or the new one.
public final class KeyFile implements DataKeys {
  private static final System.Logger LOG = System.getLogger(KeyFile.class.getName());
  private static final byte[] CONTEXT = "skep data key".getBytes(US_ASCII);
  private static final String HINT =
      "; restore it from a backup, or delete the node's state directory and join again";

  private final Path file;
  private Stored stored;
  private Optional<UnlockKey> unlockKey = Optional.empty();

  /// Newest first; empty while locked.
  private volatile List<SealKey> keys;

  /// @param wrapped the sealed data keys, in base64
  /// @param wrapping the key that seals them, in base64; empty when the operator has it
  /// @param since revision of the swarm's state that requested this; 0: none yet
  @Json
  record Stored(
      @Json.Property("Wrapped") String wrapped,
      @Json.Property("Wrapping") String wrapping,
      @Json.Property("Since") long since) {
    @Override
    public String toString() {
      return "Stored[***]";
    }
  }

  private KeyFile(Path file, Stored stored, List<SealKey> keys) {
    this.file = file;
    this.stored = stored;
    this.keys = keys;
  }

  /// Creates an unlocked data key; on disk when this returns.
  public static KeyFile create(Path file) throws IOException {
    var keys = List.of(SealKey.random());
    return new KeyFile(file, store(file, keys, Optional.empty(), 0), keys);
  }

  /// @throws IOException naming the file and what to do, when it is missing or damaged
  public static KeyFile load(Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + " is missing" + HINT);
    }
    try {
      var stored = ModelJson.read(Stored.class, Files.readAllBytes(file));
      var decoder = Base64.getDecoder();
      var wrapped = decoder.decode(stored.wrapped());
      if (stored.wrapping().isEmpty()) {
        return new KeyFile(file, stored, List.of());
      }
      var wrapping = SealKey.of(decoder.decode(stored.wrapping()));
      return new KeyFile(file, stored, unwrapped(wrapped, wrapping));
    } catch (IllegalArgumentException | NullPointerException | SealException e) {
      throw new IOException(file + " is damaged: " + Failures.message(e) + HINT, e);
    }
  }

  /// Whether the operator's unlock key is needed first.
  public boolean isLocked() {
    return keys.isEmpty();
  }

  /// Whether files may still be sealed with an earlier key.
  public boolean hasEarlierKeys() {
    return keys.size() > 1;
  }

  /// @throws IllegalStateException while locked
  @Override
  public List<SealKey> all() {
    var now = keys;
    if (now.isEmpty()) {
      throw new IllegalStateException(file + " is locked");
    }
    return now;
  }

  @Override
  public synchronized void write(Writer writer) throws IOException {
    writer.write(current());
  }

  /// Returns false for a wrong key; nothing changes on disk.
  public synchronized boolean unlock(UnlockKey key) {
    try {
      keys = unwrapped(Base64.getDecoder().decode(stored.wrapped()), key.key());
      unlockKey = Optional.of(key);
      return true;
    } catch (SealException _) {
      return false;
    }
  }

  /// Follows the swarm's setting. A new unlock key begins a new data key. A request older than the
  /// last one changes nothing, so a replayed log cannot unlock the file.
  ///
  /// @param wanted empty: autolock is off
  /// @param revision of the swarm's state
  /// @param copies key files of directories that were kept aside; they get the same lock
  /// @throws IllegalStateException while locked
  public synchronized void follow(Optional<UnlockKey> wanted, long revision, List<Path> copies)
      throws IOException {
    boolean isSame = wanted.equals(unlockKey);
    if (!isSame && revision <= stored.since()) {
      return;
    }
    try {
      // First: after a crash, the operator gives the old unlock key again, which opens the rest.
      for (var copy : copies) {
        relock(copy, wanted);
      }
    } finally {
      if (!isSame) {
        replace(wanted.isPresent() ? withNewKey() : all(), wanted, revision);
      }
    }
  }

  /// Removes the lock on a node that is no longer a manager, and its revision, because the node may
  /// later get another log. The data key was locked and may seal kept logs, so a new one begins.
  ///
  /// @throws IllegalStateException while locked
  public synchronized void forgetLock() throws IOException {
    replace(unlockKey.isPresent() ? withNewKey() : all(), Optional.empty(), 0);
  }

  /// Forgets all other keys, unless a newer one has begun meanwhile.
  ///
  /// @param key seals all of the node's files now
  /// @param copies as for {@link #follow}
  public synchronized void dropEarlier(SealKey key, List<Path> copies) throws IOException {
    if (current().equals(key)) {
      for (var copy : copies) {
        relock(copy, unlockKey);
      }
      replace(List.of(key), unlockKey, stored.since());
    }
  }

  /// A copy keeps its own data keys. One that this node cannot open stays as it is.
  private void relock(Path copy, Optional<UnlockKey> wanted) throws IOException {
    if (Files.notExists(copy)) {
      // Earlier versions set a log aside without its key.
      if (wanted.isPresent()) {
        store(copy, all(), wanted, 0);
      }
      return;
    }
    KeyFile other;
    try {
      other = load(copy);
    } catch (IOException _) {
      LOG.log(Level.WARNING, () -> copy + " cannot be read, so autolock does not cover it");
      return;
    }
    boolean isOpen = !other.isLocked() || unlockKey.filter(other::unlock).isPresent();
    if (isOpen && !other.unlockKey.equals(wanted)) {
      other.replace(other.all(), wanted, other.stored.since());
    }
  }

  private List<SealKey> withNewKey() {
    return Stream.concat(Stream.of(SealKey.random()), all().stream()).toList();
  }

  /// Nothing is sealed with a key before that is on disk.
  private void replace(List<SealKey> next, Optional<UnlockKey> lock, long revision)
      throws IOException {
    stored = store(file, next, lock, revision);
    keys = next;
    unlockKey = lock;
  }

  private static Stored store(Path file, List<SealKey> keys, Optional<UnlockKey> lock, long since)
      throws IOException {
    var bytes = ByteBuffer.allocate(keys.size() * SealKey.BYTES);
    keys.forEach(key -> bytes.put(key.bytes()));
    var wrapping = lock.map(UnlockKey::key).orElseGet(SealKey::random);
    var encoder = Base64.getEncoder();
    var stored =
        new Stored(
            encoder.encodeToString(wrapping.seal(bytes.array(), CONTEXT)),
            lock.isPresent() ? "" : encoder.encodeToString(wrapping.bytes()),
            since);
    AtomicFile.at(file).write(ModelJson.write(stored) + "\n");
    return stored;
  }

  private static List<SealKey> unwrapped(byte[] wrapped, SealKey wrapping) throws SealException {
    var bytes = wrapping.open(wrapped, CONTEXT);
    var keys = new ArrayList<SealKey>();
    for (int at = 0; at < bytes.length; at += SealKey.BYTES) {
      keys.add(SealKey.of(Arrays.copyOfRange(bytes, at, at + SealKey.BYTES)));
    }
    return List.copyOf(keys);
  }
}
