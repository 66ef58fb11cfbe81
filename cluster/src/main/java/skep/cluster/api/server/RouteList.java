package skep.cluster.api.server;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import skep.cluster.api.NodeControl;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.Route;
import skep.cluster.api.backups.BackupEndpoints;
import skep.cluster.api.images.PushedImageEndpoints;
import skep.cluster.api.images.RegistryEndpoints;
import skep.cluster.api.ingress.CertificateEndpoints;
import skep.cluster.api.ingress.IngressEndpoints;
import skep.cluster.api.ingress.MaintenanceEndpoints;
import skep.cluster.api.ingress.MiddlewareEndpoints;
import skep.cluster.api.logs.LogEndpoints;
import skep.cluster.api.networks.NetworkEndpoints;
import skep.cluster.api.nodes.DiskEndpoints;
import skep.cluster.api.nodes.HostEndpoints;
import skep.cluster.api.nodes.MembershipEndpoints;
import skep.cluster.api.nodes.NodeEndpoints;
import skep.cluster.api.nodes.OutgoingEndpoint;
import skep.cluster.api.rehearse.RehearsalEndpoint;
import skep.cluster.api.secrets.SecretEndpoints;
import skep.cluster.api.services.ProgressEndpoint;
import skep.cluster.api.services.RevisionEndpoints;
import skep.cluster.api.services.ServiceEndpoints;
import skep.cluster.api.services.StackEndpoints;
import skep.cluster.api.services.StackStateEndpoint;
import skep.cluster.api.stats.PastEndpoints;
import skep.cluster.api.stats.StatsEndpoints;
import skep.cluster.api.swarm.EventEndpoints;
import skep.cluster.api.swarm.HistoryEndpoints;
import skep.cluster.api.swarm.StatusEndpoints;
import skep.cluster.api.swarm.SwarmEndpoints;
import skep.cluster.api.tasks.ContainerEndpoints;
import skep.cluster.api.tasks.ExecEndpoints;
import skep.cluster.api.tasks.TaskEndpoints;
import skep.cluster.api.transfers.TransferEndpoints;
import skep.cluster.api.usage.UsageEndpoints;
import skep.cluster.api.users.AccessLog;
import skep.cluster.api.users.UserEndpoints;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.api.volumes.MoveEndpoints;
import skep.cluster.api.volumes.VolumeEndpoints;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;

/// All routes of the swarm's API: those of each resource, then the generic ones.
final class RouteList {
  private RouteList() {}

  static List<Route> all(
      NodeControl node,
      PeerCalls peers,
      InstantSource clock,
      Executor executor,
      String version,
      StatusEndpoints status,
      LoginAccount account,
      AccessLog accessLog) {
    var routes = new ArrayList<Route>();
    routes.addAll(BackupEndpoints.routes());
    routes.addAll(CertificateEndpoints.routes());
    routes.addAll(MiddlewareEndpoints.routes());
    routes.addAll(MaintenanceEndpoints.routes());
    routes.addAll(new EventEndpoints(clock).routes());
    routes.addAll(HistoryEndpoints.routes());
    routes.addAll(ExecEndpoints.routes(accessLog));
    routes.addAll(new IngressEndpoints(clock).routes());
    routes.addAll(new LogEndpoints(clock).routes());
    routes.addAll(new MembershipEndpoints(node, version).routes());
    routes.addAll(NetworkEndpoints.routes(node));
    routes.addAll(NodeEndpoints.routes(clock));
    routes.addAll(HostEndpoints.routes());
    routes.add(new OutgoingEndpoint(peers, executor).route());
    routes.addAll(PushedImageEndpoints.routes());
    routes.addAll(DiskEndpoints.routes());
    routes.addAll(RegistryEndpoints.routes());
    routes.add(RehearsalEndpoint.route(clock));
    routes.addAll(RevisionEndpoints.routes());
    routes.addAll(SecretEndpoints.routes());
    routes.addAll(ServiceEndpoints.routes());
    routes.addAll(StackEndpoints.routes());
    routes.add(StackStateEndpoint.route());
    routes.add(new ProgressEndpoint(clock).route());
    routes.addAll(new StatsEndpoints(clock).routes());
    routes.addAll(new PastEndpoints(clock).routes());
    routes.addAll(status.routes());
    routes.addAll(SwarmEndpoints.routes());
    routes.addAll(TaskEndpoints.routes());
    routes.addAll(ContainerEndpoints.routes());
    routes.addAll(new UsageEndpoints(clock).routes());
    routes.addAll(VolumeEndpoints.routes());
    routes.addAll(MoveEndpoints.routes());
    routes.add(TransferEndpoints.route(accessLog));
    routes.addAll(new UserEndpoints(account, peers, executor).routes());
    for (var kind : ObjectKind.all()) {
      for (var route : generic(kind)) {
        if (routes.stream().noneMatch(route::isSame)) {
          routes.add(route);
        }
      }
    }
    return List.copyOf(routes);
  }

  /// The routes that a kind of objects gets unless it has its own.
  private static List<Route> generic(ObjectKind<?> kind) {
    var routes = new ArrayList<Route>();
    var one = kind.path() + "/{id}";
    if (kind.isReadable()) {
      routes.add(Route.read(kind.path(), (reads, call) -> reads.list(kind, call)));
      routes.add(Route.read(one, (reads, call) -> reads.one(kind, call)));
    }
    if (kind.access() == Access.FULL) {
      routes.add(Route.write("DELETE", one, (writes, call) -> writes.remove(kind, call)));
    }
    return routes;
  }
}
