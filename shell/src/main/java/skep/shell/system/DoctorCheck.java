package skep.shell.system;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.problems.ViewPart;

/// The checks of `skep doctor`. What one of them finds broken in the swarm must be in the list of
/// problems too, because only that reaches the dashboard, the metrics and the webhook.
public enum DoctorCheck {
  DAEMON("daemon", CheckScope.HOST),
  PROGRAM("program", CheckScope.HOST),
  MEMBERSHIP("swarm", CheckScope.HOST),
  HOST("host", CheckScope.HOST),
  ENGINE("engine", CheckScope.HOST),
  SWARM_MODE("swarm mode", CheckScope.HOST),
  DISK("disk", CheckScope.HOST),
  BOOT("boot", CheckScope.HOST),
  OWN_PORTS("ports", CheckScope.HOST),
  OWN_CLOCK("clocks", CheckScope.HOST),
  OUTSIDE("outside", CheckScope.HOST),

  MANAGER(
      "manager",
      CheckScope.LISTED,
      ProblemKind.MANAGER_UNREACHABLE,
      ProblemKind.MANAGER_CERTIFICATE),
  MANAGERS(
      "managers",
      CheckScope.LISTED,
      ProblemKind.BACKGROUND_JOB,
      ProblemKind.LINK_BROKEN,
      ProblemKind.CAPACITY_LOW,
      ProblemKind.TWO_SWARMS,
      ProblemKind.MANAGER_UNUSABLE),
  QUORUM(
      "quorum",
      CheckScope.LISTED,
      ProblemKind.NO_LEADER,
      ProblemKind.LEADER_STALLED,
      ProblemKind.MANAGER_BEHIND,
      ProblemKind.MANAGER_UNREACHABLE),
  CLOCKS("clocks", CheckScope.LISTED, ProblemKind.CLOCK_SKEW),
  CERTIFICATES("certificates", CheckScope.LISTED, ProblemKind.CERTIFICATE_FAILING),
  NODES(
      "nodes",
      CheckScope.LISTED,
      ProblemKind.NODE_DOWN,
      ProblemKind.NODE_SILENT,
      ProblemKind.ENGINE_SILENT,
      ProblemKind.NODE_FAULTY,
      ProblemKind.ROLE_CHANGE_STUCK,
      ProblemKind.MANAGER_OUTDATED,
      ProblemKind.REBOOT_UNFINISHED,
      ProblemKind.REMOVAL_UNFINISHED,
      ProblemKind.WRITES_LEFT_BEHIND,
      ProblemKind.HOST_COPIED),
  DISKS("disks", CheckScope.LISTED, ProblemKind.DISK_FULL),
  RESOURCES("resources", CheckScope.LISTED, ProblemKind.RESOURCE_SHORT),
  NETWORKS(
      "networks",
      CheckScope.LISTED,
      ProblemKind.NETWORK_FAILING,
      ProblemKind.PATH_BLOCKED,
      ProblemKind.NETWORK_HALF_WRITTEN,
      ProblemKind.DATA_PATH_LOST),
  TUNNELS("tunnels", CheckScope.LISTED, ProblemKind.TUNNEL_MISSING, ProblemKind.ENCRYPTION_PENDING),
  SERVICES(
      "services",
      CheckScope.LISTED,
      ProblemKind.SERVICE_FAILING,
      ProblemKind.SERVICE_PENDING,
      ProblemKind.FOREIGN_CONTAINER,
      ProblemKind.UPDATE_PAUSED,
      ProblemKind.OOM_KILL,
      ProblemKind.RUNS_SKIPPED),
  INGRESS("ingress", CheckScope.LISTED, ProblemKind.PORT_FAILING, ProblemKind.PROXY_FAILING),
  ROUTES(
      "routes",
      CheckScope.LISTED,
      ProblemKind.ROUTE_FAILING,
      ProblemKind.ROUTE_UNSERVED,
      ProblemKind.MAINTENANCE),
  VOLUMES(
      "volumes",
      CheckScope.LISTED,
      ProblemKind.VOLUME_UNAVAILABLE,
      ProblemKind.VOLUME_COPY,
      ProblemKind.VOLUME_DIVERGED,
      ProblemKind.VOLUME_WENT_BACK,
      ProblemKind.DATA_LEFT_BEHIND),
  BACKUPS(
      "backups",
      CheckScope.LISTED,
      ProblemKind.BACKUP_FAILING,
      ProblemKind.VERIFICATION_FAILED,
      ProblemKind.RETENTION_STOPPED),
  IMAGES("images", CheckScope.LISTED, ProblemKind.IMAGE_LOST, ProblemKind.LOGIN_REFUSED),
  KEYS("keys", CheckScope.LISTED, ProblemKind.KEY_EXPIRING),
  WEBHOOK("webhook", CheckScope.LISTED, ProblemKind.WEBHOOK_FAILING),
  PROBLEMS("problems", CheckScope.LISTED, ProblemKind.UNKNOWN),

