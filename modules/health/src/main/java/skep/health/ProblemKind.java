package skep.health;

import java.util.Arrays;
import java.util.Locale;
import skep.health.Problem.Subject;

/// What is wrong with the subject of a [Problem]. Later versions add kinds.
public enum ProblemKind {
  SERVICE_FAILING(Subject.SERVICE, Impact.OTHER),
  /// Tasks find no node, or wait for data or for another service.
  SERVICE_PENDING(Subject.SERVICE, Impact.MISSING_TASKS),
  UPDATE_PAUSED(Subject.SERVICE, Impact.OTHER),
  /// A deployment waits for the service, and makes no progress.
  DEPLOYMENT_STALLED(Subject.SERVICE, Impact.OTHER),
  /// The service runs, but the kernel has killed a task or a process of it.
  OOM_KILL(Subject.SERVICE, Impact.OTHER),
  /// A scheduled job has missed a time, because its last run has not ended.
  RUNS_SKIPPED(Subject.SERVICE, Impact.OTHER),
  /// Another tool, such as Docker Compose, has a container for a service that runs in place.
  FOREIGN_CONTAINER(Subject.SERVICE, Impact.OTHER),
  NODE_DOWN(Subject.NODE, Impact.MISSING_TASKS),
  /// The node is not ready, and does not count as down yet.
  NODE_SILENT(Subject.NODE, Impact.OTHER),
  /// The node is connected, but its Docker Engine hangs or is very slow.
  ENGINE_SILENT(Subject.NODE, Impact.MISSING_TASKS),
  /// A promotion or demotion cannot finish.
  ROLE_CHANGE_STUCK(Subject.NODE, Impact.OTHER),
  /// The node was a manager before a recovery or restore, and cannot become one again by itself.
  MANAGER_OUTDATED(Subject.NODE, Impact.OTHER),
  /// The node runs, but has been paused for its reboot for too long.
  REBOOT_UNFINISHED(Subject.NODE, Impact.OTHER),
  /// The node was drained for its removal, and is still in the swarm.
  REMOVAL_UNFINISHED(Subject.NODE, Impact.OTHER),
  /// A disk has little space or few inodes left.
  DISK_FULL(Subject.DISK, Impact.OTHER),
  /// A host is short of something else that the node needs, such as process ids.
  RESOURCE_SHORT(Subject.RESOURCE, Impact.OTHER),
  MANAGER_UNREACHABLE(Subject.MANAGER, Impact.OTHER),
  /// The leader hears it, but its log lacks entries and does not advance.
  MANAGER_BEHIND(Subject.MANAGER, Impact.OTHER),
  MANAGER_CERTIFICATE(Subject.MANAGER, Impact.OTHER),
  /// It takes part in the group, but cannot run commands. Only a checked status finds this.
  MANAGER_UNUSABLE(Subject.MANAGER, Impact.OTHER),
  LEADER_STALLED(Subject.MANAGER, Impact.OTHER),

