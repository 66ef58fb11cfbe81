package skep.core.urls;

/// What came back for a [ProbeRequest].
public sealed interface ProbeReply {
  record Status(int code, boolean isTls) implements ProbeReply {}

  /// Bytes of another protocol.
  record NotHttp() implements ProbeReply {}

  /// The server closed the connection without a byte.
  record Closed() implements ProbeReply {}

  record Silent() implements ProbeReply {}

  /// A project's own proxy that works, but whose host names are not known.
  record NoSite() implements ProbeReply {}

  record NoConnection(String why) implements ProbeReply {}

  default boolean isGood() {
    return this instanceof Status status && status.code() < 500;
  }

  /// Whether it is status 500, which a starting application rarely gives.
  default boolean isServerError() {
    return this instanceof Status status && status.code() == 500;
  }

  /// For people.
  default String text() {
    return switch (this) {
      case Status status -> "it answers with status " + status.code();
      case NotHttp _ -> "its response is not HTTP";
      case Closed _ -> "it closes the connection without a response";
      case Silent _ -> "it accepts a connection and does not respond";
      case NoSite _ -> "it is a proxy, and has no site for its bare address";
      case NoConnection(var why) -> why;
    };
  }
}
