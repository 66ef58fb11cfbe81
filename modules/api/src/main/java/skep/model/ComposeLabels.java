package skep.model;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The service label by which `skep up` asks for Docker Compose's rules in place of Swarm's. It is
/// a label because Docker's clients drop unknown fields, earlier versions store it, and adding it
/// replaces no task. [ServiceRules] reads it.
public final class ComposeLabels {
  /// Also the prefix of the settings of such services.
  public static final String MARK = "skep.compose";

  /// The id of the [ProjectSource] that the spec was made from. The leader sets it.
  public static final String SOURCE = MARK + ".source";

  /// A command, label or similar text has a stored variable's value, so plans do not show them.
  public static final String HIDES_TEXTS = MARK + ".hides-texts";

  /// The cluster whose label the spec has lost. The service stays a member until the release has
  /// replaced all members. The leader sets and removes it.
  public static final String LEAVES_CLUSTER = MARK + ".leaves-cluster";

  /// Marks a spec that keeps an earlier backup schedule, although its Compose files name no backup
  /// repository.
  public static final String OMITS_BACKUPS = MARK + ".omits-backups";

  /// Lists the service's read-only mounts that git does not track, one on each line. Only a project
  /// with backup settings has this label.
  public static final String UNTRACKED = MARK + ".untracked";

  /// Marks a secret or config that copies a host's file for backups. Only administrators may use
  /// it.
  public static final String HOST_COPY = MARK + ".host-copy";

  /// Marks a secret or config that was restored from a backup, and that no file has replaced since.
  public static final String RESTORED = MARK + ".restored";

  /// Labels that describe a spec. A change of only these is no update and no revision.
  public static final List<String> NOTES =
      List.of(
          SOURCE,
          HIDES_TEXTS,
          RolloutLabels.OPEN_PARALLELISM,
          RolloutLabels.OPEN_FAILURE_ACTION,
          LEAVES_CLUSTER,
          OMITS_BACKUPS,
          UNTRACKED);

  /// Of a volume: the project that mounts it.
  public static final String VOLUME_PROJECT = MARK + ".project";

  /// Of a volume: the name that means it in its project's files since a rename.
  public static final String KEPT_AS = MARK + ".kept-as";

  /// The service runs in place: its project's directory, which is the value, is bound from the
  /// node.
  public static final String IN_PLACE = MARK + ".in-place";

  /// The image that `compose pull` has found for the next `up`.
  public static final String PULLED = MARK + ".pulled";

  /// The id of the pushed image that the registry's has replaced. Without it, the next `up` would
  /// return to that image.
  public static final String REPLACES_IMAGE = MARK + ".replaces-image";

  /// What becomes of a task that turns unhealthy: `keep` or `replace`.
  public static final String UNHEALTHY = MARK + ".unhealthy";

  /// The file says `endpoint_mode: vip`, which a spec cannot tell from the default.
  public static final String ASKS_VIP = MARK + ".asks-vip";

  /// The service's `container_name`.
  public static final String CONTAINER_NAME = MARK + ".container-name";

  /// `compose create` has made the service: its tasks get containers, and are not started.
  public static final String CREATED = MARK + ".created";

  /// Of a job of `compose run --detach --rm`: the leader removes it when it has ended.
  public static final String AUTO_REMOVE = MARK + ".auto-remove";

  /// Of a network: the fixed addresses in its project's files, separated by commas. They are kept
  /// free for services that are deployed later.
  public static final String RESERVED = MARK + ".reserved";

  /// Of a network, and Compose's own: its key in the project's files.
  public static final String NETWORK_KEY = "com.docker.compose.network";

  /// Of a network: it is attachable, but only on the nodes that have its tasks.
  public static final String ATTACHABLE = MARK + ".attachable";

  /// The version of Docker Compose that skep follows. Install scripts compare it with their
  /// minimum, and some accept only the major version 2.
  public static final String COMPOSE_VERSION = "2.40.0";

  private ComposeLabels() {}

  /// Whether a task that turns unhealthy is never replaced for that.
  ///
  /// @param labels of a service
  public static boolean keepsUnhealthy(Map<String, String> labels) {
    var value = labels.get(UNHEALTHY);
    return "keep".equals(value)
        || (ServiceRules.of(labels).keepsUnhealthyByDefault() && !"replace".equals(value));
  }

  /// What is wrong with the label [#UNHEALTHY], if there is one.
  public static Optional<String> unhealthyProblem(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(UNHEALTHY))
        .filter(value -> !List.of("keep", "replace").contains(value))
        .map(value ->
            "invalid value \"%s\" for the label %s: use keep or replace"
                .formatted(value, UNHEALTHY));
  }

  /// @param labels of a service
  public static boolean isCreated(Map<String, String> labels) {
    return RunState.of(labels) instanceof RunState.Created;
  }

  /// The spec of a service that may start.
  public static ServiceSpec withoutCreated(ServiceSpec spec) {

    var labels = new TreeMap<>(spec.labels());
    return labels.remove(CREATED) == null ? spec : spec.withLabels(labels);
  }
}
