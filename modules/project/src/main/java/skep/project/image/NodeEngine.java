package skep.project.image;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import skep.base.Closeables;
import skep.base.Directories;
import skep.client.ApiException;
import skep.client.DaemonDialer.UnixConnection;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages;
import skep.protocol.SocketBridge;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.text.ImageName;

/// Makes a node's Docker Engine available through a Unix socket on this machine. Each connection to
/// the socket is forwarded as one transfer. The socket gives root access to the node, so only the
/// current user can enter its directory.
///
/// Builds get temporary tags. The node removes them when this object is closed or its connection is
/// lost.
final class NodeEngine implements BuildEngine, AutoCloseable {
  /// The number of transfers that are opened in advance. buildx makes about a dozen connections,
  /// one after another.
  private static final int SPARE_TRANSFERS = 2;

  private final Api api;
  private final Node node;
  private final TransferStream session;
  private final String prefix;
  private final Path socket;
  private final ServerSocketChannel listener;
  private final Set<SocketChannel> clients = ConcurrentHashMap.newKeySet();

  /// The temporary tags, by the complete names of the images.
  private final Map<String, String> tags = new HashMap<>();

  /// Completes with the reason when the socket stops accepting connections.
  private final CompletableFuture<String> refusal = new CompletableFuture<>();

  NodeEngine(Api api, Node node) throws IOException {
    this.api = api;
    this.node = node;
    this.session = api.transfer(new TransferRequest(node.id(), PushedImages.BUILD, Map.of()));
    try {
      this.prefix = session.readText();
      // Not below TMPDIR, because the path of a socket is limited to about 100 bytes.
      var directory = Files.createTempDirectory("skep-");
      this.socket = directory.resolve("engine");
      List.of(directory, socket).forEach(path -> path.toFile().deleteOnExit());
      this.listener =
          ServerSocketChannel.open(StandardProtocolFamily.UNIX)
              .bind(UnixDomainSocketAddress.of(socket));
    } catch (IOException e) {
      session.close();
      throw e;
    }
    for (int i = 0; i < SPARE_TRANSFERS; i++) {
      Thread.ofPlatform().daemon().name("skep-engine-accept").start(this::accept);
    }
  }

  Node node() {
    return node;
  }

  /// Returns the environment variables that point `docker` at the node, whichever Engine or builder
  /// the user has selected.
  Map<String, String> variables() {
    return Map.of(
        "DOCKER_HOST", "unix://" + socket,
        "DOCKER_CONTEXT", "default",
        "BUILDX_BUILDER", "default",
        "DOCKER_TLS", "",
        "DOCKER_TLS_VERIFY", "",
        "DOCKER_API_VERSION", "");
  }

  /// Opens each transfer before `docker` needs it, which halves the round trips of a connection.
  private void accept() {
    try {
      while (listener.isOpen()) {
        var stream = api.transfer(new TransferRequest(node.id(), PushedImages.ENGINE, Map.of()));
        try {
          var client = listener.accept();
          clients.add(client);
          Thread.ofPlatform().daemon().name("skep-engine").start(() -> carry(client, stream));
        } catch (IOException e) {
          stream.close();
          throw e;
        }
      }
    } catch (IOException | ApiException | UnreachableException | UserError e) {
      refusal.complete(ApiException.reason(e));
    } finally {
      // Close the listener, so that `docker` fails instead of waiting.
      Closeables.closeQuietly(listener);
    }
  }

  private void carry(SocketChannel client, TransferStream stream) {
    try (client;
        stream) {
      SocketBridge.join(new UnixConnection(client), client::shutdownOutput, stream);
    } catch (IOException _) {
      // `docker` aborts its connections when it has finished, and reports real failures itself.
    } finally {
      clients.remove(client);
    }
  }

  /// Checks the node after a failed build, because `docker` may not have seen a cause on the node.
  ///
  /// @throws IOException if the node was lost, lacks its Engine or space, or has refused a
  ///   connection
  void requireSound() throws IOException {
    session.writeText("");
    var _ = session.readText();
    if (refusal.isDone()) {
      throw new IOException(refusal.join());
    }
  }

  @Override
  public String ownPlatform() {
    return BuildPlatforms.ofNodes(List.of(node)).getFirst();
  }

  @Override
  public List<String> tags(SharedBuild build, String platform) {
    var tag = prefix + tags.size();
    build.names().forEach(name -> tags.putIfAbsent(name, tag));
    return List.of(alias(build.first().image()));
  }

  @Override
  public String alias(String image) {
    return Objects.requireNonNull(tags.get(ImageName.complete(image)));
  }

  /// Returns once the node has the result of a build on disk, as a pushed image.
  ImageVariant adopt(SharedBuild build) throws IOException {
    session.writeText(alias(build.first().image()));
    return ModelJson.read(ImageVariant.class, session.readText()).withNodes(List.of(node.id()));
  }

  @Override
  public void close() {
    Closeables.closeQuietly(listener);
    clients.forEach(Closeables::closeQuietly);
    session.close();
    Directories.deleteTreeQuietly(Objects.requireNonNull(socket.getParent()));
  }
}
