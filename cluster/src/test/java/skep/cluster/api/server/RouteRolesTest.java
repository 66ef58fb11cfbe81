package skep.cluster.api.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.Call;
import skep.cluster.api.Route;
import skep.cluster.api.users.ListedRoles;
import skep.cluster.api.users.RouteRoles;
import skep.cluster.api.users.UserGate;
import skep.core.requests.ControlException;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.Node.NodeRole;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

class RouteRolesTest {
  private static final Instant END = Instant.parse("2027-01-01T00:00:00Z");
  private static final UserKey KEY = new UserKey("ssh-ed25519", "AAAA", "", Optional.of(END));
  private static final List<Route> ROUTES = Endpoints.routes();

  /// The first argument where a node registers a handler of transfers.
  private static final Pattern REGISTERED =
      Pattern.compile("transfers\\s*\\.(?:register|registerUpload|accept)\\(\\s*([^,]+),");

  @Test
  void every_route_has_a_role() {
    assertThat(ListedRoles.routes())
        .as("the routes in RouteRoles; a new one takes a line there, under ADMIN if in doubt")
        .containsExactlyInAnyOrderElementsOf(Endpoints.all());
  }

  @Test
  void every_kind_of_transfer_has_a_role() throws Exception {
    var kinds = new TreeSet<String>();
    try (var files = Files.walk(Path.of("src/main/java"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var source = Files.readString(file);
        for (var found : REGISTERED.matcher(source).results().toList()) {
          kinds.add(constant(file, source, found.group(1)));
        }
      }
    }

    assertThat(ListedRoles.transfers())
        .as("the kinds in TransferRoles")
        .containsExactlyInAnyOrderElementsOf(kinds);
  }

  private static String constant(Path file, String source, String name)
      throws ReflectiveOperationException {
    var own = file.toString().replaceAll("^src/main/java/|\\.java$", "").replace('/', '.');
    var parts = name.split("\\.", -1);
    var type =
        parts.length == 1
            ? own
            : Pattern.compile("import (\\S+\\." + parts[0] + ");")
                .matcher(source)
                .results()
                .map(found -> found.group(1))
                .findFirst()
                .orElse(own.replaceFirst("\\w+$", parts[0]));
    return (String) Class.forName(type).getField(parts[parts.length - 1]).get(null);
  }

  private static ClusterState with(UserRole role) {
    var draft = new Draft(ClusterState.EMPTY);
    var grants = new UserGrants(List.of("shop"), List.of(), List.of(), List.of(), List.of());
    draft.put(new User("u", Version.NONE, Instant.EPOCH, role, List.of(KEY), grants));
    return draft.state();
  }

  private static List<Route> admitted(UserRole role, String id, Origin origin, Instant now) {
    var state = with(role);
    return ROUTES.stream()
        .filter(route -> {
          var request =
              new ApiRequest(route.method(), "/", new TreeMap<>(), new TreeMap<>(), "", origin)
                  .withHeader(ApiRequest.KEY, KEY.fingerprint());
          try {
            return UserGate.admit(route, new Call(request, id), state, now)
                .caller()
                .user()
                .isPresent();
          } catch (ControlException _) {
            return false;
          }
        })
        .toList();
  }

  private static List<Route> admitted(UserRole role, String id) {
    return admitted(role, id, new Origin.Local(), Instant.EPOCH);
  }

  @Test
  void a_viewer_only_reads() {
    assertThat(admitted(UserRole.VIEW, "shop"))
        .extracting(Route::method)
        .containsOnly("GET", "HEAD");
  }

  @Test
  void a_deployer_has_no_route_of_another_stack_nor_of_nodes_and_users() {
    assertThat(admitted(UserRole.DEPLOY, "shop"))
        .map(RouteRoles::name)
        .contains("POST /skep/stacks/{id}");
    assertThat(admitted(UserRole.DEPLOY, "bank"))
        .map(RouteRoles::name)
        .noneMatch(name ->
            name.contains("/stacks/") || name.matches("(POST|DELETE) \\S*/(swarm|nodes|users).*"));
  }

  @Test
  void an_administrator_has_all_until_the_key_expires_and_never_through_a_worker() {
    assertThat(admitted(UserRole.ADMIN, "x")).isEqualTo(ROUTES);
    assertThat(admitted(UserRole.ADMIN, "x", new Origin.Local(), END)).isEmpty();
    assertThat(
            admitted(
                UserRole.ADMIN, "x", new Origin.Forwarded("w", NodeRole.WORKER), Instant.EPOCH))
        .isEmpty();
  }
}
