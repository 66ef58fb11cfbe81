package skep.model;

import java.util.Map;
import java.util.Optional;

/// The rules that a service follows. Its labels select Swarm's rules, Docker Compose's, or those
/// for a project in place. Only this class reads those labels; other code asks for a behaviour.
///
/// @param handsOver An old task serves, with its ports and networks, until its successor is ready,
///   unless the service is a job.
/// @param triesNewVersions The old version stays while a new one is on trial, such as a canary or a
///   paused update.
/// @param checksWebPorts The leader checks a published port that looks like a web server's as a
///   URL.
/// @param deploysInOrder Starts, updates and restarts wait for dependencies and for a job's earlier
///   run.
/// @param waitsForHealth A failed health check does not stop a task at once: a new task has a start
///   timeout, and the leader decides about a running one.
/// @param keepsUnhealthyByDefault A task that turns unhealthy is left running, unless
///   [ComposeLabels#UNHEALTHY] says otherwise.
/// @param keepsClientAddress A task sees its clients' own addresses, unless `ClientAddress.LABEL`
///   says otherwise.
/// @param hasStableNames The service's names work in all of its networks and before it is healthy,
///   and a slot keeps its host name.
/// @param hasComposeLabels Containers and volumes get the labels and names that Docker Compose
///   gives them.
/// @param staysTogether Tasks run where their project, their devices and the services that watch
///   them are, and replicas share one named volume.
/// @param acceptsDeletedVolumes The containers go with their service, and a volume that somebody
///   then deletes starts empty.
/// @param keepsDigest A tag keeps its digest until a pull, even after the service was removed.
/// @param usesProjectFiles The service gets files and variables from its project, so it is `skep
///   up` that deploys it again.
/// @param bindsDirectory The project's files are bound from the node's [#directory], not copied.
/// @param keepsContainer A replica is one container, which outlives its stop or exit, and which the
///   `compose` commands treat as Docker Compose does.
/// @param usesHostImages The image comes from the Engine of the service's node, and need not be in
///   a registry.
/// @param usesEngineNetworks The container may have its own address and names in the Engine, and
///   share networks with plain containers.
/// @param acceptsReplacedVolumes The service starts on a volume that the operator has replaced
///   while its services were stopped.
public record ServiceRules(
    boolean handsOver,
    boolean triesNewVersions,
    boolean checksWebPorts,
    boolean deploysInOrder,
    boolean waitsForHealth,
    boolean keepsUnhealthyByDefault,
    boolean keepsClientAddress,
    boolean hasStableNames,
    boolean hasComposeLabels,
    boolean staysTogether,
    boolean acceptsDeletedVolumes,
    boolean keepsDigest,
    boolean usesProjectFiles,
    boolean bindsDirectory,
    boolean keepsContainer,
    boolean usesHostImages,
    boolean usesEngineNetworks,
    boolean acceptsReplacedVolumes) {

  /// The value of the API's filter `label` that lists the services whose rules [#areStated].
  public static final String STATED_FILTER = ComposeLabels.MARK;

  private static final ServiceRules SWARM = table(0);
  private static final ServiceRules COMPOSE = table(1);
  private static final ServiceRules IN_PLACE = table(2);

  /// The columns are Swarm's services, Compose's services and services in place.
  private static ServiceRules table(int column) {
    return new ServiceRules(
        cell(column, "- x x"), // handsOver
        cell(column, "- x x"), // triesNewVersions
        cell(column, "- x x"), // checksWebPorts
        cell(column, "- x x"), // deploysInOrder
        cell(column, "- x x"), // waitsForHealth
        cell(column, "- - x"), // keepsUnhealthyByDefault
        cell(column, "- x x"), // keepsClientAddress
        cell(column, "- x x"), // hasStableNames
        cell(column, "- x x"), // hasComposeLabels
        cell(column, "- x x"), // staysTogether
        cell(column, "- x x"), // acceptsDeletedVolumes
        cell(column, "- x x"), // keepsDigest
        cell(column, "- x x"), // usesProjectFiles
        cell(column, "- - x"), // bindsDirectory
        cell(column, "- - x"), // keepsContainer
        cell(column, "- - x"), // usesHostImages
        cell(column, "- - x"), // usesEngineNetworks
        cell(column, "- - x")); // acceptsReplacedVolumes
  }

  private static boolean cell(int column, String line) {
    return line.charAt(2 * column) == 'x';
  }

  /// @param labels of a service
  public static ServiceRules of(Map<String, String> labels) {
    if (!"true".equals(labels.get(ComposeLabels.MARK))) {
      return SWARM;
    }
    return labels.containsKey(ComposeLabels.IN_PLACE) ? IN_PLACE : COMPOSE;
  }

  /// Whether a service's labels name any rules. Those of `skep up` always do, even if the Compose
  /// file has given the label another value than `true`, which selects Swarm's rules.
  public static boolean areStated(Map<String, ?> labels) {
    return labels.containsKey(ComposeLabels.MARK);
  }

  /// The directory of the service's project, if that runs in place. A service of such a project has
  /// it whatever its rules are.
  ///
  /// @param labels of a service, as text or as JSON
  public static <V> Optional<V> directory(Map<String, V> labels) {
    return Optional.ofNullable(labels.get(ComposeLabels.IN_PLACE));
  }
}
