package skep;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.bootstrap.relay.RelayProcess;
import skep.cluster.node.DaemonMain;
import skep.cluster.node.process.CopierProcess;
import skep.cluster.node.process.ResolverProcess;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.health.SafeText;
import skep.ingress.proxy.ProxyMain;
import skep.shell.Commands;
import skep.shell.ContextFlag;
import skep.shell.NodeEntries;
import skep.shell.Program;
import skep.shell.Utf8Arguments;
import skep.shell.command.QuorumFlag;
import skep.shell.context.DaemonEndpoint;
import skep.shell.context.KeeperProcess;
import skep.shell.dispatch.Shell;
import skep.shell.system.BuildVersion;
import skep.shell.terminal.Console;
import skep.shell.terminal.ProcessOutput;
import skep.shell.terminal.SystemKeyboard;
import skep.shell.terminal.Terminals;
import skep.text.Failures;

/// The program's entry point.
public final class Main {
  private Main() {}

  /// Runs one command line and exits with its code.
  public static void main(String[] words) {
    Thread.currentThread().setUncaughtExceptionHandler((_, bug) -> end(bug));
    if (words.length == 3 && words[0].equals("__proxy")) {
      System.exit(ProxyMain.run(words[1], words[2], System.getenv()));
    }
    if (words.length == 3 && words[0].equals("__resolver")) {
      System.exit(ResolverProcess.run(words[1], words[2]));
    }
    if (words.length == 3 && words[0].equals("__copier")) {
      System.exit(CopierProcess.run(words[1], words[2]));
    }
    if ((words.length == 2 || words.length == 3) && words[0].equals("__relay")) {
      Runtime.getRuntime().halt(RelayProcess.run(List.of(words).subList(1, words.length)));
    }
    if (words.length == 1 && words[0].equals("__keeper")) {
      System.exit(KeeperProcess.run(System.getenv()));
    }
    var environment = WorkingDirectory.verified(Utf8Arguments.environment(System.getenv()));
    var out = new ProcessOutput(FileDescriptor.out);
    var console =
        new Console(
            stream(out),
            stream(new ProcessOutput(FileDescriptor.err)),
            Terminals.isTerminal(1),
            environment,
            new SystemKeyboard());
    if (words.length == 1 && words[0].equals("daemon")) {
      // The command table is of no use to a daemon and would stay in its memory.
      System.exit(daemon(console, environment));
    }
    if (words.length > 0 && words[0].equals("__train")) {
      limitTraining();
    }
    if (words.length == 2 && words[0].equals("__train") && words[1].equals("daemon")) {
      System.exit(trainingRun(console, environment));
    }
    Thread.setDefaultUncaughtExceptionHandler((_, bug) -> report(bug));
    var line = QuorumFlag.leading(Utf8Arguments.words(List.of(words)), console);
    var endpoint = endpoint(line.words(), console);
    int exit = new Program(line.console(), endpoint, Main::version).run(endpoint.words());
    console.out().flush();
    exit = isLost(out, console) && exit == Exit.OK.code() ? Exit.FAILED.code() : exit;
    console.err().flush();
    if (Program.isTrainingRun(endpoint.words())) {
      System.exit(exit);
    }
    // System.exit asks for a logger first, which opens the jar: as long as a whole command takes.
    // All that is to be done at the end has been done, and hooks are for signals.
    Runtime.getRuntime().halt(exit);
  }

  /// Whether what was printed could not be written. A reader that went away had enough.
  private static boolean isLost(ProcessOutput out, Console console) {
    var trouble = out.trouble();
    if (trouble.isEmpty() || Terminals.isPipe(1)) {
      return false;
    }
    console.warn("error: cannot write to standard output: " + trouble.get());
    return true;
  }

  private static DaemonEndpoint endpoint(List<String> words, Console console) {
    try {
      return DaemonEndpoint.of(ContextFlag.first(words), console.environment());
    } catch (UserError e) {
      console.warn("error: " + e.getMessage());
      console.warn("hint:  " + e.hint());
      Shell.printRefusal(Commands.table(), ContextFlag.without(words), console, e);
      System.exit(e.exit().code());
      throw e;
    }
  }

  private static int daemon(Console console, Map<String, String> environment) {
    try {
      return new NodeEntries(console, environment, Main::version).daemon(List.of());
    } catch (UserError e) {
      console.warn("error: " + e.getMessage());
      console.err().flush();
      return e.exit().code();
    }
  }

  /// Training runs in the background, where nobody would notice that it hangs. It has the lowest
  /// priority, so the limit is generous.
  private static void limitTraining() {
    CompletableFuture.delayedExecutor(30, TimeUnit.MINUTES)
        .execute(() -> Runtime.getRuntime().halt(Exit.FAILED.code()));
  }

  /// For the daemon's AOT cache, which must not contain the commands.
  private static int trainingRun(Console console, Map<String, String> environment) {
    try {
      DaemonMain.train(environment, version());
      return Exit.OK.code();
    } catch (IOException e) {
      console.warn("error: " + Failures.message(e));
      console.err().flush();
      return Exit.FAILED.code();
    }
  }

  /// Drops what it cannot write.
  private static PrintStream stream(ProcessOutput output) {
    return new PrintStream(output, false, UTF_8);
  }

  private static String version() {
    return BuildVersion.ofThisProgram().text();
  }

  private static void report(Throwable bug) {
    System.err.println("error: this is a bug in skep: " + SafeText.of(bug.toString()));
    if ("1".equals(System.getenv("SKEP_DEBUG"))) {
      bug.printStackTrace();
    } else {
      System.err.println("hint:  run it again with SKEP_DEBUG=1 and report what it prints");
    }
  }

  private static void end(Throwable bug) {
    report(bug);
    Runtime.getRuntime().halt(Exit.FAILED.code());
  }
}
