package skep.shell.context;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import skep.base.ProcessDirectory;
import skep.base.Subprocess;
import skep.bootstrap.host.FactsScript;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.Secrets;
import skep.shell.context.KeeperDialog.Topic;
import skep.text.Failures;

/// `skep __keeper`: the background process of a [LoginKeeper].
public final class KeeperProcess {
  private static final Duration TICK = Duration.ofSeconds(1);

  private KeeperProcess() {}

  /// Starts one, and returns when it listens. `secrets` answers the questions of its login.
  ///
  /// @throws HostException if it cannot log in
  /// @throws IOException if the process cannot run or listen
  static void start(Contexts.Way way, Path socket, Map<String, String> environment, Secrets secrets)
      throws HostException, IOException {
    var process =
        Subprocess.of("/bin/sh", "-c", FactsScript.resource("launch.sh"), "skep", "__keeper")
            .environment(environment)
            .environment(
                Map.of(
                    "JAVA_HOME",
                    System.getProperty("java.home", ""),
                    "SKEP_JAR",
                    System.getProperty("java.class.path", "")))
            .stderr(Redirect.DISCARD)
            .start();
    boolean isReady = false;
    try (var in = new InterruptiblePipe(process);
        var out = process.getOutputStream()) {
      var dialog = new KeeperDialog(in, out);
      dialog.send(
          Topic.START,
          socket.toString(),
          way.url(),
          way.identity(),
          way.jump(),
          way.hostKey(),
          way.config());
      var _ = dialog.awaitReady(secrets);
      isReady = true;
    } finally {
      if (!isReady) {
        process.destroy();
      }
    }
  }

  public static int run(Map<String, String> environment) {
    // A keeper that has lost a thread must not go on taking commands.
    Thread.setDefaultUncaughtExceptionHandler((_, _) -> Runtime.getRuntime().halt(1));
    var dialog =
        new KeeperDialog(
            new FileInputStream(FileDescriptor.in), new FileOutputStream(FileDescriptor.out));
    try {
      var start = dialog.read();
      var way =
          new Contexts.Way(
              start.word(1), start.word(2), start.word(3), start.word(4), start.word(5));
      LoginKeeper keeper;
      try {
        var login = SshLogin.connect(way, environment, dialog);
        keeper = new LoginKeeper(login, Path.of(start.word(0)), InstantSource.system());
      } catch (HostException e) {
        dialog.fail(e);
        return 1;
      }
      Runtime.getRuntime().addShutdownHook(new Thread(keeper::retire, "skep-keeper-end"));
      detach();
      dialog.send(Topic.READY);
      ProcessDirectory.change(Path.of("/"));
      do {
        Thread.sleep(TICK);
      } while (keeper.tick());
      return 0;
    } catch (IOException | InterruptedException _) {
      return 1;
    }
  }

  /// Leaves the terminal, so that neither its Ctrl-C nor its end reaches the keeper. That happens
  /// only after the login, for which a `ProxyCommand` may need the terminal.
  @SuppressWarnings("restricted") // Java has no setsid, and macOS no program for it.
  private static void detach() throws IOException {
    var linker = Linker.nativeLinker();
    var setsid =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("setsid"),
            FunctionDescriptor.of(ValueLayout.JAVA_INT));
    try {
      int _ = (int) setsid.invokeExact();
    } catch (Throwable e) {
      throw new IOException(e);
    }
  }

  /// The output of a process. A blocked read of a pipe would ignore Ctrl-C at the prompt, and the
  /// request's timeout.
  private static final class InterruptiblePipe extends FilterInputStream {
    private static final Duration POLL = Duration.ofMillis(5);

    private final Process process;

    InterruptiblePipe(Process process) {
      super(process.getInputStream());
      this.process = process;
    }

    @Override
    public int read() throws IOException {
      awaitInput();
      return in.read();
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      awaitInput();
      return in.read(buffer, offset, length);
    }

    private void awaitInput() throws IOException {
      try {
        while (in.available() == 0 && process.isAlive()) {
          Thread.sleep(POLL);
        }
      } catch (InterruptedException _) {
        throw Failures.interrupted("interrupted");
      }
    }
  }
}
