package skep.core.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.ClusterObject.Version;
import skep.model.Middleware;
import skep.model.PortConfig;

/// How the address of forward auth finds its service.
class AuthServicesTest {
  private final World world = new World().nodes("n1").network("proxy", "10.0.1.0/24", false);

  private void server(String name, String alias) {
    var spec = World.in("proxy", name, 1);
    var network = spec.taskTemplate().networks().getFirst().target();
    world.service(
        spec.withTaskTemplate(
            spec.taskTemplate()
                .withNetworks(List.of(SampleRecords.networkTarget(network, alias)))));
  }

  private void web(Map<String, String> labels) {
    world.service(World.spec("web", World.global()).withLabels(new TreeMap<>(labels)));
  }

  private HttpRoute route() {
    return IngressRouter.httpRoutes(world.state()).getFirst();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http://authelia:9091/api | sso_authelia
          http://SSO_authelia:9091 | sso_authelia
          http://tasks.authelia | sso_authelia
          http://a_auth | a_auth
          https://auth.example.com | dialled
          http://[fd00::1]:9091 | dialled
          http://auth | the auth server auth could be a_auth or b_auth: write the full name of one
          http://localhost:9091 | the auth server localhost is not a service of this swarm
          https://authelia | the auth server authelia needs http:// as a service, or a full DNS name
          """)
  void an_address_names_one_service_or_closes_the_route(String address, String expected) {
    server("sso_authelia", "authelia");
    server("a_auth", "auth");
    server("b_auth", "auth");
    web(Map.of("skep.route.a.test", "80,forward-auth=" + address));

    var found =
        route().authServices().stream()
            .flatMap(auth -> world.state().service(auth.serviceId()).stream())
            .map(service -> service.name())
            .findFirst();

    assertThat(
            route().spec().closed().isEmpty() ? found.orElse("dialled") : route().spec().closed())
        .isEqualTo(expected);
  }

  @Test
  void the_tasks_of_an_auth_server_get_its_port_and_stay() {
    var options = new TreeMap<>(Map.of("forwardauth.address", "http://authelia:9091/api"));
    world.put(new Middleware("sso", Version.NONE, Instant.EPOCH, options));
    server("sso_authelia", "authelia");
    server("other", "other");

    world.run().run();

    assertThat(world.state().tasks().values())
        .extracting(task ->
            task.name() + " " + task.endpoint().ports().stream().map(PortConfig::target).toList())
        .containsExactlyInAnyOrder("sso_authelia.1 [9091/tcp]", "other.1 []");
  }
}
