package skep.cluster.session;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.overlay.table.OverlayChange;
import skep.core.overlay.table.PathPing;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Certificate;
import skep.model.Fields;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskStatus;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob;
import skep.protocol.model.CopyJob.CopyOutcome;
import skep.protocol.model.Epoch;
import skep.protocol.model.VolumeClaim;

/// A message of a session between a node's agent and the leader's dispatcher. Messages of one
/// session arrive in order; a broken connection loses those in transit.
public sealed interface AgentMessage {

  /// Messages that an agent sends.
  sealed interface FromAgent extends AgentMessage {}

  /// Messages that a manager sends.
  sealed interface FromManager extends AgentMessage {}

  /// Replaces an optional message that this version does not know. Never sent.
  record Skipped() implements FromAgent, FromManager {}

  /// Sent before {@link Hello}: the newest epoch that the agent has seen. Omitted in the first
  /// epoch.
  @Json
  record AgentEpoch(@Json.Property("Epoch") Epoch epoch) implements FromAgent {
    public AgentEpoch {
      epoch = Epoch.orFirst(epoch);
    }
  }

  /// A manager's first message: its epoch. Omitted in the first epoch, so a manager without this
  /// message is in the first. An agent that has seen a newer epoch disconnects.
  @Json
  record ManagerEpoch(@Json.Property("Epoch") Epoch epoch) implements FromManager {}

  /// The agent's first message. The certificate of the connection identifies the node.
  @Json
  record Hello(@Json.Property("Description") NodeDescription description) implements FromAgent {
    public Hello {
      description = Fields.need(description, "Description");
    }
  }

  /// Sent every heartbeat period.
  ///
  /// @param engineUp whether the node's container engine answers; without it the node cannot run
  ///   tasks
  @Json
  record Heartbeat(@Json.Property("EngineUp") boolean engineUp) implements FromAgent {}

  /// The node's hostname, resources or engine changed.
  @Json
  record Described(@Json.Property("Description") NodeDescription description) implements FromAgent {
    public Described {
      description = Fields.need(description, "Description");
    }
  }

  /// The node leaves the swarm: it is Down at once, without a wait for heartbeats.
  record Goodbye() implements FromAgent {}

  /// Observed task states since the last confirmed report. Repeated until confirmed.
  ///
  /// @param number of the report, rising within a session
  @Json
  record Report(
      @Json.Property("Number") long number, @Json.Property("Statuses") List<Observed> statuses)
      implements FromAgent {
    public Report {
      statuses = Fields.list(statuses);
    }
  }

  /// The latest status of one task.
  @Json
  record Observed(
      @Json.Property("TaskID") String taskId, @Json.Property("Status") TaskStatus status) {
    public Observed {
      taskId = Fields.need(taskId, "TaskID");
      status = Fields.need(status, "Status");
    }
  }

  /// The node serves this version of the ingress table and no older one.
  ///
  /// @param faults ports that it cannot serve as requested
  /// @param awaited ids of tasks that are not in this version and still answer HTTP requests of the
  ///   node. A change is reported at once
  @Json
  record IngressServed(
      @Json.Property("Version") long version,
      @Json.Property("Faults") List<PortFault> faults,
      @Json.Property("Awaited") List<String> awaited)
      implements FromAgent {
    public IngressServed {
      faults = Fields.list(faults);
      awaited = Fields.list(awaited);
    }
  }

  /// Traffic counters of the node's ingress; sent from time to time after a change.
  ///
  /// @param blockedSources hosts that were blocked from the host ports of the node's tasks
  /// @param routes the same for HTTP routes
  @Json
  record IngressTraffic(
      @Json.Property("Ports") List<PortCounters> ports,
      @Json.Property("Strangers") List<BlockedSource> blockedSources,
      @Json.Property("Routes") List<RouteCounters> routes)
      implements FromAgent {
    public IngressTraffic {
      routes = Fields.list(routes);
      ports = Fields.list(ports);
      blockedSources = Fields.list(blockedSources);
    }
  }

  /// What the node has counted for versions on trial, one report for each route; sent only while
  /// there is one.
  @Json
  record CanariesCounted(@Json.Property("Reports") List<CanaryReport> reports)
      implements FromAgent {
    public CanariesCounted {
      reports = Fields.list(reports);
    }
  }

  /// The node serves this version of its overlay table, and sends no new connection by an older
  /// one.
  ///
  /// @param problems why networks cannot be had on the node, by network id
  @Json
  record OverlayServed(
      @Json.Property("Version") long version,
      @Json.Property("Problems") SortedMap<String, String> problems)
      implements FromAgent {
    public OverlayServed {
      problems = Fields.map(problems);
    }
  }

  /// One round of the node's pings to other nodes.
  ///
  /// @param isFlushed whether no ping was answered, and the node has lost Docker's firewall rules
  @Json
  record PathsPinged(
      @Json.Property("Pings") List<PathPing> pings, @Json.Property("Flushed") boolean isFlushed)
      implements FromAgent {
    public PathsPinged {
      pings = Fields.list(pings);
    }
  }

