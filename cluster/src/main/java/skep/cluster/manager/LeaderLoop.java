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
import skep.base.Failures;
import skep.client.StackDocument.StackChanges;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderInput.Asked;
import skep.cluster.manager.LeaderInput.ManagerSeen;
import skep.cluster.manager.LeaderInput.NodeDescribed;
import skep.cluster.manager.LeaderInput.NodeSeen;
import skep.cluster.manager.LeaderInput.Reported;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.access.Caller;
import skep.core.deployments.DeploymentKeeper;
import skep.core.deployments.Deployments;
import skep.core.history.ChangeRecorder;
import skep.core.history.FailureRecorder;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.Plan;
import skep.core.reconcile.Pass;
import skep.core.requests.CheckedRequests;
import skep.core.requests.ControlException;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.requests.ImageRules;
import skep.core.requests.Rollbacks;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.ClusterState.RequestOutcome;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.volumes.SupersededCopies;
import skep.model.CopyJob.CopyOutcome;
import skep.model.HistoryEntry.Author;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Service;
import skep.model.VolumeRound;
import skep.spec.DataMounts;
import skep.view.GroupView;

/// The leader's main loop and the only writer of the swarm's state. Requests, agents' reports and
/// timers are inputs in its queue. A pass takes the waiting inputs, runs all reconcilers over the
/// state and proposes the changes as one batch. The next pass begins when that batch is committed.
///
/// Every manager has this loop; it is idle on followers. A new leader runs the same loop with every
/// object marked as changed, so there is no recovery path. Runs on its event loop; any thread may
/// call its methods.
public final class LeaderLoop implements Store.Listener {
  private static final System.Logger LOG = System.getLogger(LeaderLoop.class.getName());

  /// Inputs of one pass; the rest waits for the next.
  private static final int INPUTS_MAX = 500;

  private static final int QUEUE_MAX = 50_000;

  /// How long a service is skipped after its part of a pass has failed.
  private static final Duration SET_ASIDE = Duration.ofMinutes(1);

  private final EventLoop loop;
  private final Store store;
  private final Supplier<String> ids;
  private final Leadership leadership;
  private final Agenda agenda;
  private final WriteProbe probe;
  private final ArrayDeque<LeaderInput> queue = new ArrayDeque<>();

  /// Requests that the current pass answers, refused ones included. Each gets a response, whatever
  /// happens to the batch.
  private final List<CompletableFuture<String>> inFlight = new ArrayList<>();

  /// Observations in the current batch. Some are reported only once, so the leader processes them
  /// again if the batch fails.
  private final List<LeaderInput> observed = new ArrayList<>();

  /// The last list of volumes from each node in this term, by node id.
  private final SortedMap<String, LeaderInput.VolumesSeen> volumeLists = new TreeMap<>();

  /// Limit of inputs for the next pass; low after a failed pass.
  private int inputsMax = INPUTS_MAX;

  private boolean isProposing;
  private boolean isPassPlanned;

  /// @param ids new object ids; previews call it on other threads
  public LeaderLoop(EventLoop loop, Store store, Supplier<String> ids) {
    this.loop = loop;
    this.store = store;
    this.ids = ids;
    this.leadership = new Leadership(loop, store, this::ready);
    this.agenda = new Agenda(loop, this::planPass);
    this.probe = new WriteProbe(loop, store, () -> isProposing);
    store.addListener(this);
  }

  /// Completes with the id of the object that the request named, when the change is in the log.
  ///
  /// Fails with {@link ControlException}: the leader's refusal, NO_LEADER, or OUTCOME_UNKNOWN. In
  /// the last case, the same request may be sent again with the same id.
  ///
  /// @param requestId chosen by the client; a repeated request gets the first response again
  public CompletableFuture<String> submit(String requestId, ControlRequest request) {
    return submit(requestId, request, Optional.empty());
  }