  ACME("acme", CheckScope.PROBE, ProblemKind.CERTIFICATE_FAILING),
  FIREWALL("firewall", CheckScope.PROBE, ProblemKind.PORT_FAILING, ProblemKind.PROXY_FAILING),
  MANAGER_PORTS("ports", CheckScope.PROBE, ProblemKind.NODE_DOWN, ProblemKind.MANAGER_UNREACHABLE),
  BACKENDS("backends", CheckScope.PROBE, ProblemKind.ROUTE_FAILING),
  WORKER_CLOCKS("clocks", CheckScope.PROBE),
  PATHS("paths", CheckScope.PROBE),
  NAMES("names", CheckScope.PROBE),
  PUBLISHED("published", CheckScope.PROBE),
  EGRESS("egress", CheckScope.PROBE),
  USERS("users", CheckScope.PROBE),

  ENGINES("engines", CheckScope.ADVICE),
  SOCKETS("sockets", CheckScope.ADVICE),
  CLIENTS("clients", CheckScope.ADVICE),
  DNS("dns", CheckScope.ADVICE),
  PROGRAMS("programs", CheckScope.ADVICE),
  OUTGOING("outgoing", CheckScope.ADVICE),
  PROBES("probes", CheckScope.ADVICE),
  OTHERS("others", CheckScope.ADVICE);

  /// How a check relates to the list of problems.
  enum CheckScope {
    /// It is about the operator's machine, or only the host on which `doctor` runs.
    HOST,
    /// The list has its failures, as its kinds.
    LISTED,
    /// It sends test traffic, which skep does only on request. The list has at most the effect.
    PROBE,
    /// It never fails: it gives notes, or says that a group of checks could not run.
    ADVICE
  }

  private final String word;
  private final CheckScope scope;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  final List<ProblemKind> kinds;

  DoctorCheck(String word, CheckScope scope, ProblemKind... kinds) {
    this.word = word;
    this.scope = scope;
    this.kinds = List.of(kinds);
  }

  /// The first check that names the problem's kind, or else its subject.
  static DoctorCheck of(Problem problem) {
    return first(kind -> kind == problem.kind())
        .or(() -> first(kind -> kind.subject() == problem.subject()))
        .orElse(PROBLEMS);
  }

  private static Optional<DoctorCheck> first(Predicate<ProblemKind> test) {
    return Arrays.stream(values()).filter(check -> check.kinds.stream().anyMatch(test)).findFirst();
  }

  /// The name in the output.
  public String word() {
    return word;
  }

  CheckScope scope() {
    return scope;
  }

  /// The check that cannot be made without this part.
  static DoctorCheck of(ViewPart part) {
    return switch (part) {
      case CERTIFICATES -> CERTIFICATES;
      case NETWORKS, NETWORK_PROBLEMS -> NETWORKS;
      case PORTS -> INGRESS;
      case ROUTES -> ROUTES;
      case VOLUMES, DATA_WARNINGS -> VOLUMES;
      case IMAGES -> IMAGES;
    };
  }
}
