package skep.cluster.api.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.RouteInfo;
import skep.cluster.api.usage.Metrics;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.health.GroupView.RaftRole;
import skep.health.problems.SwarmReports;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.RouteOutcomes;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Node.NodeRole;
import skep.model.OomKills;
import skep.model.PortConfig;
import skep.model.RouteSpec.Match;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.protocol.NodeUsage;
import skep.protocol.NodeUsage.TaskUsage;

/// The views and metrics of HTTP routes.
class RouteViewTest {
  private static final Match MATCH = new Match("a.test", "/");

  private final Draft draft = new Draft(ClusterState.EMPTY);

  @BeforeEach
  void nodes() {
    draft.put(StoredObjects.node("n1", NodeRole.MANAGER));
    draft.put(StoredObjects.node("n2", NodeRole.WORKER));
  }

  private void service(String name, Map<String, String> labels, PortConfig... ports) {
    var service = StoredObjects.service(name, name);
    draft.put(
        service.withSpec(
            service
                .spec()
                .withLabels(new TreeMap<>(labels))
                .withEndpointSpec(new EndpointSpec("vip", List.of(ports)))));
  }

  private static RouteCounters counters(long fine, long failed, long unanswered) {
    return new RouteCounters(
        MATCH,
        3,
        List.of(0L, fine, 0L, 0L, failed),
        unanswered,
        10,
        20,
        List.of(fine, 0L, failed),
        Optional.of(1_500_000L));
  }

  private static IngressFacts facts() {
    var nodes = new TreeMap<String, NodeFacts>();
    var recent = new RecentRequests(2, List.of(counters(97, 3, 1)));
    nodes.put(
        "n1",
        new NodeFacts(
            1,
            List.of(new PortFault(PublishedPort.tcp(80), "ADDRESS_IN_USE", "nginx has it")),
            List.of(),
            new TreeMap<>(),
            List.of(),
            List.of(counters(970, 30, 10)),
            recent));
    return new IngressFacts(1, nodes, new TreeMap<>());
  }

  private List<RouteInfo> routes() {
    return new RouteView(draft.state(), facts()).routes(Instant.EPOCH);
  }

  private RouteInfo routeWith(IngressFacts facts) {
    service("web", Map.of("skep.route.a.test", "80/http"));
    return new RouteView(draft.state(), facts).routes(Instant.EPOCH).getFirst();
  }

  @Test
  void a_route_is_failing_when_most_of_its_latest_requests_failed() {
    var outcomes =
        RouteOutcomes.NONE.with(RouteOutcomes.Outcome.of(Instant.EPOCH, counters(2, 18, 3)));

    var route =
        routeWith(new IngressFacts(1, facts().nodes(), new TreeMap<>(Map.of(MATCH, outcomes))));

    assertThat(route.state()).isEqualTo(RouteInfo.FAILING);
    assertThat(route.notes()).first().isEqualTo("21 of the last 23 requests failed");
  }

  @Test
  void a_lasting_share_of_errors_is_judged_by_the_label_of_the_service() {
    var outcomes = RouteOutcomes.NONE;
    for (int second = -60; second < 0; second += 20) {
      var time = Instant.ofEpochSecond(second);
      outcomes = outcomes.with(RouteOutcomes.Outcome.of(time, counters(60, 30, 10)));
    }
    var facts = new IngressFacts(1, facts().nodes(), new TreeMap<>(Map.of(MATCH, outcomes)));

    assertThat(routeWith(facts).notes()).first().isEqualTo("120 of the last 300 requests failed");

    service("web", Map.of("skep.route.a.test", "80/http", "skep.error-threshold", "40%"));
    var tolerant = new RouteView(draft.state(), facts).routes(Instant.EPOCH).getFirst();
    assertThat(tolerant.state()).isEqualTo(RouteInfo.SERVING);
  }

  @Test
  void a_kill_for_memory_does_not_discard_the_errors_before_it() {
    var task = StoredObjects.task("t1", "n1");
    var later = task.createdAt().plusSeconds(3_600);
    var container =
        Task.ContainerStatus.of("c", 1, 0).withOomKills(Optional.of(new OomKills(1, later)));
    var killed = task.withStatus(task.status().withContainerStatus(Optional.of(container)));

    assertThat(RouteView.settledAt(task.withUpdatedAt(later))).isAfter(later);
    assertThat(RouteView.settledAt(killed.withUpdatedAt(later))).isBefore(later);
  }

