package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import skep.core.deployments.VisitorTerms;
import skep.model.AddressPool;
import skep.model.CanaryRule;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterSpec;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.HistoryEntry;
import skep.model.HostList;
import skep.model.KeptWrites;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.Middleware;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeSpec;
import skep.model.PushedImage;
import skep.model.RegistryLogin;
import skep.model.RootKey;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile;
import skep.model.StoredFile.FileSpec;
import skep.model.User;
import skep.model.Volume.VolumeSpec;
import skep.protocol.OtherSide;
import skep.protocol.ProjectChange;

/// A change that a user requests, or a node that joins or leaves. Objects are named by id, name or
/// unique id prefix, tried in this order, as in Docker.
///
/// Versions are those that the client read (optimistic locking); if the store has another version,
/// the request is refused.
public sealed interface ControlRequest {

  /// What the history calls this request: `MoveVolume` is "move volume". Empty if "create",
  /// "update" or "remove" says what it does to each object.
  default String operation() {
    var name = getClass().getSimpleName();
    return name.matches("(Create|Update|Remove|Put|Deploy).*")
        ? ""
        : name.replaceAll("(?<=.)(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
  }

  /// A request whose stops take `timeout` in place of the tasks' grace periods.
  record WithStopTimeout(ControlRequest request, Duration timeout) implements ControlRequest {
    @Override
    public String operation() {
      return request.operation();
    }
  }

  /// The request without a [WithStopTimeout] around it.
  default ControlRequest plain() {
    return this instanceof WithStopTimeout timed ? timed.request() : this;
  }

  /// The first log entry of a new swarm.
  record InitCluster(Cluster cluster, RootKey rootKey, Node firstManager)
      implements ControlRequest {}

  /// @param pool for networks that are created from now on; empty: unchanged
  record UpdateCluster(
      long version, ClusterSpec spec, ClusterSecrets secrets, Optional<AddressPool> pool)
      implements ControlRequest {}

  record CreateService(ServiceSpec spec) implements ControlRequest {}

  /// @param isRollback whether `spec` is the previous spec
  /// @param urlTimeout for the check of a release that it begins; zero: the default
  record UpdateService(
      String service, long version, ServiceSpec spec, boolean isRollback, Duration urlTimeout)
      implements ControlRequest {
    public UpdateService(String service, long version, ServiceSpec spec, boolean isRollback) {
      this(service, version, spec, isRollback, Duration.ZERO);
    }

    public UpdateService(String service, long version, ServiceSpec spec) {
      this(service, version, spec, false);
    }

    @Override
    public String operation() {
      return isRollback ? "roll back" : "";
    }
  }

  /// Returns a service or a stack to a kept revision. The result is that of {@link DeployStack}.
  ///
  /// @param isPlain whether skep has chosen the release, so that it must not be a blamed one
  /// @param ignoresClusters as in [DeployTerms]
  record RollBack(
      String name,
      boolean isStack,
      long number,
      Duration urlTimeout,
      boolean isPlain,
      boolean ignoresClusters)
      implements ControlRequest {}

  /// Stores a login in place of the registry's earlier one.
  record PutLogin(RegistryLogin login) implements ControlRequest {}

  record RemoveLogin(String registry) implements ControlRequest {}

  /// Replaces the list of hosts, if it still has the version of `hosts`.
  record PutHosts(HostList hosts) implements ControlRequest {}

  /// @param user with the version that it replaces
  record PutUser(User user) implements ControlRequest {}

  record RemoveUser(String name) implements ControlRequest {}

  /// Adds what a user did or was refused to the history.
  record RecordAccess(HistoryEntry entry) implements ControlRequest {}

  /// Records in the history that the managers have had no quorum until now.
  record RecordQuorumLoss(Instant since) implements ControlRequest {}

  /// Replaces one task of a service with a new one.
  record RestartTask(String task) implements ControlRequest {}

  /// Lets a task be stopped although other members of its cluster are unwell.
  ///
  /// @param restarts whether it is restarted now; otherwise this holds only for the update or drain
  ///   that already waits to stop it
  record IgnoreCluster(String task, boolean restarts) implements ControlRequest {}

  /// Stops or starts the containers of a service that runs in place.
  ///
  /// @param timeout of a stop, in place of the service's grace period
  record OrderContainers(String service, ContainerAction action, Optional<Duration> timeout)
      implements ControlRequest {}

  record CreateNetwork(NetworkSpec spec) implements ControlRequest {}

  record CreateFile(ObjectKind<? extends StoredFile> kind, FileSpec spec)
      implements ControlRequest {}

  /// @param rollTimeout present if the services that use the file are updated to its newest data;
  ///   see `urlTimeout` of [UpdateService]
  record UpdateFile(
      ObjectKind<? extends StoredFile> kind,
      String name,
      long version,
      FileSpec spec,
      Optional<Duration> rollTimeout)
      implements ControlRequest {}

  /// Adds imported middlewares, or replaces those with the same names.
  record PutMiddlewares(List<Middleware> middlewares) implements ControlRequest {}

  record RemoveMiddleware(String name) implements ControlRequest {}

  /// @param name of a project, or else of a host
  /// @param isProject whether it cannot mean a host
  record StartMaintenance(String name, boolean isProject, MaintenanceSpec spec)
      implements ControlRequest {
    @Override
    public String operation() {
      return "turn on";
    }
  }

  record EndMaintenance(String name) implements ControlRequest {
    @Override
    public String operation() {
      return "turn off";
    }
  }

  /// Stores a web certificate that a user gives, in place of an earlier one for the same name.
  ///
  /// @param certificate without an id
  record PutCertificate(Certificate certificate) implements ControlRequest {}

  /// Stores what the leader's own parts have got, such as the {@link
  /// skep.cluster.manager.jobs.CertificateIssuer}: objects that were read at their versions.
  record StoreResult(List<ClusterObject> objects) implements ControlRequest {
    public StoreResult {
      objects = List.copyOf(objects);
    }
  }

  /// Makes the stack have these objects. The result is {@link
  /// skep.protocol.StackDocument.StackChanges} as JSON.
  ///
  /// @param prunes whether to remove the stack's other objects
  /// @param spared names of services that are not removed then, nor is what they use
  record DeployStack(
      String stack,
      List<NetworkSpec> networks,
      List<FileSpec> secrets,
      List<FileSpec> configs,
      List<ServiceSpec> services,
      boolean prunes,
      List<String> spared,
      Optional<ProjectChange> project,
      Optional<StackOrigin> origin,
      DeployTerms terms)
      implements ControlRequest {
    /// Whether it brings no version of its own, and so releases none.
    public boolean editsVersions() {
      return terms.edits() || project.filter(ProjectChange::changesVariables).isPresent();
    }
  }

  /// How a deployment treats those that came before it.
  ///
  /// @param basis the [skep.core.deployments.StackState#basis] on which it was planned; empty: any
  /// @param interrupts whether it stops one-shots of earlier versions that still run
  /// @param changesSite whether a stack that runs in place may leave its node or directory; without
  ///   an origin, the stored one is forgotten
  /// @param usedFiles names of the secrets and configs that get the request's data even if a
  ///   command has set theirs
  /// @param canary for all services that it changes, in place of their own rules
  /// @param edits whether it only edits the deployed versions, which stay held or on trial
  /// @param images references `name@digest` of the pushed images that get these names
  /// @param ignoresClusters whether the deployment includes an [IgnoreCluster] for each task of its
  ///   services
  record DeployTerms(
      Optional<String> basis,
      boolean interrupts,
      boolean changesSite,
      List<String> usedFiles,
      Optional<CanaryRule> canary,
      VisitorTerms visitors,
      boolean edits,
      List<String> images,
      boolean ignoresClusters) {}

  /// Stores a volume's settings. An Engine creates the volume with its first task.
  ///
  /// @param node its home; empty: the scheduler chooses
  record CreateVolume(String name, VolumeSpec spec, Optional<String> node)
      implements ControlRequest {}

  record UpdateVolume(String name, SortedMap<String, String> addLabels, List<String> removeLabels)
      implements ControlRequest {}

  /// Makes the copy on `node` the volume's data, and sets the others aside.
  ///
  /// @param service only this one gets the home; empty: all that are not kept apart from it
  /// @param mayBeEmpty whether to start without data if the node has no copy
  record SetVolumeHome(String name, String node, Optional<String> service, boolean mayBeEmpty)
      implements ControlRequest {}

  /// Raises the generation of each volume's home that a copy from the other side of a recovery
  /// would displace; see [KeptHomes].
  record KeepHomes(OtherSide otherSide) implements ControlRequest {}

  /// Begins to move a volume, and those that belong together with it.
  ///
  /// @param node the new home; empty: the leader chooses
  /// @param from node of the old home, if the volume has several
  /// @param avoid ids of nodes that the leader must not choose
  record MoveVolume(String name, Optional<String> node, Optional<String> from, List<String> avoid)
      implements ControlRequest {}

  /// Begins to make the standby copy of a volume its data.
  record PromoteVolume(String name, Optional<String> from) implements ControlRequest {}

  /// Begins to make a whole copy in the store of `node` the data of these volumes, which need not
  /// exist. The copy is dropped if that fails.
  ///
  /// @param takenAt the time of the backup that the copy holds; empty if unknown
  record InstallVolumes(List<String> names, String node, String copyId, Optional<Instant> takenAt)
      implements ControlRequest {}

  /// Gives up the running move of a volume.
  record CancelMove(String name) implements ControlRequest {}

  /// Deletes data that an installed copy has replaced.
  record PruneCopy(String copyId, boolean mayBeDiverged) implements ControlRequest {}

  /// Forgets an unused volume and its home. Deletes no data.
  record RemoveVolume(String name) implements ControlRequest {}

  record ChangeBackup(String volume, BackupRequests.BackupChange change) implements ControlRequest {
    @Override
    public String operation() {
      return switch (change) {
        case BackupRequests.BackupChange.StorePlan _ -> "schedule backups";
        case BackupRequests.BackupChange.EndSchedule _ -> "unschedule backups";
        case BackupRequests.BackupChange.StartRun _ -> "start backup";
        case BackupRequests.BackupChange.CancelRun _ -> "cancel backup";
        case BackupRequests.BackupChange.NoteFile _ -> "back up to a file";
        case BackupRequests.BackupChange.StartVerification _ -> "verify backup";
        case BackupRequests.BackupChange.StartRestic(_, var arguments) ->
            "run restic " + ResticArguments.command(arguments);
        case BackupRequests.BackupChange.PlanVerification _ -> "plan verification";
        case BackupRequests.BackupChange.ResumeRetention _ -> "resume retention";
      };
    }
  }

  /// Removes an object that only needs to be unused.
  record Remove(ObjectKind<?> kind, String name) implements ControlRequest {}

  /// Stores an image that its nodes have loaded, and moves its name to it.
  ///
  /// @param hasContent whether the client has the image itself; otherwise it only names a stored
  ///   one
  /// @param movesName false if the image is only held, for a deployment that names it
  record PushImage(PushedImage image, boolean hasContent, boolean movesName)
      implements ControlRequest {
    /// For a request without the flag `content`. If the image lists a node, the client must have
    /// sent it there, so the client counts as having the content.
    public PushImage(PushedImage image) {
      this(image, image.variants().stream().anyMatch(variant -> !variant.nodes().isEmpty()), true);
    }
  }

  /// Lets the next `up` resolve the tags of removed services again.
  ///
  /// @param services names; none: all of the stack
  record ForgetImages(String stack, List<String> services) implements ControlRequest {}

  /// Removes a name of a pushed image.
  ///
  /// @param stack the stack whose build loses the name; if empty, the name is removed as a
  ///   swarm-wide tag and from the builds of all stacks
  /// @param isForced even if a service runs the image
  record UntagImage(String name, String stack, boolean isForced) implements ControlRequest {}

  /// Records the ids of the pushed images that a node has.
  record ReportImages(String nodeId, List<String> imageIds) implements ControlRequest {}

  /// Adds a node whose certificate has just been signed.
  record AddNode(Node node) implements ControlRequest {}

  /// A promoted node is ready to become a manager. The result is the raft id to use: the one in
  /// `manager`, unless the node already has one. An empty answer means that the node should be a
  /// worker.
  record AppointManager(String nodeId, ManagerStatus manager) implements ControlRequest {}

  /// A manager advertises other addresses. The result is its raft id.
  record MoveManager(String nodeId, ManagerStatus manager) implements ControlRequest {}

  /// Begins the removal of a manager's raft id from the group. The id must never come back.
  record DismissManager(String nodeId, String raftId) implements ControlRequest {}

  /// A manager has lost its log. Its raft id must never come back, and the node gets a new one.
  record RetireManager(String nodeId, String raftId) implements ControlRequest {}

  /// The group has removed a manager's raft id.
  record ForgetManager(String nodeId, String raftId) implements ControlRequest {}

  /// @param force whether the change may take the last node from a running service
  record UpdateNode(String node, long version, NodeSpec spec, boolean force)
      implements ControlRequest {}

  /// A node's daemon is about to restart. The node is not marked Down during this time.
  record AwaitNode(String node, Duration timeout) implements ControlRequest {}

  record RemoveNode(String node, boolean force) implements ControlRequest {}

  /// Stores those of a host's writes from an earlier epoch that this swarm lacks.
  record NoteWrites(KeptWrites held) implements ControlRequest {}

  /// @param node the name or id of the node, which may have been removed
  record ForgetWrites(String node) implements ControlRequest {}
}
