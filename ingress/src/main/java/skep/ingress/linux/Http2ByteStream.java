package skep.ingress.linux;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.SortedMap;
import skep.ingress.http.BadMessage;
import skep.ingress.http.ResponseHead;
import skep.ingress.http2.Http2Stream;
import skep.ingress.linux.Syscalls.Errno;

/// One stream of an {@link Http2Connection}, which is read and written like a connection of its
/// own. Buffers are those of the loop. Loop thread only.
final class Http2ByteStream implements ClientStream {
  private static final System.Logger LOG = System.getLogger(Http2ByteStream.class.getName());

  private final Http2Connection connection;
  private final Http2Stream stream;

  Http2ByteStream(Http2Connection connection, Http2Stream stream) {
    this.connection = connection;
    this.stream = stream;
  }

  /// Tells the end of the stream that it has changed, as epoll would.
  void tell(HttpEnd end) {
    int events = Libc.EPOLLIN | Libc.EPOLLOUT;
    end.ready(stream.isBroken() ? events | Libc.EPOLLHUP : events);
  }

  /// See {@link Http2Stream#isUnprocessed}.
  boolean isUnprocessed() {
    return stream.isUnprocessed();
  }

  /// See {@link Http2Stream#wantTrailers}.
  void wantTrailers() {
    stream.wantTrailers();
  }

  /// See {@link Http2Stream#respond}.
  int respond(ResponseHead head, SortedMap<String, String> added, List<String> cookies) {
    connection.soon();
    return stream.respond(head, added, cookies);
  }

  @Override
  public int fd() {
    return connection.stream.fd();
  }

  @Override
  public boolean isSocket() {
    return false;
  }

  @Override
  public long read(long buffer, int length) {
    var bytes = connection.http.exchanged();
    int read = stream.read(bytes, length);
    connection.soon();
    if (read > 0) {
      connection.loop.bytes().put(0, bytes, 0, read);
    }
    return switch (read) {
      case Http2Stream.NOTHING_YET -> Errno.EAGAIN;
      case Http2Stream.BROKEN -> Errno.ECONNABORTED;
      default -> read;
    };
  }

  @Override
  public boolean hasMore() {
    return false;
  }

  @Override
  public int room() {
    return stream.room();
  }

  @Override
  public long write(long buffer, int length) {
    var bytes = connection.http.exchanged();
    connection.loop.bytes().get(0, bytes, 0, length);
    return write(bytes, 0, length, connection.loop);
  }

  @Override
  public long write(byte[] bytes, int from, int length, EpollLoop loop) {
    try {
      int written = stream.write(bytes, from, from + length);
      connection.recount();
      connection.soon();
      return stream.isBroken() ? Errno.ECONNABORTED : written;
    } catch (BadMessage bad) {
      LOG.log(Level.DEBUG, () -> "a message does not fit into HTTP/2: " + bad.getMessage());
      return Errno.ECONNABORTED;
    }
  }

  @Override
  public long flush() {
    return 0;
  }

  @Override
  public boolean hasUnsent() {
    return false;
  }

  @Override
  public boolean isEmptied(int bytes, int length) {
    return false;
  }

  @Override
  public int heldBytes() {
    return stream.heldBytes();
  }

  @Override
  public boolean isPlain() {
    return false;
  }

  @Override
  public void shutdownOutput() {
    stream.end();
    connection.soon();
  }

  @Override
  public void free() {
    stream.close();
    connection.soon();
  }
}
