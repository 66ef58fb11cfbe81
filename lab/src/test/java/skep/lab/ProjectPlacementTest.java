package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What `skep up` keeps on one node, on real Engines: a shared network namespace, a device, a
/// volume of several replicas, and a proxy that reads the Docker socket.
@Tag("slow")
@SharedSwarm("worker")
final class ProjectPlacementTest {
  private static final Path TRAEFIK = Path.of(System.getProperty("skep.traefik", ""));

  private static final String BASE =
      """
      x-base: &base
        image: IMAGES/nginx
        stop_grace_period: 1s
        deploy: {update_config: {monitor: 1ms}, restart_policy: {delay: 1ms}}
      services:
      """;

  private static final String TUNNEL =
      """
        vpn:
          <<: *base
          command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
          devices: ["/opt/tun:/dev/vpn", /dev/zero]
          ports: ["8080:80"]
        app:
          <<: *base
          network_mode: service:vpn
          mem_reservation: 64g
        client: *base
      """;

  /// Traefik is the lab host's program, if there is one; else the socket is read with `curl`.
  private static final String SITE =
      """
        proxy:
          <<: *base
          volumes:
            - /var/run/docker.sock:/var/run/docker.sock:ro
            - /opt/proxy:/opt/proxy:ro
            # some builds need the hosts' loader
            - /usr/lib:/lib:ro
            - /usr/lib64:/lib64:ro
          command:
            - sh
            - -c
            - /opt/proxy/traefik --providers.docker --providers.docker.exposedByDefault=false
              --entryPoints.web.address=:81 --global.checkNewVersion=false || sleep 9999
          ports: ["8081:81"]
        web:
          <<: *base
          scale: 2
          expose: ["80"]
          volumes: ["media:/media"]
          environment: {VIRTUAL_HOST: site.test, PASSWORD: hunter2}
          labels:
            traefik.enable: "true"
            traefik.http.routers.web.rule: Host(`site.test`)
            traefik.http.services.web.loadbalancer.server.port: "80"
      volumes: {media: {}}
      """;

  private final Skep skep;

  ProjectPlacementTest(Skep skep) {
    this.skep = skep;
  }

  @Test
  void a_device_chooses_the_node_and_a_task_follows_the_owner_of_its_network() {
    skep.lab().hosts().forEach(host -> host.exec("rm", "-f", "/opt/tun").ok());
    var tunnel = Project.create(skep.lab(), "tunnel", BASE + TUNNEL);
    assertThat(tunnel.type("skep up --dry-run").stderr())
        .contains("no node has the devices /opt/tun");
    skep.shell(2, "mknod /opt/tun c 1 3").ok();
    tunnel.type("skep up").ok();
    assertSharedNamespace(tunnel);
    assertThat(tunnel.hosts("client")).containsExactly(skep.host(2));
    assertThat(skep.ok(1, "node", "inspect", "docker-node02")).contains("/dev/zero");
    assertThat(inspectApp("{{.HostConfig.MemoryReservation}}")).isEqualTo(Long.toString(64L << 30));

    skep.shell(2, "docker kill " + tunnel.containers("vpn").getFirst()).ok();
    assertSharedNamespace(tunnel);
    skep.ok(1, "restart", "tunnel_vpn");
    assertSharedNamespace(tunnel);
    skep.ok(1, "service", "scale", "tunnel_vpn=0");
    eventually(() -> assertThat(tunnel.containers("app")).isEmpty());
    tunnel.type("skep up").ok();
    assertSharedNamespace(tunnel);
  }

  private void assertSharedNamespace(Project tunnel) {
    eventually(() -> {
      var owner = skep.containers(2, "tunnel_vpn");
      assertThat(owner).hasSize(1);
      assertThat(inspectApp("{{.HostConfig.NetworkMode}}"))
          .isEqualTo("container:" + owner.getFirst());
      var fetch = "timeout 3 wget -qO- http://";
      assertThat(
              List.of(
                  skep.shell(1, "curl -fsm 3 " + skep.host(1).address() + ":8080").ok(),
                  tunnel.in("vpn", fetch + "127.0.0.1"),
                  tunnel.in("client", fetch + "vpn"),
                  tunnel.in("app", fetch + "client")))
          .allMatch(page -> page.contains("index page"));
    });
  }

  private String inspectApp(String format) {
    var app = "$(docker ps -q -f label=com.docker.swarm.service.name=tunnel_app)";
    return skep.shell(2, "docker inspect -f '%s' %s".formatted(format, app)).ok();
  }

  @Test
  void a_proxy_and_its_backends_move_with_their_volume() {
    for (int host : List.of(1, 2)) {
      skep.host(host).exec("mkdir", "-p", "/opt/proxy").ok();
      if (Files.isRegularFile(TRAEFIK)) {
        skep.host(host).install(TRAEFIK, "/opt/proxy/traefik");
      }
    }
    var site = Project.create(skep.lab(), "site", BASE + SITE);
    assertThat(site.type("skep up --dry-run").ok()).contains("on the node of its first task");
    site.type("skep up").ok();
    int first = skep.running("site_proxy", 1) > 0 ? 1 : 2;
    assertDiscovered(site, first);
    skep.ok(1, "exec", "site_web.1", "sh", "-c", "echo photo >/media/a");

    int next = 3 - first;
    skep.ok(1, "volume", "mv", "site_media", "docker-node0" + next);

    assertDiscovered(site, next);
    assertThat(skep.ok(1, "exec", "site_web.2", "cat", "/media/a")).isEqualTo("photo");
  }

  /// @param host of the proxy and its backends
  private void assertDiscovered(Project site, int host) {
    eventually(() -> {
      assertThat(site.hosts("proxy")).containsExactly(skep.host(host));
      assertThat(skep.running("site_web", host)).isEqualTo(2);
    });
    var read =
        "curl -s --unix-socket /run/skep/read/skep.sock http://skep/containers/%s/json"
            .formatted(skep.containers(host, "site_web").getFirst());
    assertThat(skep.shell(host, read).ok())
        .contains("VIRTUAL_HOST=site.test", "\"com.docker.compose.service\":\"web\"")
        .doesNotContain("hunter2");
    if (Files.isRegularFile(TRAEFIK)) {
      var request =
          "curl -fsm 3 -H Host:site.test http://%s:8081".formatted(skep.host(1).address());
      var twice = "(%1$s; %1$s) | sort -u | grep -c 'index page'".formatted(request);
      eventually(() -> assertThat(skep.shell(1, twice).ok()).as("backends in use").isEqualTo("2"));
    }
  }
}
