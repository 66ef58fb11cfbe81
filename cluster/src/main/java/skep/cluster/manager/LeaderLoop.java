package skep.cluster.manager;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderInput.Asked;
import skep.cluster.manager.LeaderInput.ManagerSeen;
import skep.cluster.manager.LeaderInput.NodeDescribed;
import skep.cluster.manager.LeaderInput.NodeSeen;
import skep.cluster.manager.LeaderInput.Reported;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.deployments.DeploymentKeeper;
import skep.core.history.FailureRecorder;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.reconcile.Pass;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.requests.ImageRules;
import skep.core.requests.Rollbacks;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.SupersededCopies;
import skep.health.GroupView;
import skep.model.HistoryEntry.Author;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Service;
import skep.model.VolumeRound;
import skep.protocol.model.CopyJob.CopyOutcome;
import skep.spec.DataMounts;
import skep.text.Failures;

/// The leader's main loop, and the only writer of the swarm's replicated state.
///
/// The API passes requests to [#submit], and the dispatcher passes on what the agents report. These
/// inputs wait in a queue until a *pass* handles them. A pass applies requests ([RequestApplier])
/// and reports ([Observations]) to a draft of the state, runs the reconcilers over the draft
/// ([Pass#run]), and proposes all changes to the [Store] as one batch.
///
/// - Only one batch is in flight. The next pass begins after that batch is committed or has failed.
/// - A request is confirmed, and a report is acknowledged, only after its changes are committed.
/// - Every manager has this loop. On a follower, the loop refuses requests and drops other inputs.
/// - A new leader first catches up with the log, and then treats every object as changed. The
///   reconcilers therefore need no special code for a change of leader.
/// - An input that makes a pass throw is dropped, and a service that makes a pass throw is skipped
///   for a minute. The loop continues with the other inputs and services.
/// - All passes run on the manager's event loop, and so do the callbacks of [Store.Listener]. Any
///   thread may call the other public methods.
public final class LeaderLoop implements Store.Listener {
  private static final System.Logger LOG = System.getLogger(LeaderLoop.class.getName());

  /// The most inputs that one pass handles. Further inputs wait for the next pass.
  private static final int INPUTS_MAX = 500;

  private static final int QUEUE_MAX = 50_000;

  /// How long a service is skipped after reconciling it has thrown an exception.
  private static final Duration FAILED_SERVICE_DELAY = Duration.ofMinutes(1);

  private final EventLoop loop;
  private final Store store;
  private final Supplier<String> ids;
  private final Leadership leadership;
  private final Agenda agenda;
  private final RequestApplier requests;
  private final WriteProbe probe;
  private final ArrayDeque<LeaderInput> queue = new ArrayDeque<>();

  /// The pending responses to the requests of the batch in flight, including refused requests.
  /// Every future is completed, whether or not the batch is committed.
  private final List<CompletableFuture<String>> inFlight = new ArrayList<>();

  /// The observations (all inputs except requests) in the batch in flight. Some are reported only
  /// once, so they go back into the queue if the batch fails.
  private final List<LeaderInput> proposedObservations = new ArrayList<>();

  /// The latest list of volumes that each node has reported to this leader, by node id.
  private final SortedMap<String, LeaderInput.VolumesSeen> volumeLists = new TreeMap<>();

  /// The most inputs that the next pass handles. The limit shrinks after a pass has thrown, and
  /// doubles after each successful pass.
  private int inputsMax = INPUTS_MAX;

  private boolean isProposing;
  private boolean isPassScheduled;

  /// Creates the loop and registers it as a listener of `store`.
  ///
  /// @param ids generates ids for new objects; must be thread-safe, because previews call it on
  ///   other threads
  public LeaderLoop(EventLoop loop, Store store, Supplier<String> ids) {
    this.loop = loop;
    this.store = store;
    this.ids = ids;
    this.leadership = new Leadership(loop, store, this::checkEverything);
    this.agenda = new Agenda(loop, this::schedulePass);
    this.requests = new RequestApplier(store, ids);
    this.probe = new WriteProbe(loop, store, () -> isProposing);
    store.addListener(this);
  }

  /// Queues a request for the next pass. When the change is committed, the future completes with
  /// the request's result, which is usually the id of the affected object.
  ///
  /// The future fails with a [ControlException] if the leader refuses the request, if this manager
  /// does not lead or its queue is full (NO_LEADER), or if the commit was not confirmed
  /// (OUTCOME_UNKNOWN). After OUTCOME_UNKNOWN, the client may safely send the request again with
  /// the same id.
  ///
  /// @param requestId chosen by the client; if a recently committed request had the same id, its
  ///   result is returned and nothing is applied again
  public CompletableFuture<String> submit(String requestId, ControlRequest request) {
    return submit(requestId, request, Optional.empty());
  }

