package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// A row of the table of applications: how the old and the new version of `web` behave. The rule in
/// [AppCell] reads only what a row declares, and never calls its `behaviour`.
///
/// @param source where this behaviour was seen, or what software has it
/// @param flaw empty for a good version
/// @param pause how long the visitors use the first release
record Application(
    String name,
    String source,
    Optional<Flaw> flaw,
    Set<Trait> traits,
    Life life,
    Duration pause,
    Function<Call, Reply> behaviour) {
  /// The project's URL, which is all that skep's probe asks for.
  static final String HOME = "/";

  static final String PAGE = "/page";
  static final String API = "/api";

  /// What each visitor loads.
  static final List<String> PAGES = List.of(HOME, PAGE, API);

  /// Only the bot and the visitor of [Trait#RELOADS] ask for it.
  static final String BOTS_PAGE = "/feed";

  static final Duration USUAL_PAUSE = Duration.ofSeconds(12);

  enum Trait {
    /// Some requests fail for a reason that is not the new version.
    SHARED_FAULT,
    /// That fault begins during the release, and does not end.
    FAULT_BEGINS_AND_LASTS,
    /// Neither version ever responds well during the release.
    NOTHING_WORKS,
    /// One client asks for [#BOTS_PAGE] more often than all visitors ask for anything.
    BOT,
    /// One visitor reloads [#BOTS_PAGE] for a while between the releases, and again during the
    /// second.
    RELOADS,
    /// Between the releases, only about one request a second comes.
    QUIET_BEFORE,
    /// The old version takes longer to fail a request than a release takes to stop it.
    FAILS_SLOWLY,
    /// No visitor keeps any cookie but that of a sticky route.
    ONLY_STICKY_COOKIES,
    /// Visitors leave after 5 s without a response.
    IMPATIENT_VISITORS,
    /// The service has a health check that passes without a look at the port.
    BLIND_HEALTH_CHECK,
    /// The tasks of one version differ, so the row needs several replicas.
    REPLICAS_DIFFER
  }

  /// What is wrong with the new version.
  ///
  /// @param shares of the requests for each of the [#PAGES] that fail
  /// @param delay until anybody can notice the flaw
  /// @param endsTask whether the task ends or never gets ready, which fails any update
  record Flaw(List<Double> shares, Duration delay, boolean endsTask) {
    /// The part of the flaw that is new, if this page fails with both versions.
    Flaw except(String page) {
      var rest = new ArrayList<>(shares);
      rest.set(PAGES.indexOf(page), 0.0);
      return new Flaw(rest, delay, endsTask);
    }

    double ofProbe() {
      return shares.getFirst();
    }

    double ofRequests() {
      return shares.stream().mapToDouble(share -> share).average().orElseThrow();
    }

    /// The share of the visitors who get at least one failure.
    double ofVisitors() {
      return 1 - shares.stream().reduce(1.0, (spared, share) -> spared * (1 - share));
    }
  }

  /// The ages at which a task of the new version opens its port, and at which it crashes.
  record Life(Optional<Duration> listensAt, Optional<Duration> crashesAt) {
    static final Life USUAL = new Life(Optional.of(Duration.ofMillis(500)), Optional.empty());
  }

  /// A request, as a task sees it.
  interface Call {
    boolean isToNewVersion();

    String path();

    /// The seconds since the task has started.
    double age();

    /// Whether the task has had no request before.
    boolean isFirst();

    /// Whether the task is the first one of the new version.
    boolean isToFirstNewTask();

    /// The seconds since the end of the first release; negative before that.
    double sinceFirstRelease();

    default boolean isAfterFirstRelease() {
      return sinceFirstRelease() >= 0;
    }

    /// The seconds since the first task of the new version has started; negative before that.
    double sinceNewVersion();

    /// Whether nginx's `limit_req` with `nodelay` refuses this request of this client.
    boolean exceeds(double perSecond, int burst);

    boolean happens(double probability);
  }

  /// What a task does with a request that it has accepted.
  sealed interface Reply {
    Duration QUICK = Duration.ofMillis(5);
    Reply OK = status(200);

    record Status(int code, Duration latency) implements Reply {}

    /// Status 200 with server-sent events that never end.
    record Streams() implements Reply {}

    record Closes() implements Reply {}

    record Hangs() implements Reply {}

    static Reply status(int code) {
      return new Status(code, QUICK);
    }

    default boolean isGood() {
      return this instanceof Streams || (this instanceof Status status && status.code() < 500);
    }
  }

  boolean has(Trait trait) {
    return traits.contains(trait);
  }

  Application with(Trait... all) {
    return new Application(name, source, flaw, Set.of(all), life, pause, behaviour);
  }

  Application living(Life other) {
    return new Application(name, source, flaw, traits, other, pause, behaviour);
  }

  Application pausing(int seconds) {
    return new Application(
        name, source, flaw, traits, life, Duration.ofSeconds(seconds), behaviour);
  }

  Application behaving(Function<Call, Reply> other) {
    return new Application(name, source, flaw, traits, life, pause, other);
  }
}
