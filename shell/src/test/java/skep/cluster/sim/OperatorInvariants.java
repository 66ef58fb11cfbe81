package skep.cluster.sim;

import static skep.cluster.sim.ShopSite.DB;
import static skep.cluster.sim.ShopSite.WEB;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.cluster.sim.ShopSite.Program;
import skep.shell.Operator;
import skep.shell.Operator.Screen;
import skep.shell.Operator.Visit;

/// What must hold for an operator who obeys. It is judged by the [ShopSite]; skep's own words count
/// only as claims to be checked, and as the announcement of a loss.
final class OperatorInvariants {
  /// For so long after a change of the world, advice may be overtaken by the swarm's own reaction.
  private static final Duration SETTLING = Duration.ofSeconds(20);

  /// After this time a command has had its effect on the visitors.
  private static final Duration EFFECT = Duration.ofSeconds(40);

  private static final double CLEAR_SHARE = 0.3;

  private static final Pattern PROMOTED =
      Pattern.compile("LOST: everything that was written after (\\S+) ");
  private static final Pattern RESTORED =
      Pattern.compile("from the backup of (\\S+) (\\d\\d:\\d\\d)");

  /// Why a refusal or a repeated command was not held against skep.
  final List<String> excuses = new ArrayList<>();

  private final SimScheduler world;
  private final SimCluster cluster;
  private final ShopSite site;
  private final List<Typed> typed = new ArrayList<>();
  private Instant changedAt = Instant.EPOCH;
  private int othersAtWork;

  /// The versions that the operator's last command must not bring back.
  private List<Integer> barred = List.of();

  /// The versions that a deployment has replaced before skep could blame them.
  final List<Integer> leftUnblamed = new ArrayList<>();

  enum Check {
    LOST_WRITE,
    TWO_WRITERS,
    BAD_RELEASE_RETURNS,
    WORSE,
    NEEDLESS_ROLLBACK,
    CIRCLE,
    REFUSED,
    FALSE_GREEN,
    SHOULD_KNOW,

    NEEDLESS_RECOVERY,
    NEEDLESS_PROMOTION,
    FALSE_TOLERANCE,
    HEALED
  }

  private record Typed(String line, Instant at) {}

