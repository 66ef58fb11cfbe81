package skep.core.urls;

/// What came back for a [ProbeRequest].
public sealed interface ProbeReply {
  /// An HTTP response.
  ///
  /// @param isGood false from status 500 on, for a redirect to the same URL, and for a status that
  ///   [ProbeRequest#judged] rejects
  /// @param subject the subject of the sentence in [#text]: "it", or the requested path
  record Status(int code, boolean isTls, boolean isGood, String subject) implements ProbeReply {
    public Status(int code, boolean isTls) {
      this(code, isTls, code < 500, "it");
    }

    public Status rejected() {
      return new Status(code, isTls, false, subject);
    }

    private boolean isRedirectLoop() {
      return !isGood && code < 400;
    }
  }

  /// Bytes of another protocol.
  record NotHttp() implements ProbeReply {}

  /// The server closed the connection without a byte.
  record Closed() implements ProbeReply {}

  record Silent() implements ProbeReply {}

  /// A project's own proxy that works, but whose host names are not known.
  record NoSite() implements ProbeReply {}

  record NoConnection(String why) implements ProbeReply {}

  default boolean isGood() {
    return false;
  }

  /// Whether the reply is a failure that a starting application rarely causes. Status 404 and
  /// statuses above 500 do not count, because servers send them while their application is still
  /// loading.
  default boolean isLasting() {
    return this instanceof Status status
        && !isGood()
        && status.code() <= 500
        && status.code() != 404;
  }

  /// Returns the usual remedy for this failure, followed by a separator for the next hint; empty if
  /// there is no such remedy.
  ///
  /// @param port the port on which the application should listen in its container
  default String hint(int port) {
    return switch (this) {
      case NoConnection _ ->
          "it must listen on port %d of all addresses (0.0.0.0); ".formatted(port);
      case Status status when status.isRedirectLoop() ->
          "the application must trust the header X-Forwarded-Proto, by which it learns of HTTPS; ";
      case Status status when status.code() == 400 ->
          "the application may not accept this host name; ";
      default -> "";
    };
  }

  /// For people.
  default String text() {
    return switch (this) {
      case Status status when status.isRedirectLoop() -> status.subject() + " redirects to itself";
      case Status status -> status.subject() + " answers with status " + status.code();
      case NotHttp _ -> "its response is not HTTP";
      case Closed _ -> "it closes the connection without a response";
      case Silent _ -> "it accepts a connection and does not respond";
      case NoSite _ -> "it is a proxy, and has no site for its bare address";
      case NoConnection(var why) -> why;
    };
  }
}
