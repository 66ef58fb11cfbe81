package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.io.function.IOConsumer;
import org.apache.commons.io.function.IORunnable;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.WholeCopy;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers.ScratchContainer;
import skep.cluster.engine.ScratchContainers.ScratchExit;
import skep.cluster.engine.ScratchContainers.ScratchMount;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.model.BackupVerification.VerifyPlan;
import skep.protocol.BackupCalls.ScratchModel;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.text.Failures;
import skep.text.GoDuration;

/// Runs a service's image in a scratch container, either to check restored data with a command or
/// to load a dump into the service. The methods block, and an interrupt cancels them.
record IsolatedContainers(ScratchStarter starter, InstantSource clock) {
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final Duration RESTIC_EXIT_TIMEOUT = Duration.ofMinutes(1);
  private static final int OUTPUT_CHARS_MAX = 400;

  /// The timeout is long, because a database flushes its cache when it stops.
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(30);

  /// Prints the absolute form of a path. Fails if the path contains a symbolic link, which could
  /// lead to the live data.
  private static final String REAL_PATH =
      "path=$(realpath -e -- \"$1\") && test \"$path\" = \"$(realpath -s -- \"$(pwd -P)/$1\")\""
          + " && case $path in \"$(pwd -P)\"/*) printf %s \"$path\" ;; *) exit 1 ;; esac";

  static String path(CopyDirectory scratch, String relative) throws IOException {
    var output = new Programs.BoundedOutput();
    var program = Programs.program(Tool.SH, List.of("-c", REAL_PATH, "sh", relative));
    if (scratch.run(program, InputStream.nullInputStream(), output).code() != 0) {
      throw new IOException(relative + " is missing, or a symbolic link");
    }
    return output.text();
  }

  /// Runs the plan's verification command, and fails unless the command exits with 0.
  void check(ScratchModel model, VerifyPlan plan, List<ScratchMount> mounts, CopyDirectory scratch)
      throws IOException {
    try (var container = starter.start(model, DumpOutput.inShell(plan.command()), mounts)) {
      requireSuccess("the command", container, plan.timeout(), scratch);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the command was cancelled");
    }
  }

  /// Loads a dump into a directory of `scratch` that is named after the dump's volume. The files
  /// are complete only if this method returns normally: the load command has then read the whole
  /// dump and exited with 0, and the service has exited with 0 after its stop signal.
  void load(ScratchModel model, Restic restic, BackupSnapshot dump, CopyDirectory scratch)
      throws IOException {
    var volume = WholeCopy.requireName(dump.volumes().getFirst());
    Programs.shell(scratch::run, "mkdir -m 755 -- \"$1\"", InputStream.nullInputStream(), volume);
    var source = Optional.of(path(scratch, volume));
    var mounts = new ArrayList<ScratchMount>();
    for (var mount : model.mounts()) {
      boolean isLoaded = mount.volume().equals(model.volume());
      mounts.add(new ScratchMount(source.filter(_ -> isLoaded), mount.target(), true));
    }
    try (var container = starter.start(model, List.of(), mounts)) {
      try {
        feed(
            container.exec(DumpOutput.request(model.loadCommand(), true)),
            input -> restic.dump(scratch::run, dump.id(), Restic.DUMP_FILE, input),
            () -> requireRoom(scratch));
        container.stop();
      } catch (IOException | EngineException e) {
        var exit = container.exit();
        if (exit.isPresent()) {
          throw failure("the service has ended during the load: it", exit.get());
        }
        throw e;
      }
      requireSuccess(
          "the service did not stop cleanly after the load: it", container, STOP_TIMEOUT, scratch);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the load was cancelled");
    } catch (EngineException e) {
      throw new IOException(Failures.message(e), e);
    }
    if (Programs.shell(scratch::run, "ls -A -- \"$1\"", InputStream.nullInputStream(), volume)
        .isEmpty()) {
      throw new IOException("the load has written nothing to volume " + model.volume());
    }
  }

  /// Pipes the dump into the load command, and fails unless the command receives the whole dump and
  /// exits with 0.
  ///
  /// @param dump writes the dump to the command's input
  /// @param roomCheck is repeated from the end of the dump until the command exits
  static void feed(ExecProcess process, IOConsumer<OutputStream> dump, IORunnable roomCheck)
      throws IOException {
    var isFed = new AtomicBoolean();
    var dumpEnded = new CountDownLatch(1);
    var failure = new AtomicReference<Optional<IOException>>(Optional.empty());
    try (var output = new DumpOutput(process, false)) {
      Runnable feeding =
          () -> {
            try {
              try {
                dump.accept(output.input());
                isFed.set(true);
              } finally {
                dumpEnded.countDown();
              }
              process.closeInput();
              while (true) {
                Thread.sleep(POLL);
                roomCheck.run();
              }
            } catch (IOException e) {
              failure.set(Optional.of(e));
              process.events().close();
            } catch (EngineException | InterruptedException _) {
              // The command has ended. The reader of its output reports any failure.
            }
          };
      var feeder = Thread.ofPlatform().daemon().name("skep-load").start(feeding);
      try {
        output.transferTo(OutputStream.nullOutputStream());
        // A command that stops at the dump's end marker can exit before restic does.
        var _ = dumpEnded.await(RESTIC_EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (InterruptedException _) {
        throw Failures.interrupted("the load was cancelled");
      } catch (IOException e) {
        throw new IOException(
            "cannot load the dump: " + Failures.message(failure.get().orElse(e)), e);
      } finally {
        feeder.interrupt();
      }
    }
    if (!isFed.get()) {
      throw new IOException("the load command has not read the whole dump");
    }
  }

  /// Fails if the disk's free space is down to its reserve. A no-op command detects that, because
  /// the copier then refuses to run any command.
  private static void requireRoom(CopyDirectory scratch) throws IOException {
    Programs.shell(scratch::run, ":", InputStream.nullInputStream());
  }

  private void requireSuccess(
      String subject, ScratchContainer container, Duration timeout, CopyDirectory scratch)
      throws IOException, InterruptedException {
    var deadline = clock.instant().plus(timeout);
    var exit = container.exit();
    while (exit.isEmpty()) {
      if (clock.instant().isAfter(deadline)) {
        throw new IOException(subject + " did not end within " + GoDuration.format(timeout));
      }
      requireRoom(scratch);
      Thread.sleep(POLL);
      exit = container.exit();
    }
    if (exit.get().code() != 0) {
      throw failure(subject, exit.get());
    }
  }

  private static IOException failure(String subject, ScratchExit exit) {
    var output = exit.output().strip().replaceAll("[\\s\\p{Cc}]+", " ");
    var end = output.substring(Math.max(0, output.length() - OUTPUT_CHARS_MAX));
    return new IOException(
        subject + " exited with code " + exit.code() + (end.isEmpty() ? "" : ": " + end));
  }
}