  PROXY_FAILING(Subject.PROXY, Impact.OUTAGE),
  PORT_FAILING(Subject.PORT, Impact.OUTAGE),
  /// Requests get server errors.
  ROUTE_FAILING(Subject.ROUTE, Impact.OTHER),
  /// The route is closed, or not served as its labels ask.
  ROUTE_UNSERVED(Subject.ROUTE, Impact.OTHER),
  /// Visitors get the maintenance page.
  MAINTENANCE(Subject.ROUTE, Impact.OTHER),
  CERTIFICATE_FAILING(Subject.CERTIFICATE, Impact.OTHER),
  NETWORK_FAILING(Subject.NETWORK, Impact.OUTAGE),
  /// A power cut has left a part of a network in the store of the node's Docker Engine.
  NETWORK_HALF_WRITTEN(Subject.NETWORK, Impact.OTHER),
  /// The host no longer has the address to which other nodes send its tasks' packets.
  DATA_PATH_LOST(Subject.NETWORK, Impact.OTHER),
  /// Traffic between the nodes is encrypted, and the node cannot take part.
  TUNNEL_MISSING(Subject.NETWORK, Impact.OTHER),
  /// The data is missing, or its home is undecided.
  VOLUME_UNAVAILABLE(Subject.VOLUME, Impact.MISSING_TASKS),
  /// The standby copy fails or is late, or a copy is left over.
  VOLUME_COPY(Subject.VOLUME, Impact.OTHER),
  VOLUME_DIVERGED(Subject.VOLUME, Impact.OTHER),
  /// The home's disk went back in time, and a standby copy is newer.
  VOLUME_WENT_BACK(Subject.VOLUME, Impact.OTHER),
  BACKUP_FAILING(Subject.BACKUP, Impact.OTHER),
  VERIFICATION_FAILED(Subject.BACKUP, Impact.OTHER),
  RETENTION_STOPPED(Subject.BACKUP, Impact.OTHER),
  DATA_LEFT_BEHIND(Subject.DATA, Impact.OTHER),
  IMAGE_LOST(Subject.IMAGE, Impact.OTHER),
  WEBHOOK_FAILING(Subject.SWARM, Impact.OTHER),
  /// Work of a manager's daemon keeps failing, such as fetching project files.
  BACKGROUND_JOB(Subject.SWARM, Impact.OTHER),
  CLOCK_SKEW(Subject.SWARM, Impact.OTHER),
  CAPACITY_LOW(Subject.SWARM, Impact.OTHER),
  /// A registry refuses every login with which a node would pull a service's image.
  LOGIN_REFUSED(Subject.SWARM, Impact.OTHER),
  /// Another host has a node's certificate, as after the start of a disk snapshot.
  HOST_COPIED(Subject.SWARM, Impact.OTHER),
  /// Two nodes run, but do not reach each other. At least one is a manager.
  LINK_BROKEN(Subject.SWARM, Impact.OTHER),
  /// A recovered or restored copy of the swarm runs beside it.
  TWO_SWARMS(Subject.SWARM, Impact.OTHER),
  /// A host from the old side of a recovery holds writes that the swarm lacks.
  WRITES_LEFT_BEHIND(Subject.SWARM, Impact.OTHER),
  /// Reported by a later version, or recorded without a kind.
  UNKNOWN(Subject.SWARM, Impact.OTHER),
  /// The quorum is lost, or the managers have not elected a leader yet.
  NO_LEADER(Subject.MANAGER, Impact.OTHER),
  /// The node runs and has its networks, but no packet of them passes to or from other nodes.
  PATH_BLOCKED(Subject.NETWORK, Impact.OUTAGE),
  /// A user's key expires soon, or has just expired.
  KEY_EXPIRING(Subject.SWARM, Impact.OTHER),
  /// The swarm is to encrypt the traffic between its nodes, and has not switched yet.
  ENCRYPTION_PENDING(Subject.SWARM, Impact.OTHER),
  /// The node is ready, but has failed to start tasks that other nodes run, or keeps going down.
  NODE_FAULTY(Subject.NODE, Impact.OTHER);

  /// What an error of a kind means for the services that it affects.
  public enum Impact {
    /// A fault of the swarm keeps them from working, however good their release is.
    OUTAGE,
    /// A fault of the swarm costs them tasks. They keep working while another replica, or the rest
    /// of their cluster, runs.
    MISSING_TASKS,
    /// They keep working, or the fault is their own, which a release's verdict judges.
    OTHER
  }

  private final Subject subject;
  public final Impact impact;

  ProblemKind(Subject subject, Impact impact) {
    this.subject = subject;
    this.impact = impact;
  }

  /// [#UNKNOWN] for a word that this version does not know.
  public static ProblemKind of(String word) {
    return Arrays.stream(values())
        .filter(kind -> kind.word().equals(word))
        .findAny()
        .orElse(UNKNOWN);
  }

  public Subject subject() {
    return subject;
  }

  /// `node-down`
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
