package skep.cluster.node.manager;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import skep.cluster.api.Greeting;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.ManagerAccess.GroupReporter;
import skep.cluster.api.http.GroupClient;
import skep.cluster.ca.SignedText;
import skep.cluster.ca.SwarmTls;
import skep.cluster.raft.LogStorage.LogEnd;
import skep.cluster.raft.RaftGroup;
import skep.core.dispatch.EpochRule.Sighting;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// Serves this manager's report to the other managers, and fetches theirs. It also sends the
/// greetings of the [EpochWatch].
public final class GroupReports implements GroupReporter, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(GroupReports.class.getName());

  private final ManagerRuntime manager;
  private final RaftGroup group;
  private final GroupClient client;
  private final SwarmTls tls;
  private final GroupClient greeter;
  private final EpochWatch epochs;
  private volatile CompletableFuture<Void> farewell = CompletableFuture.completedFuture(null);

  GroupReports(
      ManagerRuntime manager,
      RaftGroup group,
      SwarmTls tls,
      BiConsumer<Epoch, Optional<String>> onYield) {
    this.manager = manager;
    this.group = group;
    this.tls = tls;
    this.client = new GroupClient(tls::forManagers);
    var withoutCertificate = tls.withoutCertificate();
    this.greeter = new GroupClient(() -> withoutCertificate);
    this.epochs = new EpochWatch(manager.managerLoop, manager, this::greet, onYield);
  }

  public EpochWatch epochs() {
    return epochs;
  }

  private CompletableFuture<Sighting> greet(String address, Greeting greeting) {
    return greeter.greet(address, SignedText.of(ModelJson.write(greeting), tls.identity()));
  }

  /// Announces a recovery or restore to the former managers. All are greeted, but only those
  /// without a quorum also get the new epoch through [#ask]. A backup may come from a swarm that
  /// still runs 0.8.0 or earlier, whose managers would stop on that request even in a drill.
  public void announce(Collection<String> addresses) {
    epochs.announce(addresses);
    for (var address : addresses) {
      var _ =
          client
              .ask(address, Epoch.FIRST)
              .thenCompose(
                  it -> it.hasQuorum() ? CompletableFuture.completedFuture(it) : ask(address));
    }
  }

  /// Begins [EpochWatch#farewell], which outlasts [#close].
  public void sayFarewell(BiConsumer<Duration, Runnable> timer) {
    farewell = epochs.farewell(timer);
  }

  @Override
  public CompletableFuture<PeerReport> report(Epoch asker) {
    epochs.told(asker);
    return own();
  }

  CompletableFuture<PeerReport> own() {
    return group.logEnd().thenApply(end -> reportOf(manager, end));
  }

  /// Fetches the report of the manager at `address`. The request names this manager's epoch.
  public CompletableFuture<PeerReport> ask(String address) {
    return client
        .ask(address, manager.epoch())
        .whenComplete((report, failure) -> {
          if (failure == null) {
            epochs.told(report.epoch());
          } else {
            LOG.log(Level.DEBUG, () -> "asking " + address + ": " + Failures.message(failure));
          }
        });
  }

  /// `host:port` of the other managers' swarm ports.
  public List<String> addresses() {
    return epochs.others().stream()
        .sorted(Comparator.comparing(ManagerStatus::raftId))
        .map(ManagerStatus::addr)
        .toList();
  }

  public static PeerReport reportOf(ManagerAccess manager, LogEnd end) {
    var view = manager.group();
    return new PeerReport(
        view.self(),
        manager.knownState().manager(view.self()).map(Node::hostname).orElse(""),
        manager.epoch(),
        view.role().name().toLowerCase(Locale.ROOT),
        view.term(),
        end.term(),
        end.index(),
        view.leader().orElse(""),
        view.hasQuorum());
  }

  @Override
  public void close() {
    client.close();
    var _ = farewell.whenComplete((_, _) -> greeter.close());
  }
}
