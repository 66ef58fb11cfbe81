package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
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

  /// If both versions fail a page, the new one needs so many standard deviations more failures.
  private static final int ENOUGH_DEVIATIONS = 3;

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

  /// The verdict that a cell demands, or else the reason why the requests allow either one. The
  /// words and the invariants are checked in every cell, and so is the exit code 1 for a URL that
  /// is left down.
  enum Expected {
    SUCCEEDS,
    FAILS,
    /// `up` exits with 1, because a URL is still down, but the good version stays.
    STAYS,
    /// The task crashes only after the observation.
    CRASHES_LATER,
    /// The only page that the new version fails has failed before too.
    FAILED_BEFORE_TOO,
    /// The leader's requests do not show the flaw, and no visitor comes.
    NO_VISITORS,
    /// The leader's requests do not show the flaw, and nothing counts those of a published port.
    PORT_HIDES_VISITORS,
    /// The URL was down, so no good response ends the new version's start, and nobody knows which
    /// version a request has reached.
    START_HAS_NO_END,
    /// The visitors still wait for their responses when the observation ends.
    HANGS_LONGER,
    /// The failures of the observation are few enough for chance.
    TOO_FEW_FAILURES,
    /// Each visitor stays with one version and counts once, and the old version fails every visitor
    /// too.
    ALL_VISITORS_FAIL,
    /// A lasting fault begins with a good version, and nobody knows which version a request has
    /// reached.
    FAULT_BEGINS_WITH_IT;

    boolean allowsEither() {
      return compareTo(STAYS) > 0;
    }
  }

  static List<AppCell> all() {
    return Applications.ALL.stream()
        .flatMap(row -> Stream.of(AppShape.values()).flatMap(shape -> of(row, shape).stream()))
        .toList();
  }

  /// The possible cells of one row and column. They take turns through what is [Broken], which then
  /// meets each value of every other dimension without multiplying the table. If what is broken
  /// hides a flaw, the cell also runs with nothing broken.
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
            var sound = new AppCell(row, shape, replicas, traffic, hasCanary, Broken.NOTHING);
            if (cell.expected().allowsEither() && sound.expected() == Expected.FAILS) {
              cells.add(sound);
            }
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
    if (row.flaw().isPresent()) {
      return ofBad(broken.page().map(row.flaw().get()::except).orElse(row.flaw().get()));
    }
    if (row.has(Trait.FAULT_BEGINS_AND_LASTS) && shape.hasRoute() && !shape.dividesVisitors()) {
      return Expected.FAULT_BEGINS_WITH_IT;
    }
    return leavesOwnUrlDown() || isDownUnseen() ? Expected.STAYS : Expected.SUCCEEDS;
  }

  /// @param flaw without what fails with both versions
  private Expected ofBad(Flaw flaw) {
    if (flaw.endsTask()) {
      boolean isSeen = flaw.delay().compareTo(observation()) < 0 || probeShows(flaw);
      return isSeen ? Expected.FAILS : Expected.CRASHES_LATER;
    } else if (probeShows(flaw)) {
      return Expected.FAILS;
    } else if (flaw.ofRequests() == 0) {
      return Expected.FAILED_BEFORE_TOO;
    } else if (traffic == Traffic.NONE) {
      return Expected.NO_VISITORS;
    } else if (!shape.hasRoute()) {
      return Expected.PORT_HIDES_VISITORS;
    } else if (flaw.delay().compareTo(observation()) >= 0) {
      return Expected.HANGS_LONGER;
    } else if (!visitorsShow(flaw)) {
      return Expected.TOO_FEW_FAILURES;
    } else if (isHomeDown() && !shape.dividesVisitors()) {
      return Expected.START_HAS_NO_END;
    }
    boolean keepsVisitors = hasCanary || shape == AppShape.STICKY;
    return keepsVisitors && broken.failsVisitors() ? Expected.ALL_VISITORS_FAIL : Expected.FAILS;
  }

  private Duration observation() {
    return hasCanary ? CANARY_TIME : OBSERVATION;
  }

  /// Whether a URL is down, but the old task is stopped before it has failed the leader's first
  /// request. The release may then have broken the URL, so `up` has to fail, and to say that it
  /// cannot tell.
  boolean isDownUnseen() {
    return row.has(Trait.FAILS_SLOWLY)
        && !startsFirst()
        && (isHomeDown() || broken == Broken.OTHER_URL);
  }

  /// Whether a URL of a changed service is down before the release and after it, which no `up` may
  /// call a success. The project's proxy does not change.
  boolean leavesOwnUrlDown() {
    return shape != AppShape.PROXY && (isHomeDown() || broken == Broken.OTHER_URL);
  }

  boolean isHomeDown() {
    return broken == Broken.THIS_URL || row.has(Trait.NOTHING_WORKS);
  }

  /// Behind the project's proxy, half of the probe's requests reach the old tasks while they run.
  private boolean probeShows(Flaw flaw) {
    return flaw.ofProbe() * (shape == AppShape.PROXY && startsFirst() ? 0.5 : 1) >= PROBE_SHARE;
  }

  private boolean visitorsShow(Flaw flaw) {
    double share = hasCanary ? CANARY_SHARE : startsFirst() ? 0.5 : 1;
    long seconds = observation().minus(flaw.delay()).toSeconds();
    double requests = traffic.rate * seconds * share;
    double added = requests * flaw.ofRequests();
    double shared = broken.failsVisitors() ? requests / Application.PAGES.size() : 0;
    return added >= ENOUGH_REQUESTS
        && added >= ENOUGH_DEVIATIONS * Math.sqrt(added + 2 * shared)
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

  /// The kinds of cells to which this one belongs. A sample has a cell of each.
  List<List<?>> kinds() {
    return List.of(
        List.of(expected(), broken, isNoisy()),
        List.of(expected(), shape),
        List.of(row.name(), broken));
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
