package skep.model;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// The only place where a decision reads the sentence of a status. It translates what the Engine
/// says, and the statuses that earlier versions of skep stored without a [TaskCause].
///
/// The texts here are those of released versions, and never change. The constants are for statuses
/// that have no typed cause, whose producers must use them.
public final class StatusTexts {
  /// Docker's message for a node that said goodbye.
  public static final String NODE_LEFT = "node left the swarm";

  /// How the message of a node begins whose version of skep is too old for the leader.
  public static final String REFUSED_VERSION = "refused because it runs skep ";

  /// How Docker's message begins for a rollback that follows a failed update.
  public static final String ROLLED_BACK = "update rolled back";

  /// How the reason of a rollout begins that has ended with its rollback.
  public static final String RESTORED = "the service is what it was before: ";

  /// How the text about a node begins whose proxy process is down.
  public static final String NO_PROXY = "the proxy does not run";

  /// The text about a node that is not connected to the leader.
  public static final String NO_SESSION = "the node has no session";

  /// Ends the error of a task that is not healthy yet, once Docker calls it unhealthy.
  public static final String NO_RETRIES_LEFT = " (unhealthy)";

  /// Follows the exit code in the error of a task that was killed for lack of memory.
  public static final String OUT_OF_MEMORY = "out of memory";

  /// The next step if another program has a port of the host.
  public static final String FREE_PORT =
      "stop the program that has the port (`ss -lnp` names it), or correct the port or its address";

  /// The prefix of the message of a task that was killed because it did not stop in time. The grace
  /// period follows the prefix.
  public static final String KILLED = "killed: it did not stop within ";

  /// The message of a running task with the cause [CauseKind#NOT_LISTENING].
  public static final String NOT_LISTENING = "started, not listening yet";

  /// The prefix of the error of a task whose container the Engine could not start.
  public static final String START_FAILED = "starting container failed: ";

  /// Matches the errors of a node that works, but lacks a path, device, platform, driver, network
  /// or number of CPUs that one service asks for. An image that the registry refuses or does not
  /// have belongs here too, because other nodes may have built it.
  private static final Pattern OF_ONE_SERVICE =
      Pattern.compile(
          "(?i)bind source path does not exist|error mounting|custom device|device driver|CDI device"
              + "|no matching manifest|exec format error|platform|(plugin|network) .*not found"
              + "|range of CPUs|access denied|manifest unknown|manifest for|: not found|no such image"
              + "|removed by someone else");

  private static final String WITHOUT_PORT = " is started without its port on ";
  private static final String CANARY = "a canary gets ";
  private static final String PROBE_FAILED = "skep's own last request failed";
  private static final String STOPS_FIRST = " stops before its successor starts: ";

  /// The kernel's words for a full disk, and those of a node that keeps its reserve.
  private static final Pattern NO_SPACE =
      Pattern.compile(
          "(?i)no space left on device|disk quota exceeded|free disk space on that node");

  private static final Pattern BIND_FAILURE =
      Pattern.compile(
          "port is already allocated|failed to bind (host )?port|userland proxy: listen");
  private static final String HALF_WRITTEN = "Docker has a half-written network in ";
  private static final Pattern NETWORK_STORE =
      Pattern.compile("^" + HALF_WRITTEN + "(/.*/local-kv\\.db)$");

  private static final Pattern VOLUMES =
      Pattern.compile("^volume (\\S+)(?: is on [^,;]+ and volume (\\S+) on )?");
  private static final Pattern DEPENDENCY = Pattern.compile("^waits for ([^\\s,]+),? ");
  private static final Pattern START_TIMEOUT =
      Pattern.compile("^not (?:healthy|ready) within ([^\\s:]+)");
  private static final Pattern EXIT =
      Pattern.compile(
          "^task: non-zero exit \\((-?\\d+)\\)(?:$|: probably out of memory |(: dockerexec: unhealthy)|(: out of memory \\())");

  private StatusTexts() {}

  /// Shortens Docker's words for an update that a task has failed.
  public static String withoutTaskId(String updateMessage) {
    return updateMessage.replaceFirst(
        "failure or early termination of task \\w+", "a new task failed or ended early");
  }

  public static boolean hasNodeLeft(String nodeMessage) {
    return nodeMessage.equals(NODE_LEFT);
  }

  public static boolean isVersionRefused(String nodeMessage) {
    return nodeMessage.startsWith(REFUSED_VERSION);
  }

  static boolean isEngineStopped(String nodeMessage) {
    return nodeMessage.equals(NodeAbility.ENGINE_STOPPED.reason());
  }

  public static boolean isAutomaticRollback(String updateMessage) {
    return updateMessage.startsWith(ROLLED_BACK);
  }

  /// The message of an update in which `task` stops first, although start-first was planned.
  public static String stopsFirst(String task, String why) {
    return task + STOPS_FIRST + why;
  }

  public static boolean isStopsFirst(String updateMessage) {
    return updateMessage.contains(STOPS_FIRST);
  }

  /// The message of an update that waits for its canary.
  public static String canary(CanaryRule rule) {
    return CANARY + rule.text();
  }

  public static boolean isCanary(String updateMessage) {
    return updateMessage.startsWith(CANARY);
  }

  /// The note of a route that fails only the leader's own requests, as far as is known.
  public static String probeFailed(String reply) {
    return PROBE_FAILED + ": " + reply;
  }

