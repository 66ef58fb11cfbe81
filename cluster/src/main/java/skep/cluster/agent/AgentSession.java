package skep.cluster.agent;

import java.io.EOFException;
import java.lang.System.Logger.Level;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import skep.base.Backoff;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.FromAgent;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.core.dispatch.EpochRule;
import skep.core.dispatch.VersionRule;
import skep.core.overlay.table.OverlayChange;
import skep.model.NodeDescription;
import skep.protocol.model.CopyJob;
import skep.protocol.model.Epoch;
import skep.protocol.model.VolumeClaim;
import skep.text.Failures;

/// The agent's connection to the leader. It tries the managers in turn, follows their hints to the
/// leader, sends heartbeats, and reconnects when the connection is lost, silent or inconsistent.
/// Runs on the loop.
public final class AgentSession {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());
  private static final Duration FIRST_RETRY = Duration.ofMillis(100);
  private static final Duration MAX_RETRY = Duration.ofSeconds(2);

  /// The delay after a leader that is too old. Such a leader marks this node Ready at each attempt,
  /// so it must get the time to mark the node Down and to place its tasks elsewhere.
  private static final Duration OLD_LEADER_RETRY = Duration.ofMinutes(1);

  /// Lower bound of {@link #connectTimeout}.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /// Number of heartbeats that a manager may leave unanswered.
  private static final int MAX_SILENT_PERIODS = 3;

  private final EventLoop loop;
  private final SessionConnector connector;
  private final RetryDelays backoff;
  private final Owner owner;
  private final AgentListener listener;
  private List<String> managers;
  private int nextManager;

  /// Further managers that a follower has listed. A follower may be far behind, as while it replays
  /// its log, so only a leader's list replaces {@link #managers}.
  private List<String> unconfirmed = List.of();

  private int unconfirmedTurns;

  /// Newest epoch that this node has seen.
  private Epoch newest;

  /// When a leader of that epoch was last known, and the addresses that were tried since.
  private long ledNanos;

  private final Set<String> tried = new TreeSet<>();

  private Optional<String> hint = Optional.empty();
  private Optional<String> silent = Optional.empty();
  private Optional<Attempt> current = Optional.empty();
  private Optional<EventLoop.Timer> timer = Optional.empty();
  private boolean isHinted;
  private boolean isStopped;

  /// Time limit for a manager to answer, and again to send its welcome. It follows the heartbeat,
  /// and is shorter than the time after which a leader marks a node Down, so one dead manager does
  /// not cause that.
  private Duration connectTimeout = CONNECT_TIMEOUT;

  /// The agent that owns the session.
  interface Owner {
    /// Sent in the first message.
    NodeDescription description();

    /// Sent with each heartbeat.
    boolean isEngineUp();

    void connected(String address, String managerId);

    void searching(String reason);

    /// Data for tasks of the next assignments.
    void fileData(AgentMessage.FileData file);

    void assigned(AgentMessage.Assignments assignments);

    /// @return false if the message does not continue the previous one
    boolean ingress(AgentMessage.IngressRoutes routes);

    /// @return false if the message does not continue the previous one
    boolean overlay(OverlayChange change);

    void nodeAddresses(List<String> addresses);

    void certificates(AgentMessage.Certificates certificates);

    void volumeHomes(List<VolumeClaim> claims);

    void copyJobs(List<CopyJob> jobs);

    void reportTaken(long number);

    /// @param address of the manager that sent the request
    void called(String address, AgentMessage.Call call);

    void refused(AgentMessage.HostRefused refusal);

    void nodeRemoved();

    /// The leader has given up its side of the swarm for a newer epoch.
    void leaderYielded();
  }

  AgentSession(
      EventLoop loop,
      SessionConnector connector,
      RandomGenerator random,
      List<String> managers,
      Epoch newest,
      Owner owner,
      AgentListener listener) {
    this.loop = loop;
    this.connector = connector;
    this.backoff = new RetryDelays(FIRST_RETRY, MAX_RETRY, random);
    this.managers = managers;
    this.newest = newest;
    this.nextManager = random.nextInt(managers.size());
    this.owner = owner;
    this.listener = listener;
  }

  void start() {
    noteLeader();
    connect();
  }

  void stop() {
    isStopped = true;
    timer.ifPresent(EventLoop.Timer::cancel);
    current.flatMap(attempt -> attempt.link).ifPresent(SessionLink::close);
    current = Optional.empty();
  }

  /// Whether a manager has accepted this agent.
  boolean isEstablished() {
    return current.filter(attempt -> attempt.isWelcome).isPresent();
  }

  /// Sends a message; drops it without a session.
  void send(FromAgent message) {
    current
        .filter(attempt -> attempt.isWelcome)
        .flatMap(a -> a.link)
        .ifPresent(l -> l.send(message));
  }

  /// Whether this node obeys a manager of `epoch`. The node enters a newer epoch here only when
  /// none of its other managers knows a leader, so that a backup which is restored as a drill takes
  /// no node from a working swarm.
  boolean follows(Epoch epoch) {
    var leaderless = Duration.ofNanos(loop.nanoTime() - ledNanos);
    if (tried.containsAll(managers)
        && (managers.size() == 1 || EpochRule.yieldsToAny(newest, leaderless, epoch))) {
      enter(epoch);
    }
    return epoch.equals(newest);
  }

  private void enter(Epoch epoch) {
    if (epoch.isNewerThan(newest)) {
      listener.epochSeen(epoch);
      newest = epoch;
    }
  }

  private void noteLeader() {
    ledNanos = loop.nanoTime();
    tried.clear();
  }

  private void connect() {
    var address = hint.orElseGet(this::nextManager);
    hint = Optional.empty();
    silent = Optional.empty();
    tried.add(address);
    var attempt = new Attempt(address);
    current = Optional.of(attempt);
    later(connectTimeout, () -> attempt.abandon("no answer from " + address));
    var _ =
        connector
            .connect(address, attempt)
            .exceptionally(error -> {
              var reason = reasonOf(error);
              loop.execute(() -> attempt.abandon("cannot reach " + address + ": " + reason));
              return null;
            });
  }

  /// The next manager in turn. A manager that has just fallen silent comes last: if its host has no
  /// power, trying it takes the full time limit, and the leader might mark this node Down. Only
  /// every second try goes to an unconfirmed manager, because all of those may be dead.
  private String nextManager() {
    if (!unconfirmed.isEmpty() && unconfirmedTurns++ % 2 != 0) {
      return unconfirmed.get(Math.floorMod(unconfirmedTurns / 2, unconfirmed.size()));
    }
    var address = managers.get(Math.floorMod(nextManager++, managers.size()));
    return silent.filter(address::equals).isPresent()
        ? managers.get(Math.floorMod(nextManager++, managers.size()))
        : address;
  }

  private static String reasonOf(Throwable error) {
    return switch (Failures.unwrap(error)) {
      case TimeoutException _ -> "timed out";
      // Jetty's message is a dump of the connection.
      case EOFException _, ClosedChannelException _ -> "the connection was closed";
      case Throwable other -> Failures.message(other);
    };
  }

  private void later(Duration delay, Runnable task) {
    timer.ifPresent(EventLoop.Timer::cancel);
    timer = Optional.of(loop.schedule(delay, task));
  }

  private void adopt(List<String> addresses) {
    if (!addresses.isEmpty() && !addresses.equals(managers)) {
      managers = addresses;
      listener.managers(addresses);
    }
  }

  /// One connection attempt to one manager, and the session if it succeeds.
  private final class Attempt implements SessionHandler {
    private final String address;
    private Optional<SessionLink> link = Optional.empty();
    private boolean isWelcome;
    private Duration period = Duration.ZERO;
    private long lastAssignments;
    private long lastHomes;
    private long lastJobs;
    private long lastReceivedNanos;
    private Epoch epoch = Epoch.FIRST;
    private final Epoch dialledIn = newest;
    private boolean isManagerBeating;

    Attempt(String address) {
      this.address = address;
    }

    private boolean isCurrent() {
      return current.filter(attempt -> attempt == this).isPresent() && !isStopped;
    }

    /// Closes the connection and tries the next manager after a delay.
    void abandon(String reason) {
      if (isCurrent()) {
        giveUp(reason);
        later(backoff.next(), AgentSession.this::connect);
      }
    }

    private void giveUp(String reason) {
      LOG.log(isWelcome ? Level.INFO : Level.DEBUG, () -> "no session: " + reason);
      current = Optional.empty();
      link.ifPresent(SessionLink::close);
      owner.searching(reason);
    }

    @Override
    public void opened(SessionLink opened) {
      if (!isCurrent()) {
        opened.close();
        return;
      }
      link = Optional.of(opened);
      later(connectTimeout, () -> abandon(address + " does not greet"));
      if (!newest.isFirst()) {
        opened.send(new AgentMessage.AgentEpoch(newest));
      }
      opened.send(new AgentMessage.Hello(owner.description()));
    }

    @Override
    public void closed(SessionLink closed) {
      abandon("link to " + address + " closed");
    }

    @Override
    public void received(SessionLink from, AgentMessage message) {
      if (!isCurrent()) {
        return;
      }
      lastReceivedNanos = loop.nanoTime();
      if (message instanceof AgentMessage.ManagerEpoch(var announced)) {
        epoch = announced;
        if (isWelcome && announced.isNewerThan(newest)) {
          enter(announced);
          owner.leaderYielded();
        }
      } else if (!follows(epoch)) {
        abandon(address + " is of epoch " + epoch + " of the swarm, which is in " + newest);
      } else if (message instanceof AgentMessage.FromManager known) {
        handle(from, known);
        if (isWelcome || hint.isPresent()) {
          noteLeader();
        }
      } else {
        abandon(address + " speaks as an agent");
      }
    }

    private void handle(SessionLink from, AgentMessage.FromManager message) {
      switch (message) {
        case AgentMessage.ManagerEpoch _, AgentMessage.Skipped _ -> {}
        case AgentMessage.Welcome welcome -> welcomed(from, welcome);
        case AgentMessage.NotLeader(var leader, var addresses) -> notLeader(leader, addresses);
        case AgentMessage.Managers(var addresses) -> adopt(addresses);
        case AgentMessage.FileData file -> owner.fileData(file);
        case AgentMessage.Assignments assignments -> assigned(assignments);
        case AgentMessage.IngressRoutes routes -> {
          if (!owner.ingress(routes)) {
            abandon("ingress table " + routes.version() + " of " + address + " does not follow");
          }
        }
        case AgentMessage.OverlayNetworks(var change) -> {
          if (!owner.overlay(change)) {
            abandon("overlay table " + change.version() + " of " + address + " does not follow");
          }
        }
        case AgentMessage.Certificates certificates -> owner.certificates(certificates);
        case AgentMessage.NodeAddresses(var addresses) -> owner.nodeAddresses(addresses);
        case AgentMessage.VolumeHomes(var number, var claims) -> {
          if (number > lastHomes) {
            lastHomes = number;
            owner.volumeHomes(claims);
          }
        }
        case AgentMessage.CopyOrders(var number, var jobs) -> {
          if (number > lastJobs) {
            lastJobs = number;
            owner.copyJobs(jobs);
          }
        }
        case AgentMessage.ReportTaken(var number) -> owner.reportTaken(number);
        case AgentMessage.HeartbeatTaken _ -> isManagerBeating = true;
        case AgentMessage.Role role -> listener.role(role);
        case AgentMessage.Trust trust -> listener.trust(trust);
        case AgentMessage.Call call -> owner.called(address, call);
        case AgentMessage.HostRefused refusal -> {
          owner.refused(refusal);
          // Other managers would only point to this one.
          hint = Optional.of(address);
          abandon(refusal.reason());
        }
        case AgentMessage.NodeRemoved _ -> owner.nodeRemoved();
      }
    }

    private void welcomed(SessionLink from, AgentMessage.Welcome welcome) {
      var tooOld = VersionRule.leaderRefusal(address, welcome.level());
      if (tooOld.isPresent()) {
        owner.refused(new AgentMessage.HostRefused(tooOld.get(), /* isCopy= */ false));
        hint = Optional.of(address);
        giveUp(tooOld.get());
        later(OLD_LEADER_RETRY, AgentSession.this::connect);
        return;
      }
      boolean isFirst = !isWelcome;
      isWelcome = true;
      period = welcome.heartbeat();
      var silence = period.multipliedBy(MAX_SILENT_PERIODS);
      connectTimeout = silence.compareTo(CONNECT_TIMEOUT) > 0 ? silence : CONNECT_TIMEOUT;
      backoff.reset();
      isHinted = false;
      unconfirmed = List.of();
      adopt(welcome.managers());
      listener.metricsAddress(welcome.metricsAddress());
      later(period, this::beat);
      if (isFirst) {
        LOG.log(Level.INFO, () -> "session with " + address);
        owner.connected(address, from.peerNodeId());
      }
    }

    /// Follows a hint at once, but only once in a row: two managers may each think that the other
    /// leads.
    private void notLeader(Optional<String> leader, List<String> addresses) {
      unconfirmed =
          Stream.concat(unconfirmed.stream(), addresses.stream())
              .filter(listed -> !managers.contains(listed))
              .distinct()
              .toList();
      var reason = address + " does not lead";
      // A leader names itself to an agent that has only now entered its epoch.
      hint = leader.filter(named -> !named.equals(address) || !dialledIn.equals(newest));
      if (hint.isPresent() && !isHinted) {
        isHinted = true;
        giveUp(reason);
        later(Duration.ZERO, AgentSession.this::connect);
      } else {
        isHinted = false;
        abandon(reason);
      }
    }

    private void beat() {
      boolean isSilent =
          loop.nanoTime() - lastReceivedNanos > period.multipliedBy(MAX_SILENT_PERIODS).toNanos();
      if (isManagerBeating && isSilent) {
        silent = Optional.of(address);
        abandon("nothing heard from " + address + " for " + MAX_SILENT_PERIODS + " heartbeats");
      } else {
        link.ifPresent(open -> open.send(new AgentMessage.Heartbeat(owner.isEngineUp())));
        later(period, this::beat);
      }
    }

    private void assigned(AgentMessage.Assignments assignments) {
      boolean isInStep =
          assignments.number() == lastAssignments + 1
              && (assignments.whole() || lastAssignments > 0);
      if (!isInStep) {
        abandon(
            "assignments %d of %s do not follow %d"
                .formatted(assignments.number(), address, lastAssignments));
        return;
      }
      lastAssignments = assignments.number();
      owner.assigned(assignments);
    }
  }

  /// State of the agent's connection to a manager.
  public sealed interface SessionState {

    /// @param address `host:port` of the connected manager
    /// @param managerId node id of that manager
    record Connected(String address, String managerId, Instant since) implements SessionState {}

    /// @param reason for people: why there is no session
    record Searching(String reason, Instant since) implements SessionState {}
  }

  /// Exponential back-off with jitter, so that a hundred agents do not reconnect at the same
  /// moment.
  static final class RetryDelays {
    private final Duration first;
    private final Duration max;
    private final RandomGenerator random;
    private int failures;

    RetryDelays(Duration first, Duration max, RandomGenerator random) {
      this.first = first;
      this.max = max;
      this.random = random;
    }

    /// Between half and all of `first * 2^failures`, at most `max`.
    Duration next() {
      long full = Backoff.delay(first, max, failures++).toNanos();
      return Duration.ofNanos(full / 2 + random.nextLong(full / 2 + 1));
    }

    void reset() {
      failures = 0;
    }
  }
}
