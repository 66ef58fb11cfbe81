package skep.cluster.overlay.linux;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import skep.ingress.libc.NativeCalls;

/// A named network namespace of Linux, for opening sockets and deleting connections in it. A socket
/// stays in the namespace where it was opened, and any thread can use it.
public final class NetworkNamespace implements OverlayResolver.Opener {
  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int CLONE_NEWNET = 0x40000000;
  private static final int EPERM = 1;

  private final Path file;

  /// @param file such as one below /run/netns
  public NetworkNamespace(Path file) {
    this.file = file;
  }

  /// Changes when the namespace was created again, as after a reboot. Sockets of the old one then
  /// receive nothing.
  ///
  /// @throws IOException when there is no such namespace
  @Override
  public Object identity() throws IOException {
    return Files.getAttribute(file, "unix:ino");
  }

  /// Runs `opening` inside, on a thread of its own that ends with it.
  ///
  /// @throws IOException when the namespace cannot be entered
  @Override
  public <T> T call(Callable<T> opening) throws IOException {
    var result = new CompletableFuture<T>();
    // The JDK starts threads with its first socket, which must not be inside the namespace.
    DatagramChannel.open().close();
    Thread.ofPlatform()
        .name("skep-netns")
        .start(() -> {
          try {
            Libc.enter(file);
            result.complete(opening.call());
          } catch (Throwable failure) {
            result.completeExceptionally(failure);
          }
        });
    try {
      return result.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException known ? known : new IOException(e.getCause());
    }
  }

  /// Deletes the connections with one of `marks` in the kernel, so that their next packet counts as
  /// new.
  void forgetConnections(SortedSet<Integer> marks) throws IOException {
    if (!marks.isEmpty()) {
      boolean _ = call(() -> Libc.forgetConnections(marks));
    }
  }

  /// Loaded with the first network.
  private static final class Libc {
    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW_CLOEXEC = 0x80003;
    private static final int NETLINK_NETFILTER = 12;

    /// `IPCTNL_MSG_CT_DELETE` of `NFNL_SUBSYS_CTNETLINK`.
    private static final short DELETE_CONNECTIONS = 0x102;

    private static final short REQUEST_AND_ACKNOWLEDGE = 5;
    private static final short CTA_MARK = 8;
    private static final short CTA_MARK_MASK = 21;
    private static final int REQUEST_BYTES = 36;
    private static final int REPLY_BYTES = 256;
    private static final int ERROR_AT = 16;

    private static final MemorySegment OPEN = NativeCalls.function("open");
    private static final MemorySegment SETNS = NativeCalls.function("setns");
    private static final MemorySegment CLOSE = NativeCalls.function("close");
    private static final MemorySegment SOCKET = NativeCalls.function("socket");
    private static final MemorySegment SEND = NativeCalls.function("send");
    private static final MemorySegment RECV = NativeCalls.function("recv");

    /// Moves the calling thread.
    static void enter(Path file) throws IOException {
      try (var libc = new NativeCalls()) {
        int fd =
            libc.call(OPEN, libc.arena().allocateFrom(file.toString()).address(), O_RDONLY_CLOEXEC);
        check(fd, "the network namespace " + file + " cannot be opened");
        int entered = libc.call(SETNS, fd, CLONE_NEWNET);
        libc.call(CLOSE, fd);
        check(entered, "the network namespace " + file + " cannot be entered");
      }
    }

    static boolean forgetConnections(SortedSet<Integer> marks) throws IOException {
      var failure = "connections cannot be forgotten";
      try (var libc = new NativeCalls()) {
        int fd = libc.call(SOCKET, AF_NETLINK, SOCK_RAW_CLOEXEC, NETLINK_NETFILTER);
        check(fd, failure);
        try {
          var memory = libc.arena().allocate(REPLY_BYTES, 8);
          for (int mark : marks) {
            memory.asByteBuffer().put(request(mark));
            check(libc.call(SEND, fd, memory.address(), REQUEST_BYTES, 0), failure);
            check(libc.call(RECV, fd, memory.address(), REPLY_BYTES, 0), failure);
            check(memory.get(JAVA_INT, ERROR_AT), failure);
          }
          return true;
        } finally {
          libc.call(CLOSE, fd);
        }
      }
    }

    /// A netlink message: its own header, that of netfilter, and two attributes in network order.
    private static ByteBuffer request(int mark) {
      var request = ByteBuffer.allocate(REQUEST_BYTES).order(ByteOrder.nativeOrder());
      request.putInt(REQUEST_BYTES).putShort(DELETE_CONNECTIONS).putShort(REQUEST_AND_ACKNOWLEDGE);
      request.putInt(1).putInt(0);
      request.putInt(0);
      request.putShort((short) 8).putShort(CTA_MARK);
      request.order(ByteOrder.BIG_ENDIAN).putInt(mark).order(ByteOrder.nativeOrder());
      request.putShort((short) 8).putShort(CTA_MARK_MASK).putInt(-1);
      return request.flip();
    }

    /// @param result negative: an error number
    private static void check(int result, String failure) throws IOException {
      if (result < 0) {
        var fix = result == -EPERM ? ": the daemon needs CAP_SYS_ADMIN" : "";
        throw new IOException("%s (error %d%s)".formatted(failure, -result, fix));
      }
    }
  }
}
