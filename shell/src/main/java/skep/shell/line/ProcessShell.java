package skep.shell.line;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import skep.base.Directories;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.common.TakenTerminal;
import skep.shell.command.Command;
import skep.shell.line.LineShell.LocalShell;
import skep.shell.terminal.Console;
import skep.shell.terminal.TerminalProgram;

/// `/bin/sh`, with this process's own terminal where a command prints to it.
public final class ProcessShell implements LocalShell {

  /// Exits with the code of skep's command, or with 1 if skep ended without recording one. The code
  /// is stored as the target of a symbolic link, which is created atomically and needs no free disk
  /// block.
  private static final String STATUS = "(exit \"$(readlink \"$1/status\" || echo 1)\") ";

  /// Stands for the command of skep in the shell: prints what comes through two named pipes in the
  /// directory `$1`. It runs, and removes the file `waiting`, only once the shell has read the
  /// whole line and opened its files. The trap keeps the shell alive if the line puts it in the
  /// background. It fails if the command does, or if the output cannot be written.
  private static final String STAND_IN =
      "trap wait EXIT; { rm \"$1/waiting\"; cat \"$1/errors\" >&2 & cat \"$1/output\";"
          + " skep_written=$?; wait; "
          + STATUS
          + "&& (exit $skep_written); } ";

  @Override
  public int run(String command, Console console) throws IOException, InterruptedException {
    return new Running(TerminalProgram.shell(command), console).await();
  }

  @Override
  public int run(Command command, String rest, Console console)
      throws IOException, InterruptedException {
    var directory = Files.createTempDirectory("skep");
    var output = directory.resolve("output");
    var errors = directory.resolve("errors");
    var waiting = directory.resolve("waiting");
    try {
      Files.createFile(waiting);
      var fifos = Subprocess.of("mkfifo", output.toString(), errors.toString()).run().requireExit();
      if (!fifos.isOk()) {
        throw new IOException(fifos.why());
      }
      // A pipe hides the stand-in's failure, and not every /bin/sh has `pipefail`.
      var line = new StringBuilder(rest);
      ShellRest.condition(rest).ifPresent(at -> line.insert(at, " && " + STATUS));
      // The dashboard may lend the terminal to an editor, whose Ctrl-C must not end this shell.
      var traps = TakenTerminal.isTaken(console.environment()) ? "trap '' INT QUIT; " : "";
      var program = TerminalProgram.shell(traps + STAND_IN + line, directory.toString());
      // `less` behind a command: it leaves at once if all fits, and keeps the screen
      program.environmentDefault("LESS", "FIRX");
      var shell = new Running(program, console);
      int exit;
      try (var pipes = new Pipes(output, errors, shell.process)) {
        if (Files.exists(waiting)) {
          return shell.await();
        }
        exit =
            command.run(
                new Console(
                    pipes.output, pipes.errors, false, console.environment(), console.keyboard()));
        pipes.output.flush();
        int status = Thread.currentThread().isInterrupted() ? Exit.INTERRUPTED.code() : exit;
        Files.createSymbolicLink(directory.resolve("status"), Path.of(String.valueOf(status)));
      }
      boolean isInterrupted = Thread.interrupted();
      int code = shell.await();
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
      boolean isHandled = exit != Exit.INTERRUPTED.code() && ShellRest.handlesFailure(rest);
      return exit == 0 || isHandled ? code : exit;
    } finally {
      Directories.deleteTree(directory);
    }
  }

  /// The ends of the named pipes that a command of skep writes to.
  private static final class Pipes implements AutoCloseable {
    private final PrintStream output;
    private final PrintStream errors;
    private volatile boolean isOpen;

    /// Waits until the shell opens its ends, or ends itself.
    Pipes(Path output, Path errors, Process shell) throws IOException {
      // not on this thread, which is about to wait: the shell may have ended already
      var _ = shell.onExit().thenRunAsync(() -> release(output, errors));
      this.output =
          new PrintStream(
              new BufferedOutputStream(new FileOutputStream(output.toFile())), false, UTF_8);
      this.errors = new PrintStream(new FileOutputStream(errors.toFile()), true, UTF_8);
      isOpen = true;
    }

    /// Ends the wait for a shell that is gone.
    private void release(Path... pipes) {
      while (!isOpen) {
        for (var pipe : pipes) {
          try {
            // both ends at once, which waits for nobody
            new RandomAccessFile(pipe.toFile(), "rw").close();
            LockSupport.parkNanos(1_000_000);
          } catch (IOException _) {
            return; // removed: nobody waits
          }
        }
      }
    }

    @Override
    public void close() {
      output.close();
      errors.close();
    }
  }

  /// A shell at work, and the threads that carry its output where no terminal does.
  private static final class Running {
    private final Process process;
    private final boolean hasTerminal;
    private final List<Thread> pumps = new ArrayList<>();

    Running(Subprocess program, Console console) throws IOException {
      console.out().flush();
      hasTerminal = console.isTerminal();
      process =
          hasTerminal
              ? TerminalProgram.start(program.inheritStreams())
              : program.stdin(Subprocess.NO_INPUT).start();
      if (!hasTerminal) {
        pumps.add(pump(process.getErrorStream(), console.err()));
        pumps.add(pump(process.getInputStream(), console.out()));
      }
    }

    int await() throws InterruptedException {
      if (hasTerminal) {
        return TerminalProgram.await(process);
      }
      try {
        int exit = process.waitFor();
        for (var pump : pumps) {
          pump.join();
        }
        return exit;
      } catch (InterruptedException e) {
        TerminalProgram.end(process);
        throw e;
      }
    }
  }

  private static Thread pump(InputStream from, PrintStream to) {
    return Thread.ofPlatform()
        .daemon(true)
        .name("skep-pump")
        .start(() -> {
          try (from) {
            from.transferTo(to);
            to.flush();
          } catch (IOException _) {
            // the process is gone, or nobody reads
          }
        });
  }
}