  @Test
  void a_note_does_not_quote_the_value_of_a_header() {
    service(
        "web",
        Map.of(
            "traefik.http.routers.r.rule", "Host(`a.test`)",
            "traefik.http.routers.r.middlewares", "m",
            "traefik.http.services.r.loadbalancer.server.port", "80",
            "traefik.http.middlewares.m.headers.customrequestheaders.X Key", "hush"));

    assertThat(routes().getFirst().notes().toString()).contains("x key").doesNotContain("hush");
  }

  @Test
  void a_route_is_not_serving_while_a_proxy_does_not_run() {
    var fault = new PortFault(PublishedPort.tcp(80), "FAILED", RouteInfo.RequestsOfNode.NO_PROXY);
    var nodes = new TreeMap<String, NodeFacts>();
    nodes.put(
        "n2",
        new NodeFacts(
            1,
            List.of(fault),
            List.of(),
            new TreeMap<>(),
            List.of(),
            List.of(),
            RecentRequests.NONE));
    assertThat(routeWith(new IngressFacts(1, nodes, new TreeMap<>())).state())
        .isEqualTo(RouteInfo.DOWN);

    nodes.putAll(facts().nodes());
    assertThat(routeWith(new IngressFacts(1, nodes, new TreeMap<>())).state())
        .isEqualTo(RouteInfo.DEGRADED);
  }

  @Test
  void a_route_has_the_rates_of_all_nodes_and_what_keeps_one_from_answering() {
    service("web", Map.of("skep.route.a.test", "80/http"));

    var route = routes().getFirst();

    assertThat(route.state()).isEqualTo(RouteInfo.SERVING);
    assertThat(route.requestsPerSecond()).isEqualTo(50);
    assertThat(route.errorsPerSecond()).isEqualTo(2);
    assertThat(route.p95Millis()).isEqualTo(1);
    assertThat(route.notes()).containsExactly("no task runs");
    assertThat(route.nodes())
        .extracting(node -> node.node() + ": " + node.text())
        .containsExactly("host-n1: nginx has it", "host-n2: the node has no session");
  }

  @Test
  void a_route_is_closed_while_its_auth_server_cannot_be_asked() {
    service(
        "web",
        Map.of(
            "skep.route.a.test",
            "80/http,allow=::1,rate-limit=9/m,forward-auth=http://sso:1/?key=x"));
    assertThat(routes().getFirst().notes())
        .containsExactly("the auth server sso is not a service of this swarm");
    service("sso", Map.of());

    var route = routes().getFirst();

    assertThat(route.state()).isEqualTo(RouteInfo.CLOSED);
    assertThat(route.notes()).containsExactly("auth server sso: no task runs");
    assertThat(route.options())
        .containsExactly("allow=::1", "rate-limit=9/m", "forward-auth=sso:1");
  }

  @Test
  void response_options_are_shown_without_the_value_of_a_header() {
    service(
        "web",
        Map.of("skep.route.a.test", "redirect=b.test/c,compress,hsts,header=X:y,access-log"));

    var route = routes().getFirst();

    assertThat(route.options())
        .containsExactly(
            "redirect=b.test/c", "compress", "hsts=31536000", "header=x:...", "access-log");
  }

  @Test
  void labels_of_traefik_sleep_while_it_runs_and_say_what_is_not_done() {
    service("traefik", Map.of(), PortConfig.of("tcp", 80, 80, "ingress"));
    service(
        "web",
        Map.of(
            "traefik.http.routers.r.rule",
            "Host(`a.test`)",
            "traefik.http.routers.r.middlewares",
            "m",
            "traefik.http.middlewares.m.forwardauth.address",
            "http://sso",
            "traefik.http.services.s.loadbalancer.server.port",
            "80"));

    var route = routes().getFirst();

    assertThat(route.state()).isEqualTo(RouteInfo.SLEEPING);
    assertThat(String.join("; ", route.notes()))
        .contains("service traefik publishes port 80")
        .contains("the auth server sso is not a service");
  }

  @Test
  void a_sleeping_route_says_that_it_needs_a_middleware_of_traefiks_own_service() {
    var password = Map.of("traefik.http.middlewares.auth.basicauth.users", "a:b");
    service("traefik", password, PortConfig.of("tcp", 80, 80, "ingress"));
    service(
        "web",
        Map.of(
            "traefik.http.routers.r.rule",
            "Host(`a.test`)",
            "traefik.http.routers.r.middlewares",
            "auth",
            "traefik.http.services.s.loadbalancer.server.port",
            "80"));
    var note =
        "it closes without the middlewares of service traefik: copy their labels to service web";
    assertThat(routes().getFirst().notes()).contains(note);

    service("other", password);

    assertThat(routes().getFirst().notes()).doesNotContain(note);
  }

