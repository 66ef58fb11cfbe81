package skep.shell.system;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.base.ProcessDirectory;
import skep.base.ProgressWait;
import skep.base.Subprocess;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.shell.command.CommandContext.DaemonStarter;
import skep.text.Failures;

/// Starts `skep daemon` through the launcher, with the same Java and jar. It gets a session of its
/// own, so that neither the terminal's interrupt nor its end reaches it.
public final class DetachedDaemon implements DaemonStarter {
  /// At 15 % of a core a daemon takes up to a minute to answer.
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  private static final Path SETSID = Path.of("/usr/bin/setsid");
  private static final int LOG_LINES_SHOWN = 5;

  private final Api api;
  private final Pacer pacer;
  private final Map<String, String> environment;

  public DetachedDaemon(Api api, Pacer pacer, Map<String, String> environment) {
    this.api = api;
    this.pacer = pacer;
    this.environment = environment;
  }

  @Override
  public void ensureRunning() {
    if (isAnswering()) {
      return;
    }
    boolean isOwnPlace = environment.containsKey("SKEP_STATE");
    if (!isOwnPlace && !"root".equals(System.getProperty("user.name"))) {
      throw new UserError(
          Exit.FAILED,
          "no skep daemon runs here and only root can start one",
          "run this with sudo, or start `sudo skep daemon` first");
    }
    var log =
        isOwnPlace
            ? Path.of(environment.getOrDefault("SKEP_STATE", ""), "daemon.log")
            : Path.of("/var/log/skep.log");
    try {
      await(start(log), log);
    } catch (IOException e) {
      throw new UserError(Exit.FAILED, "cannot start skep daemon: " + Failures.message(e), "");
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted while skep daemon starts", "");
    }
  }

  private static Process start(Path log) throws IOException {
    Files.createDirectories(ProcessDirectory.absolute(log).getParent());
    var shell =
        Subprocess.of(command())
            .stdout(Redirect.appendTo(log.toFile()))
            .mergeStderr()
            .environment(
                Map.of(
                    "JAVA_HOME",
                    System.getProperty("java.home", ""),
                    "SKEP_JAR",
                    System.getProperty("java.class.path", "")))
            .start();
    try (var script = shell.outputWriter(StandardCharsets.UTF_8)) {
      script.write(InstallCommand.launcher());
    }
    return shell;
  }

  private static List<String> command() {
    var words = new ArrayList<String>();
    if (Files.isExecutable(SETSID)) {
      words.add(SETSID.toString());
    }
    words.addAll(List.of("/bin/sh", "-s", "daemon"));
    return words;
  }

  /// Waits for a daemon that somebody else has started.
  ///
  /// @throws UserError when it does not answer in time
  void await() throws InterruptedException {
    await(
        this::isAnswering,
        () ->
            new UserError(
                Exit.TIMED_OUT,
                "no answer within " + START_TIMEOUT.toSeconds() + " s",
                "skep info"));
  }

  private void await(Process daemon, Path log) throws InterruptedException {
    await(
        () -> {
          boolean isThere = isAnswering();
          if (!isThere && !daemon.isAlive()) {
            throw new UserError(
                Exit.FAILED,
                "skep daemon ended with exit code " + daemon.exitValue() + tail(log),
                "see " + log);
          }
          return isThere;
        },
        () ->
            new UserError(
                Exit.TIMED_OUT,
                "skep daemon did not answer within " + START_TIMEOUT.toSeconds() + "s" + tail(log),
                "see " + log + "; look again with: skep info"));
  }

  private void await(BooleanSupplier condition, Supplier<UserError> late)
      throws InterruptedException {
    var wait = new ProgressWait(START_TIMEOUT, pacer::now, pacer::pause);
    while (!condition.getAsBoolean()) {
      if (!wait.pause()) {
        throw late.get();
      }
    }
  }

  private static String tail(Path log) {
    try {
      var lines = Files.readAllLines(log);
      var last = lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
      return last.isEmpty() ? "" : ":\n  " + String.join("\n  ", last);
    } catch (IOException _) {
      return "";
    }
  }

  boolean isAnswering() {
    try {
      api.get(SystemApi.ping());
      return true;
    } catch (UnreachableException e) {
      if (e.isDenied()) {
        throw e; // one runs, and is not for this user
      }
      return e.isSlow(); // a second daemon would not help
    } catch (ApiException _) {
      // a daemon that refuses is running
      return true;
    }
  }
}
