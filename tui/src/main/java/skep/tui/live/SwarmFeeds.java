package skep.tui.live;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.SystemApi;
import skep.common.UsersApi;
import skep.common.watch.SwarmWatch;
import skep.tui.lists.DashUser;
import skep.tui.lists.RecordedData.RecordQuery;
import skep.tui.lists.Ref;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DemoMode;

/// Everything that the dashboard reads from one swarm. Another swarm gets new feeds.
final class SwarmFeeds implements AutoCloseable {
  private static final Duration USER_INTERVAL = Duration.ofSeconds(5);

  final Dashboard.Connection connection;
  private final Dashboard.CommandRunner runner;
  private final Executor reads;
  private final Consumer<DashEvent> sink;
  private final SwarmWatch watch;
  private final LogFeed logs;
  private final DetailPoller poller;
  private final RecordPoller record;
  private final Thread identity =
      Thread.ofPlatform().daemon(true).name("dash-user").unstarted(this::readUser);

  /// @param reads runs single requests, which may block
  SwarmFeeds(
      Dashboard.Connection connection,
      Dashboard.CommandRunner runner,
      Executor reads,
      Consumer<DashEvent> sink) {
    this.connection = connection;
    this.runner = runner;
    this.reads = reads;
    this.sink = sink;
    var client = connection.client();
    this.watch =
        SwarmWatch.of(client, true, swarm -> sink.accept(new DashEvent.SwarmChanged(swarm)));
    this.logs = new LogFeed(client, sink);
    this.poller = new DetailPoller(client, runner, sink);
    this.record = new RecordPoller(client, sink);
  }

  DemoMode demoMode() {
    return connection.demo().map(Dashboard.DemoNodes::mode).orElse(DemoMode.NONE);
  }

  void start(RecordQuery query) {
    identity.start();
    watch.start();
    record.want(query);
    findProjects();
  }

  /// Reads which projects can be deployed from this machine.
  void findProjects() {
    read(() -> new DashEvent.ProjectsFound(connection.projects().get()));
  }

  void want(RecordQuery query) {
    record.want(query);
  }

  /// The dashboard has taken this event from its queue.
  void handled(DashEvent event) {
    if (event instanceof DashEvent.Logged logged) {
      logs.handled(logged.fetch());
    } else if (event instanceof DashEvent.SwarmChanged) {
      // The recorded history is fetched only now, so that it does not delay the first rows.
      record.start();
    }
  }

  void carryOut(DashCall.Read call) {
    switch (call) {
      case DashCall.Explain(var about, var command) -> read(() -> explained(about, command));
      case DashCall.ReadLastWords(var task) ->
          read(() -> new DashEvent.LastWords(task, logs.lastWords(task)));
      case DashCall.ReadErrorLine(var id) ->
          read(() -> new DashEvent.LastWords(id, logs.errorLine(id)));
      case DashCall.ReadLogs(var fetches) -> logs.want(fetches);
      case DashCall.Poll(var request) -> request.ifPresentOrElse(poller::open, poller::close);
      case DashCall.Refresh _ -> {
        watch.refresh();
        record.refresh();
      }
    }
  }

  private void read(Supplier<DashEvent> request) {
    reads.execute(() -> sink.accept(request.get()));
  }

  private DashEvent explained(Ref about, List<String> command) {
    var outcome = runner.ask(command);
    var output = outcome.exit() == 0 ? outcome.out() : outcome.err();
    return new DashEvent.Explained(about, output.strip().lines().toList());
  }

  /// A user's rights may change at any time, and an operator's connection may fail over to another
  /// node.
  private void readUser() {
    var known = Optional.<DashUser>empty();
    try {
      while (true) {
        try {
          var user = UsersApi.caller().from(connection.client());
          var nodeId =
              user.name().isEmpty()
                  ? SystemApi.membership().from(connection.client()).nodeId()
                  : "";
          var found = Optional.of(new DashUser(user, nodeId));
          if (!found.equals(known)) {
            sink.accept(new DashEvent.Identified(found.get()));
          }
          known = found;
        } catch (ApiException | UnreachableException | IllegalArgumentException _) {
          // the watch reports it
        }
        Thread.sleep(USER_INTERVAL);
      }
    } catch (InterruptedException _) {
      // the feeds are closed
    }
  }

  @Override
  public void close() {
    watch.close();
    poller.close();
    record.close();
    logs.close();
    identity.interrupt();
  }
}
