package skep.cluster.sim;

import static skep.cluster.sim.Application.API;
import static skep.cluster.sim.Application.BOTS_PAGE;
import static skep.cluster.sim.Application.HOME;
import static skep.cluster.sim.Application.PAGES;
import static skep.cluster.sim.Application.Reply.OK;
import static skep.cluster.sim.Application.Reply.status;
import static skep.cluster.sim.Application.Trait.BLIND_HEALTH_CHECK;
import static skep.cluster.sim.Application.Trait.BOT;
import static skep.cluster.sim.Application.Trait.FAILS_SLOWLY;
import static skep.cluster.sim.Application.Trait.FAULT_BEGINS_AND_LASTS;
import static skep.cluster.sim.Application.Trait.NOTHING_WORKS;
import static skep.cluster.sim.Application.Trait.ONLY_STICKY_COOKIES;
import static skep.cluster.sim.Application.Trait.QUIET_BEFORE;
import static skep.cluster.sim.Application.Trait.RELOADS;
import static skep.cluster.sim.Application.Trait.REPLICAS_DIFFER;
import static skep.cluster.sim.Application.Trait.SHARED_FAULT;
import static skep.cluster.sim.Application.USUAL_PAUSE;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.cluster.sim.Application.Call;
import skep.cluster.sim.Application.Flaw;
import skep.cluster.sim.Application.Life;
import skep.cluster.sim.Application.Reply;

/// The rows of the table of applications. A good row describes both versions. In a bad row, the old
/// version responds well to everything.
final class Applications {
  private static final Reply ERROR = status(500);
  private static final Reply UNAVAILABLE = status(503);
  private static final Reply CLOSES = new Reply.Closes();
  private static final Reply HANGS = new Reply.Hangs();
  private static final Life NEVER_LISTENS = new Life(Optional.empty(), Optional.empty());

  private static final List<Application> GOOD =
      List.of(
          good("plain", "any application that works", _ -> OK),
          good("home-404", "an API without a page at /", when(at(HOME), status(404))),
          good("home-401", "a site behind basic auth", when(at(HOME), status(401))),
          good("home-302", "a site that redirects to its login", when(at(HOME), status(302))),
          good(
              "warms-up-503",
              "argoproj/argo-rollouts#3420: tasks that get traffic before they can serve it",
              when(call -> call.age() < 4.5, UNAVAILABLE)),
          good("warms-up-refusing", "basecamp/kamal-proxy#71: refusals during the start", _ -> OK)
              .living(listensAt(4))
              .with(BLIND_HEALTH_CHECK),
          good("slow-start", "basecamp/kamal-proxy#71: a start of more than 30 s", _ -> OK)
              .living(listensAt(35)),
          good(
              "slow-first-response",
              "an application that compiles its templates on the first request",
              when(Call::isFirst, slow(8))),
          good("slow", "pages that take 3 s in both versions", _ -> slow(3)),
          good(
              "limit-10",
              "nginx with limit_req rate=10r/s burst=5, which refuses with 503",
              when(call -> call.exceeds(10, 5), UNAVAILABLE)),
          good(
              "limit-1",
              "nginx with limit_req rate=1r/s burst=5",
              when(call -> call.exceeds(1, 5), UNAVAILABLE)),
          good(
              "streams",
              "basecamp/kamal-proxy#46: PocketBase's server-sent events",
              when(at(API), new Reply.Streams())),
          good("long-polls", "long polls that clients leave in both versions", when(at(API), HANGS))
              .with(SHARED_FAULT),
          good(
                  "background-errors",
                  "kortix-ai/suna#3403: single errors abort a canary that has little traffic",
                  when(call -> call.happens(0.02), ERROR))
              .with(SHARED_FAULT),
          good("broken-page", "a page that fails in both versions", when(at(API), ERROR))
              .with(SHARED_FAULT),
          good("bot", "a crawler that keeps asking for a broken page", when(at(BOTS_PAGE), ERROR))
              .with(SHARED_FAULT, BOT),
          good(
                  "bot-mid-release",
                  "a crawler whose requests begin to fail during the release",
                  when(at(BOTS_PAGE).and(call -> call.sinceNewVersion() > 2), ERROR))
              .with(SHARED_FAULT, BOT, FAULT_BEGINS_AND_LASTS),
          good(
                  "database-down",
                  "argoproj/argo-rollouts#1416: a failed dependency; / does not need it",
                  when(at(HOME).negate().and(Call::isAfterFirstRelease), ERROR))
              .with(SHARED_FAULT),
          good(
                  "database-down-for-all",
                  "argoproj/argo-rollouts#1416: a failed dependency that every page needs",
                  when(Call::isAfterFirstRelease, ERROR))
              .with(SHARED_FAULT, NOTHING_WORKS),
          good(
                  "database-restarts",
                  "PostgreSQL restarts for 3 s while the new version is observed",
                  when(call -> call.sinceNewVersion() > 2 && call.sinceNewVersion() < 5, ERROR))
              .with(SHARED_FAULT),
          good(
                  "fix-in-outage",
                  "argoproj/argo-rollouts#995: a fix for a version that only responds with 500",
                  when(call -> call.isAfterFirstRelease() && !call.isToNewVersion(), ERROR))
              .with(SHARED_FAULT),
          good(
                  "fix-in-slow-outage",
                  "a fix for a version that responds with 500 after a connect timeout of 3 s",
                  when(
                      call -> call.isAfterFirstRelease() && !call.isToNewVersion(),
                      new Reply.Status(500, Duration.ofSeconds(3))))
              .with(SHARED_FAULT, FAILS_SLOWLY));

