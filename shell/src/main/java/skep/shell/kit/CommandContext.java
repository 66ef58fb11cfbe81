package skep.shell.kit;

import java.util.List;
import java.util.function.Supplier;
import skep.client.ApiPath;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

/// Context of a running command: daemon, output, time.
///
/// @param release of this program; to find it out takes a while
public record CommandContext(
    Console console,
    Api api,
    Pacer pacer,
    DaemonStarter daemonStarter,
    NodeEntry nodeEntry,
    Supplier<String> release) {

  /// The same command with another place for its output.
  public CommandContext with(Console other) {
    return new CommandContext(other, api, pacer, daemonStarter, nodeEntry, release);
  }

  /// Prints a line for people.
  public void line(String text) {
    console.line(text);
  }

  /// Says something on stderr at once.
  public void warn(String text) {
    console.warn(text);
  }

  /// A document of the API with all of its fields, to be shown or edited.
  ///
  /// @param path its segments
  public Value get(String... path) {
    return get(ApiPath.of(path));
  }

  public Value get(ApiPath path) {
    return JsonText.read(api.get(path));
  }

  /// The same as a record, for decisions in code.
  public <T> T get(Class<T> type, ApiPath path) {
    return ModelJson.read(type, api.get(path));
  }

  public <T> List<T> list(Class<T> type, ApiPath path) {
    return ModelJson.readList(type, api.get(path));
  }

  /// @return the response; nothing when it is empty
  public Value post(ApiPath path, Value body) {
    var response = api.post(path, JsonText.write(body));
    return response.isBlank() ? Value.nothing() : JsonText.read(response);
  }

  /// The version of this program.
  public String version() {
    return release.get();
  }

  /// Starts this machine's daemon, now and at boot.
  @FunctionalInterface
  public interface DaemonStarter {
    /// Returns once the daemon answers.
    ///
    /// @throws UserError when it cannot be started
    void ensureRunning();

    /// The same without the host's service manager, for `--no-service`.
    default DaemonStarter withoutService() {
      return this;
    }

    /// Starts the daemon and sends it a request that makes this host a member. A host that has
    /// become one starts its daemon at boot, even if the request failed or never returned.
    default String enterSwarm(Supplier<String> request) {
      ensureRunning();
      return request.get();
    }

    /// Has the daemon started at every boot from now on, or at none, and says what has changed.
    default void startAtBoot(boolean isWanted) {}
  }

  /// The long-running faces of the program, which live outside the shell.
  public interface NodeEntry {
    /// Runs a node until it is told to stop.
    ///
    /// @param arguments the words after `daemon`
    /// @return exit code
    int daemon(List<String> arguments);

    /// Runs a swarm on this machine to try things out.
    ///
    /// @param arguments the words after `demo`
    /// @return exit code
    int demo(List<String> arguments);
  }
}
