package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.cluster.agent.Ingress;
import skep.cluster.loop.EventLoop.Timer;
import skep.cluster.sim.AppVisitors.Client;
import skep.cluster.sim.Application.Reply;
import skep.ingress.ConnectRetries;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.Rotation;
import skep.ingress.ServedRoute;
import skep.ingress.ServedTrial.TrialDraw;
import skep.ingress.ServedTrial.Visitor;
import skep.ingress.Target;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;

/// One node's proxy without sockets. It calls the real code that chooses tasks and counts requests,
/// at the same points as `Exchange` and `TaskConnector` do; the methods here have their names. When
/// those classes count differently, this one has to follow.
final class SimProxy implements Ingress {
  private static final int REPEATS = 2;
  private static final Duration HOLD_STEP = Duration.ofMillis(250);

  private final SimScheduler world;
  private final Tasks tasks;
  private final DataPathSettings settings;
  private final Random random;
  private final TreeMap<String, ServedRoute> byHost = new TreeMap<>();

  /// The real `HoldWindow` reads the real clock, so its rule is repeated here.
  private Instant holdsUntil = Instant.MIN;

  private int holdMillis;

  /// The programs behind the proxy.
  interface Tasks {
    boolean accepts(String taskId);

    void send(String taskId, String path, String client, Consumer<Reply> then);
  }

  SimProxy(SimScheduler world, String nodeId, Tasks tasks) {
    this.world = world;
    this.tasks = tasks;
    this.settings = DataPathSettings.of(nodeId, _ -> {}, new HostCertificates(JdkTls::new));
    this.random = new Random(world.random("proxy " + nodeId).nextLong());
  }

  @Override
  public CompletableFuture<List<PortFault>> serve(IngressTable table) {
    for (var route : table.httpRoutes()) {
      byHost
          .computeIfAbsent(
              route.match().host(), _ -> new ServedRoute(route, settings, random::nextLong))
          .update(route);
      if (route.match().host().equals(AppShape.HOST)) {
        updateHold(route);
      }
    }
    return CompletableFuture.completedFuture(List.of());
  }

  private void updateHold(HttpRoute route) {
    if (route.holdMillis() > 0) {
      holdsUntil = Instant.MAX;
    } else if (route.backends().isEmpty()) {
      holdsUntil = Instant.MIN;
    } else if (holdMillis > 0) {
      holdsUntil = world.now().plusMillis(holdMillis);
    }
    holdMillis = route.holdMillis();
  }

  @Override
  public List<String> awaited() {
    return byHost.values().stream().flatMap(route -> route.awaited().stream()).sorted().toList();
  }

  @Override
  public List<RouteCounters> routes() {
    return byHost.values().stream().map(ServedRoute::counters).toList();
  }

  @Override
  public List<CanaryReport> canaries() {
    return byHost.values().stream().flatMap(route -> route.canaryReport().stream()).toList();
  }

  @Override
  public List<PortCounters> traffic() {
    return List.of();
  }

  /// A visitor's `GET` for the project's route. Nothing happens before the route exists.
  ///
  /// @param then gets what the visitor gets; [Reply.Hangs] if the visitor has given up
  void request(Client client, String path, Consumer<Reply> then) {
    var route = byHost.get(AppShape.HOST);
    if (route != null) {
      new Exchange(route, client, path, then).start();
    }
  }

  private final class Exchange {
    private final ServedRoute route;
    private final Rotation rotation;
    private final Client client;
    private final String path;
    private final Consumer<Reply> then;
    private final Optional<TrialDraw> draw;
    private final long startNanos = world.nanoTime();
    private final Timer patience;
    private Optional<Target> task = Optional.empty();
    private String stickyTo;
    private int repeatsLeft = REPEATS;
    private boolean isAwaited;
    private boolean isClosed;

