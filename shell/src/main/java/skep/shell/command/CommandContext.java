package skep.shell.command;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.common.Api;
import skep.common.Exit;
import skep.common.HostLogin;
import skep.common.Pacer;
import skep.common.ProjectContext;
import skep.common.RetryingApi;
import skep.common.UserInterface;
import skep.protocol.StackDocument.StackChanges;
import skep.shell.terminal.Console;
import skep.shell.terminal.LiveTable;

/// Context of a running command: daemon, output, time.
///
/// @param release of this program; to find it out takes a while
/// @param logins finds the operator's login to a host by the id of its node
public record CommandContext(
    Console console,
    Api api,
    Pacer pacer,
    DaemonStarter daemonStarter,
    NodeEntry nodeEntry,
    Supplier<String> release,
    ContextListener listener,
    CommandResult result,
    BiFunction<CommandContext, String, HostLogin> logins)
    implements ProjectContext {
  /// Set by the script of the plugin for `docker compose`, to the address of the Engine that
  /// Docker's client would use.
  public static final String PLUGIN_VARIABLE = "SKEP_PLUGIN_ENGINE";

  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(5);

  /// For a command after which nothing goes on.
  public CommandContext(
      Console console,
      Api api,
      Pacer pacer,
      DaemonStarter daemonStarter,
      NodeEntry nodeEntry,
      Supplier<String> release) {
    this(
        console,
        api,
        pacer,
        daemonStarter,
        nodeEntry,
        release,
        ContextListener.NONE,
        new CommandResult(),
        (_, _) -> HostLogin.NONE);
  }

  /// Whether Docker's client runs this command as `docker compose`.
  public boolean isDockerPlugin() {
    return environment().containsKey(PLUGIN_VARIABLE);
  }

  /// The same command with another place for its output.
  public CommandContext with(Console other) {
    return new CommandContext(
        other, api, pacer, daemonStarter, nodeEntry, release, listener, result, logins);
  }

  /// Runs a command that shows its rollout in a [LiveTable], unless it is quiet.
  public Exit withLiveTable(Arguments arguments, Function<CommandContext, Exit> command) {
    return arguments.isOn("--quiet")
        ? command.apply(this)
        : LiveTable.around(console, pacer, live -> command.apply(with(live)));
  }

  /// The same command with another way to the swarm.
  public CommandContext with(Api other) {
    return new CommandContext(
        console, other, pacer, daemonStarter, nodeEntry, release, listener, result, logins);
  }

  /// The same command with `wanted` as its only output; its text goes to stderr.
  public CommandContext with(CommandResult wanted) {
    var err = console.err();
    var text = new Console(err, err, false, environment(), console.keyboard()).forPerson();
    return new CommandContext(
        text, api, pacer, daemonStarter, nodeEntry, release, listener, wanted, logins);
  }

  @Override
  public StackChanges deploying(Supplier<StackChanges> write) {
    return result.isWanted() ? new ReleaseReport(this).send(write) : write.get();
  }

  /// The same command with requests that are repeated within its timeout. Compose's `--timeout` is
  /// for stopping containers, so its commands take `--wait-timeout`.
  public CommandContext retrying(Arguments arguments) {
    if (api instanceof RetryingApi) {
      return this;
    }
    var timeout =
        arguments
            .command()
            .option("--timeout")
            .filter(flag -> flag.type().equals("duration"))
            .flatMap(flag -> arguments.duration(flag.name()))
            .or(() ->
                arguments
                    .count("--wait-timeout")
                    .filter(seconds -> seconds > 0)
                    .map(Duration::ofSeconds))
            .orElse(RETRY_TIMEOUT);
    return with(new RetryingApi(api, pacer, timeout, this::warn));
  }

  /// The same command with the requests and pauses of `other`.
  public CommandContext through(ProjectContext other) {
    return new CommandContext(
        console,
        other.api(),
        other.pacer(),
        daemonStarter,
        nodeEntry,
        release,
        listener,
        result,
        logins);
  }

  @Override
  public Map<String, String> environment() {
    return console.environment();
  }

  @Override
  public UserInterface ui() {
    return new ConsoleInterface(console);
  }

  @Override
  public HostLogin login(String nodeId) {
    return logins.apply(this, nodeId);
  }

  /// The word for a project's version. Scripts get "revision", because they may parse that word.
  public String releaseWord() {
    return isForPerson() ? "release" : "revision";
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

    /// Whether the host starts the daemon at boot, so that an absent one may be on its way.
    default boolean isService() {
      return false;
    }

    /// The same without the host's service manager, for `--no-service`.
    default DaemonStarter withoutService() {
      return this;
    }

    /// Starts the daemon and sends it a request that makes this host a member. A host that has
    /// become one starts its daemon at boot, even if the request failed or never returned.
    default <T> T enterSwarm(Supplier<T> request) {
      ensureRunning();
      return request.get();
    }

    /// Installs the packages that this host lacks for guarding ports, and for encryption if that is
    /// wanted. A failure is only a warning.
    default void installPrograms(boolean isEncrypted) {}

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
