package skep.cluster.delivery;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import skep.base.DiskBudget;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.EngineImages;
import skep.health.NodeHealth;
import skep.model.ModelJson;
import skep.model.NodeAbility;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.NodeDisks.DiskSpace;
import skep.protocol.SocketBridge;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// Lets an administrator's `docker` build with this node's Engine. Thread-safe.
///
/// A *session* is one [PushedImages#BUILD] transfer. A session's builds get only temporary tags, so
/// they never take a tag away from another image. The node removes the temporary tags when the
/// session ends, because a killed or disconnected client could not remove them.
final class NodeBuilds {
  private static final System.Logger LOG = System.getLogger(NodeBuilds.class.getName());

  /// The prefix of all temporary tags. No registry can have this host name.
  private static final String REPOSITORY = "skep.invalid/node-build:";

  /// The entry for the build cache in [UnsyncedPulls] while a session runs. No image can have this
  /// name.
  private static final String CACHE = "the build cache";

  private final EngineImages engine;
  private final EngineDialer dialer;
  private final UnsyncedPulls unsynced;
  private final Adoption adoption;

  /// The prefixes of the tags of the running sessions. Guarded by `this`.
  private final Set<String> sessions = new HashSet<>();

  @FunctionalInterface
  interface Adoption {
    /// @param isSuspect whether a power cut may have damaged the build cache
    ImageVariant adopt(String tag, boolean isSuspect) throws IOException;
  }

  NodeBuilds(EngineImages engine, EngineDialer dialer, UnsyncedPulls unsynced, Adoption adoption) {
    this.engine = engine;
    this.dialer = dialer;
    this.unsynced = unsynced;
    this.adoption = adoption;
  }

  /// Serves [PushedImages#ENGINE]. Clients open this transfer in advance, and the Engine would
  /// close an idle connection. This method therefore waits for the client's first byte before it
  /// connects to the Engine.
  void connect(TransferStream stream) throws IOException {
    var first = stream.in().readNBytes(1);
    try (var connection = dialer.dial()) {
      connection.out().write(first);
      SocketBridge.join(connection, connection::endOutput, stream);
    }
  }

  /// Serves [PushedImages#BUILD], until the client closes the transfer or is lost.
  void session(TransferGrant grant, TransferStream stream) throws IOException {
    requireEngine();
    // Nodes may share an Engine, so each node removes only the tags that contain its own id.
    var ofNode = REPOSITORY + grant.target() + "-";
    var prefix = ofNode + UUID.randomUUID() + "-";
    try {
      begin(prefix);
      boolean isSuspect = unsynced.isSuspect(CACHE);
      stream.writeText(prefix);
      while (true) {
        var tag = stream.readText();
        if (tag.isEmpty()) {
          requireEngine();
          requireSpace();
          stream.writeText("");
          continue;
        }
        if (!tag.startsWith(prefix) || !tag.substring(prefix.length()).matches("\\d{1,9}")) {
          throw new IOException("the tag to adopt belongs to no build of this transfer");
        }
        var variant = adoption.adopt(tag, isSuspect);
        checked();
        stream.writeText(ModelJson.write(variant));
      }
    } finally {
      end(ofNode, prefix);
    }
  }

  private void requireEngine() throws IOException {
    try {
      dialer.dial().close();
    } catch (IOException e) {
      throw new IOException(NodeAbility.ENGINE_SILENT.reason() + ": " + Failures.message(e), e);
    }
  }

  /// Fails if a disk of the Engine is nearly full. The node checks this itself, because the leader
  /// learns of a full disk only from the node's next description.
  private void requireSpace() throws IOException {
    for (var directory : engine.directories()) {
      var disk = DiskBudget.of(directory);
      if (new DiskSpace("", disk.totalBytes(), disk.freeBytes(), 0, 0).isNearlyFull(false)) {
        throw new IOException(NodeAbility.DISK_FULL.reason() + "; " + NodeHealth.FREE_DISK);
      }
    }
  }

  private synchronized void begin(String prefix) throws IOException {
    sessions.add(prefix);
    unsynced.begin(CACHE);
  }

  /// Records that a build gave an intact image, so the build cache is not suspect any more. The
  /// cache stays listed as unsynced, because the running sessions still write to it.
  private synchronized void checked() throws IOException {
    if (unsynced.isSuspect(CACHE)) {
      unsynced.checked(CACHE);
      unsynced.begin(CACHE);
    }
  }

  /// Ends a session and removes its tags, along with any tags that a crashed daemon has left
  /// behind.
  private synchronized void end(String ofNode, String prefix) {
    sessions.remove(prefix);
    try {
      for (var image : engine.list()) {
        for (var tag : image.tags()) {
          if (tag.startsWith(ofNode) && sessions.stream().noneMatch(tag::startsWith)) {
            var _ = engine.remove(tag);
          }
        }
      }
      if (sessions.isEmpty()) {
        engine.sync();
        unsynced.synced(CACHE);
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, () -> "cannot clean up after a build: " + Failures.message(e));
    }
  }
}
