package skep.ingress.linux;

/// The bytes of a client's connection in the clear, whether the client speaks TLS or not. Results
/// are those of system calls: a number of bytes, or the negated error number, {@link
/// Syscalls.Errno#EAGAIN} when the caller has to wait for epoll. A TLS handshake happens inside
/// {@link #read}, which answers EAGAIN until it is done. Loop thread only.
interface ClientStream {
  /// The socket, for epoll and for the client's address.
  int fd();

  /// Whether the socket is the stream's own. Otherwise the owner does not watch or close it.
  default boolean isSocket() {
    return true;
  }

  /// Reads up to `length` bytes to `buffer`; 0 at the end of the client's data.
  long read(long buffer, int length);

  /// Whether the last {@link #read} took all that the socket had, so that epoll reports what comes
  /// next.
  ///
  /// @param bytes that it read
  /// @param length that it was asked for
  boolean isEmptied(int bytes, int length);

  /// Whether {@link #read} has more without epoll's mention: decrypted bytes that did not fit.
  boolean hasMore();

  /// How many bytes should be read at once for this stream; 0 when it takes none now, and epoll's
  /// events follow as after a {@link #write} that took less than all.
  default int room() {
    return EpollLoop.BUFFER_BYTES;
  }

  /// Writes up to `length` bytes; fewer if the socket is full. Bytes that it counted may still have
  /// to leave, see {@link #flush}.
  long write(long buffer, int length);

  /// The same for a part of an array, by way of the loop's buffer.
  default long write(byte[] bytes, int from, int length, EpollLoop loop) {
    loop.bytes().put(0, bytes, from, length);
    return write(loop.buffer().address(), length);
  }

  /// Sends encrypted bytes that the socket did not accept before. 0 when nothing is left.
  long flush();

  /// Whether bytes that {@link #write} counted, or a message of a handshake, wait for room in the
  /// socket. The owner then calls {@link #flush} when epoll reports room.
  boolean hasUnsent();

  /// Whether the bytes on the socket are those of {@link #read} and {@link #write}, so that it can
  /// be given to {@link EpollTcpPair}.
  boolean isPlain();

  /// Memory that the stream holds, on the heap or in a native library.
  default int heldBytes() {
    return 0;
  }

  /// Tells the client that no more data follows.
  void shutdownOutput();

  /// Frees everything except the socket. Called once, last.
  void free();

  /// A connection without TLS.
  record Plain(Syscalls sys, int fd) implements ClientStream {
    @Override
    public long read(long buffer, int length) {
      return sys.receive(fd, buffer, length);
    }

    @Override
    public boolean isEmptied(int bytes, int length) {
      return bytes < length;
    }

    @Override
    public boolean hasMore() {
      return false;
    }

    @Override
    public long write(long buffer, int length) {
      return sys.send(fd, buffer, length);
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
    public boolean isPlain() {
      return true;
    }

    @Override
    public void shutdownOutput() {
      sys.shutdownOutput(fd);
    }

    @Override
    public void free() {}
  }
}
