package skep.ingress.http;

/// Where a request comes from. Routing, the request log and the headers for tasks use this and
/// never ask the socket.
///
/// @param address of the client; empty: unknown
/// @param isTls whether the client's URL begins with `https`
public record RequestOrigin(String address, boolean isTls) {}