  /// Queues a request like [#submit(String, ControlRequest)]. If `author` is present, the swarm's
  /// history records the request's changes under that author.
  public CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author) {
    var reply = new CompletableFuture<String>();
    enqueue(new Asked(requestId, request, author, reply));
    return reply;
  }

  /// Computes the effect of `request` with the usual checks and reconcilers, but writes nothing.
  /// The future fails like that of [#submit] if the request would be refused.
  ///
  /// @param author who asks; if the author used an access key, the rights of the key's user apply
  /// @param worker computes the preview from a snapshot, so that the event loop is not blocked
  public CompletableFuture<Preview> preview(
      ControlRequest request, Optional<Author> author, Executor worker) {
    var reply = new CompletableFuture<Preview>();
    loop.execute(() -> {
      if (!leadership.isReady()) {
        reply.completeExceptionally(ControlException.noLeader());
        return;
      }
      var before = store.state();
      var group = store.group();
      var lists = new TreeMap<>(volumeLists);
      var now = loop.now();
      worker.execute(() -> {
        if (reply.isDone()) {
          return; // The caller has given up.
        }
        try {
          reply.complete(computePreview(request, author, before, group, lists, now));
        } catch (RuntimeException | StackOverflowError refusal) {
          // The exception is safe to catch, because the preview changes only its own draft.
          reply.completeExceptionally(refusal);
        }
      });
    });
    return reply;
  }

  private Preview computePreview(
      ControlRequest request,
      Optional<Author> author,
      ClusterState before,
      GroupView group,
      SortedMap<String, LeaderInput.VolumesSeen> lists,
      Instant now) {
    var draft = new Draft(before);
    var result = requests.preview(draft, request, author, group, now);
    addVolumeLists(draft, lists, now);
    var dirty = Dirty.of(before, draft.state(), draft.batch());
    var plan = Pass.preview(before, draft, dirty, now, ids);
    return new Preview(
        before,
        draft.batch(),
        plan.decisions().stream().map(Plan.Decision::cause).toList(),
        result);
  }

  /// Queues the task statuses that a node's agent has reported.
  ///
  /// @param onCommitted runs on the event loop when the report is committed, so that the agent can
  ///   stop repeating it; never runs if this manager loses its leadership first
  public void report(String nodeId, List<Observed> statuses, Runnable onCommitted) {
    enqueue(new Reported(nodeId, statuses, onCommitted));
  }

  /// Queues a change of a node's state, such as from Ready to Down.
  ///
  /// @param address the node's address as the leader sees it; empty keeps the stored address
  public void nodeSeen(String nodeId, NodeState state, String message, String address) {
    enqueue(new NodeSeen(nodeId, state, message, address));
  }

  /// Records that a second host with the node's certificate, such as a clone of its disk, has
  /// appeared at `address` or has disappeared from there.
  public void hostCopySeen(String nodeId, String address, boolean isPresent) {
    enqueue(new LeaderInput.HostCopySeen(nodeId, address, isPresent));
  }

  /// Records the name of another manager that can still reach a Down node; empty if no manager can.
  public void nodeReached(String nodeId, Optional<String> manager) {
    enqueue(new LeaderInput.NodeReached(nodeId, manager));
  }

  public void nodeDescribed(String nodeId, NodeDescription description) {
    enqueue(new NodeDescribed(nodeId, description));
  }

  /// Queues the list of volumes that a node has reported.
  public void volumesSeen(
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds) {
    var seen = new LeaderInput.VolumesSeen(nodeId, copies, engineId, rounds);
    loop.execute(() -> volumeLists.put(nodeId, seen));
    enqueue(seen);
  }

  /// Queues the outcome of a job in which a node copied a volume.
  public void copySeen(String nodeId, CopyOutcome outcome) {
    enqueue(new LeaderInput.CopySeen(nodeId, outcome));
  }

  /// Applies the nodes' latest volume lists to the draft if the draft writes a service with
  /// volumes. The lists are stored only as far as services need them (see `VolumeReports`), so they
  /// may be missing from the state when the scheduler is about to place such a service.
  private static void addVolumeLists(
      Draft draft, SortedMap<String, LeaderInput.VolumesSeen> lists, Instant now) {
    if (draft.batch().actions().stream()
        .anyMatch(action ->
            action instanceof StoreAction.Put(Service service)
                && DataMounts.hasVolumes(service.taskSpec()))) {
      lists.values().forEach(new Observations(draft, now)::take);
    }
  }

  /// Records why a manager has no vote in the Raft group.
  ///
  /// @param message the reason; empty when nothing keeps the manager from voting any more
  public void managerSeen(String nodeId, String raftId, String message) {
    enqueue(new ManagerSeen(nodeId, raftId, message));
  }

  /// Returns whether this manager leads and has applied every change that was acknowledged before
  /// its election.
  public boolean isReady() {
    return leadership.isReady();
  }

  /// Returns the time since a majority of managers last acknowledged a write of this leader; empty
  /// if this manager does not lead.
  public Optional<Duration> sinceWrite() {
    return probe.sinceWrite();
  }

  /// Fails all requests that still wait for a response. Call this only after the event loop has
  /// ended.
  public void abandon() {
    inFlight.forEach(reply -> reply.completeExceptionally(outcomeUnknown()));
    queue.forEach(this::refuse);
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (!leadership.isHeld()) {
      return;
    }
    agenda.add(Dirty.of(before, after, batch));
    // A user may have corrected or removed a service that made passes throw.
    agenda.resume(id -> !before.service(id).equals(after.service(id)));
    schedulePass();
  }

  @Override
  public void groupChanged(GroupView group) {
    if (group.isLeader() && !leadership.isHeld()) {
      LOG.log(Level.INFO, () -> "leading in term " + group.term());
      leadership.begin();
      probe.begin();
    } else if (!group.isLeader() && leadership.isHeld()) {
      LOG.log(Level.INFO, () -> "leading no more, term " + group.term());
      stopLeading();
    }
  }

  private void enqueue(LeaderInput input) {
    loop.execute(() -> {
      if (!leadership.isHeld() || queue.size() >= QUEUE_MAX) {
        refuse(input);
      } else {
        queue.add(input);
        schedulePass();
      }
    });
  }

  private void refuse(LeaderInput input) {
    if (input instanceof Asked asked) {
      asked.reply().completeExceptionally(ControlException.noLeader());
    }
  }

  private void checkEverything(ClusterState state) {
    agenda.add(Dirty.everything(state));
    schedulePass();
  }

  private void stopLeading() {
    leadership.end();
    probe.end();
    agenda.clear();
    volumeLists.clear();
    var waiting = List.copyOf(queue);
    queue.clear();
    proposedObservations.clear();
    waiting.forEach(this::refuse);
  }

  /// Schedules a pass unless one is already scheduled, so that inputs which arrive together share a
  /// pass.
  private void schedulePass() {
    if (!isPassScheduled) {
      isPassScheduled = true;
      loop.execute(() -> {
        isPassScheduled = false;
        if (leadership.isReady() && !isProposing) {
          pass();
        }
      });
    }
  }

  /// Runs one pass. If the pass throws, its inputs are retried in smaller and smaller groups until
  /// the faulty input is alone. Retrying is safe, because a failed pass has changed only its draft.
  private void pass() {
    var inputs = nextInputs();
    try {
      decideAndPropose(inputs);
      inputsMax = Math.min(INPUTS_MAX, inputsMax * 2);
    } catch (RuntimeException | StackOverflowError bug) {
      if (inputs.size() > 1) {
        loop.contained("a pass of the leader failed, its inputs are tried in smaller groups", bug);
        inputs.reversed().forEach(queue::addFirst);
        inputsMax = inputs.size() / 2;
      } else {
        isolateFailure(inputs, bug);
      }
      schedulePass();
    }
  }

  /// Handles a failed pass that had at most one input. Services that make a pass throw are
  /// postponed, and the input is tried again. If no service is to blame, the input is dropped. If a
  /// pass throws even without the input, that exception ends the event loop.
  private void isolateFailure(List<LeaderInput> input, Throwable bug) {
    var services = failingServices(input);
    if (services.isEmpty()) {
      decideAndPropose(List.of());
      input.forEach(each -> drop(each, bug));
    } else {
      loop.contained("services are left as they are for a minute: " + services, bug);
      agenda.postpone(services, loop.now().plus(FAILED_SERVICE_DELAY));
      input.forEach(queue::addFirst);
    }
  }

  /// Returns the ids of the due services that each make a pass throw. Returns an empty list if even
  /// a pass without any service throws.
  ///
  /// Of the inputs, only the states of nodes are applied first. Other inputs can be dropped for the
  /// sake of one service, but all services on a dead node need to know that it is Down.
  private List<String> failingServices(List<LeaderInput> inputs) {
    var now = loop.now();
    var draft = new Draft(store.state());
    try {
      inputs.stream()
          .filter(NodeSeen.class::isInstance)
          .forEach(new Observations(draft, now)::take);
      var state = draft.state();
      Pass.run(new Draft(state), Dirty.nothing(), now, ids);
      return agenda.due(now, Dirty.of(store.state(), state, draft.batch())).services().stream()
          .filter(id -> isFailing(state, id))
          .toList();
    } catch (RuntimeException | StackOverflowError bug) {
      return List.of();
    }
  }

  private boolean isFailing(ClusterState state, String serviceId) {
    var dirty = new Dirty(new TreeSet<>(Set.of(serviceId)), new TreeSet<>());
    try {
      Pass.run(new Draft(state), dirty, loop.now(), ids);
      return false;
    } catch (RuntimeException | StackOverflowError bug) {
      return true;
    }
  }

  private void drop(LeaderInput input, Throwable bug) {
    loop.contained("the leader cannot take " + input.subject(), bug);
    switch (input) {
      case Asked asked ->
          asked
              .reply()
              .completeExceptionally(
                  new ControlException(
                      ControlException.Kind.INVALID,
                      "the leader cannot carry out this request, nothing was changed: "
                          + rootMessage(bug),
                      "this is a bug in skep; the leader's log says where"));
      // Acknowledge the dropped report, or the agent would repeat it for ever.
      case Reported report -> report.taken().run();
      case NodeSeen _,
          LeaderInput.HostCopySeen _,
          LeaderInput.NodeReached _,
          ManagerSeen _,
          NodeDescribed _,
          LeaderInput.VolumesSeen _,
          LeaderInput.CopySeen _ -> {}
    }
  }

  private static String rootMessage(Throwable bug) {
    var cause = bug.getCause();
    if (cause != null) {
      return rootMessage(cause);
    }
    var message = bug.getMessage();
    return message == null ? bug.getClass().getSimpleName() : message;
  }

  /// Applies the inputs to a draft, runs the reconcilers, and proposes the resulting batch. No
  /// input is consumed before the batch is proposed, so the caller can retry if this method throws.
  private void decideAndPropose(List<LeaderInput> inputs) {
    var now = loop.now();
    var before = store.state();
    var draft = new Draft(before);
    // Requests go first, because PendingBatch expects their changes at the start of the batch.
    var replies = requests.applyAll(draft, now, inputs);
    int requestActions = draft.batch().actions().size();
    var afterRequests = draft.state();
    var observations = inputs.stream().filter(input -> !(input instanceof Asked)).toList();
    var acks = observe(draft, now, observations);
    addVolumeLists(draft, volumeLists, now);
    var dirty = agenda.due(now, Dirty.of(before, draft.state(), draft.batch()));
    var pass = Pass.run(draft, dirty, now, ids);
    RevisionKeeper.record(
        before,
        draft,
        now,
        service ->
            inputs.stream()
                .anyMatch(input ->
                    input instanceof Asked it && Rollbacks.concerns(it.request(), service)),
        inputs.size() == 1 && inputs.getFirst() instanceof Asked only
            ? only.author()
            : Optional.empty());
    var plan = DeploymentKeeper.run(before, draft, dirty, now, pass);
    SupersededCopies.keep(before, draft, now);
    ImageRules.followServices(before, draft, now);
    FailureRecorder.record(afterRequests, draft, now);
    var batch = draft.batch();
    if (batch.isEmpty()) {
      recordPlan(dirty, plan);
      replies.forEach(Runnable::run);
      acks.forEach(Runnable::run);
      agenda.sleep();
      if (!queue.isEmpty()) {
        schedulePass();
      }
      return;
    }
    var proposal =
        inputs.stream().anyMatch(LeaderLoop::isDeployment)
            ? PendingBatch.ofDeployment(batch, requestActions)
            : PendingBatch.of(batch, requestActions);
    var written = store.propose(proposal.piece());
    isProposing = true;
    recordPlan(dirty, plan);
    proposedObservations.addAll(observations);
    for (var input : inputs) {
      if (input instanceof Asked request) {
        inFlight.add(request.reply());
      }
    }
    awaitCommit(written, proposal, replies, acks);
  }

  private void recordPlan(Dirty dirty, Plan plan) {
    plan.decisions().forEach(d -> LOG.log(Level.DEBUG, d::cause));
    agenda.planned(dirty, plan);
  }

  /// Removes the inputs of the next pass from the queue. A deployment gets a pass of its own,
  /// because other requests would disturb the order of its changes and enlarge its log entry.
  private List<LeaderInput> nextInputs() {
    if (!queue.isEmpty() && isDeployment(queue.element())) {
      return List.of(queue.remove());
    }
    var inputs = new ArrayList<LeaderInput>();
    while (inputs.size() < inputsMax && !queue.isEmpty() && !isDeployment(queue.element())) {
      inputs.add(queue.remove());
    }
    return List.copyOf(inputs);
  }

  /// Whether the input is a request that may begin a deployment.
  private static boolean isDeployment(LeaderInput input) {
    return input instanceof Asked asked
        && switch (asked.request().plain()) {
          case ControlRequest.DeployStack _, ControlRequest.RollBack _ -> true;
          case ControlRequest.UpdateService update -> update.spec().rules().triesNewVersions();
          case ControlRequest.UpdateFile update -> update.rollTimeout().isPresent();
          default -> false;
        };
  }

  /// Applies observations to the draft, and returns the acknowledgements to send after the commit.
  private static List<Runnable> observe(Draft draft, Instant now, List<LeaderInput> inputs) {
    var acks = new ArrayList<Runnable>();
    var observations = new Observations(draft, now);
    for (var input : inputs) {
      observations.take(input);
      if (input instanceof Reported(var _, var _, var taken)) {
        acks.add(taken);
      }
    }
    return acks;
  }

  private void reply(List<Runnable> replies) {
    inFlight.clear();
    replies.forEach(Runnable::run);
  }

  private void acknowledge(List<Runnable> acks) {
    proposedObservations.clear();
    acks.forEach(Runnable::run);
  }

  private void propose(PendingBatch proposal, List<Runnable> replies, List<Runnable> acks) {
    awaitCommit(store.propose(proposal.piece()), proposal, replies, acks);
  }

  private void awaitCommit(
      CompletableFuture<ClusterState> written,
      PendingBatch proposal,
      List<Runnable> replies,
      List<Runnable> acks) {
    var _ =
        written.whenComplete((state, failure) ->
            loop.execute(() -> {
              if (failure != null) {
                onFailed(proposal, replies, acks, failure);
              } else {
                onCommitted(proposal, replies, acks);
              }
            }));
  }

  /// Continues after one piece of the batch was committed. A large batch is written as several log
  /// entries, and the next pass begins only after the last entry.
  private void onCommitted(PendingBatch proposal, List<Runnable> replies, List<Runnable> acks) {
    if (leadership.isHeld()) {
      probe.written();
    }
    if (proposal.isCarryingOutcomes()) {
      reply(replies);
    }
    if (proposal.isLast()) {
      isProposing = false;
      acknowledge(acks);
      agenda.sleep();
      schedulePass();
    } else {
      propose(proposal.next(), replies, acks);
    }
  }

  /// Handles a piece of the batch that was not acknowledged. A piece that is too large is split and
  /// proposed again. After any other failure, the requests fail, the observations return to the
  /// queue, and the leader catches up with the log, whose content is now uncertain.
  private void onFailed(
      PendingBatch proposal, List<Runnable> replies, List<Runnable> acks, Throwable failure) {
    var cause = Failures.unwrap(failure);
    if (cause instanceof StoreException.TooLarge && proposal.isDivisible()) {
      propose(proposal.halved(), replies, acks);
      return;
    }
    LOG.log(Level.INFO, () -> "a batch was not acknowledged: " + Failures.message(cause));
    isProposing = false;
    boolean isUnknown = cause instanceof StoreException.OutcomeUnknown || proposal.isBegun();
    var refusal = isUnknown ? outcomeUnknown() : ControlException.noLeader();
    inFlight.forEach(reply -> reply.completeExceptionally(refusal));
    inFlight.clear();
    proposedObservations.reversed().forEach(queue::addFirst);
    proposedObservations.clear();
    leadership.catchUpAgain();
  }

  private static ControlException outcomeUnknown() {
    return ControlException.rpc(
        ControlException.Kind.OUTCOME_UNKNOWN,
        "the manager lost its leadership before the change was confirmed; it may or may not have"
            + " been made");
  }

  /// The effect that a request would have. Nothing of it is written to the log.
  ///
  /// @param before the state on which the preview is based
  /// @param batch the changes that the request would cause at once; later passes may add more
  /// @param causes the reasons for the reconcilers' decisions, as text for users
  /// @param result the response that the request would get
  public record Preview(ClusterState before, Batch batch, List<String> causes, String result) {
    public Preview {
      causes = List.copyOf(causes);
    }
  }
}
