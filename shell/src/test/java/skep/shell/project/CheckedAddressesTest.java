package skep.shell.project;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;
import skep.model.ClusterObject.Version;
import skep.model.ModelJson;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.shell.FakePacer;
import skep.shell.project.CheckedAddresses.Published;

/// Which address `up` prints last, and when it fails, for servers in memory.
final class CheckedAddressesTest {
  private static final String WATCHER = "'Labels': {'skep.compose.discovery': 'watcher'}";
  private static final String SITE =
      "'TaskTemplate': {'ContainerSpec': {'Env': ['VIRTUAL_HOST=*.shop.test, shop.test']}}";
  private static final String PLAIN = "'Labels': {}";

  private final List<Service> services = new ArrayList<>();
  private final List<Published> ports = new ArrayList<>();
  private final Map<String, ToIntFunction<String>> servers = new HashMap<>();
  private final List<String> warnings = new ArrayList<>();

  private Service service(String name, String fields) {
    var template = fields.equals(SITE) ? "" : ", 'TaskTemplate': {'ContainerSpec': {}}";
    var json = "{'Name': '%s', %s%s}".formatted(name, fields, template).replace('\'', '"');
    services.add(
        Service.created(
            name, Instant.EPOCH, ModelJson.read(ServiceSpec.class, json), Version.NONE));
    return services.getLast();
  }

  /// @param status of the response to a request
  private void serve(Service service, int port, ToIntFunction<String> status) {
    ports.add(new Published(service, PortConfig.of("tcp", port, port, "ingress"), "192.0.2.1"));
    servers.put(service.id(), status);
  }

  @Test
  void only_an_address_whose_port_every_host_has_gets_a_note() {
    var web = service("web", PLAIN);
    var mesh = new Published(web, PortConfig.of("tcp", 80, 8080, "ingress"), "192.0.2.1");
    var own = new Published(web, PortConfig.of("tcp", 80, 81, "host"), "192.0.2.1");
    var route = new ProjectAddresses.ProjectAddress("web", "https://shop.test", 100);

    assertThat(ProjectUrls.otherHosts(List.of(own, mesh), mesh.guess()))
        .contains("note: port 8080 is published on every host, not only on 192.0.2.1");
    assertThat(ProjectUrls.otherHosts(List.of(own, mesh), own.guess())).isEmpty();
    assertThat(ProjectUrls.otherHosts(List.of(own, mesh), route)).isEmpty();
  }

  private static Socket connection(ToIntFunction<String> status) {
    var request = new ByteArrayOutputStream();
    return new Socket() {
      @Override
      public OutputStream getOutputStream() {
        return request;
      }

      @Override
      public InputStream getInputStream() {
        var line = "HTTP/1.1 " + status.applyAsInt(request.toString(UTF_8));
        return new ByteArrayInputStream(line.getBytes(UTF_8));
      }
    };
  }

  private String last() {
    var checked =
        new CheckedAddresses(
            new AnswerWait(
                new FakePacer(Instant.EPOCH), Duration.ofSeconds(20), _ -> {}, () -> false),
            warnings::add,
            _ -> true,
            (service, _) -> () -> connection(servers.getOrDefault(service.id(), _ -> 0)));
    return ProjectAddresses.sorted(checked.of(services, List.of(), ports)).getLast().address();
  }

  @Test
  void a_proxy_of_the_project_is_asked_for_the_name_of_a_site() {
    service("app", SITE);
    serve(service("proxy", WATCHER), 80, head -> head.contains("Host: shop.test\r") ? 200 : 503);

    assertThat(last()).isEqualTo("http://shop.test");
    assertThat(warnings).isEmpty();
  }

  @Test
  void a_site_that_is_down_behind_its_proxy_is_a_failure() {
    service("app", SITE);
    serve(service("proxy", WATCHER), 80, _ -> 503);

    assertThatThrownBy(this::last).hasMessageContaining("status 503");
  }

  @Test
  void a_proxy_for_other_projects_has_no_url_and_is_no_failure() {
    serve(service("proxy", WATCHER), 80, _ -> 503);

    assertThat(last()).isEqualTo("192.0.2.1:80/tcp");
    assertThat(warnings).singleElement().asString().contains("no URL for port 80 of proxy");
  }

  @Test
  void a_watcher_does_not_excuse_the_application() {
    service("logs", WATCHER);
    serve(service("web", PLAIN), 80, _ -> 503);

    assertThatThrownBy(this::last).hasMessageContaining("status 503");
  }

  @Test
  void of_unusual_ports_that_of_a_dependency_is_not_the_url() {
    serve(service("queue", PLAIN), 15672, _ -> 200);
    serve(service("web", "'SkepDependsOn': {'queue': 'service_started'}"), 4000, _ -> 200);
    assertThat(last()).isEqualTo("http://192.0.2.1:4000");

    servers.put("web", _ -> 500);
    assertThatThrownBy(this::last).hasMessageContaining("web runs, but");
  }

  @Test
  void an_error_on_another_port_is_a_warning() {
    serve(service("admin", PLAIN), 80, _ -> 200);
    serve(service("web", PLAIN), 3000, _ -> 500);

    assertThat(last()).isEqualTo("http://192.0.2.1");
    assertThat(warnings)
        .containsExactly("warning: no URL for port 3000 of web: it answers with status 500");
  }
}
