package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiException;
import skep.client.DaemonDialer;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.sim.SimDaemons.Daemon;
import skep.common.watch.SteppedWatch;
import skep.health.Problem;
import skep.health.problems.ProjectCheck;
import skep.health.problems.SwarmView;
import skep.model.Cluster;
import skep.model.Volume;

/// The live view of a dashboard that stays open during a whole simulation. Whenever the swarm has
/// been quiet for a while, it must equal a new view, or say that it is old.
final class OpenView {
  /// Slower than a real heartbeat, which would take most of a simulation's time.
  private static final Duration HEARTBEAT = Duration.ofSeconds(5);

  /// One heartbeat finds that the view is behind, and the next one loads it again.
  private static final int QUIET_BEATS = 3;

  private final SimScheduler world;
  private final SimCluster cluster;
  private final SimDaemons daemons;
  private final ApiClient client = ApiClient.over("simulation", "", Exchange::new);
  private final List<Feed> feeds = new ArrayList<>();
  private final SteppedWatch watch;

  /// The manager that it talks to, for as long as that one runs.
  private String entry = "";

  private SwarmView view = SwarmView.UNKNOWN;
  private String situation = "";
  private int quietBeats;

  OpenView(SimScheduler world, SimCluster cluster, SimDaemons daemons) {
    this.world = world;
    this.cluster = cluster;
    this.daemons = daemons;
    this.watch = new SteppedWatch(client, world::now, this::open);
    world.schedule(HEARTBEAT, this::beat);
  }

  /// Waits until the swarm is quiet. The view must then be up to date.
  void requireCurrent() {
    quietBeats = 0;
    if (!world.runUntil(() -> quietBeats >= QUIET_BEATS, Duration.ofMinutes(10))) {
      throw new AssertionError("OPEN_VIEW: the swarm does not come to rest");
    }
    if (!view.isCurrent(world.now())) {
      throw new AssertionError("OPEN_VIEW: it stays old: " + view.connection());
    }
  }

  private void beat() {
    List.copyOf(feeds).forEach(Feed::deliver);
    view = watch.beat();
    var now =
        "%d %s %s %s"
            .formatted(
                cluster.group().log().size(),
                cluster.group().leader(),
                entry,
                view.isCurrent(world.now()));
    quietBeats = now.equals(situation) ? quietBeats + 1 : 0;
    situation = now;
    if (quietBeats == QUIET_BEATS && view.isCurrent(world.now())) {
      compare();
    }
    world.schedule(HEARTBEAT, this::beat);
  }

  /// Returns the problems that a newly opened dashboard would show, or none without a leader.
  List<Problem> problems() {
    try (var fresh = new SteppedWatch(client, world::now, (_, _) -> () -> {})) {
      var seen = fresh.beat();
      return ProjectCheck.staleness(seen).isEmpty() ? seen.problemList(world.now()) : List.of();
    }
  }

  private void compare() {
    try (var fresh = new SteppedWatch(client, world::now, (_, _) -> () -> {})) {
      var expected = fresh.beat();
      if (expected.isCurrent(world.now()) && !shown(view).equals(shown(expected))) {
        var missed = new ArrayList<>(shown(expected));
        missed.removeAll(shown(view));
        var stale = new ArrayList<>(shown(view));
        stale.removeAll(shown(expected));
        throw new AssertionError("OPEN_VIEW: it lacks %s, and has %s".formatted(missed, stale));
      }
    }
  }

  private static List<String> shown(SwarmView seen) {
    var all = new ArrayList<String>();
    seen.objects().byKind().values().stream()
        .flatMap(it -> it.values().stream())
        .filter(it -> it.kind().isReadable() || it instanceof Volume || it instanceof Cluster)
        .forEach(it -> all.add(it.kind().constant() + " " + it.id() + " " + it.version().index()));
    seen.health().nodes().forEach(row -> all.add(row.name() + " " + row.word() + " " + row.role()));
    seen.health().services().forEach(row -> all.add(row.name() + " " + row.count()));
    all.add(seen.status().orElseThrow().state());
    return all;
  }

  private Optional<Daemon> entry() {
    var listening = daemons.listening();
    var found =
        listening.stream()
            .filter(daemon -> daemon.manager.host().equals(entry))
            .findFirst()
            .or(() -> listening.stream().findFirst());
    found.ifPresent(daemon -> entry = daemon.manager.host());
    return found;
  }

  private static ApiResponse get(Daemon daemon, String path) {
    var response = daemon.handle(SimConnection.requestOf("GET", path, ""));
    if (!response.isDone()) {
      throw new AssertionError("the simulation cannot answer at once: " + path);
    }
    return response.join();
  }

  private Runnable open(String path, LineHandler handler) {
    var response = get(entry().orElseThrow(), path);
    if (!(response.body() instanceof Body.Lines(var source))) {
      throw ApiException.of(response.status(), response.text());
    }
    var host = Objects.requireNonNull(cluster.hosts().get(entry));
    int starts = host.starts;
    var feed = new Feed(source, handler, () -> host.isRunning() && host.starts == starts);
    feeds.add(feed);
    return feed::close;
  }

  /// A stream, which stays open for as long as the daemon's process lives.
  private final class Feed {
    private final LineSource source;
    private final LineHandler handler;
    private final BooleanSupplier isConnected;

    Feed(LineSource source, LineHandler handler, BooleanSupplier isConnected) {
      this.source = source;
      this.handler = handler;
      this.isConnected = isConnected;
    }

    void deliver() {
      while (true) {
        var lines =
            isConnected.getAsBoolean()
                ? SimConnection.available(source)
                : Optional.<List<String>>empty();
        if (lines.isEmpty()) {
          close();
          handler.ended("the stream has ended");
        }
        if (lines.isEmpty() || lines.get().isEmpty()) {
          return;
        }
        lines.get().forEach(handler::line);
      }
    }

    void close() {
      feeds.remove(this);
      source.close();
    }
  }

  /// One request and its response, as HTTP.
  private final class Exchange implements DaemonDialer.Connection {
    private final ByteArrayOutputStream request = new ByteArrayOutputStream();
    private final Daemon daemon;

    Exchange() throws IOException {
      daemon = entry().orElseThrow(() -> new IOException("no manager runs"));
    }

    @Override
    public OutputStream out() {
      return request;
    }

    @Override
    public InputStream in() {
      var path = request.toString(UTF_8).split(" ")[1].replaceFirst("^/v[\\d.]+", "");
      var response = get(daemons.answering(daemon), path);
      var body = SimConnection.text(response);
      var text = new StringBuilder("HTTP/1.1 %d OK\r\n".formatted(response.status()));
      response.headers().forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
      text.append("Content-Length: %d\r\n\r\n".formatted(body.getBytes(UTF_8).length));
      return new ByteArrayInputStream(text.append(body).toString().getBytes(UTF_8));
    }

    @Override
    public void close() {}
  }
}