    Exchange(ServedRoute route, Client client, String path, Consumer<Reply> then) {
      this.route = route;
      this.rotation = route.requests().rotation();
      this.client = client;
      this.path = path;
      this.then = then;
      this.patience = world.schedule(client.patience(), this::clientGivesUp);
      this.stickyTo = client.stickyCookie();
      this.draw =
          Optional.ofNullable(
              route.draw(new Visitor(client.name(), client.trialCookie(), stickyTo, false)));
    }

    void start() {
      route.requests().accepted();
      rotation
          .dueProbe(world.nanoTime())
          .filter(target -> tasks.accepts(target.taskId()))
          .ifPresent(rotation::answered);
      tryNext();
    }

    private void tryNext() {
      if (isClosed) {
        return;
      }
      var retries = new ConnectRetries(rotation);
      while (retries.take()) {
        var next = draw.flatMap(TrialDraw::task).or(() -> rotation.next(stickyTo));
        if (next.isEmpty()) {
          holdOrFail(503);
          return;
        }
        if (tasks.accepts(next.get().taskId())) {
          rotation.answered(next.get());
          sendRequest(next.get());
          return;
        }
        stickyTo = "";
        draw.ifPresent(TrialDraw::failed);
        var _ = retries.failed(next.get(), false, world.nanoTime());
      }
      holdOrFail(502);
    }

    /// A visitor gives up before the hold time is over.
    private void holdOrFail(int status) {
      if (world.now().isBefore(holdsUntil)) {
        world.schedule(HOLD_STEP, this::tryNext);
      } else {
        fail(status);
      }
    }

    private void sendRequest(Target to) {
      task = Optional.of(to);
      to.accepted();
      isAwaited = true;
      to.await(1);
      tasks.send(to.taskId(), path, client.name(), reply -> taskReady(to, reply));
    }

    private void taskReady(Target by, Reply reply) {
      if (isClosed) {
        return;
      }
      switch (reply) {
        case Reply.Status status -> {
          sendResponseHead(by, status.code());
          close(reply);
        }
        case Reply.Streams _ -> {
          sendResponseHead(by, 200);
          awaitNoMore(by);
          patience.cancel();
          world.schedule(AppVisitors.STREAM_TIME, () -> close(reply));
        }
        case Reply.Closes _, Reply.Hangs _ -> taskBroke();
      }
    }

    private void sendResponseHead(Target by, int status) {
      route.began(world.nanoTime() - startNanos);
      route.answered(status);
      if (!route.spec().cookie().isEmpty()) {
        client.setStickyCookie(by.taskId());
      }
      draw.ifPresent(it -> it.responded(status));
      draw.flatMap(TrialDraw::cookie).ifPresent(client::setTrialCookie);
    }

    private void taskBroke() {
      leaveTask();
      if (repeatsLeft-- > 0) {
        stickyTo = "";
        draw.ifPresent(TrialDraw::failed);
        tryNext();
      } else {
        fail(502);
      }
    }

    private void fail(int status) {
      route.requests().refused();
      if (status != 503) {
        draw.ifPresent(TrialDraw::failed);
      }
      close(Reply.status(status));
    }

    /// The client closes its connection, while the request is held or a task has it.
    private void clientGivesUp() {
      close(new Reply.Hangs());
    }

    private void close(Reply reply) {
      if (task.isPresent() && reply instanceof Reply.Hangs) {
        var _ = route.abandoned(world.nanoTime() - startNanos);
        draw.ifPresent(it -> it.abandoned(world.nanoTime() - startNanos));
      }
      draw.ifPresent(TrialDraw::closed);
      isClosed = true;
      patience.cancel();
      leaveTask();
      route.requests().closed();
      then.accept(reply);
    }

    private void leaveTask() {
      task.ifPresent(Target::closed);
      task.ifPresent(this::awaitNoMore);
      task = Optional.empty();
    }

    private void awaitNoMore(Target by) {
      if (isAwaited) {
        isAwaited = false;
        by.await(-1);
      }
    }
  }
}
