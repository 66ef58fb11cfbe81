package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import skep.cluster.sim.Application.Trait;

/// The visitors of one [AppCell], and what they got. Each comes through any node and loads the
/// three [Application#PAGES].
final class AppVisitors {
  /// How long a visitor waits for the head of a response.
  static final Duration PATIENCE = Duration.ofSeconds(10);

  /// A timeout of 5 s, as the proxy sees it.
  private static final Duration SHORT_PATIENCE = Duration.ofMillis(4_990);

  static final Duration STREAM_TIME = Duration.ofSeconds(20);

  private static final Duration BETWEEN_PAGES = Duration.ofMillis(150);
  private static final int RELOADS = 12;
  private static final Duration BETWEEN_RELOADS = Duration.ofSeconds(2);
  private static final double BOT_RATE_FACTOR = 1.6;

  private final SimScheduler world;
  private final AppCell cell;
  private final AppTasks tasks;
  private final Random random;
  private final List<Entrance> entrances = new ArrayList<>();
  private int clients;
  private boolean isQuiet;
  private Counts counts = new Counts();

  private record Entrance(SimIngress ingress, SimProxy proxy) {}

  /// The requests that were sent in one period.
  static final class Counts {
    int sent;
    int failed;
  }

  private enum KeptCookies {
    ALL,
    ONLY_STICKY,
    NONE
  }

  static final class Client {
    private final String name;
    private final KeptCookies kept;
    private Duration patience = PATIENCE;
    private String stickyCookie = "";
    private String trialCookie = "";

    private Client(String name, KeptCookies kept) {
      this.name = name;
      this.kept = kept;
    }

    static Client withoutCookies(String name) {
      return new Client(name, KeptCookies.NONE);
    }

    String name() {
      return name;
    }

    Duration patience() {
      return patience;
    }

    String stickyCookie() {
      return stickyCookie;
    }

    String trialCookie() {
      return trialCookie;
    }

    void setStickyCookie(String taskId) {
      if (kept != KeptCookies.NONE) {
        stickyCookie = taskId;
      }
    }

    /// @param header the value of `Set-Cookie`
    void setTrialCookie(String header) {
      if (kept == KeptCookies.ALL) {
        trialCookie = header.substring(header.indexOf('=') + 1, header.indexOf(';'));
      }
    }
  }

  AppVisitors(SimScheduler world, SimCluster cluster, AppCell cell, AppTasks tasks) {
    this.world = world;
    this.cell = cell;
    this.tasks = tasks;
    this.random = new Random(world.random("application's visitors").nextLong());
    for (var host : cluster.hosts().values()) {
      var proxy = new SimProxy(world, SimCluster.nodeId(host.name), tasks);
      host.ingress().serveWith(proxy);
      entrances.add(new Entrance(host.ingress(), proxy));
    }
  }

  void start() {
    double rate = cell.traffic().rate;
    if (rate > 0) {
      repeat(rate / Application.PAGES.size(), this::visit);
    }
    if (cell.row().has(Trait.BOT)) {
      var bot = new Client("bot", random.nextBoolean() ? KeptCookies.ALL : KeptCookies.NONE);
      repeat(rate * BOT_RATE_FACTOR, () -> request(bot, Application.BOTS_PAGE));
    }
  }

  /// Somebody loads a page so many times, four times a second.
  void load(String path, int times) {
    for (int i = 0; i < times; i++) {
      request(Client.withoutCookies("developer"), path);
      world.runFor(Duration.ofMillis(250));
    }
  }

  /// The visitor of [Trait#RELOADS] comes after `delay`, and stays for longer than a restart may
  /// take.
  void reloadAfter(Duration delay) {
    var client = new Client("visitor " + ++clients, KeptCookies.ALL);
    for (int i = 0; i < RELOADS; i++) {
      world.schedule(
          delay.plus(BETWEEN_RELOADS.multipliedBy(i)),
          () -> request(client, Application.BOTS_PAGE));
    }
  }

  /// Only about one request a second comes during this time.
  void stayAway(Duration time) {
    isQuiet = true;
    world.schedule(time, () -> isQuiet = false);
  }

  /// Begins a period. Its counts grow until its last request has ended.
  Counts count() {
    counts = new Counts();
    return counts;
  }

  private void repeat(double perSecond, Runnable step) {
    world.schedule(
        Duration.ofNanos((long) (random.nextDouble(0.5, 1.5) * 1e9 / perSecond)),
        () -> {
          step.run();
          repeat(perSecond, step);
        });
  }

  private void visit() {
    if (isQuiet && random.nextInt(cell.traffic().rate) > 0) {
      return;
    }
    var kept =
        cell.row().has(Trait.ONLY_STICKY_COOKIES)
            ? KeptCookies.ONLY_STICKY
            : random.nextInt(4) == 0 ? KeptCookies.NONE : KeptCookies.ALL;
    var client = new Client("visitor " + ++clients, kept);
    client.patience = cell.row().has(Trait.IMPATIENT_VISITORS) ? SHORT_PATIENCE : PATIENCE;
    for (int i = 0; i < Application.PAGES.size(); i++) {
      var path = Application.PAGES.get(i);
      world.schedule(BETWEEN_PAGES.multipliedBy(i), () -> request(client, path));
    }
  }

  private void request(Client client, String path) {
    var period = counts;
    period.sent++;
    var entrance = entrances.get(random.nextInt(entrances.size()));
    if (cell.shape().hasRoute()) {
      entrance.proxy().request(client, path, reply -> period.failed += reply.isGood() ? 0 : 1);
      return;
    }
    // A published port passes on connections, and nothing counts their requests.
    var accepting =
        entrance.ingress().table().routes().stream()
            .flatMap(port -> port.backends().stream())
            .filter(backend -> tasks.accepts(backend.taskId()))
            .toList();
    if (accepting.isEmpty()) {
      period.failed++;
    } else {
      var task = accepting.get(random.nextInt(accepting.size())).taskId();
      tasks.send(task, path, client.name(), reply -> period.failed += reply.isGood() ? 0 : 1);
    }
  }
}
