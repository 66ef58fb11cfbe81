package skep.ingress.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.ingress.linux.Syscalls.Errno;

/// A Unix socket that sends copies of a process's listening sockets to each client: one packet for
/// each, then the end. Releases hand their ports to each other by it, so this must not change.
public final class ListenerOffer implements AutoCloseable {
  private final int fd;
  private boolean isClosed;

  /// Listens at `path`. Clients wait until {@link #start}.
  public ListenerOffer(Path path) throws IOException {
    Files.deleteIfExists(path);
    try (var unix = new UnixSockets()) {
      fd = unix.listen(path);
    }
  }

  public void start(ListeningSockets sockets) {
    Thread.ofPlatform().daemon().name("skep-listener-offer").start(() -> serve(sockets));
  }

  private void serve(ListeningSockets sockets) {
    try (var unix = new UnixSockets()) {
      while (true) {
        int client = unix.accept(fd);
        if (client >= 0) {
          unix.sendAll(client, sockets);
        } else if (client != Errno.EINTR && client != Errno.ECONNABORTED) {
          break;
        }
      }
      synchronized (this) {
        isClosed = true;
        unix.close(fd);
      }
    }
  }

  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      try (var sys = new Syscalls()) {
        sys.stopListening(fd); // wakes the thread, which closes it
      }
    }
  }
}
