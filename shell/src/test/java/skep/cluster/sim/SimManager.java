package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.EventLog;
import skep.cluster.api.ManagerAccess;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Cluster.JoinTokens;
import skep.model.HistoryEntry.Author;
import skep.protocol.model.Epoch;

/// The API's port to a manager of a [SimCluster].
abstract class SimManager implements ManagerAccess {
  final SimCluster.Manager manager;
  private final EventLog events;

  SimManager(SimCluster.Manager manager) {
    this.manager = manager;
    this.events = new EventLog(manager.store().state(), manager.loop()::now);
    manager.store().addListener(events);
  }

  public boolean isAlive() {
    return manager.loop().isAlive();
  }

  @Override
  public ClusterState state() {
    return manager.store().state();
  }

  @Override
  public Epoch epoch() {
    return manager.epoch();
  }

  @Override
  public Instant asOf() {
    return manager.loop().now();
  }

  @Override
  public GroupView group() {
    return manager.store().group().withSinceWrite(manager.leader().sinceWrite());
  }

  @Override
  public CertificateValidity certificate() {
    return new CertificateValidity(asOf(), asOf().plus(Duration.ofDays(90)));
  }

  @Override
  public CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author) {
    return manager.leader().submit(requestId, request, author);
  }

  @Override
  public EventLog events() {
    return events;
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    throw new UnsupportedOperationException("no simulated command transfers leadership");
  }

  @Override
  public Optional<String> mostAdvancedFollower() {
    return Optional.empty();
  }

  @Override
  public JoinTokens newJoinTokens() {
    throw new UnsupportedOperationException("no simulated command rotates tokens");
  }
}
