package skep.cluster.manager.jobs;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.core.notices.NoticeReconciler;
import skep.core.notices.NoticeReconciler.TroubleChange;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.Certificate;
import skep.model.Webhook;
import skep.model.Webhook.Notice;

/// The leader's part that sends notices to the swarm's webhook. {@link NoticeReconciler} decides
/// which; they are in the log before they are sent, and leave it when they have arrived. So each
/// arrives at least once, whatever happens to the leader. Runs on the leader's loop, which never
/// waits for a receiver.
public final class Notifier implements Store.Listener {
  private static final System.Logger LOG = System.getLogger(Notifier.class.getName());

  /// At most one notice is sent in each period, which is Slack's limit.
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// Reports of nodes change without a change of the state, so they are polled.
  private static final int TICKS_PER_REPORT = 5;

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final NoticeSender sender;
  private final Supplier<String> ids;
  private final Supplier<CompletableFuture<SwarmReports>> reporter;
  private final TreeSet<String> received = new TreeSet<>();
  private SortedMap<String, TroubleChange> changes = new TreeMap<>();

  /// Why the webhook is failing; empty while it is not, also during the first retries.
  private String problem = "";

  private String url = "";

  /// Id of the notice that the last setting of the webhook has added.
  private String firstNotice = "";

  private NoticeRetries retries = new NoticeRetries();
  private SwarmReports reports = SwarmReports.NONE;
  private long ticks;
  private boolean isDirty = true;
  private boolean isWriting;
  private boolean isSending;

  /// Sends one notice.
  @FunctionalInterface
  public interface NoticeSender {
    /// Never blocks; any thread may complete it, normally.
    CompletableFuture<Delivery> send(String url, Notice notice);
  }

  /// @param problem why the notice has not arrived; empty: it has
  /// @param isRejected whether it got a client error, which a retry is unlikely to fix
  /// @param retryAfter delay that the receiver asks for
  public record Delivery(String problem, boolean isRejected, Duration retryAfter) {
    public Delivery(String problem) {
      this(problem, false, Duration.ZERO);
    }
  }

  /// @param ids unique ids of notices and requests
  /// @param reporter never blocks; any thread may complete its result
  public Notifier(
      EventLoop loop,
      Store store,
      LeaderLoop leader,
      NoticeSender sender,
      Supplier<String> ids,
      Supplier<CompletableFuture<SwarmReports>> reporter) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.sender = sender;
    this.ids = ids;
    this.reporter = reporter;
  }

  /// Starts; call on the loop.
  public void start() {
    store.addListener(this);
    loop.schedule(PERIOD, this::tick);
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    isDirty = true;
  }

  private void tick() {
    if (leader.isReady()) {
      store.state().object(Webhook.KIND, Webhook.ID).ifPresent(this::check);
    } else {
      changes = new TreeMap<>();
      reports = SwarmReports.NONE;
      url = "";
      isDirty = true;
    }
    loop.schedule(PERIOD, this::tick);
  }

  private void reported(SwarmReports latest) {
    reports = latest;
    isDirty = true;
  }

  private List<Problem> problems(List<ServiceHealth> services) {
    var state = store.state();
    var certificates = state.all(Certificate.KIND).values();
    return ProblemList.of(services, state.nodes().values(), certificates, reports, loop.now());
  }

  private void check(Webhook webhook) {
    if (ticks++ % TICKS_PER_REPORT == 0) {
      var _ = reporter.get().thenAccept(latest -> loop.execute(() -> reported(latest)));
    }
    // Setting the same address again asks for a new attempt, without the last one's result.
    var first =
        webhook.waiting().stream()
            .filter(notice -> notice.event().equals(Webhook.SET_EVENT))
            .map(Notice::id)
            .findFirst()
            .orElse(firstNotice);
    if (!webhook.url().equals(url) || !first.equals(firstNotice)) {
      url = webhook.url();
      firstNotice = first;
      problem = webhook.problem();
      retries = new NoticeRetries();
    }
    received.retainAll(webhook.waiting().stream().map(Notice::id).toList());
    if (!isSending && retries.isDue(loop.now())) {
      webhook.without(received).waiting().stream().findFirst().ifPresent(this::send);
    }
    if (isWriting) {
      return;
    }
    var next = webhook.without(received).withProblem(problem);
    // Some problems end with time alone.
    if (isDirty || !changes.isEmpty() || NoticeReconciler.hasTroubles(webhook)) {
      isDirty = false;
      var known = RouteOnsets.added(changes, reports.routes(), loop.now());
      var plan = NoticeReconciler.plan(store.state(), next, known, loop.now(), ids, this::problems);
      changes = plan.changes();
      next = plan.webhook();
    }
    if (!next.equals(webhook)) {
      write(next.withUpdatedAt(loop.now()));
    }
  }

  /// When this fails, the next check comes to the same result.
  private void write(Webhook webhook) {
    isWriting = true;
    var _ =
        leader
            .submit("notices-" + ids.get(), new ControlRequest.StoreResult(List.of(webhook)))
            .whenComplete((_, _) ->
                loop.execute(() -> {
                  isWriting = false;
                  isDirty = true;
                }));
  }

  private void send(Notice notice) {
    isSending = true;
    var to = url;
    var first = firstNotice;
    var _ =
        sender
            .send(to, notice)
            .thenAccept(delivery ->
                loop.execute(() -> {
                  isSending = false;
                  if (to.equals(url) && first.equals(firstNotice)) {
                    record(notice, delivery);
                  }
                }));
  }

  private void record(Notice notice, Delivery delivery) {
    boolean isDropped = retries.record(notice, delivery, loop.now());
    if (isDropped || delivery.problem().isEmpty()) {
      received.add(notice.id());
      problem = isDropped ? delivery.problem() + "; a notice was dropped" : "";
      return;
    }
    // The first notice tests a new address, and the operator waits for the result.
    boolean isFailing =
        !problem.isEmpty() || notice.event().equals(Webhook.SET_EVENT) || retries.isOverdue();
    if (!delivery.problem().equals(problem)) {
      LOG.log(
          isFailing ? Level.WARNING : Level.INFO,
          () -> "webhook %s: %s".formatted(Webhook.shown(url), delivery.problem()));
    }
    problem = isFailing ? delivery.problem() : "";
  }
}
