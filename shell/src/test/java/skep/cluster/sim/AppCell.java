package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import skep.cluster.sim.Application.Flaw;
import skep.cluster.sim.Application.Trait;

/// One case of the table of applications, and the rule that says what must become of its release.
record AppCell(Application row, AppShape shape, int replicas, Traffic traffic, boolean hasCanary) {
  static final Duration CANARY_TIME = Duration.ofSeconds(30);

  private static final Duration OBSERVATION = Duration.ofSeconds(5);
  private static final double CANARY_SHARE = 0.1;

  /// The probe can show a version that fails this share of its requests.
  private static final double PROBE_SHARE = 0.5;

  /// Enough failures, against none of the old version. With equal versions and half of the traffic
  /// each, chance would give 10 visitors to one side once in 1,000 times, and 15 requests once in
  /// 30,000 times.
  private static final int ENOUGH_VISITORS = 10;

  private static final int ENOUGH_REQUESTS = 15;

  enum Traffic {
    NONE(0),
    LITTLE(3),
    MUCH(20);

    /// Requests per second.
    final int rate;

    Traffic(int rate) {
      this.rate = rate;
    }
  }

  enum Expected {
    SUCCEEDS,
    FAILS,
    /// The evidence allows either verdict. The words and the invariants are still checked.
    EITHER
  }

  /// The possible cells of one row and column.
  static List<AppCell> of(Application row, AppShape shape) {
    var cells = new ArrayList<AppCell>();
    for (var traffic : Traffic.values()) {
      for (int replicas : List.of(1, 4)) {
        cells.add(new AppCell(row, shape, replicas, traffic, false));
        cells.add(new AppCell(row, shape, replicas, traffic, true));
      }
    }
    return cells.stream().filter(AppCell::isPossible).toList();
  }

  /// A canary needs a route of its own and the order start-first, and a bot is traffic.
  private boolean isPossible() {
    return (!hasCanary || shape.dividesVisitors())
        && (traffic != Traffic.NONE || !row.has(Trait.BOT))
        && (replicas > 1 || !row.has(Trait.REPLICAS_DIFFER));
  }

  /// Tells the cells of one row and column apart: `4-much-canary`.
  String variant() {
    return "%d-%s%s"
        .formatted(replicas, traffic.name().toLowerCase(Locale.ROOT), hasCanary ? "-canary" : "");
  }

  /// Whether old tasks serve beside the new ones, so that a version can be taken back. By the
  /// manual's table, a single replica without a route or a published port stops first.
  boolean startsFirst() {
    return shape != AppShape.VOLUME && (shape != AppShape.PROXY || replicas > 1);
  }

  Expected expected() {
    return row.flaw()
        .map(flaw -> canBeShown(flaw) ? Expected.FAILS : Expected.EITHER)
        .orElse(looksBad() ? Expected.EITHER : Expected.SUCCEEDS);
  }

  /// A good version cannot be told from a bad one if it never responds well, or if a lasting fault
  /// begins with it and nobody knows which version a request has reached.
  private boolean looksBad() {
    return row.has(Trait.NOTHING_WORKS)
        || (row.has(Trait.FAULT_BEGINS_AND_LASTS) && shape.hasRoute() && !shape.dividesVisitors());
  }

  private boolean canBeShown(Flaw flaw) {
    return flaw.endsTask()
        ? flaw.delay().compareTo(hasCanary ? CANARY_TIME : OBSERVATION) < 0
        : probeShows(flaw) || visitorsShow(flaw);
  }

  /// Behind the project's proxy, half of the probe's requests reach the old tasks while they run.
  private boolean probeShows(Flaw flaw) {
    return flaw.ofProbe() * (shape == AppShape.PROXY && startsFirst() ? 0.5 : 1) >= PROBE_SHARE;
  }

  private boolean visitorsShow(Flaw flaw) {
    double share = hasCanary ? CANARY_SHARE : startsFirst() ? 0.5 : 1;
    long seconds = (hasCanary ? CANARY_TIME : OBSERVATION).minus(flaw.delay()).toSeconds();
    double requests = shape.hasRoute() ? traffic.rate * seconds * share : 0;
    return requests * flaw.ofRequests() >= ENOUGH_REQUESTS
        && requests / Application.PAGES.size() * flaw.ofVisitors() >= ENOUGH_VISITORS;
  }

  /// Whether no visitor may fail. While old tasks serve well, a route gives a new task visitors
  /// only after its first good response to the probe.
  boolean sparesVisitors() {
    return shape.dividesVisitors()
        && !row.has(Trait.SHARED_FAULT)
        && row.flaw().map(it -> it.ofProbe() == 1 || row.life().listensAt().isEmpty()).orElse(true);
  }

  /// Whether chance alone can make the good version look worse than the old one.
  boolean isNoisy() {
    return expected() == Expected.SUCCEEDS && row.has(Trait.SHARED_FAULT);
  }

  @Override
  public String toString() {
    return row.name() + " " + shape.word() + " " + variant();
  }
}