  private static final List<Application> BAD =
      List.of(
          bad("always-500", "a missing setting that every request needs", ERROR, 1, 1, 1),
          bad("half-500", "one of two worker processes is broken", ERROR, 0.5, 0.5, 0.5),
          bad("pages-500", "a query that fits no schema; / is static", ERROR, 0, 1, 1),
          bad("one-page-500", "fluxcd/flagger#366: one path responds with 500", ERROR, 0, 0, 1)
              .with(ONLY_STICKY_COOKIES),
          bad("home-500", "a broken template of the start page", ERROR, 1, 0, 0),
          bad("rare-500", "a race that fails one of 50 requests", ERROR, 0, 0.03, 0.03),
          bad("always-502", "nginx in an image whose PHP-FPM does not start", status(502), 1, 1, 1),
          bad("always-503", "an application that never ends its warm-up", UNAVAILABLE, 1, 1, 1),
          bad("drops-all", "a Go handler that panics", CLOSES, 1, 1, 1),
          bad("drops-half", "a Go handler that panics on half of its input", CLOSES, 0.5, 0.5, 0.5),
          bad("drops-pages", "a worker that dies in a native library", CLOSES, 0, 1, 1),
          bad("hangs", "a deadlock after the port was opened", HANGS, 1, 1, 1),
          bad("pages-hang", "an exhausted pool of database connections", HANGS, 0, 1, 1),
          ending("never-listens", "a server that binds to another port", NEVER_LISTENS),
          bad("healthy-but-refuses", "a server that binds to 127.0.0.1", CLOSES, 1, 1, 1)
              .living(NEVER_LISTENS)
              .with(BLIND_HEALTH_CHECK),
          ending("crashes-early", "a process that exits after its first query", crashesAt(2)),
          ending("crashes-late", "a process that runs out of memory after 12 s", crashesAt(12)),
          bad("500-in-outage", "a broken version while the database restarts", ERROR, 1, 1, 1)
              .behaving(
                  when(
                      call ->
                          call.isToNewVersion()
                              || (call.sinceNewVersion() >= 0 && call.sinceNewVersion() < 10),
                      ERROR))
              .with(SHARED_FAULT),
          bad("only-first-works", "a lock that only one replica gets", ERROR, 0.75, 0.75, 0.75)
              .behaving(when(call -> call.isToNewVersion() && !call.isToFirstNewTask(), ERROR))
              .with(REPLICAS_DIFFER));

