package skep.ingress.tls;

import java.nio.ByteBuffer;

/// The server's side of one TLS connection. It knows no socket: the owner passes on what the client
/// sends, and sends what [#owes]. Encrypted data is in direct buffers, data in the clear in native
/// memory. One thread at a time.
///
/// After [#read] and [#end] the owner sends what the connection owes. This also advances the
/// handshake.
public interface TlsConnection extends AutoCloseable {
  /// More than the largest record with what may have to be sent before it.
  int RECORD_BYTES = 20 * 1024;

  /// Result of [#read] when the client has ended its data.
  int END = -1;

  /// Decrypts data of the client.
  ///
  /// @param received from the socket; consumed as far as there is room for the data
  /// @param plain address of memory that gets the data
  /// @param room bytes there, at least 1
  /// @return number of bytes; 0 when more must be received, or sent first if the connection owes
  ///   something; or {@link #END}
  /// @throws TlsException when the client breaks the rules; what the connection owes then says so
  ///   to the client
  int read(ByteBuffer received, long plain, int room) throws TlsException;

  /// Whether [#read] has more data without anything being received.
  boolean hasMore();

  /// Encrypts data for the client. Nothing is accepted before the handshake is over.
  ///
  /// @param plain address of the data
  /// @param toSend gets records; room for {@link #RECORD_BYTES} is always enough for one
  /// @return number of bytes that were encrypted
  int write(long plain, int bytes, ByteBuffer toSend) throws TlsException;

  /// Whether the connection has something to send besides the results of [#write].
  boolean owes();

  /// Moves what the connection owes into `toSend`, as far as there is room; {@link #RECORD_BYTES}
  /// are always enough for a part of it.
  void take(ByteBuffer toSend) throws TlsException;

  /// Whether the handshake is over.
  boolean isReady();

  /// An upper estimate of the memory that the connection holds now, native memory included.
  int heldBytes();

  /// Ends the data for the client: the connection owes the message that says so.
  void end() throws TlsException;

  /// Frees the connection. Calls after it have no effect.
  @Override
  void close();
}
