package skep.health;

import java.util.Arrays;
import java.util.Locale;
import skep.health.Problem.Subject;

/// What is wrong with the subject of a [Problem]. Later versions add kinds.
public enum ProblemKind {
  SERVICE_FAILING(Subject.SERVICE),
  /// Tasks find no node, or wait for data or for another service.
  SERVICE_PENDING(Subject.SERVICE),
  UPDATE_PAUSED(Subject.SERVICE),
  /// A deployment waits for the service, and makes no progress.
  DEPLOYMENT_STALLED(Subject.SERVICE),
  /// The service runs, but the kernel has killed a task or a process of it.
  OOM_KILL(Subject.SERVICE),
  /// A scheduled job has missed a time, because its last run has not ended.
  RUNS_SKIPPED(Subject.SERVICE),
  /// Another tool, such as Docker Compose, has a container for a service that runs in place.
  FOREIGN_CONTAINER(Subject.SERVICE),
  NODE_DOWN(Subject.NODE),
  /// The node is not ready, and does not count as down yet.
  NODE_SILENT(Subject.NODE),
  /// The node is connected, but its Docker Engine hangs or is very slow.
  ENGINE_SILENT(Subject.NODE),
  /// A promotion or demotion cannot finish.
  ROLE_CHANGE_STUCK(Subject.NODE),
  /// The node was a manager before a recovery or restore, and cannot become one again by itself.
  MANAGER_OUTDATED(Subject.NODE),
  /// The node runs, but has been paused for its reboot for too long.
  REBOOT_UNFINISHED(Subject.NODE),
  /// The node was drained for its removal, and is still in the swarm.
  REMOVAL_UNFINISHED(Subject.NODE),
  /// A disk has little space or few inodes left.
  DISK_FULL(Subject.DISK),
  /// A host is short of something else that the node needs, such as process ids.
  RESOURCE_SHORT(Subject.RESOURCE),
  MANAGER_UNREACHABLE(Subject.MANAGER),
  /// The leader hears it, but its log lacks entries and does not advance.
  MANAGER_BEHIND(Subject.MANAGER),
  MANAGER_CERTIFICATE(Subject.MANAGER),
  /// It takes part in the group, but cannot run commands. Only a checked status finds this.
  MANAGER_UNUSABLE(Subject.MANAGER),
  LEADER_STALLED(Subject.MANAGER),

  PROXY_FAILING(Subject.PROXY),
  PORT_FAILING(Subject.PORT),
  /// Requests get server errors.
  ROUTE_FAILING(Subject.ROUTE),
  /// The route is closed, or not served as its labels ask.
  ROUTE_UNSERVED(Subject.ROUTE),
  /// Visitors get the maintenance page.
  MAINTENANCE(Subject.ROUTE),
  CERTIFICATE_FAILING(Subject.CERTIFICATE),
  NETWORK_FAILING(Subject.NETWORK),
  /// A power cut has left a part of a network in the store of the node's Docker Engine.
  NETWORK_HALF_WRITTEN(Subject.NETWORK),
  /// The host no longer has the address to which other nodes send its tasks' packets.
  DATA_PATH_LOST(Subject.NETWORK),
  /// Published ports are encrypted, and the node cannot take part.
  TUNNEL_MISSING(Subject.NETWORK),
  /// The data is missing, or its home is undecided.
  VOLUME_UNAVAILABLE(Subject.VOLUME),
  /// The standby copy fails or is late, or a copy is left over.
  VOLUME_COPY(Subject.VOLUME),
  VOLUME_DIVERGED(Subject.VOLUME),
  /// The home's disk went back in time, and a standby copy is newer.
  VOLUME_WENT_BACK(Subject.VOLUME),
  BACKUP_FAILING(Subject.BACKUP),
  VERIFICATION_FAILED(Subject.BACKUP),
  RETENTION_STOPPED(Subject.BACKUP),
  DATA_LEFT_BEHIND(Subject.DATA),
  IMAGE_LOST(Subject.IMAGE),
  WEBHOOK_FAILING(Subject.SWARM),
  /// Work of a manager's daemon keeps failing, such as fetching project files.
  BACKGROUND_JOB(Subject.SWARM),
  CLOCK_SKEW(Subject.SWARM),
  CAPACITY_LOW(Subject.SWARM),
  /// A registry refuses every login with which a node would pull a service's image.
  LOGIN_REFUSED(Subject.SWARM),
  /// Another host has a node's certificate, as after the start of a disk snapshot.
  HOST_COPIED(Subject.SWARM),
  /// Two nodes run, but do not reach each other. At least one is a manager.
  LINK_BROKEN(Subject.SWARM),
  /// A recovered or restored copy of the swarm runs beside it.
  TWO_SWARMS(Subject.SWARM),
  /// A host from the old side of a recovery holds writes that the swarm lacks.
  WRITES_LEFT_BEHIND(Subject.SWARM),
  /// Reported by a later version, or recorded without a kind.
  UNKNOWN(Subject.SWARM),
  /// The quorum is lost, or the managers have not elected a leader yet.
  NO_LEADER(Subject.MANAGER),
  /// The node runs and has its networks, but no packet of them passes to or from other nodes.
  PATH_BLOCKED(Subject.NETWORK),
  /// A user's key expires soon, or has just expired.
  KEY_EXPIRING(Subject.SWARM);

  private final Subject subject;

  ProblemKind(Subject subject) {
    this.subject = subject;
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
