package skep.shell.context;

import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.LoginProgress;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.Secrets;
import skep.shell.context.Contexts.Way;
import skep.shell.context.DaemonChannel.Fitness;
import skep.shell.context.DaemonChannel.Probed;
import skep.text.Failures;

/// One search for a manager. Hosts are tried in order, and only probes are sent to them.
///
/// - Each host has a short turn. If it has not answered by then, the next host is tried beside it.
/// - A host that has answered gets a longer turn, so that a healthy swarm costs one login.
/// - The first result that is good enough wins. Otherwise the fittest one does, once all are tried.
/// - The searching thread asks all questions, so they come one at a time, and none stays open.
final class ManagerSearch {
  private static final Duration TURN = Duration.ofSeconds(1);
  private static final Duration TURN_AFTER_ANSWER = Duration.ofSeconds(10);

  /// How long after its turn a host may still beat a result that is not good enough.
  private static final Duration GRACE = Duration.ofSeconds(4);

  private static final Duration POLL = Duration.ofMillis(50);

  /// After this many hosts, the rest is tried in groups of that size.
  private static final int AT_ONCE = 8;

  interface Opener {
    Probed open(Way way, Secrets secrets) throws HostException;
  }

  record ReachedHost(Way way, Probed probed) {
    DaemonChannel channel() {
      return probed.channel();
    }

    Fitness fitness() {
      return probed.fitness();
    }
  }

  private final Queue<Way> untried;
  private final Opener opener;
  private final Secrets secrets;
  private final List<HostAttempt> attempts = new ArrayList<>();
  private final Queue<String> notices = new ConcurrentLinkedQueue<>();
  private final Semaphore changes = new Semaphore(0);
  private Optional<String> lastNotice = Optional.empty();
  private volatile Optional<ReachedHost> chosen = Optional.empty();

  ManagerSearch(List<Way> ways, Opener opener, Secrets secrets) {
    this.untried = new ArrayDeque<>(ways);
    this.opener = opener;
    this.secrets = secrets;
  }

