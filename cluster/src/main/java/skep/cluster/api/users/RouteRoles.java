package skep.cluster.api.users;

import static skep.model.User.UserRole.ADMIN;
import static skep.model.User.UserRole.DEPLOY;
import static skep.model.User.UserRole.VIEW;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.api.Route;
import skep.cluster.api.users.Scopes.ScopeCheck;
import skep.model.Network;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.User.UserRole;

/// The role that each route needs, and what a request must be about. A route that is not listed is
/// for administrators, and fails `RouteRolesTest`.
///
/// An open read must hide what its caller may not see. An open write is checked again in the
/// leader's loop, by its result.
public final class RouteRoles {
  static final SortedMap<String, RouteRule> RULES = new TreeMap<>();

  record RouteRule(UserRole role, ScopeCheck scope) {}

  static {
    add(
        VIEW,
        Scopes.ANY,
        """
        GET /_ping
        HEAD /_ping
        GET /version
        GET /info
        GET /swarm
        GET /events
        GET /metrics
        GET /certificates
        GET /certificates/{id}
        GET /configs
        GET /configs/{id}
        GET /networks
        GET /networks/{id}
        GET /nodes
        GET /nodes/{id}
        GET /secrets
        GET /secrets/{id}
        GET /services
        GET /services/{id}
        GET /tasks
        GET /tasks/{id}
        GET /skep/blocked-ports
        GET /skep/changes
        GET /skep/data-warnings
        GET /skep/events
        GET /skep/file-users
        GET /skep/images
        GET /skep/clusters
        GET /skep/ingress
        GET /skep/maintenance
        GET /skep/manager
        GET /skep/networks
        GET /skep/networks/problems
        GET /skep/nodes/{id}/containers
        GET /skep/progress
        GET /skep/routes
        GET /skep/routes/unconfirmed
        GET /skep/saved-logs
        GET /skep/services/{id}/data-warnings
        GET /skep/services/{id}/last-nodes
        GET /skep/stack-origins
        GET /skep/stats
        GET /skep/stats/history
        GET /skep/stats/incidents
        GET /skep/stats/minute
        GET /skep/status
        GET /skep/users
        GET /skep/volume-homes
        GET /skep/volume-moves
        GET /skep/volume-moves/{id}
        GET /skep/volume-sizes
        GET /skep/volumes
        GET /skep/volumes/{id}
        GET /skep/whoami
        """);
    add(VIEW, Scopes.log(Service.KIND), "GET /services/{id}/logs");
    add(VIEW, Scopes.log(Task.KIND), "GET /tasks/{id}/logs");
    add(VIEW, Scopes::logs, "GET /skep/logs");
    add(VIEW, Scopes.object(Service.KIND), "GET /skep/services/{id}/revisions");
    add(
        VIEW,
        Scopes::stack,
        """
        GET /skep/stacks/{id}
        GET /skep/stacks/{id}/data-warnings
        GET /skep/stacks/{id}/revisions
        """);
    add(
        DEPLOY,
        Scopes.ANY,
        """
        DELETE /certificates/{id}
        POST /configs/create
        POST /networks/create
        POST /secrets/create
        POST /services/create
        POST /skep/images
        DELETE /skep/images
        POST /skep/maintenance/{id}
        DELETE /skep/maintenance/{id}
        POST /skep/volumes/create
        POST /skep/volumes/{id}/update
        """);
    add(
        DEPLOY,
        Scopes::stack,
        """
        POST /skep/stacks/{id}
        POST /skep/stacks/{id}/access
        GET /skep/stacks/{id}/rollback
        POST /skep/stacks/{id}/rollback
        GET /skep/stacks/{id}/kept-images
        DELETE /skep/stacks/{id}/kept-images
        GET /skep/stacks/{id}/sources
        GET /skep/stacks/{id}/variables
        """);
    add(
        DEPLOY,
        Scopes.object(Service.KIND),
        """
        DELETE /services/{id}
        POST /services/{id}/update
        GET /skep/services/{id}/rollback
        POST /skep/services/{id}/rollback
        """);
    add(DEPLOY, Scopes.object(Config.KIND), "DELETE /configs/{id}\nPOST /configs/{id}/update");
    add(DEPLOY, Scopes.object(Secret.KIND), "DELETE /secrets/{id}\nPOST /secrets/{id}/update");
    add(DEPLOY, Scopes.object(Network.KIND), "DELETE /networks/{id}");
    add(DEPLOY, Scopes.object(Task.KIND), "POST /skep/tasks/{id}/restart");
    add(DEPLOY, Scopes.object(Task.KIND), "POST /skep/tasks/{id}/ignore-cluster");
    add(DEPLOY, Scopes::wholeVolume, "DELETE /skep/volumes/{id}");
    add(DEPLOY, Scopes::mountSources, "POST /skep/mount-sources");
    add(DEPLOY, Scopes::image, "POST /skep/registry-pull");
    add(DEPLOY, TransferRoles::check, "POST /skep/transfers");
    add(
        ADMIN,
        Scopes.ANY,
        """
        POST /certificates/create
        POST /networks/prune
        POST /networks/{id}/connect
        POST /networks/{id}/disconnect
        DELETE /nodes/{id}
        POST /nodes/{id}/update
        POST /swarm/init
        POST /swarm/join
        POST /swarm/leave
        POST /swarm/unlock
        GET /swarm/unlockkey
        POST /swarm/update
        GET /skep/backup
        GET /skep/disks
        GET /skep/engine-sockets
        POST /skep/fence/{id}
        DELETE /skep/fence/{id}
        GET /skep/hosts
        POST /skep/hosts
        POST /skep/image-reports
        GET /skep/image-sources/{id}
        GET /skep/logins
        GET /skep/logins/own
        GET /skep/member
        GET /skep/member/volumes
        GET /skep/middlewares
        POST /skep/middlewares
        DELETE /skep/middlewares/{id}
        POST /skep/nodes/{id}/await
        POST /skep/nodes/{id}/rejoin-ticket
        DELETE /skep/nodes/{id}/writes
        GET /skep/outgoing
        GET /skep/probes
        POST /skep/readdress
        POST /skep/recover
        GET /skep/registries
        POST /skep/registries
        DELETE /skep/registries/{id}
        POST /skep/registry-check
        GET /skep/registry-distribution
        GET /skep/rehearsal-state
        POST /skep/rejoin
        DELETE /skep/replaced-data/{id}
        POST /skep/restore
        GET /skep/routes/logs
        POST /skep/stats/copies
        POST /skep/stats/frame
        GET /skep/stats/hours
        GET /skep/stats/hours/{id}
        GET /skep/stats/receivers
        DELETE /skep/saved-logs
        POST /skep/services/{id}/containers
        GET /skep/survey
        GET /skep/tasks/{id}/exec
        POST /skep/tasks/{id}/exec
        POST /skep/tasks/{id}/exec/input
        POST /skep/tasks/{id}/exec/resize
        POST /skep/tasks/{id}/kill
        POST /skep/tasks/{id}/pause
        POST /skep/tasks/{id}/unpause
        POST /skep/transfer-leader
        POST /skep/users
        DELETE /skep/users/{id}
        POST /skep/restore-nodes/{id}
        GET /skep/volume-backups/{id}
        POST /skep/volume-backups/{id}/file
        DELETE /skep/volume-backups/{id}/hold
        POST /skep/volume-backups/{id}/plan
        DELETE /skep/volume-backups/{id}/plan
        POST /skep/volume-backups/{id}/run
        DELETE /skep/volume-backups/{id}/run
        POST /skep/volume-backups/{id}/restic
        GET /skep/volume-backups/{id}/source
        POST /skep/volume-backups/{id}/ticket
        POST /skep/volume-backups/{id}/verify
        POST /skep/volume-backups/{id}/verify-plan
        POST /skep/web-authority
        POST /skep/volume-moves/install
        POST /skep/volumes/keep
        POST /skep/volumes/{id}/cancel-move
        POST /skep/volumes/{id}/home
        POST /skep/volumes/{id}/move
        GET /skep/volumes/{id}/move-plan
        POST /skep/volumes/{id}/promote
        GET /skep/volumes/{id}/promote-plan
        """);
  }

  private RouteRoles() {}

  private static void add(UserRole role, ScopeCheck scope, String routes) {
    routes.lines().forEach(route -> RULES.put(route, new RouteRule(role, scope)));
  }

  static RouteRule of(Route route) {
    return RULES.getOrDefault(name(route), new RouteRule(ADMIN, Scopes.ANY));
  }

  /// `GET /services/{id}`
  public static String name(Route route) {
    return route.method() + " /" + String.join("/", route.pattern());
  }
}
