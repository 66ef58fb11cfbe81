package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import skep.cluster.sim.Application.Flaw;
import skep.cluster.sim.Application.Trait;

/// One case of the table of applications, and the rule that says what must become of its release.
record AppCell(
    Application row,
    AppShape shape,
    int replicas,
    Traffic traffic,
    boolean hasCanary,
    Broken broken) {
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
    /// `up` exits with 1, because a URL is still down, but the good version stays.
    STAYS,
    /// The evidence allows either verdict. The words and the invariants are still checked.
    EITHER
  }

  /// The possible cells of one row and column. They take turns through what is [Broken], which then
  /// meets each value of every other dimension without multiplying the table.
  static List<AppCell> of(Application row, AppShape shape) {
    var cells = new ArrayList<AppCell>();
    int turn = Applications.ALL.indexOf(row) + 3 * List.of(AppShape.values()).indexOf(shape);
    for (var traffic : Traffic.values()) {
      for (int replicas : List.of(1, 4)) {
        for (boolean hasCanary : List.of(false, true)) {
          var cell =
              new AppCell(row, shape, replicas, traffic, hasCanary, Broken.inTurn(turn, shape));
          if (cell.isPossible()) {
            cells.add(cell);
            turn++;
          }
        }
      }
    }
    return cells;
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
    var ofGood = leavesOwnUrlDown() ? Expected.STAYS : Expected.SUCCEEDS;
    return row.flaw()
        .map(flaw -> canBeShown(flaw) ? Expected.FAILS : Expected.EITHER)
        .orElse(looksBad() ? Expected.EITHER : ofGood);
  }

  /// Whether a URL of a changed service is down before the release and after it, which no `up` may
  /// call a success. The project's proxy does not change.
  boolean leavesOwnUrlDown() {
    return shape != AppShape.PROXY && (isHomeDown() || broken == Broken.OTHER_URL);
  }

  private boolean isHomeDown() {
    return broken == Broken.THIS_URL || row.has(Trait.NOTHING_WORKS);
  }

  /// A good version cannot be told from a bad one if a lasting fault begins with it, and nobody
  /// knows which version a request has reached.
  private boolean looksBad() {
    return row.has(Trait.FAULT_BEGINS_AND_LASTS) && shape.hasRoute() && !shape.dividesVisitors();
  }

  private boolean canBeShown(Flaw flaw) {
    return flaw.endsTask()
        ? flaw.delay().compareTo(hasCanary ? CANARY_TIME : OBSERVATION) < 0
        : (probeShows(flaw) && !isHomeDown()) || (visitorsShow(flaw) && !broken.failsVisitors());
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
        && !hasSharedFault()
        && row.flaw().map(it -> it.ofProbe() == 1 || row.life().listensAt().isEmpty()).orElse(true);
  }

  /// Whether chance alone can make the good version look worse than the old one.
  boolean isNoisy() {
    return mustStay() && hasSharedFault();
  }

  /// Whether the new version has to run in the end, without advice against it.
  boolean mustStay() {
    return expected() == Expected.SUCCEEDS || expected() == Expected.STAYS;
  }

  private boolean hasSharedFault() {
    return row.has(Trait.SHARED_FAULT) || broken.failsVisitors();
  }

  @Override
  public String toString() {
    return row.name()
        + " "
        + shape.word()
        + " "
        + variant()
        + (broken == Broken.NOTHING ? "" : " after " + broken);
  }
}
