package skep.tui.live;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.FilesApi;
import skep.common.ImagesApi;
import skep.common.StacksApi;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.VersionCheck;
import skep.model.ModelJson;
import skep.protocol.model.RehearsalReport;
import skep.text.Failures;
import skep.tui.lists.Fetched;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashEvent;

/// Repeats the request of the view that is shown, on a thread of its own.
final class DetailPoller implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /// A rehearsal reads the whole state.
  private static final Duration REHEARSAL_INTERVAL = Duration.ofSeconds(15);

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int ENTRIES = 500;
  private static final int ENTRIES_OF_SERVICE = 50;

  private final ApiClient client;
  private final Dashboard.CommandRunner commands;
  private final Consumer<DashEvent> sink;
  private Optional<Thread> running = Optional.empty();

  DetailPoller(ApiClient client, Dashboard.CommandRunner commands, Consumer<DashEvent> sink) {
    this.commands = commands;
    this.client = client.withTimeout(TIMEOUT);
    this.sink = sink;
  }

  void open(Fetched.Request request) {
    close();
    running =
        Optional.of(Thread.ofPlatform().daemon(true).name("dash-poll").start(() -> poll(request)));
  }

  @Override
  public void close() {
    running.ifPresent(Thread::interrupt);
    running = Optional.empty();
  }

  private void poll(Fetched.Request request) {
    try {
      while (true) {
        var fetched = read(request);
        if (Thread.currentThread().isInterrupted()) {
          return;
        }
        sink.accept(new DashEvent.Polled(fetched));
        Thread.sleep(request instanceof Fetched.Request.Rehearse ? REHEARSAL_INTERVAL : INTERVAL);
      }
    } catch (InterruptedException _) {
      // another view is shown
    }
  }

  /// By the command, because the scheduler is not part of the dashboard.
  private Fetched rehearse(Fetched.Request.Rehearse request) {
    var words = new ArrayList<>(List.of("rehearse", "--format", "{{json .}}"));
    if (request.isDrain()) {
      words.add("--drain");
    }
    words.addAll(request.nodeIds());
    var outcome = commands.ask(words);
    return outcome.exit() == 0
        ? Fetched.of(request, ModelJson.read(RehearsalReport.class, outcome.out()))
        : Fetched.failed(
            request,
            outcome
                .err()
                .lines()
                .findFirst()
                .map(line -> CommandRuns.ERROR.matcher(line).replaceFirst(""))
                .orElse("exit " + outcome.exit()));
  }

  private Fetched read(Fetched.Request request) {
    try {
      return switch (request) {
        case Fetched.Request.Images _ -> Fetched.of(ImagesApi.list().from(client));
        case Fetched.Request.Revisions wanted ->
            Fetched.of(wanted, StacksApi.revisions(wanted.stack()).from(client));
        case Fetched.Request.FileUsers wanted ->
            Fetched.of(
                wanted,
                FilesApi.users().from(client).items().stream()
                    .map(row ->
                        new Fetched.FileUser(
                            row.get("ID").text(), row.get("Kind").text(), row.get("Name").text()))
                    .toList());
        case Fetched.Request.Printout wanted -> {
          var outcome = commands.ask(wanted.words());
          yield Fetched.of(
              wanted, Stream.concat(outcome.err().lines(), outcome.out().lines()).toList());
        }
        case Fetched.Request.Receivers wanted ->
            Fetched.of(wanted, commands.receivers(wanted.project(), wanted.variable()));
        case Fetched.Request.Contexts wanted -> Fetched.of(wanted, commands.contexts());
        case Fetched.Request.Rehearse rehearse -> rehearse(rehearse);
        case Fetched.Request.Changes changes -> {
          int limit = changes.subject().isEmpty() ? ENTRIES : ENTRIES_OF_SERVICE;
          yield Fetched.of(
              changes, SystemApi.changes(changes.subject(), Optional.empty(), limit).from(client));
        }
      };
    } catch (ApiException e) {
      return Fetched.failed(request, VersionCheck.reason(e));
    } catch (UnreachableException | UserError | IllegalArgumentException e) {
      return Fetched.failed(request, Failures.message(e));
    }
  }
}
