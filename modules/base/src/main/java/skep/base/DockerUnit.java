package skep.base;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Tells whether somebody has stopped `docker.service` in this boot. A connection to the Engine
/// would then start it again through `docker.socket`, so each one asks first. Thread-safe.
///
/// Running `systemctl` for each connection would cost too much. So the daemon starts an empty unit
/// that systemd stops just before Docker, and asks only while that unit's directory is missing.
public final class DockerUnit {
  public static final String START = "sudo systemctl start docker";

  /// This machine's.
  public static final DockerUnit LOCAL =
      new DockerUnit(
          Path.of("/run"),
          words -> Subprocess.system(words).timeout(Duration.ofSeconds(5)).uninterruptible().run(),
          System::nanoTime);

  private static final List<String> SOCKETS = List.of("/var/run/docker.sock", "/run/docker.sock");
  private static final String MARKER = "skep-docker-runs";
  private static final Duration RECHECK = Duration.ofSeconds(1);

  /// For what has failed, or does not exist on this host.
  private static final Duration RETRY = Duration.ofMinutes(1);

  private final Path runtime;
  private final Function<List<String>, ProcessResult> programs;
  private final LongSupplier nanos;
  private volatile boolean wasMarked;
  private boolean isStopped;
  private long nextCheck;
  private long nextMark;

  /// Thrown in place of a connection.
  public static final class DockerStopped extends IOException {
    private static final long serialVersionUID = 1;

    DockerStopped() {
      super("the Docker Engine was stopped; `%s` starts it".formatted(START));
    }
  }

  DockerUnit(Path runtime, Function<List<String>, ProcessResult> programs, LongSupplier nanos) {
    this.runtime = runtime;
    this.programs = programs;
    this.nanos = nanos;
    this.nextCheck = nanos.getAsLong();
    this.nextMark = nextCheck;
  }

  /// For a command that connects once. Changes nothing on the host.
  public boolean isStopped(String socket) {
    return needsCheck(socket) && check(false);
  }

  /// For the daemon, before each connection.
  public void requireNotStopped(String socket) throws DockerStopped {
    if (needsCheck(socket) && check(true)) {
      throw new DockerStopped();
    }
  }

  private boolean needsCheck(String socket) {
    if (!SOCKETS.contains(socket) || !Files.isDirectory(runtime.resolve("systemd/system"))) {
      return false;
    }
    boolean isMarked = Files.isDirectory(runtime.resolve(MARKER));
    if (isMarked) {
      wasMarked = true;
    }
    return !isMarked;
  }

  private synchronized boolean check(boolean mayMark) {
    if (wasMarked) {
      // The marker has just gone. That counts as a stop until systemd says otherwise.
      wasMarked = false;
      isStopped = true;
    } else if (nanos.getAsLong() - nextCheck < 0) {
      return isStopped;
    }
    var properties = "LoadState,ActiveState,Result,Job,ActiveExitTimestampMonotonic";
    var shown = programs.apply(List.of("systemctl", "show", "-p", properties, "docker.service"));
    var unit = shown.stdout().lines().toList();
    var validity = unit.contains("LoadState=not-found") ? RETRY : RECHECK;
    if (shown.isOk()) {
      isStopped = showsStop(unit);
    }
    if (unit.contains("ActiveState=active")) {
      if (unit.stream().anyMatch(line -> line.matches("Job=[1-9].*"))) {
        validity = Duration.ZERO; // A stop waits for the units that use Docker.
      } else if (mayMark) {
        mark();
      }
    }
    nextCheck = nanos.getAsLong() + validity.toNanos();
    return isStopped;
  }

  /// A unit that has never run in this boot has no time of its exit, and a crashed one has another
  /// result. A stop that needed SIGKILL leaves the unit failed, with the result `timeout`.
  private boolean showsStop(List<String> unit) {
    boolean isOff = unit.contains("ActiveState=inactive") || unit.contains("ActiveState=failed");
    return (unit.contains("ActiveState=deactivating") || (isOff && !runsWithoutUnit()))
        && (unit.contains("Result=success") || unit.contains("Result=timeout"))
        && !unit.contains("ActiveExitTimestampMonotonic=0");
  }

  /// Whether somebody has started `dockerd` by hand.
  private boolean runsWithoutUnit() {
    try {
      var pid = Files.readString(runtime.resolve("docker.pid")).strip();
      return ProcessHandle.of(Long.parseLong(pid)).isPresent();
    } catch (IOException | NumberFormatException _) {
      return false;
    }
  }

  /// Unlike `Requires`, `Requisite` never starts Docker. Both pass its stop on.
  private void mark() {
    if (nanos.getAsLong() - nextMark < 0) {
      return;
    }
    var started =
        programs.apply(
            List.of(
                "systemd-run",
                "--quiet",
                "--collect",
                "--no-ask-password",
                "--remain-after-exit",
                "--unit=" + MARKER,
                "--description=Tells skep that Docker has not been stopped",
                "--property=Requisite=docker.service",
                "--property=After=docker.service",
                "--property=RuntimeDirectory=" + MARKER,
                "true"));
    nextMark = nanos.getAsLong() + (started.isOk() ? 0 : RETRY.toNanos());
  }
}