  public static boolean isProbeFailure(String routeNote) {
    return routeNote.startsWith(PROBE_FAILED);
  }

  public static boolean isProxyDown(String text) {
    return text.startsWith(NO_PROXY);
  }

  public static boolean hasNoSession(String text) {
    return text.equals(NO_SESSION);
  }

  /// Says that another program has a published port of a service in place.
  public static String withoutPort(String service, String node, String fault) {
    return service + WITHOUT_PORT + node + ": " + fault;
  }

  public static boolean isWithoutPort(String reason) {
    return reason.contains(WITHOUT_PORT);
  }

  static boolean isFailedStart(String error) {
    return error.startsWith(START_FAILED);
  }

  /// Returns whether the error of a task that could not start says nothing about the tasks of other
  /// services on its node.
  public static boolean concernsOneService(String error) {
    return OF_ONE_SERVICE.matcher(error).find() || isBindFailure(error);
  }

  /// Whether the Engine says that it cannot open a host port.
  public static boolean isBindFailure(String engineError) {
    return BIND_FAILURE.matcher(engineError).find();
  }

  /// The error of a network, and of its tasks, that conflicts with a bridge which the Engine has
  /// stored without its network.
  public static String halfWrittenNetwork(String dataRoot) {
    return HALF_WRITTEN + dataRoot + "/network/files/local-kv.db";
  }

  /// The file that such an error names.
  public static Optional<String> damagedNetworkStore(String error) {
    return Stream.of(groups(NETWORK_STORE, error)).findFirst();
  }

  public static boolean isInvalidImageName(String engineError) {
    return engineError.startsWith("invalid reference format");
  }

  /// What an error of the Engine or of a registry means.
  public static CauseKind ofEngine(String error) {
    if (error.contains("bind source path does not exist")) {
      return CauseKind.BIND_SOURCE_MISSING;
    }
    return NO_SPACE.matcher(error).find() ? CauseKind.NO_SPACE : CauseKind.OTHER;
  }

  static TaskCause causeOf(TaskStatus status) {
    var err = status.err().strip();
    if (status.message().equals("contact with its node was lost")) {
      return TaskCause.of(CauseKind.CONTACT_LOST, groups(VOLUMES, err));
    } else if (status.message().equals("ended while its node was down")) {
      return TaskCause.of(CauseKind.ENDED_WITH_NODE);
    } else if (status.message().startsWith(KILLED)) {
      return TaskCause.of(CauseKind.KILLED, status.message().substring(KILLED.length()));
    } else if (status.message().equals(NOT_LISTENING)) {
      return TaskCause.of(CauseKind.NOT_LISTENING);
    } else if (err.isEmpty()) {
      return TaskCause.of(CauseKind.NONE);
    } else if (err.startsWith("not healthy yet: ") || err.startsWith("not ready yet: ")) {
      return err.endsWith(NO_RETRIES_LEFT)
          ? TaskCause.of(CauseKind.NOT_HEALTHY_YET, TaskCause.RETRIES_USED)
          : TaskCause.of(CauseKind.NOT_HEALTHY_YET);
    } else if (START_TIMEOUT.matcher(err).find()) {
      return TaskCause.of(CauseKind.START_TIMEOUT, groups(START_TIMEOUT, err));
    }
    return status.state().isTerminal() ? TaskCause.of(failure(err)) : waiting(status.state(), err);
  }

  private static TaskCause waiting(TaskState state, String err) {
    if (err.startsWith("volume ")) {
      return TaskCause.of(CauseKind.VOLUME_BLOCKED, groups(VOLUMES, err));
    } else if (err.startsWith("waits for ")) {
      return TaskCause.of(CauseKind.DEPENDENCY, groups(DEPENDENCY, err));
    } else if (err.startsWith("waiting for ") || err.startsWith("project files ")) {
      return TaskCause.of(CauseKind.DATA_PENDING);
    } else if (err.startsWith("no suitable node (scheduling constraints") && err.endsWith(")")) {
      return TaskCause.of(CauseKind.CONSTRAINTS);
    } else if (err.startsWith("no suitable node")) {
      return TaskCause.of(CauseKind.NO_NODE);
    }
    return TaskCause.of(state == TaskState.NEW ? CauseKind.ALLOCATION : CauseKind.OTHER);
  }

  private static CauseKind failure(String err) {
    var exit = EXIT.matcher(err);
    if (err.startsWith("post_start hook ")) {
      return CauseKind.HOOK_FAILED;
    } else if (!exit.find()) {
      return err.startsWith("container was stopped from outside")
          ? CauseKind.INTERRUPTED
          : ofEngine(err);
    } else if (exit.group(2) != null) {
      return CauseKind.UNHEALTHY;
    } else if (exit.group(3) != null) {
      return CauseKind.OUT_OF_MEMORY;
    }
    return exit.group(1).equals("255") ? CauseKind.MAYBE_POWER_CUT : CauseKind.EXITED;
  }

  private static String[] groups(Pattern pattern, String text) {
    return pattern
        .matcher(text)
        .results()
        .flatMap(found -> IntStream.rangeClosed(1, found.groupCount()).mapToObj(found::group))
        .filter(Objects::nonNull)
        .toArray(String[]::new);
  }
}