  OperatorInvariants(SimScheduler world, SimCluster cluster, ShopSite site) {
    this.world = world;
    this.cluster = cluster;
    this.site = site;
    site.onStart(this::starts);
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not a dependency.
  static void require(boolean holds, Check check, String format, Object... arguments) {
    if (!holds) {
      throw new AssertionError(check + ": " + format.formatted(arguments));
    }
  }

  /// A fault has begun or ended.
  void changed() {
    changedAt = world.now();
  }

  void otherUserBegins() {
    othersAtWork++;
    barred = List.of();
  }

  void otherUserEnds() {
    othersAtWork--;
    changed();
  }

  boolean isUnchangedSince(Instant time) {
    return othersAtWork == 0 && changedAt.isBefore(time);
  }

  private void starts(Program program) {
    if (program.service.equals(WEB)
        && barred.contains(program.version)
        && leftUnblamed.contains(program.version)) {
      excuses.add(
          Check.BAD_RELEASE_RETURNS
              + ": it was replaced while its failure was new or had another possible cause");
      barred = List.of();
    }
    require(
        !program.service.equals(WEB) || !barred.contains(program.version),
        Check.BAD_RELEASE_RETURNS,
        "%s starts, which visitors have seen fail",
        program);
    if (!program.service.equals(DB)) {
      return;
    }
    require(
        site.writers(program.host) == 1, Check.TWO_WRITERS, "%s starts beside another", program);
    // A host that is cut off keeps its database, and a promotion warns of that.
    require(
        site.running(DB).filter(it -> !site.isolated.contains(it.host.name)).count() <= 1
            || !isUnchangedSince(world.now().minus(SETTLING)),
        Check.TWO_WRITERS,
        "%s starts while another host runs the database",
        program);
  }

  void operatorTypes(String line) {
    typed.add(new Typed(line, world.now()));
    if (Operator.onlyReads(line) || othersAtWork > 0) {
      return;
    }
    var current = new ArrayList<>(site.running(WEB).map(it -> it.version).toList());
    cluster.committed().services().values().stream()
        .map(service -> service.spec().taskTemplate().containerSpec().image())
        .filter(image -> image.startsWith(WEB))
        .forEach(image -> current.add(Integer.parseInt(image.substring(WEB.length() + 1))));
    barred = site.seenToFail().stream().filter(version -> !current.contains(version)).toList();
  }

  /// @param before the share of failed requests when the command began
  void operatorHasTyped(Screen screen, Instant begin, double before) {
    if (!Operator.onlyReads(screen.line())) {
      world.schedule(
          EFFECT,
          () ->
              require(
                  site.failedShare(15) < before + 0.5 || !isUnchangedSince(begin.minus(SETTLING)),
                  Check.WORSE,
                  "since `%s`, %.0f %% of the requests fail, and %.0f %% did before",
                  screen.line(),
                  100 * site.failedShare(15),
                  100 * before));
    }
    boolean isGreen = screen.line().startsWith("status") && List.of(0, 10).contains(screen.exit());
    require(
        !isGreen
            || before < CLEAR_SHARE
            || site.failedShare(5) < CLEAR_SHARE
            || !isUnchangedSince(begin.minusSeconds(10)),
        Check.FALSE_GREEN,
        "status shows no failure while %.0f %% of the requests fail",
        100 * before);
  }

  /// The operator leaves a release that has succeeded and has no flaw.
  ///
  /// @param hasLostHost whether a host is dead or cut off
  void rollsBackGoodRelease(boolean hasLostHost) {
    require(
        hasLostHost && !isUnchangedSince(world.now().minus(SETTLING)),
        Check.NEEDLESS_ROLLBACK,
        "a good release is blamed");
    excuses.add(Check.NEEDLESS_ROLLBACK + ": a lost host looks well until its heartbeats time out");
  }

  /// Notes the loss that a command of any user has announced before its question.
  ///
  /// @param home the host that had the data when the command began
  void announced(String text, String home, Instant begin) {
    var promoted = PROMOTED.matcher(text).results().map(it -> Instant.parse(it.group(1)));
    var restored =
        RESTORED
            .matcher(text)
            .results()
            .map(it ->
                LocalDateTime.parse(it.group(1) + "T" + it.group(2)).toInstant(ZoneOffset.UTC));
    promoted
        .findFirst()
        .or(restored::findFirst)
        .ifPresent(since ->
            site.ledger.lastOn(home, begin).ifPresent(head -> site.ledger.announce(since, head)));
  }

  void visited(Visit visit) {
    switch (visit.end()) {
      case REFUSED -> {
        var look = lastTyped(visit.screens().getFirst().line());
        excuse(Check.REFUSED, look, visit, "the world changed between the advice and the command");
      }
      case CIRCLE -> {
        var line = visit.obeyed().stream().findFirst().orElse(visit.screens().getFirst().line());
        var first = lastTyped(line.split(" && ", -1)[0]);
        excuse(Check.CIRCLE, first, visit, "a new fault came after the first time");
      }
      case HEALTHY, NEEDS_PERSON, ONLY_READS -> {}
    }
  }

  private Instant lastTyped(String line) {
    return typed.reversed().stream()
        .filter(it -> it.line().equals(line))
        .findFirst()
        .orElseThrow()
        .at();
  }

  private void excuse(Check check, Instant since, Visit visit, String reason) {
    var last = visit.screens().getLast();
    require(
        !isUnchangedSince(since.minus(SETTLING)),
        check,
        "%s, and then:\n%s",
        visit.obeyed(),
        last.text());
    excuses.add("%s of %s: %s".formatted(check, visit.obeyed(), reason));
  }

  void checkData() {
    var databases = site.running(DB).toList();
    require(databases.size() == 1, Check.HEALED, "the databases are %s", databases);
    var lost = site.ledger.lostSilently(WriteLedger.content(databases.getFirst().host));
    require(
        lost.isEmpty(),
        Check.LOST_WRITE,
        "%d writes are lost without notice, first %s",
        lost.size(),
        lost.stream().findFirst());
  }
}
