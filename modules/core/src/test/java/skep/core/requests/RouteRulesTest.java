package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.reconcile.World;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;

class RouteRulesTest {
  private final Draft draft = new Draft(ClusterState.EMPTY);

  private static Service service(String name, Map<String, String> labels, PortConfig... ports) {
    var service = StoredObjects.service(name, name);
    return service.withSpec(
        service
            .spec()
            .withLabels(new TreeMap<>(labels))
            .withEndpointSpec(new EndpointSpec("vip", List.of(ports))));
  }

  private void refuses(Service service, String text) {
    assertThatThrownBy(() -> RouteRules.check(draft.state(), service)).hasMessageContaining(text);
  }

  private void accepts(Service service) {
    assertThatCode(() -> RouteRules.check(draft.state(), service)).doesNotThrowAnyException();
  }

  @Test
  void a_route_has_one_service() {
    draft.put(service("one", Map.of("skep.route.a.test", "80")));

    refuses(
        service("two", Map.of("skep.route.A.test", "81")),
        "a.test is already a route of service 'one'");
    accepts(service("two", Map.of("skep.route.a.test/api", "81")));
    accepts(service("one", Map.of("skep.route.a.test", "81")));
  }

  @Test
  void a_redirect_that_cannot_work_is_refused() {
    draft.put(service("one", Map.of("skep.route.b.test", "redirect=a.test")));

    for (var target : List.of("a.test", "A.test/blog", "b.test", "b.test/x")) {
      refuses(service("two", Map.of("skep.route.a.test", "redirect=" + target)), "never ends");
    }
    for (var target : List.of("*", "*.c.test", "c.test/x*", "c.test/x$")) {
      refuses(service("two", Map.of("skep.route.a.test", "redirect=" + target)), "remove * and $");
    }
    accepts(service("two", Map.of("skep.route.a.test/$", "redirect=a.test/blog")));
    accepts(service("two", Map.of("skep.route.a.test/old", "redirect=a.test/")));
    accepts(service("two", Map.of("skep.route.*.c.test", "redirect=www.c.test")));
    accepts(
        service(
            "two", Map.of("skep.route.a.test", "redirect=a.test/x", "skep.route.a.test/x", "80")));
  }

  @Test
  void a_redirect_that_an_earlier_version_stored_does_not_block_updates() {
    var stored =
        service(
            "one",
            Map.of(
                "skep.route.a.test", "redirect=a.test", "skep.route.b.test", "redirect=c.test/*"));
    draft.put(stored);

    accepts(stored);
  }

  @Test
  void a_wrong_label_is_refused() {
    refuses(
        service("web", Map.of("skep.route.a.test", "web")),
        "label skep.route.a.test: 'web' is not a port");
  }

  @Test
  void routes_and_a_published_port_exclude_each_other() {
    var proxy = service("proxy", Map.of(), PortConfig.of("tcp", 80, 80, "host"));
    var web = service("web", Map.of("skep.route.a.test", "80"));

    draft.put(web);
    refuses(proxy, "port 80 answers the HTTP routes of service 'web', so service 'proxy'");
    draft.remove(Service.KIND, "web");
    draft.put(proxy);
    refuses(web, "port 80 answers the HTTP routes of service 'web', so service 'proxy'");
  }

  @Test
  void labels_of_traefik_are_never_refused() {
    var labels = Map.of("traefik.http.routers.r.rule", "nonsense(", "traefik.enable", "true");
    draft.put(service("traefik", Map.of(), PortConfig.of("tcp", 443, 443, "ingress")));

    accepts(service("web", labels));
  }

  @Test
  void nothing_is_warned_of_while_traefik_reads_the_labels() {
    var spec = service("web", Map.of("traefik.http.routers.r.rule", "nonsense(")).spec();

    assertThat(RouteRules.warnings(draft.state(), spec))
        .singleElement()
        .asString()
        .startsWith("service web: router r is not served");
    draft.put(service("traefik", Map.of(), PortConfig.of("tcp", 443, 443, "ingress")));
    assertThat(RouteRules.warnings(draft.state(), spec)).isEmpty();
  }

  @Test
  void a_route_in_the_labels_of_containers_gets_a_warning() {
    var spec = World.spec("web", World.global());
    var container =
        spec.taskTemplate()
            .containerSpec()
            .withLabels(new TreeMap<>(Map.of("skep.route.a.test", "80")));

    var warnings =
        RouteRules.warnings(
            new World().state(),
            spec.withTaskTemplate(spec.taskTemplate().withContainerSpec(container)));

    assertThat(warnings).singleElement().asString().contains("move them to deploy.labels");
  }
}