  @Test
  void of_two_services_with_one_rule_the_higher_priority_has_the_route() {
    for (var priority : List.of("1", "3", "2")) {
      service(
          "web" + priority,
          Map.of(
              "traefik.frontend.rule",
              "Host:a.test",
              "traefik.port",
              "80",
              "traefik.frontend.priority",
              priority));
    }

    assertThat(routes())
        .filteredOn(route -> !route.state().equals(RouteInfo.UNUSED))
        .extracting(RouteInfo::service)
        .containsExactly("web3");
  }

  @Test
  void an_open_route_does_not_replace_an_older_one_with_a_password() {
    var rule = "traefik.frontend.rule";
    service(
        "a",
        Map.of(rule, "Host:a.test", "traefik.port", "80", "traefik.frontend.auth.basic", "a:b"));
    service(
        "b", Map.of(rule, "Host:a.test", "traefik.port", "80", "traefik.frontend.priority", "99"));

    assertThat(routes().getLast().notes()).contains("service a has it");
  }

  @Test
  void prometheus_gets_every_counter_under_its_route() {
    service("web", Map.of("skep.route.a.test", "80"));
    var group =
        new GroupView(
            "n1",
            RaftRole.LEADER,
            1,
            Optional.of("n1"),
            Duration.ZERO,
            1,
            1,
            List.of(),
            Optional.empty());

    var task = new TaskUsage("t1", "web.1", "web", 50, 7, 0, 0, 0, 0, 0, 1);
    var usage =
        NodeUsage.of(Instant.EPOCH, 12.5, 300, 400, 0, 0, List.of(task))
            .of("n1", "n1", List.of(task));
    var silent = NodeUsage.missing("n2", "n2", Instant.EPOCH, "the node is down");

    assertThat(
            new Metrics(
                    draft.state(),
                    group,
                    Instant.EPOCH,
                    facts(),
                    List.of(usage, silent),
                    SwarmReports.NONE)
                .text())
        .contains(
            "# TYPE skep_service_tasks_wanted gauge\nskep_service_tasks_wanted{service=\"web\"} ",
            "skep_route_requests_total{node=\"host-n1\",route=\"a.test\",status=\"2xx\"} 970\n",
            "skep_route_requests_unanswered_total{node=\"host-n1\",route=\"a.test\"} 10\n",
            "skep_route_answer_seconds_bucket{node=\"host-n1\",route=\"a.test\",le=\"0.005\"} 1000\n",
            "skep_node_cpu_ratio{node=\"host-n1\"} 0.125\n# HELP",
            "skep_task_memory_bytes{node=\"host-n1\",service=\"web\",task=\"web.1\"} 7\n",
            "skep_route_answer_seconds_sum{node=\"host-n1\",route=\"a.test\"} 1.5\n",
            "skep_route_answer_seconds_count{node=\"host-n1\",route=\"a.test\"} 1000\n");
  }

  private static Certificate certificate(String host, CertificateSource source, int secondsLeft) {
    return Certificate.of(host, Instant.EPOCH, host, source)
        .withHosts(List.of(host))
        .withIssuer("a CA")
        .withNotAfter(Optional.of(Instant.EPOCH.plusSeconds(secondsLeft)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ok.com    | 80              | serving        | no task runs
          ok.com    | 80,cert=ok.com  | serving        | no task runs
          new.com   | 80,tls=off      | serving        | no task runs
          new.com   | 80              | ordering       | a certificate is being ordered
          old.com   | 80              | ordering       | has expired; a certificate is being ordered
          old.com   | 80,cert=old.com | no certificate | certificate old.com has expired
          away.com  | 80              | no certificate | certificate: DNS leads elsewhere
          *.new.com | 80              | no certificate | a name with *: use `skep certificate add`
          new.com   | 80,cert=x       | no certificate | x does not exist: use `skep certificate add`
          new.com   | 80,cert=ok.com  | no certificate | certificate ok.com is not for new.com
          ok.com    | 80,cert=x       | serving        | clients get certificate ok.com
          own.com   | 80              | serving        | of a CA; a certificate is being ordered
          """)
  void a_route_says_how_its_certificate_is(String host, String label, String state, String note) {
    draft.put(certificate("ok.com", CertificateSource.GIVEN, 60));
    draft.put(certificate("old.com", CertificateSource.GIVEN, -60));
    draft.put(certificate("own.com", CertificateSource.LOCAL, 60));
    draft.put(
        Certificate.of("away", Instant.EPOCH, "away.com", CertificateSource.ACME)
            .withProblem("DNS leads elsewhere"));
    service("web", Map.of("skep.route." + host, label));

    var route = routes().getFirst();

    assertThat(route.state()).isEqualTo(state);
    assertThat(String.join("; ", route.notes())).endsWith(note);
  }
}
