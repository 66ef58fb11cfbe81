package skep.cluster.stats.node;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import skep.cluster.agent.Ingress;
import skep.cluster.agent.TaskTally.TallyReading;
import skep.cluster.containers.UsageSampler.HostLoad;
import skep.cluster.engine.Engine;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.stats.StatsFrame;
import skep.cluster.stats.StatsTicker;
import skep.model.RouteSpec.Match;
import skep.text.Failures;

/// Reads a node's counters four times a minute, on a thread of its own, and hands each minute's
/// frame to a [FrameSender].
public final class NodeRecorder implements AutoCloseable {
  /// Readings of containers in a minute, unless there are more tasks. Each costs the Engine 8 ms.
  private static final int READINGS = 40;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final RecorderSources sources;
  private final FrameSender sender;
  private final InstantSource clock;
  private final MinuteMeter meter = new MinuteMeter(Runtime.getRuntime().availableProcessors());
  private final StatsTicker ticker;
  private Optional<Long> open = Optional.empty();
  private CompletableFuture<List<ContainerUsage>> usage =
      CompletableFuture.completedFuture(List.of());

  /// What a recorder reads.
  public record RecorderSources(
      Supplier<CompletableFuture<TallyReading>> tally,
      Engine engine,
      HostLoad host,
      Ingress ingress) {}

  public NodeRecorder(RecorderSources sources, FrameSender sender, InstantSource clock) {
    this.sources = sources;
    this.sender = sender;
    this.clock = clock;
    this.ticker =
        new StatsTicker(
            Thread.ofVirtual().name("skep-stats-node").factory(),
            clock,
            new BackgroundJob("recording this node's numbers", this::tick));
  }

  public void start() {
    ticker.start();
  }

  void tick() throws IOException {
    try {
      var now = clock.instant();
      long minute = StatsFrame.minuteOf(now);
      long last = open.orElse(minute);
      boolean isLate = !now.isBefore(StatsFrame.startOf(last + 1).plus(StatsTicker.PERIOD));
      read(now, open.isEmpty() || last != minute);
      if (open.isEmpty() || isLate) {
        meter.missed();
      }
      if (last != minute) {
        sender.add(meter.close(last));
        if (isLate || minute < last) {
          meter.missed();
        }
      }
      open = Optional.of(minute);
      sender.send();
    } catch (InterruptedException e) {
      throw Failures.interrupted("the node stops");
    }
  }

  private void read(Instant now, boolean isBoundary) throws InterruptedException {
    sources.host().read().ifPresent(meter::host);
    sources.engine().disks().ifPresent(disks -> meter.disks(disks.spaces()));
    var ingress = sources.ingress();
    if (await(ingress.refresh().thenApply(_ -> true)).isPresent()) {
      var owners = new HashMap<Match, String>();
      ingress
          .servedTable()
          .httpRoutes()
          .forEach(route -> owners.put(route.match(), route.serviceName()));
      meter.routes(ingress.routes(), owners);
    }
    var tally = await(sources.tally().get());
    if (tally.isEmpty()) {
      return;
    }
    meter.events(tally.get());
    var tasks = tally.get().tasks();
    boolean isHalf = now.getEpochSecond() % 30 < 15;
    if (!isBoundary && tasks.size() > READINGS / (isHalf ? 2 : 4)) {
      return;
    }
    // An Engine that hangs gets no more requests.
    if (usage.isDone()) {
      usage = sources.engine().streams().usage();
    }
    await(usage).ifPresent(found -> meter.containers(now, found, tasks));
  }

  private <T> Optional<T> await(CompletableFuture<T> reading) throws InterruptedException {
    try {
      return Optional.of(reading.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    } catch (ExecutionException | TimeoutException _) {
      meter.missed();
      return Optional.empty();
    }
  }

  /// The open minute and unsent frames are lost.
  @Override
  public void close() {
    ticker.close();
  }
}
