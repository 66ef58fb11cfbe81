package skep.cluster.manager.jobs;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.core.certificates.CertificateReconciler;
import skep.core.certificates.CertificateStep;
import skep.core.certificates.PortWait;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.Service;
import skep.model.WebAuthority;
import skep.text.Failures;

/// The leader's part that gets certificates for HTTPS routes and renews them. {@link
/// CertificateReconciler} decides; a {@link CertificateWorker} does it, and the result goes into
/// the log. Level-triggered, so a new leader continues where the old one stopped. Runs on the
/// leader's loop.
public final class CertificateIssuer implements Store.Listener {
  private static final System.Logger LOG = System.getLogger(CertificateIssuer.class.getName());
  private static final Duration PERIOD = Duration.ofMillis(100);
  private static final Duration STORE_PAUSE = Duration.ofMillis(500);

  private static final Duration BUG_PAUSE = Duration.ofMinutes(10);

  /// CAs limit orders, and each worker needs memory.
  private static final int STEPS_MAX = 4;

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final LongSupplier served;
  private final Supplier<IngressFacts> ingress;
  private final CertificateWorker worker;
  private final Supplier<String> ids;
  private final TreeSet<String> busy = new TreeSet<>();
  private Optional<Instant> wakeAt = Optional.empty();
  private boolean isDirty = true;
  private long servedBefore;
  private PortWait portWait = PortWait.NONE;
  private boolean hasHeldOrder;

  /// Carries out steps; may take minutes.
  @FunctionalInterface
  public interface CertificateWorker {
    /// Completes with the objects to store: the certificate with its progress or its problem, and
    /// what was made on the way. Never blocks; any thread may complete it.
    CompletableFuture<List<ClusterObject>> carryOut(CertificateStep step, ClusterState state);
  }

  /// @param served revision of the state whose certificates all nodes serve; called on the loop
  /// @param ingress the nodes' reports about their ports; called on the loop
  /// @param ids unique ids of requests
  public CertificateIssuer(
      EventLoop loop,
      Store store,
      LeaderLoop leader,
      LongSupplier served,
      Supplier<IngressFacts> ingress,
      CertificateWorker worker,
      Supplier<String> ids) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.served = served;
    this.ingress = ingress;
    this.worker = worker;
    this.ids = ids;
  }

  /// Starts; call on the loop.
  public void start() {
    store.addListener(this);
    loop.schedule(PERIOD, this::tick);
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    isDirty |=
        batch.actions().isEmpty()
            || batch.isAbout(Service.KIND)
            || batch.isAbout(Certificate.KIND)
            || batch.isAbout(Cluster.KIND);
  }

  @Override
  public void groupChanged(GroupView group) {
    isDirty = true;
  }

  private void tick() {
    check();
    loop.schedule(PERIOD, this::tick);
  }

  private void check() {
    if (!leader.isReady()) {
      isDirty = true;
      return;
    }
    var now = loop.now();
    long servedNow = served.getAsLong();
    boolean isDue = wakeAt.filter(at -> !now.isBefore(at)).isPresent();
    boolean isReleased = hasHeldOrder && !awaitsPort(now);
    if (!isDirty && !isDue && !isReleased && servedNow == servedBefore) {
      return;
    }
    isDirty = false;
    servedBefore = servedNow;
    var plan = CertificateReconciler.plan(store.state(), servedNow, now);
    wakeAt = plan.wakeAt();
    hasHeldOrder =
        plan.steps().stream().anyMatch(CertificateStep.PlaceOrder.class::isInstance)
            && awaitsPort(now);
    for (var step : plan.steps()) {
      if (hasHeldOrder && step instanceof CertificateStep.PlaceOrder) {
        continue;
      }
      boolean hasRoom = busy.size() < STEPS_MAX && (busy.isEmpty() || hasKeys(step));
      if (hasRoom && busy.add(step.host())) {
        carryOut(step);
      }
    }
  }

  private boolean awaitsPort(Instant now) {
    portWait = portWait.next(store.state(), ingress.get(), now);
    return portWait.holdsOrders(now);
  }

  /// Whether the step's account or CA exists. Two concurrent steps would each create one.
  private boolean hasKeys(CertificateStep step) {
    var state = store.state();
    if (step instanceof CertificateStep.Issue) {
      return !state.all(WebAuthority.KIND).isEmpty();
    }
    return CertificateReconciler.usableAccount(state).isPresent();
  }

  private void carryOut(CertificateStep step) {
    LOG.log(
        Level.INFO, () -> "certificate of " + step.host() + ": " + step.getClass().getSimpleName());
    var _ =
        worker
            .carryOut(step, store.state())
            .whenComplete((objects, failure) ->
                loop.execute(() -> {
                  if (objects != null) {
                    keep(step, "certificate-" + ids.get(), objects);
                  } else {
                    LOG.log(Level.ERROR, "bug in: " + step, failure);
                    loop.schedule(BUG_PAUSE, () -> ended(step));
                  }
                }));
  }

  /// Stores results and retries failed writes, so that no certificate is ordered twice.
  private void keep(CertificateStep step, String requestId, List<ClusterObject> objects) {
    var _ =
        leader
            .submit(requestId, new ControlRequest.StoreResult(objects))
            .whenComplete((_, failure) ->
                loop.execute(() -> {
                  boolean isRefused =
                      failure != null && Failures.unwrap(failure) instanceof ControlException;
                  if (failure != null) {
                    LOG.log(
                        Level.WARNING,
                        () ->
                            "certificate of %s is not stored: %s"
                                .formatted(step.host(), Failures.message(failure)));
                  }
                  if (failure == null || isRefused || !leader.isReady()) {
                    ended(step);
                  } else {
                    loop.schedule(STORE_PAUSE, () -> keep(step, requestId, objects));
                  }
                }));
  }

  private void ended(CertificateStep step) {
    busy.remove(step.host());
    isDirty = true;
  }
}
