package skep.client;

import io.avaje.jsonb.Json;
import java.util.Optional;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.text.Failures;

/// The daemon refused a request. The message is the daemon's own text, ready to be shown.
public final class ApiException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int status;
  private final String kind;
  private final String hint;

  public ApiException(int status, String message, String kind, String hint) {
    super(message);
    this.status = status;
    this.kind = kind;
    this.hint = hint;
  }

  /// The refusal in a daemon's response.
  public static ApiException of(int status, String body) {
    var error = ErrorBody.parse(status, body);
    return new ApiException(
        status, error.message(), error.kind().orElse(""), error.hint().orElse(""));
  }

  /// The message of a failure for people: without the `rpc error: code = ... desc = ` with which
  /// the API, like Docker's, begins some refusals.
  public static String reason(Exception failure) {
    return withoutRpcPrefix(Failures.message(failure));
  }

  /// The same for a text that may quote a refusal.
  public static String withoutRpcPrefix(String text) {
    return text.replaceAll("rpc error: code = \\w+ desc = ", "");
  }

  /// HTTP status, 400 or more.
  public int status() {
    return status;
  }

  /// The kind of refusal (`NO_LEADER`, `OUT_OF_SEQUENCE`, ...), if the daemon gave one.
  public Optional<String> kind() {
    return Optional.of(kind).filter(given -> !given.isEmpty());
  }

  /// What to do next, if the daemon knows.
  public Optional<String> hint() {
    return Optional.of(hint).filter(given -> !given.isEmpty());
  }

  /// JSON body of a refusal: Docker's `message`, and the fields that skep adds.
  ///
  /// @param message for people
  /// @param kind of refusal, by skep's name
  /// @param hint what to do next
  @Json
  public record ErrorBody(
      @Json.Property("message") String message,
      @Json.Property("kind") Optional<String> kind,
      @Json.Property("hint") Optional<String> hint) {

    public ErrorBody {
      message = Fields.text(message);
      kind = Fields.option(kind);
      hint = Fields.option(hint);
    }

    /// The parsed body; if it has another form, the whole text is the message.
    public static ErrorBody parse(int status, String body) {
      try {
        return ModelJson.read(ErrorBody.class, body);
      } catch (IllegalArgumentException notJson) {
        var text = body.isBlank() ? "status " + status : body.strip();
        return new ErrorBody(text, Optional.empty(), Optional.empty());
      }
    }
  }
}
