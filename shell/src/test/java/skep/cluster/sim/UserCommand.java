package skep.cluster.sim;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.cluster.api.ApiRequest;
import skep.cluster.sim.SimContainers.Code;
import skep.cluster.sim.SimProject.Release;

/// One command of a simulated user: what was asked for, and what has become of it so far.
final class UserCommand {
  final String id;
  final Kind kind;
  final Release release;
  final String line;
  final Instant startedAt;

  /// Empty for the whole project.
  private final List<String> named;

  /// The version that it gave to each service that it deployed.
  final SortedMap<String, Code> deployed = new TreeMap<>();

  /// The services that it gave another version. The others have run theirs already.
  final Set<String> changed = new TreeSet<>();

  /// When it had first read the deployed services.
  Optional<Instant> readAt = Optional.empty();

  Optional<Instant> wroteAt = Optional.empty();
  boolean hasChangedSomething;

  /// How another command took one of its services away before all of them had run.
  Optional<String> replacement = Optional.empty();

  /// Whether another command has deployed, stopped or removed something since its start.
  boolean isDisturbed;

  int outages;
  boolean hasLostResponse;
  boolean hasReachedLeader;

  enum Kind {
    UP,
    ENV_SET,
    STACK_ROLLBACK,
    SERVICE_ROLLBACK,
    SERVICE_UPDATE,
    STACK_DEPLOY,
    SCALE,
    RESTART,
    STOP,
    START,
    DOWN,
    MAINTENANCE,
    NODE;

    /// Whether exit code 0 says that a version ran.
    boolean deploys() {
      return compareTo(STACK_DEPLOY) <= 0;
    }

    /// Whether it may change the number of a service's replicas.
    boolean scales() {
      return List.of(UP, SERVICE_ROLLBACK, STACK_DEPLOY, SCALE, RESTART, STOP, START, DOWN)
          .contains(this);
    }
  }

  /// @param release in whose directory it runs
  UserCommand(String id, Kind kind, Release release, String line, List<String> named, Instant now) {
    this.id = id;
    this.kind = kind;
    this.release = release;
    this.line = line;
    this.named = named;
    this.startedAt = now;
  }

  String requestId(int number, String path) {
    return id + "/" + number + path;
  }

  /// False for the writes with which an `up` only prepares its deployment.
  boolean isDecisive(String requestId) {
    return kind != Kind.UP || requestId.endsWith("/skep/stacks/shop");
  }

  static String idIn(String requestId) {
    return requestId.split("/")[0];
  }

  boolean has(String flag) {
    return List.of(line.split(" ")).contains(flag);
  }

  boolean names(String service) {
    return named.isEmpty() || named.contains(service);
  }

  /// The services of an `up`.
  SortedSet<String> scope() {
    var scope = SimProject.withDependencies(named.isEmpty() ? SimProject.SERVICES : named);
    if (has("--no-deps")) {
      scope.retainAll(named);
    }
    return scope;
  }

  /// Whether its user has chosen the versions, good or not. A plain rollback leaves that to skep,
  /// and a canary asks for a trial.
  boolean asksForVersions() {
    return switch (kind) {
      case UP -> !has("--canary");
      case STACK_ROLLBACK -> has("--to");
      default -> kind == Kind.SERVICE_ROLLBACK || kind == Kind.STACK_DEPLOY;
    };
  }

  /// Whether it ends after its write.
  boolean isDetached() {
    return has("--detach");
  }

  boolean awaitsHealth() {
    return !has("-d") || has("--wait");
  }

  boolean hasWritten() {
    return wroteAt.isPresent();
  }

  /// Notes a successful request.
  synchronized void answered(ApiRequest request, Instant now) {
    if (readAt.isEmpty() && List.of("/services", "/skep/stacks/shop").contains(request.path())) {
      readAt = Optional.of(now);
    }
  }

  @Override
  public String toString() {
    return "%s (`%s` in r%d)".formatted(id, line, release.number());
  }
}
