package skep.ingress;

import java.time.Duration;

/// How long the proxy keeps an HTTP client while no data moves. The reasons are in
/// docs/design/ingress.md.
///
/// @param keepAlive between two requests
/// @param silentSender in the middle of a request's body
/// @param pausedReader while the client does not read its response
/// @param halfClosedStream after the end of the client's input, once the response has begun
/// @param halfClosedWait the same before the response, and after a protocol upgrade
public record HttpTimeouts(
    Duration keepAlive,
    Duration silentSender,
    Duration pausedReader,
    Duration halfClosedStream,
    Duration halfClosedWait) {

  public static final HttpTimeouts DEFAULT =
      new HttpTimeouts(
          Duration.ofSeconds(75),
          Duration.ofSeconds(60),
          Duration.ofHours(1),
          Duration.ofSeconds(5),
          Duration.ofMinutes(5));
}
