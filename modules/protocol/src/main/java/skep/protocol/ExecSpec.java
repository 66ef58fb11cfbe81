package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// Body of `POST /skep/tasks/{id}/exec`: a command to run in a task's container. The names are
/// those of Docker's `POST /containers/{id}/exec`.
///
/// @param env `NAME=value`
@Json
public record ExecSpec(
    @Json.Property("Cmd") List<String> command,
    @Json.Property("Tty") boolean isTty,
    @Json.Property("AttachStdin") boolean hasInput,
    @Json.Property("Env") List<String> env,
    @Json.Property("User") String user,
    @Json.Property("WorkingDir") String directory) {

  public ExecSpec {
    command = Fields.list(command);
    env = Fields.list(env);
    user = Fields.text(user);
    directory = Fields.text(directory);
  }

  /// Response: the command is ready. `GET /skep/tasks/{task}/exec?exec=ID` starts it and reads its
  /// output, within 10 s.
  @Json
  public record ExecCreated(@Json.Property("ID") String id) {}

  /// One line of a command's output. Stream `stdout` or `stderr`: bytes; `exit`: the command ended
  /// with `Code`; `lost`: its result is unknown, `Text` says why.
  ///
  /// @param data base64
  @Json
  public record ExecLine(
      @Json.Property("Stream") String stream,
      @Json.Property("Data") String data,
      @Json.Property("Code") int code,
      @Json.Property("Text") String text) {
    public static final String EXIT = "exit";
    public static final String LOST = "lost";

    public ExecLine {
      data = Fields.text(data);
      text = Fields.text(text);
    }
  }
}
