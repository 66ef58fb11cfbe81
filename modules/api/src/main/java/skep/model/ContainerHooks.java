package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.stream.Stream;

/// Compose's `post_start` and `pre_stop`: commands that the node runs in a container, one after the
/// other, when it has started the container and before it stops it.
@Json
public record ContainerHooks(
    @Json.Property("PostStart") List<Hook> postStart,
    @Json.Property("PreStop") List<Hook> preStop) {

  public ContainerHooks {
    postStart = Fields.list(postStart);
    preStop = Fields.list(preStop);
  }

  public Stream<Hook> all() {
    return Stream.concat(postStart.stream(), preStop.stream());
  }

  /// One command.
  ///
  /// @param user empty: the container's
  /// @param dir empty: the container's working directory
  /// @param env `KEY=value`, added to the container's
  @Json
  public record Hook(
      @Json.Property("Command") List<String> command,
      @Json.Property("User") String user,
      @Json.Property("Privileged") boolean privileged,
      @Json.Property("Dir") String dir,
      @Json.Property("Env") List<String> env) {

    public Hook {
      command = Fields.list(command);
      user = Fields.text(user);
      dir = Fields.text(dir);
      env = Fields.list(env);
    }
  }
}