  /// @param author with one, the history records what the request changes
  public CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author) {
    var reply = new CompletableFuture<String>();
    add(new Asked(requestId, request, author, reply));
    return reply;
  }

  /// The effect of `request`, computed by the same checks and the same pass, without making the
  /// change. Fails like {@link #submit} if the request would be refused.
  ///
  /// @param author with a key, the request has the rights of that key's user
  /// @param worker computes it from a copy of the loop's inputs, so that the loop goes on
  public CompletableFuture<Preview> preview(
      ControlRequest request, Optional<Author> author, Executor worker) {
    var reply = new CompletableFuture<Preview>();
    loop.execute(
        () -> {
          if (!leadership.isReady()) {
            reply.completeExceptionally(ControlException.noLeader());
            return;
          }
          var before = store.state();
          var group = store.group();
          var lists = new TreeMap<>(volumeLists);
          var now = loop.now();
          worker.execute(
              () -> {
                if (reply.isDone()) {
                  return; // The caller has given up.
                }
                try {
                  reply.complete(previewed(request, author, before, group, lists, now));
                } catch (RuntimeException | StackOverflowError refusal) {
                  // Only the draft was changed.
                  reply.completeExceptionally(refusal);
                }
              });
        });
    return reply;
  }

  private Preview previewed(
      ControlRequest request,
      Optional<Author> author,
      ClusterState before,
      GroupView group,
      SortedMap<String, LeaderInput.VolumesSeen> lists,
      Instant now) {
    var draft = new Draft(before);
    var result =
        new CheckedRequests(before, caller(before, author, now), now)
            .preview(request, draft, own -> new ControlHandler(own, now, ids, group))
            .result();
    addVolumeLists(draft, lists, now);
    var touched = Dirty.of(before, draft.state(), draft.batch());
    var plan = Pass.preview(before, draft, touched, now, ids);
    return new Preview(
        before,
        draft.batch(),
        plan.decisions().stream().map(Plan.Decision::cause).toList(),
        result);
  }

  /// Processes the task states that a node's agent reports.
  ///
  /// @param taken called on the loop when the report is in the log; never, if leadership is lost
  ///   first
  public void report(String nodeId, List<Observed> statuses, Runnable taken) {
    add(new Reported(nodeId, statuses, taken));
  }

  /// Processes a change of a node's state.
  ///
  /// @param address as the leader sees it; empty: unchanged
  public void nodeSeen(String nodeId, NodeState state, String message, String address) {
    add(new NodeSeen(nodeId, state, message, address));
  }

  /// Records that another host with the node's certificate has appeared at `address`, or has gone.
  public void hostCopySeen(String nodeId, String address, boolean isPresent) {
    add(new LeaderInput.HostCopySeen(nodeId, address, isPresent));
  }

  /// Records which other manager reaches a node that is Down, if any.
  public void nodeReached(String nodeId, Optional<String> manager) {
    add(new LeaderInput.NodeReached(nodeId, manager));
  }

  public void nodeDescribed(String nodeId, NodeDescription description) {
    add(new NodeDescribed(nodeId, description));
  }

  /// Processes the list of a node's volumes.
  public void volumesSeen(
      String nodeId,
      SortedMap<String, VolumeCopy> copies,
      Optional<String> engineId,
      Optional<List<VolumeRound>> rounds) {
    var seen = new LeaderInput.VolumesSeen(nodeId, copies, engineId, rounds);
    loop.execute(() -> volumeLists.put(nodeId, seen));
    add(seen);
  }

  /// Processes the outcome of a node's copy job.
  public void copySeen(String nodeId, CopyOutcome outcome) {
    add(new LeaderInput.CopySeen(nodeId, outcome));
  }

  /// Lists are stored only as far as services need them ({@link VolumeReports}), so a service with
  /// a volume has to bring them up to date before it is placed.
  private static void addVolumeLists(
      Draft draft, SortedMap<String, LeaderInput.VolumesSeen> lists, Instant now) {
    if (draft.batch().actions().stream()
        .anyMatch(
            action ->
                action instanceof StoreAction.Put(Service service)
                    && DataMounts.hasVolumes(service.spec().taskTemplate()))) {
      lists.values().forEach(new Observations(draft, now)::take);
    }
  }

  /// Processes the reason why a manager has no vote.
  ///
  /// @param message empty when nothing prevents it any more
  public void managerSeen(String nodeId, String raftId, String message) {
    add(new ManagerSeen(nodeId, raftId, message));
  }

  /// Whether this manager leads and has every change acknowledged before it did. Only on the loop.
  public boolean isReady() {
    return leadership.isReady();
  }

  /// Time since a majority last acknowledged a write of this leader; empty when this manager does
  /// not lead. Any thread.
  public Optional<Duration> sinceWrite() {
    return probe.sinceWrite();
  }

  /// Fails all waiting requests, after the loop has ended.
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
    planPass();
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

  private void add(LeaderInput input) {
    loop.execute(
        () -> {
          if (!leadership.isHeld() || queue.size() >= QUEUE_MAX) {
            refuse(input);
          } else {
            queue.add(input);
            planPass();
          }
        });
  }

  private void refuse(LeaderInput input) {
    if (input instanceof Asked asked) {
      asked.reply().completeExceptionally(ControlException.noLeader());
    }
  }

  private void ready(ClusterState state) {
    agenda.add(Dirty.everything(state));
    planPass();
  }

  private void stopLeading() {
    leadership.end();
    probe.end();
    agenda.clear();
    volumeLists.clear();
    var left = List.copyOf(queue);
    queue.clear();
    observed.clear();
    left.forEach(this::refuse);
  }

  /// Schedules one pass for each turn of the loop, however many inputs arrived.
  private void planPass() {
    if (!isPassPlanned) {
      isPassPlanned = true;
      loop.execute(
          () -> {
            isPassPlanned = false;
            if (leadership.isReady() && !isProposing) {
              pass();
            }
          });
    }
  }

  /// A pass that throws has changed only its own draft. Its inputs are retried in smaller groups
  /// until the faulty one is alone.
  private void pass() {
    var inputs = nextInputs();
    try {
      decide(inputs);
      inputsMax = Math.min(INPUTS_MAX, inputsMax * 2);
    } catch (RuntimeException | StackOverflowError bug) {
      if (inputs.size() > 1) {
        loop.contained("a pass of the leader failed, its inputs are tried in smaller groups", bug);
        inputs.reversed().forEach(queue::addFirst);
        inputsMax = inputs.size() / 2;
      } else {
        alone(inputs, bug);
      }
      planPass();
    }
  }

  /// Determines whether a pass fails because of its only input or because of stored data.
  private void alone(List<LeaderInput> input, Throwable bug) {
    try {
      decide(List.of());
      input.forEach(each -> drop(each, bug));
    } catch (RuntimeException | StackOverflowError stored) {
      var services = failingServices();
      if (services.isEmpty()) {
        throw stored;
      }
      loop.contained("services are left as they are for a minute: " + services, stored);
      agenda.postpone(services, loop.now().plus(SET_ASIDE));
      input.forEach(queue::addFirst);
    }
  }

  /// The due services that make a pass fail on their own; empty if every pass fails.
  private List<String> failingServices() {
    return isFailing(Dirty.nothing())
        ? List.of()
        : agenda.due(loop.now()).services().stream()
            .filter(id -> isFailing(new Dirty(new TreeSet<>(Set.of(id)), new TreeSet<>())))
            .toList();
  }

  private boolean isFailing(Dirty dirty) {
    try {
      Pass.run(new Draft(store.state()), dirty, loop.now(), ids);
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
                          + reason(bug),
                      "this is a bug in skep; the leader's log says where"));
      // Otherwise the node would repeat the report for ever.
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

  /// The message of the root cause.
  private static String reason(Throwable bug) {
    var cause = bug.getCause();
    if (cause != null) {
      return reason(cause);
    }
    var message = bug.getMessage();
    return message == null ? bug.getClass().getSimpleName() : message;
  }

  /// Changes no lasting state before the batch is proposed.
  private void decide(List<LeaderInput> inputs) {
    var now = loop.now();
    var before = store.state();
    var draft = new Draft(before);
    var replies = carryOut(draft, now, inputs);
    int asked = draft.batch().actions().size();
    var requested = draft.state();
    var seen = inputs.stream().filter(input -> !(input instanceof Asked)).toList();
    var taken = observe(draft, now, seen);
    addVolumeLists(draft, volumeLists, now);
    var dirty = agenda.due(now).plus(Dirty.of(before, draft.state(), draft.batch()));
    var pass = Pass.run(draft, dirty, now, ids);
    RevisionKeeper.record(
        before,
        draft,
        now,
        service ->
            inputs.stream()
                .anyMatch(
                    input ->
                        input instanceof Asked it && Rollbacks.concerns(it.request(), service)));
    var plan = DeploymentKeeper.run(before, draft, dirty, now, pass);
    SupersededCopies.keep(before, draft, now);
    ImageRules.followServices(before, draft, now);
    FailureRecorder.record(requested, draft, now);
    var batch = draft.batch();
    if (batch.isEmpty()) {
      planned(dirty, plan);
      replies.forEach(Runnable::run);
      taken.forEach(Runnable::run);
      agenda.sleep();
      if (!queue.isEmpty()) {
        planPass();
      }
      return;
    }
    var proposal =
        inputs.stream().anyMatch(LeaderLoop::isDeployment)
            ? PendingBatch.ofDeployment(batch, asked)
            : PendingBatch.of(batch, asked);
    var written = store.propose(proposal.piece());
    isProposing = true;
    planned(dirty, plan);
    observed.addAll(seen);
    for (var input : inputs) {
      if (input instanceof Asked request) {
        inFlight.add(request.reply());
      }
    }
    await(written, proposal, replies, taken);
  }

  private void planned(Dirty dirty, Plan plan) {
    plan.decisions().forEach(d -> LOG.log(Level.DEBUG, d::cause));
    agenda.planned(dirty, plan);
  }

  /// A deployment has a pass of its own: other requests would disturb the order of its changes, and
  /// add to its entry of the log.
  private List<LeaderInput> nextInputs() {
    if (!queue.isEmpty() && isDeployment(queue.element())) {
      return List.of(queue.remove());
    }
    var inputs = new ArrayList<LeaderInput>();
    while (inputs.size() < inputsMax && !queue.isEmpty() && !isDeployment(queue.element())) {
      inputs.add(queue.remove());
    }
    return inputs;
  }

  private static boolean isDeployment(LeaderInput input) {
    return input instanceof Asked asked
        && (asked.request().plain() instanceof ControlRequest.DeployStack
            || asked.request().plain() instanceof ControlRequest.RollBack);
  }

  /// Requests come before observations, so that their changes are together, see {@link
  /// PendingBatch}.
  ///
  /// @return the responses to send when this pass is committed
  private List<Runnable> carryOut(Draft draft, Instant now, List<LeaderInput> inputs) {
    var replies = new ArrayList<Runnable>();
    for (var input : inputs) {
      if (input instanceof Asked asked) {
        replies.add(carryOut(draft, now, asked));
      }
    }
    return replies;
  }

  /// @return the confirmations to send when this pass is committed
  private static List<Runnable> observe(Draft draft, Instant now, List<LeaderInput> inputs) {
    var replies = new ArrayList<Runnable>();
    var observations = new Observations(draft, now);
    for (var input : inputs) {
      observations.take(input);
      if (input instanceof Reported(var _, var _, var taken)) {
        replies.add(taken);
      }
    }
    return replies;
  }

  private Runnable carryOut(Draft draft, Instant now, Asked asked) {
    var reply = asked.reply();
    var known = draft.state().outcomes().get(asked.requestId());
    if (known != null) {
      return () -> reply.complete(known.result());
    }
    var before = draft.state();
    var deployed =
        stackOf(asked.request())
            .flatMap(stack -> Deployments.begunBy(before, stack, asked.requestId()));
    if (deployed.isPresent()) {
      // The log no longer has the first response.
      var warning =
          "the first response was lost, so the changes are not listed; see `skep changes`";
      var changes = new StackChanges(List.of(), 0, List.of(warning));
      return () -> reply.complete(ModelJson.write(changes.withDeployment(deployed.get().id())));
    }
    try {
      var handled =
          new CheckedRequests(before, caller(before, asked.author(), now), now)
              .handle(
                  asked.request(), draft, own -> new ControlHandler(own, now, ids, store.group()));
      var result = handled.result();
      asked
          .author()
          .ifPresent(
              author -> Deployments.sign(draft, handled.actions(), author, asked.requestId()));
      asked
          .author()
          .map(author -> new ChangeRecorder(before, asked.request().operation(), author, now))
          .ifPresent(recorder -> recorder.record(draft, handled.actions()));
      draft.answer(new RequestOutcome(asked.requestId(), result));
      return () -> reply.complete(result);
    } catch (ControlException refusal) {
      return () -> reply.completeExceptionally(refusal);
    }
  }

  private static Optional<String> stackOf(ControlRequest request) {
    return switch (request.plain()) {
      case ControlRequest.DeployStack deploy -> Optional.of(deploy.stack());
      case ControlRequest.RollBack back when back.isStack() -> Optional.of(back.name());
      default -> Optional.empty();
    };
  }

  /// A key may have been removed while its request was waiting.
  private static Caller caller(ClusterState state, Optional<Author> author, Instant now) {
    return Caller.of(state, author, now).orElseThrow(ControlException::unknownKey);
  }

  private void reply(List<Runnable> replies) {
    inFlight.clear();
    replies.forEach(Runnable::run);
  }

  private void tell(List<Runnable> taken) {
    observed.clear();
    taken.forEach(Runnable::run);
  }

  private void propose(PendingBatch proposal, List<Runnable> replies, List<Runnable> taken) {
    await(store.propose(proposal.piece()), proposal, replies, taken);
  }

  private void await(
      CompletableFuture<ClusterState> written,
      PendingBatch proposal,
      List<Runnable> replies,
      List<Runnable> taken) {
    var _ =
        written.whenComplete(
            (state, failure) ->
                loop.execute(
                    () -> {
                      if (failure != null) {
                        notTaken(proposal, replies, taken, failure);
                      } else {
                        accepted(proposal, replies, taken);
                      }
                    }));
  }

  private void accepted(PendingBatch proposal, List<Runnable> replies, List<Runnable> taken) {
    if (leadership.isHeld()) {
      probe.written();
    }
    if (proposal.isCarryingOutcomes()) {
      reply(replies);
    }
    if (proposal.isLast()) {
      isProposing = false;
      tell(taken);
      agenda.sleep();
      planPass();
    } else {
      propose(proposal.next(), replies, taken);
    }
  }

  private void notTaken(
      PendingBatch proposal, List<Runnable> replies, List<Runnable> taken, Throwable failure) {
    var cause = Failures.unwrap(failure);
    if (cause instanceof StoreException.TooLarge && proposal.isDivisible()) {
      propose(proposal.halved(), replies, taken);
      return;
    }
    LOG.log(Level.INFO, () -> "a batch was not acknowledged: " + Failures.message(cause));
    isProposing = false;
    boolean isUnknown = cause instanceof StoreException.OutcomeUnknown || proposal.isBegun();
    var refusal = isUnknown ? outcomeUnknown() : ControlException.noLeader();
    inFlight.forEach(reply -> reply.completeExceptionally(refusal));
    inFlight.clear();
    observed.reversed().forEach(queue::addFirst);
    observed.clear();
    leadership.catchUpAgain();
  }

  private static ControlException outcomeUnknown() {
    return ControlException.rpc(
        ControlException.Kind.OUTCOME_UNKNOWN,
        "the manager lost its leadership before the change was confirmed; it may or may not have"
            + " been made");
  }

  /// The effect of a request: the leader's next pass with it, which is not written.
  ///
  /// @param before the state that the decision is based on
  /// @param batch the first batch that would be written; later passes may do more
  /// @param causes reasons of the reconcilers' decisions, for people
  /// @param result the response that the request would get
  public record Preview(ClusterState before, Batch batch, List<String> causes, String result) {
    public Preview {
      causes = List.copyOf(causes);
    }
  }
}
