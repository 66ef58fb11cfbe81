package skep.ingress.control;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.base.Closeables;

/// The daemon's end of a control socket. For one calling thread at a time; after an exception it
/// must be closed.
public final class ProxyConnection implements AutoCloseable {
  private final SocketChannel channel;
  private final BlockingQueue<CompletableFuture<ProxyResponse>> waiting =
      new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private ProxyConnection(SocketChannel channel) {
    this.channel = channel;
  }

  /// @throws IOException when no proxy listens there
  public static ProxyConnection open(Path socket) throws IOException {
    var connection = new ProxyConnection(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    Thread.ofPlatform().daemon().name("skep-proxy-control").start(connection::readResponses);
    return connection;
  }

  /// Runs `action` on any thread when either side has closed the connection.
  public void onEnd(Runnable action) {
    var _ = ended.thenRun(action);
  }

  /// @throws SocketTimeoutException when the proxy does not respond in time
  public ProxyResponse call(ProxyRequest request, Duration timeout) throws IOException {
    var response = new CompletableFuture<ProxyResponse>();
    waiting.add(response);
    // Closing also ends a write that blocks.
    var _ =
        response
            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(_ -> {
              close();
              return ProxyResponse.EMPTY;
            });
    try {
      ControlFrames.write(channel, request);
    } catch (IOException e) {
      response.completeExceptionally(e);
    }
    try {
      // With a timeout, by which the watchdog of the caller's loop knows that the wait ends.
      return response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw e instanceof TimeoutException || e.getCause() instanceof TimeoutException
          ? new SocketTimeoutException("no response within " + timeout.toSeconds() + " s")
          : new IOException("the connection to it broke", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private void readResponses() {
    try {
      while (true) {
        var response =
            ControlFrames.read(channel, ProxyResponse.class, ControlFrames.MAX_RESPONSE_BYTES);
        var caller = waiting.poll();
        if (caller == null) {
          throw new IOException("a response without a request");
        }
        caller.complete(response);
      }
    } catch (IOException e) {
      close();
      waiting.forEach(caller -> caller.completeExceptionally(e));
      ended.complete(null);
    }
  }

  @Override
  public void close() {
    Closeables.closeQuietly(channel);
  }
}