  /// @param progress is told repeatedly which hosts are being tried
  /// @return empty if no host leads to a daemon
  Optional<ReachedHost> run(Predicate<ReachedHost> isGoodEnough, Consumer<LoginProgress> progress)
      throws InterruptedIOException {
    try {
      while (true) {
        var running = attempts.stream().filter(it -> !it.result.isDone()).toList();
        showNotices();
        var front =
            attempts.stream()
                .filter(it ->
                    running.contains(it)
                        ? it.hasTurn()
                        : it.reached().filter(isGoodEnough).isPresent())
                .findFirst();
        if (front.isPresent() && !running.contains(front.get())) {
          chosen = front.get().reached();
          return chosen;
        }
        var fittest =
            attempts.stream()
                .flatMap(it -> it.reached().stream())
                .min(Comparator.comparing(ReachedHost::fitness));
        if (untried.isEmpty()
            && running.stream().allMatch(it -> fittest.isPresent() && it.isOverdue())) {
          chosen = fittest;
          return chosen;
        }
        boolean fillsGroup = attempts.size() >= AT_ONCE && running.size() < AT_ONCE;
        if (!untried.isEmpty() && (front.isEmpty() || fillsGroup)) {
          attempts.add(new HostAttempt(untried.remove()));
          attempts.getLast().thread.start();
        } else {
          progress.accept(
              new LoginProgress(running.stream().map(it -> it.way.host()).toList(), lastNotice));
          front.ifPresent(HostAttempt::askQuestion);
          var _ = changes.tryAcquire(POLL.toMillis(), TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException _) {
      throw Failures.interrupted("interrupted");
    } finally {
      attempts.stream().filter(it -> !it.isChosen()).forEach(HostAttempt::abandon);
    }
  }

  private void showNotices() {
    while (!notices.isEmpty()) {
      var text = notices.remove();
      lastNotice = Optional.of(text);
      secrets.notice(text);
    }
  }

  /// A line for each host before the chosen one that says why it was passed over.
  String passedOver() {
    return lines(attempts.stream().takeWhile(it -> !it.isChosen()));
  }

  /// The same for all hosts that were tried.
  String report() {
    return lines(attempts.stream());
  }

  private static String lines(Stream<HostAttempt> attempts) {
    return attempts.map(it -> line(it.way, it.outcome)).collect(Collectors.joining());
  }

  static String line(Way way, String outcome) {
    return "\n      " + way.url() + ": " + outcome;
  }

  /// The login to one host, on a thread of its own.
  private final class HostAttempt implements Secrets {
    private final Way way;
    private final Thread thread =
        Thread.ofPlatform().daemon().name("skep-login").unstarted(this::logIn);
    private final CompletableFuture<Optional<ReachedHost>> result = new CompletableFuture<>();
    private final Queue<Runnable> questions = new ConcurrentLinkedQueue<>();
    private volatile long turnEnd = System.nanoTime() + TURN.toNanos();
    private volatile String outcome = "no answer yet";
    private volatile boolean isAbandoned;

    HostAttempt(Way way) {
      this.way = way;
    }

    private void logIn() {
      try {
        var probed = opener.open(way, this);
        outcome = probed.fitness().text;
        result.complete(Optional.of(new ReachedHost(way, probed)));
      } catch (HostException e) {
        outcome = isAbandoned ? outcome : e.text();
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
      } finally {
        result.complete(Optional.empty());
        changes.release();
      }
    }

    /// Passes on an unchecked exception of the login, such as the error for an invalid URL.
    Optional<ReachedHost> reached() {
      if (result.isCompletedExceptionally()) {
        throw (RuntimeException) result.exceptionNow();
      }
      return result.getNow(Optional.empty());
    }

    boolean hasTurn() {
      return !questions.isEmpty() || System.nanoTime() - turnEnd < 0;
    }

    boolean isOverdue() {
      return !hasTurn() && System.nanoTime() - turnEnd > GRACE.toNanos();
    }

    boolean isChosen() {
      return chosen.filter(it -> it.way().equals(way)).isPresent();
    }

    void abandon() {
      isAbandoned = true;
      thread.interrupt();
      var _ = result.thenAccept(late -> late.ifPresent(it -> it.channel().close()));
    }

    void askQuestion() {
      var question = questions.poll();
      if (question != null) {
        showNotices();
        question.run();
        hostAnswered();
      }
    }

    private Optional<char[]> ask(Supplier<Optional<char[]>> question) {
      if (isChosen()) {
        return question.get(); // The search has ended, so no other question can interfere.
      }
      var answer = new CompletableFuture<Optional<char[]>>();
      questions.add(() -> answer.complete(question.get()));
      changes.release();
      try {
        return isAbandoned ? Optional.empty() : answer.get();
      } catch (InterruptedException | ExecutionException _) {
        Thread.currentThread().interrupt();
        return Optional.empty();
      }
    }

    @Override
    public void hostAnswered() {
      turnEnd = System.nanoTime() + TURN_AFTER_ANSWER.toNanos();
    }

    @Override
    public void notice(String text) {
      notices.add(text);
      hostAnswered();
    }

    @Override
    public Optional<char[]> passphrase(Path key, Check check) {
      return ask(() -> secrets.passphrase(key, check));
    }

    @Override
    public Optional<char[]> password(String login, String question, int attempt) {
      return ask(() -> secrets.password(login, question, attempt));
    }

    @Override
    public Optional<char[]> sudo(String user, String host) {
      return ask(() -> secrets.sudo(user, host));
    }

    @Override
    public Optional<char[]> remembered(String prompt, char[] rejected) {
      return ask(() -> secrets.remembered(prompt, rejected));
    }

    @Override
    public Optional<char[]> once(String prompt) {
      return ask(() -> secrets.once(prompt));
    }
  }
}