  /// The node serves HTTPS with the certificates of this revision.
  @Json
  record CertificatesServed(@Json.Property("Revision") long revision) implements FromAgent {}

  /// All named volumes of the node's engine; sent in each session and after each change.
  ///
  /// @param number rises within a session; a list that arrives again later is ignored
  /// @param engineId see `NodeVolumes.engineId`
  /// @param stored see [#rounds]
  @Json
  record Volumes(
      @Json.Property("Number") long number,
      @Json.Property("Copies") SortedMap<String, VolumeCopy> copies,
      @Json.Property("EngineID") Optional<String> engineId,
      @Json.Property("Rounds") List<VolumeRound> stored,
      @Json.Property("StoreRead") boolean isStoreRead)
      implements FromAgent {
    public Volumes {
      copies = Fields.map(copies);
      engineId = Fields.option(engineId);
      stored = Fields.list(stored);
    }

    /// The rounds of the node's whole copies; absent until it has read its copy store.
    public Optional<List<VolumeRound>> rounds() {
      return isStoreRead ? Optional.of(stored) : Optional.empty();
    }
  }

  /// All volumes whose home the node is; sent before the {@link Assignments} that need them.
  ///
  /// @param number rises within a session; a list that arrives again later is ignored
  @Json
  record VolumeHomes(
      @Json.Property("Number") long number, @Json.Property("Claims") List<VolumeClaim> claims)
      implements FromManager {
    public VolumeHomes {
      claims = Fields.list(claims);
    }
  }

  /// All copy jobs of the node; sent after the first {@link Assignments}, after each change, and
  /// again from time to time while there are any. The node responds with the outcomes it has.
  ///
  /// @param number rises within a session; a list that arrives again later is ignored
  @Json
  record CopyOrders(@Json.Property("Number") long number, @Json.Property("Jobs") List<CopyJob> jobs)
      implements FromManager {
    public CopyOrders {
      jobs = Fields.list(jobs);
    }
  }

  /// A job of {@link CopyOrders} has ended.
  @Json
  record CopyEnded(@Json.Property("Outcome") CopyOutcome outcome) implements FromAgent {
    public CopyEnded {
      outcome = Fields.need(outcome, "Outcome");
    }
  }

  /// The dispatcher's response to {@link Hello}.
  ///
  /// @param heartbeat period between the agent's heartbeats
  /// @param managers `host:port` of every manager, to try when this one fails
  /// @param level this manager's {@link skep.model.Feature} level, which limits what an agent may
  ///   send
  /// @param metricsAddress on which the node answers `GET /metrics`; empty: none
  @Json
  record Welcome(
      @Json.Property("Heartbeat") Duration heartbeat,
      @Json.Property("Managers") List<String> managers,
      @Json.Property("SkepLevel") int level,
      @Json.Property("MetricsAddress") String metricsAddress)
      implements FromManager {
    public Welcome {
      managers = List.copyOf(managers);
      metricsAddress = Fields.text(metricsAddress);
    }
  }

  /// This manager does not lead; the connection closes.
  ///
  /// @param leader `host:port`, if known
  @Json
  record NotLeader(
      @Json.Property("Leader") Optional<String> leader,
      @Json.Property("Managers") List<String> managers)
      implements FromManager {
    public NotLeader {
      managers = List.copyOf(managers);
    }
  }

  /// The managers' addresses changed.
  @Json
  record Managers(@Json.Property("Managers") List<String> managers) implements FromManager {
    public Managers {
      managers = List.copyOf(managers);
    }
  }

  /// The data of a secret or config, for tasks of the next {@link Assignments} that have no
  /// container yet.
  ///
  /// @param id of the version of the data
  @Json
  record FileData(@Json.Property("ID") String id, @Json.Property("Spec") FileSpec spec)
      implements FromManager {
    public FileData {
      id = Fields.need(id, "ID");
      spec = Fields.need(spec, "Spec");
    }
  }

  /// Tasks assigned to the node. The node removes the containers of removed tasks.
  ///
  /// @param number rising by one within a session, from 1
  /// @param whole whether this is the full set (always the first) or a change
  /// @param tasks new or changed
  /// @param removed task ids; empty in a full set
  @Json
  record Assignments(
      @Json.Property("Number") long number,
      @Json.Property("Whole") boolean whole,
      @Json.Property("Tasks") List<Task> tasks,
      @Json.Property("Removed") List<String> removed)
      implements FromManager {
    public Assignments {
      tasks = List.copyOf(tasks);
      removed = List.copyOf(removed);
    }
  }

