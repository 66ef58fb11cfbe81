package skep.shell.line;

import java.io.InputStream;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.terminal.Console;
import skep.shell.terminal.Terminals;

/// The commands that a shell started with `&`. A finished job keeps its exit code for `fg`.
public final class BackgroundJobs {
  private record Job(int number, String text, Thread thread, AtomicInteger exit) {}

  private record JobKeyboard(InputStream input) implements Console.Keyboard {}

  private final TreeMap<Integer, Job> jobs = new TreeMap<>();
  private BiFunction<String, Console, Console> output = (_, console) -> console;
  private volatile boolean isWaiting;

  /// @param output makes a job's console from a prefix for its lines and the caller's console
  public synchronized void printTo(BiFunction<String, Console, Console> output) {
    this.output = output;
  }

  synchronized void start(String text, Console caller, ToIntFunction<Console> work) {
    int number = jobs.isEmpty() ? 1 : jobs.lastKey() + 1;
    var prefix = "[" + number + "] ";
    var in = caller.keyboard().input();
    var keyboard = Terminals.isTyped(in) ? Console.Keyboard.NOBODY : new JobKeyboard(in);
    var detached = new Console(caller.out(), caller.err(), false, caller.environment(), keyboard);
    var console = output.apply(prefix, detached);
    var notices = output.apply("", detached);
    var exit = new AtomicInteger(Exit.FAILED.code());
    Runnable task =
        () -> {
          try {
            exit.set(work.applyAsInt(console));
          } finally {
            if (!console.equals(detached)) {
              console.out().close(); // prints a last line that has no newline
            }
            notices.warn(prefix + (exit.get() == 0 ? "done" : "exit " + exit.get()) + "  " + text);
          }
        };
    caller.warn(prefix + text);
    var thread = Thread.ofPlatform().daemon(true).name("skep-job-" + number).start(task);
    jobs.put(number, new Job(number, text, thread, exit));
  }

  /// One line for each running job.
  public List<String> lines() {
    return running().stream().map(job -> "[" + job.number() + "] running  " + job.text()).toList();
  }

  /// Whether the shell is waiting for a job.
  public boolean isWaiting() {
    return isWaiting;
  }

  private synchronized List<Job> running() {
    return jobs.values().stream().filter(job -> job.thread().isAlive()).toList();
  }

  synchronized void forgetFinished() {
    jobs.values().removeIf(job -> !job.thread().isAlive());
  }

  /// `jobs`
  int list(List<String> arguments, Console console) {
    lines().forEach(console::line);
    return Exit.OK.code();
  }

  /// `fg [NUMBER]`
  int foreground(List<String> arguments, Console console) throws InterruptedException {
    if (arguments.size() > 1) {
      throw UserError.usage("fg takes one job", "`jobs` lists them");
    }
    return await(
        arguments.isEmpty() ? newest() : find(arguments.getFirst().replaceFirst("^%", "")));
  }

  private synchronized Job newest() {
    if (jobs.isEmpty()) {
      throw new UserError(Exit.NOT_FOUND, "no job runs", "");
    }
    var running = running();
    return running.isEmpty() ? jobs.lastEntry().getValue() : running.getLast();
  }

  private synchronized Job find(String number) {
    var job = number.matches("\\d{1,9}") ? jobs.get(Integer.valueOf(number)) : null;
    if (job == null) {
      throw new UserError(Exit.NOT_FOUND, "no job " + number, "`jobs` lists them");
    }
    return job;
  }

  /// Passes an interrupt on to the job.
  private int await(Job job) throws InterruptedException {
    isWaiting = true;
    try {
      job.thread().join();
    } catch (InterruptedException e) {
      job.thread().interrupt();
      throw e;
    } finally {
      isWaiting = false;
    }
    synchronized (this) {
      jobs.remove(job.number());
    }
    return job.exit().get();
  }

  /// Waits for all jobs, then returns `exit` unless it was interrupted.
  int awaitAll(int exit) {
    try {
      for (var job : running()) {
        await(job);
      }
      return exit;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Exit.INTERRUPTED.code();
    }
  }
}
