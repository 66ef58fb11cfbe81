package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import skep.cluster.session.AgentMessage.Certificates;
import skep.cluster.session.SessionLink;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Certificate;
import skep.model.Cluster;

/// Publishes the web certificates, with their keys. Its versions are revisions of the state.
final class CertificatePublisher extends TablePublisher<CertificatePublisher.NodeCertificates> {
  /// Certificates in one message, each about 6 kB.
  private static final int MESSAGE_MAX = 20;

  private final TreeSet<String> touched = new TreeSet<>();
  private boolean isAllTouched;

  static final class NodeCertificates {
    private final SessionLink link;
    private long served;

    NodeCertificates(SessionLink link) {
      this.link = link;
    }
  }

  @Override
  void reset(ClusterState state) {
    touched.clear();
    isAllTouched = false;
  }

  @Override
  NodeCertificates subscribe(SessionLink link, ClusterState state) {
    tell(link, state, true, state.all(Certificate.KIND).keySet());
    return new NodeCertificates(link);
  }

  @Override
  void applied(ClusterState before, ClusterState after, Batch batch) {
    isAllTouched |= batch.actions().isEmpty();
    for (var action : batch.actions()) {
      if (action.kind().equals(Certificate.KIND)) {
        touched.add(action.id());
      }
    }
  }

  @Override
  void flush(ClusterState state) {
    if (isAllTouched || !touched.isEmpty()) {
      var changed = isAllTouched ? state.all(Certificate.KIND).keySet() : touched;
      nodes.values().forEach(node -> tell(node.link, state, isAllTouched, changed));
      isAllTouched = false;
      touched.clear();
    }
  }

  private static void tell(
      SessionLink link, ClusterState state, boolean isWhole, Iterable<String> ids) {
    var swarmId = state.cluster().map(Cluster::id).orElse("");
    var certificates = new ArrayList<Certificate>();
    var removed = new ArrayList<String>();
    boolean isFirst = isWhole;
    for (var id : ids) {
      if (certificates.size() == MESSAGE_MAX) {
        link.send(new Certificates(0, isFirst, swarmId, certificates, List.of()));
        certificates.clear();
        isFirst = false;
      }
      state
          .object(Certificate.KIND, id)
          .ifPresentOrElse(found -> certificates.add(found.forNodes()), () -> removed.add(id));
    }
    link.send(new Certificates(state.revision(), isFirst, swarmId, certificates, removed));
  }

  void served(String nodeId, long revision) {
    node(nodeId).ifPresent(node -> node.served = revision);
  }

  @Override
  long version(ClusterState state) {
    return state.revision();
  }

  @Override
  long served(NodeCertificates node) {
    return node.served;
  }
}
