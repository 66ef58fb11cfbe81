package skep.ingress.http;

import java.util.List;

/// Where a request comes from. Routing, the request log and the headers for tasks use this and
/// never ask the socket.
///
/// @param address of the client; empty: unknown
/// @param isTls whether the client's URL begins with `https`
/// @param peer the other end of the connection, or the one that its PROXY protocol header names
/// @param forwardedFor the entries of `X-Forwarded-For` if the peer is a trusted proxy
public record RequestOrigin(String address, boolean isTls, String peer, List<String> forwardedFor) {
  /// A client that is the peer itself.
  public RequestOrigin(String address, boolean isTls) {
    this(address, isTls, address, List.of());
  }
}
