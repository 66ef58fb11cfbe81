package skep.api.server;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import skep.api.NodeControl;
import skep.api.PeerCalls;
import skep.api.Route;
import skep.api.backups.BackupEndpoints;
import skep.api.images.PushedImageEndpoints;
import skep.api.images.RegistryEndpoints;
import skep.api.ingress.CertificateEndpoints;
import skep.api.ingress.IngressEndpoints;
import skep.api.ingress.MaintenanceEndpoints;
import skep.api.ingress.MiddlewareEndpoints;
import skep.api.logs.LogEndpoints;
import skep.api.networks.NetworkEndpoints;
import skep.api.nodes.DiskEndpoints;
import skep.api.nodes.HostEndpoints;
import skep.api.nodes.MembershipEndpoints;
import skep.api.nodes.NodeEndpoints;
import skep.api.nodes.OutgoingEndpoint;
import skep.api.rehearse.RehearsalEndpoint;
import skep.api.secrets.SecretEndpoints;
import skep.api.services.ProgressEndpoint;
import skep.api.services.RevisionEndpoints;
import skep.api.services.ServiceEndpoints;
import skep.api.services.StackEndpoints;
import skep.api.services.StackStateEndpoint;
import skep.api.stats.PastEndpoints;
import skep.api.stats.StatsEndpoints;
import skep.api.swarm.EventEndpoints;
import skep.api.swarm.HistoryEndpoints;
import skep.api.swarm.StatusEndpoints;
import skep.api.swarm.SwarmEndpoints;
import skep.api.tasks.ExecEndpoints;
import skep.api.tasks.TaskEndpoints;
import skep.api.transfers.TransferEndpoints;
import skep.api.usage.UsageEndpoints;
import skep.api.users.AccessLog;
import skep.api.users.UserEndpoints;
import skep.api.users.UserEndpoints.LoginAccount;
import skep.api.volumes.MoveEndpoints;
import skep.api.volumes.VolumeEndpoints;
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
    routes.add(RehearsalEndpoint.route());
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