  /// The node's current role and its progress; sent after the first {@link Assignments} and after
  /// each change. Only a hint: a replaced leader that does not know it yet may send it, so the node
  /// requests a certificate before it acts.
  ///
  /// @param raftId the manager's raft id; empty on a worker, and on a promoted node that has none
  ///   yet
  /// @param message why a manager has no vote; empty if nothing prevents it
  @Json
  record Role(
      @Json.Property("Role") NodeRole role,
      @Json.Property("RaftID") String raftId,
      @Json.Property("Message") String message)
      implements FromManager {

    public static Role of(Node node) {
      return new Role(
          node.dueRole(),
          node.managerStatus().map(ManagerStatus::raftId).orElse(""),
          node.managerStatus().map(ManagerStatus::message).orElse(""));
    }
  }

  /// The ingress table after {@link Welcome}, and later its changes. A large one has several parts
  /// and is applied with the last.
  ///
  /// @param version of the table after this message
  /// @param base version that this changes, the last one sent; 0: this is the whole table
  /// @param part from 1 to `parts`
  /// @param routes new or changed
  /// @param removed ports that are no longer published
  /// @param http the same for HTTP routes
  @Json
  record IngressRoutes(
      @Json.Property("Version") long version,
      @Json.Property("Base") long base,
      @Json.Property("Part") int part,
      @Json.Property("Parts") int parts,
      @Json.Property("Routes") List<PortRoute> routes,
      @Json.Property("Removed") List<PublishedPort> removed,
      @Json.Property("Http") HttpChange http)
      implements FromManager {
    public IngressRoutes {
      routes = List.copyOf(routes);
      removed = List.copyOf(removed);
      http = Fields.or(http, HttpChange.NONE);
    }
  }

  /// Addresses from which the swarm's nodes reach each other's tasks; sent with the first table of
  /// a session and after each change. All other hosts are blocked.
  ///
  /// @param addresses empty when they are not known; then the last ones stay
  @Json
  record NodeAddresses(@Json.Property("Addresses") List<String> addresses) implements FromManager {
    public NodeAddresses {
      addresses = Fields.list(addresses);
    }
  }

  /// Certificates for HTTPS with their keys, and the ACME challenge responses: in a session all
  /// first, then changes.
  ///
  /// @param revision of the swarm's state after this message; 0: more messages follow before it is
  ///   complete
  /// @param isWhole whether all others are to be forgotten
  /// @param swarmId that nodes prove when they are asked under a host's name
  /// @param removed ids
  @Json
  record Certificates(
      @Json.Property("Revision") long revision,
      @Json.Property("Whole") boolean isWhole,
      @Json.Property("SwarmID") String swarmId,
      @Json.Property("Certificates") List<Certificate> certificates,
      @Json.Property("Removed") List<String> removed)
      implements FromManager {
    public Certificates {
      swarmId = Fields.text(swarmId);
      certificates = Fields.list(certificates);
      removed = Fields.list(removed);
    }
  }

  /// The overlay networks of the node, or what changed in them: in a session the whole first. It
  /// comes before the tasks that need it.
  @Json
  record OverlayNetworks(@Json.Property("Change") OverlayChange change) implements FromManager {}

  /// The report is in the log; the agent need not repeat it.
  @Json
  record ReportTaken(@Json.Property("Number") long number) implements FromManager {}

  /// Response to a {@link Heartbeat}. After three periods without one, an agent changes manager.
  record HeartbeatTaken() implements FromManager {}

  /// The roots that the node must trust, sent when its description shows other ones, or when nodes
  /// were removed. A node whose certificate has another issuer requests a new one first.
  ///
  /// @param rootsPem the root certificates; two during a rotation
  /// @param issuer base64 of the public key that must sign certificates
  /// @param removed ids of nodes that must be refused
  @Json
  record Trust(
      @Json.Property("Roots") String rootsPem,
      @Json.Property("Issuer") String issuer,
      @Json.Property("Removed") List<String> removed)
      implements FromManager {
    public Trust {
      removed = List.copyOf(removed);
    }
  }

  /// A request about the node's containers. The node answers with an HTTP request of its own to the
  /// manager that asked, so a long answer neither delays heartbeats nor has to be split.
  ///
  /// @param id names the response; random, known only to the two nodes
  /// @param query first value of each name
  @Json
  record Call(
      @Json.Property("ID") String id,
      @Json.Property("Method") String method,
      @Json.Property("Path") String path,
      @Json.Property("Query") SortedMap<String, String> query,
      @Json.Property("Body") String body)
      implements FromManager {
    public Call {
      query = Collections.unmodifiableSortedMap(new TreeMap<>(query));
    }
  }

  /// The response to a {@link Hello} from another host than the node's, or from a version that is
  /// too old; the connection closes.
  ///
  /// @param reason for the host's operator
  /// @param isCopy whether the node's own host is known to run. The receiver then stops the node's
  ///   containers, and deletes nothing
  @Json
  record HostRefused(@Json.Property("Reason") String reason, @Json.Property("Copy") boolean isCopy)
      implements FromManager {
    public HostRefused {
      reason = Fields.text(reason);
    }
  }

  /// The node was removed from the swarm: it stops its tasks and deletes its membership.
  record NodeRemoved() implements FromManager {}
}
