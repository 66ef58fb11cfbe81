package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.spec.DiscoveryRole;
import skep.spec.SharedNetwork;
import skep.spec.SoftMemoryLimit;
import skep.text.Value;

/// What `skep up` makes of the keys that decide where services run.
class PlacementKeysTest {
  private static final String SOCKET = "volumes: ['/var/run/docker.sock:/tmp/docker.sock:ro']";

  static StackSpecs up(String services, String... chosen) throws ComposeException {
    var file = "services: {%s}".formatted(services).getBytes(UTF_8);
    var source =
        new Source(
            List.of(),
            "/p",
            new TreeMap<>(),
            List.of(),
            path -> Optional.of(file).filter(_ -> path.equals("/p/compose.yaml")));
    return ComposeApp.read(ProjectOptions.of(source).withServices(List.of(chosen)), true).specs();
  }

  static Value app(StackSpecs specs) {
    return specs.toValue().get("services").get("p_app");
  }

  @Test
  void a_service_in_the_network_of_another_has_none_of_its_own() throws ComposeException {
    var specs =
        up(
            "v.pn: {image: v, ports: ['80:80']}, other: {image: o},"
                + " app: {image: a, network_mode: 'service:v.pn', ports: [], container_name: c}",
            "app");

    assertThat(specs.services()).containsOnlyKeys("p_app", "p_v-pn");
    assertThat(specs.warnings()).isEmpty();
    assertThat(app(specs).at("TaskTemplate.Networks").items())
        .extracting(network -> network.get("Target").text())
        .containsExactly("none");
    assertThat(app(specs).at("TaskTemplate.ContainerSpec.Labels").get(SharedNetwork.LABEL).text())
        .isEqualTo("p_v-pn");
  }

  @Test
  void its_route_labels_make_no_routes() throws ComposeException {
    var specs =
        up(
            "vpn: {image: v}, app: {image: a, network_mode: 'service:vpn', labels:"
                + " {traefik.http.routers.a.rule: 'Host(`a`)', traefik.port: 80}}");

    assertThat(app(specs).get("Labels").fields().keySet()).noneMatch(k -> k.startsWith("traefik"));
    assertThat(specs.warnings().toString()).contains("put their labels on vpn");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          service:vpn   | ports: ['80:80']       |                              | app.ports: cannot be combined with network_mode: service:vpn; move it to vpn
          service:vpn   | networks: [default]    |                              | app.networks: cannot be combined
          service:vpn   | hostname: a            |                              | app.hostname: cannot be combined
          service:vpn   | dns: 192.0.2.1         |                              | app.dns: cannot be combined
          service:vpn   | expose: ['80']         |                              | app.expose: cannot be combined
          service:vpn   | extra_hosts: ['a:::1'] |                              | app.extra_hosts: cannot be combined
          service:vpn   | deploy: {mode: global} |                              | a global service cannot use
          service:vpn   |                        | scale: 2                     | vpn must have one replica
          service:vpn   |                        | deploy: {mode: global}       | vpn must have one replica
          service:vpn   |                        | network_mode: 'service:last' | vpn has no network of its own; write service:last
          service:app   |                        |                              | use each other's network: app, app
          service:vnp   |                        |                              | there is no service vnp
          container:vpn |                        |                              | write service:NAME
          none          | pid: 'service:vpn'     |                              | app.pid
          none          | ipc: 'service:vpn'     |                              | app.ipc
          """)
  void a_conflict_gets_one_line(String mode, String own, String ofOwner, String expected) {
    var services =
        "last: {image: l}, vpn: {image: v, %s}, app: {image: a, network_mode: '%s', %s}"
            .formatted(ofOwner == null ? "" : ofOwner, mode, own == null ? "" : own);

    assertThatThrownBy(() -> up(services))
        .isInstanceOfSatisfying(
            ComposeException.class,
            refusal -> assertThat(refusal.faults()).singleElement().asString().contains(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          watcher | SOCKET
          watcher | SOCKET, command: ['--providers.docker.swarmMode=false'], labels: [traefik.enable=true]
                  | SOCKET, command: ['--providers.swarm=true']
                  | SOCKET, environment: {TRAEFIK_PROVIDERS_DOCKER_SWARMMODE: 'true'}
          off     | SOCKET, deploy: {labels: {skep.compose.discovery: 'off'}}
          target  | labels: [traefik.enable=true]
          target  | labels: {caddy: example.com}
          target  | environment: [VIRTUAL_HOST=example.com]
                  | labels: {traefik.enable: false}
                  | labels: {team: a}
          """)
  void the_role_in_discovery_follows_from_mounts_labels_and_variables(String role, String keys)
      throws ComposeException {
    var spec = app(up("app: {image: a, %s}".formatted(keys.replace("SOCKET", SOCKET))));

    assertThat(spec.get("Labels").get(DiscoveryRole.LABEL).text())
        .isEqualTo(role == null ? "" : role);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
                  | image: portainer/portainer-ce:2.21
                  | image: r.test/dockersamples/visualizer
                  | image: amir20/dozzle, environment: [DOZZLE_MODE=swarm]
          watcher | image: amir20/dozzle
          target  | image: portainer/portainer-ce, labels: [traefik.enable=true]
          """)
  void a_program_that_reads_the_swarm_watches_no_node(String role, String keys)
      throws ComposeException {
    var spec = app(up("app: {%s, %s}".formatted(keys, SOCKET)));

    assertThat(spec.get("Labels").get(DiscoveryRole.LABEL).text())
        .isEqualTo(role == null ? "" : role);
  }

  @Test
  void only_a_reservation_under_deploy_is_one_for_the_scheduler() throws ComposeException {
    var path = "TaskTemplate.Resources.Reservations.MemoryBytes";
    var soft = app(up("app: {image: a, mem_reservation: 1g}"));
    var hard = app(up("app: {image: a, deploy: {resources: {reservations: {memory: 1g}}}}"));

    assertThat(soft.at(path).isPresent()).isFalse();
    assertThat(soft.get("Labels").get(SoftMemoryLimit.LABEL).text()).isEqualTo("1073741824");
    assertThat(hard.at(path).number()).isEqualTo(1L << 30);
  }
}