  /// The first release had failures that are over when the second one begins.
  private static final List<Application> AFTER_FAILURES =
      List.of(
          afterOutage("after-outage", 12, 68),
          afterOutage("just-after-outage", 12, 5),
          afterOutage("after-long-outage", 120, 15),
          afterOutage("after-quiet-outage", 40, 40).with(QUIET_BEFORE),
          good(
                  "reloads-again",
                  "a visitor who reloads a broken page, and comes back",
                  when(at(BOTS_PAGE), ERROR))
              .with(SHARED_FAULT, RELOADS)
              .pausing(75));

  /// These rows fail as real frameworks do. The proxy does not count a 403 for a visitor as a
  /// failure, so only the leader's probe detects `always-403`.
  static final List<Application> OF_FRAMEWORKS =
      List.of(
          bad("always-403", "Rails with a host that config.hosts lacks", status(403), 1, 0, 0)
              .behaving(when(Call::isToNewVersion, status(403))),
          new Application(
              "crashes-unanswered",
              "gunicorn, which opens its port and exits when its workers miss a module",
              Optional.of(new Flaw(List.of(1.0, 1.0, 1.0), Duration.ofSeconds(7), true)),
              Set.of(),
              crashesAt(7),
              USUAL_PAUSE,
              when(Call::isToNewVersion, HANGS)));

  /// The place of a row decides what is [Broken] in its cells, so new rows go to the end.
  static final List<Application> ALL =
      Stream.of(GOOD, BAD, AFTER_FAILURES, OF_FRAMEWORKS).flatMap(List::stream).toList();

  private Applications() {}

  private static Application good(String name, String source, Function<Call, Reply> behaviour) {
    return new Application(
        name, source, Optional.empty(), Set.of(), Life.USUAL, USUAL_PAUSE, behaviour);
  }

  /// The new version gives `failure` to these shares of the requests for its three pages.
  private static Application bad(
      String name, String source, Reply failure, double home, double page, double api) {
    var shares = List.of(home, page, api);
    var delay = failure.equals(HANGS) ? AppVisitors.PATIENCE : Duration.ZERO;
    return new Application(
        name,
        source,
        Optional.of(new Flaw(shares, delay, false)),
        Set.of(),
        Life.USUAL,
        USUAL_PAUSE,
        when(
            call -> call.isToNewVersion() && call.happens(shares.get(PAGES.indexOf(call.path()))),
            failure));
  }

  /// All requests fail for `outage` seconds, and then succeed for `calm` seconds. The release after
  /// that fails two of the three pages.
  private static Application afterOutage(String name, int outage, int calm) {
    int start = 25;
    var row = bad(name, "a query that fits no schema, deployed after an incident", ERROR, 0, 1, 1);
    return row.pausing(start + outage + calm)
        .behaving(call ->
            call.sinceFirstRelease() >= start && call.sinceFirstRelease() < start + outage
                ? ERROR
                : row.behaviour().apply(call));
  }

  /// The new version responds well while it runs and listens.
  private static Application ending(String name, String source, Life life) {
    var flaw = new Flaw(List.of(0.0, 0.0, 0.0), life.crashesAt().orElse(Duration.ZERO), true);
    return new Application(name, source, Optional.of(flaw), Set.of(), life, USUAL_PAUSE, _ -> OK);
  }

  private static Function<Call, Reply> when(Predicate<Call> condition, Reply reply) {
    return call -> condition.test(call) ? reply : OK;
  }

  private static Predicate<Call> at(String path) {
    return call -> call.path().equals(path);
  }

  private static Reply slow(int seconds) {
    return new Reply.Status(200, Duration.ofSeconds(seconds));
  }

  private static Life listensAt(int seconds) {
    return new Life(Optional.of(Duration.ofSeconds(seconds)), Optional.empty());
  }

  private static Life crashesAt(int seconds) {
    return new Life(Life.USUAL.listensAt(), Optional.of(Duration.ofSeconds(seconds)));
  }
}
