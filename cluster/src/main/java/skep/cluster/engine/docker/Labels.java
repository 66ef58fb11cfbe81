package skep.cluster.engine.docker;

import java.util.Map;
import skep.cluster.engine.TaskContainer;
import skep.core.orchestrator.ContainerLabels;
import skep.core.overlay.plan.BridgeNetwork;

/// Labels of a task's container. The `com.docker.swarm` labels are those of Docker's swarm mode, so
/// tools that look for them find skep's tasks.
final class Labels {
  static final String NODE_ID = "com.docker.swarm.node.id";
  static final String SERVICE_ID = "com.docker.swarm.service.id";
  static final String SERVICE_NAME = "com.docker.swarm.service.name";
  static final String TASK = "com.docker.swarm.task";
  static final String TASK_ID = "com.docker.swarm.task.id";
  static final String TASK_NAME = "com.docker.swarm.task.name";

  /// Id of the overlay network that a bridge network belongs to.
  static final String NETWORK_ID = BridgeNetwork.LABEL;

  /// Id of the swarm that owns the container. A container without it, or with another id, is never
  /// touched.
  static final String SWARM_ID = TaskContainer.SWARM_LABEL;

  /// Id of the swarm that has made a scratch container. It has no other label of skep.
  static final String SCRATCH_OF = "skep.scratch-of";

  /// Target ports with a host port for the ingress, `80/tcp,53/udp`.
  static final String INGRESS_PORTS = "skep.ingress.ports";

  /// Ports published in host mode, `8080:80/tcp,0:53/udp`; 0 is chosen automatically.
  static final String HOST_PORTS = "skep.host.ports";

  /// Name of the network that Docker publishes the container's ports by.
  static final String FIRST_NETWORK = "skep.network.first";

  /// See {@link skep.cluster.engine.TaskNetworks#ownAddress}.
  static final String OWN_ADDRESS = "skep.network.own-address";

  /// Address of the node's resolver, if the container is to ask it directly.
  static final String RESOLVER = "skep.resolver";

  /// On a volume: the task whose container created it. A volume's labels never change, so this
  /// tells it from a later volume with the same name.
  static final String CREATED_BY = "skep.volume.created-by";

  /// If the task names a tag without a digest: the digests of the container's image, separated by
  /// commas.
  static final String IMAGE_DIGESTS = "skep.image.digests";

  /// Why the node's cached image was used without knowing that it is current.
  static final String PULL_ERROR = "skep.image.pull-error";

  private Labels() {}

  /// Whether Docker Compose or another swarm has made the container. A plain container inherits the
  /// project and service from an image that Compose has built, but not the hash.
  static boolean areForeign(Map<String, String> labels, String swarmId) {
    return !swarmId.equals(labels.get(SWARM_ID))
        && (labels.containsKey(SWARM_ID)
            || labels.containsKey(ContainerLabels.PREFIX + "config-hash"));
  }
}
