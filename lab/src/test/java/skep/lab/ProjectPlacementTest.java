package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What `skep up` keeps on one node, on real Engines: a shared network namespace, a device, a
/// volume of several replicas, and a proxy that reads the Docker socket.
@Tag("slow")
final class ProjectPlacementTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private static final String TUNNEL =
      """
      services:
        vpn:
          image: IMAGE
          command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
          devices: ["/opt/tun:/dev/vpn", /dev/zero]
          ports: ["8080:80"]
        app:
          image: IMAGE
          network_mode: service:vpn
          stop_grace_period: 1s
          mem_reservation: 64g
        client:
          image: IMAGE
          stop_grace_period: 1s
      """;

  /// Traefik is the lab host's program, if there is one; else the socket is read with `curl`.
  private static final String SITE =
      """
      services:
        proxy:
          image: IMAGE
          stop_grace_period: 1s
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
          image: IMAGE
          stop_grace_period: 1s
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

  private final Skep skep = Skep.onFreshHosts();

  @Test
  void services_that_need_one_node_have_it_and_keep_it() {
    skep.form("worker", "worker");
    skep.lab().hosts().forEach(host -> host.exec("rm", "-f", "/opt/tun").ok());
    write("tunnel", TUNNEL);
    assertThat(up("tunnel", "--dry-run").stderr()).contains("no node has the devices /opt/tun");
    skep.shell(3, "mknod /opt/tun c 1 3").ok();
    assertThat(up("tunnel", "").ok()).isNotEmpty();
    assertSharedNamespace();
    assertThat(hosts("tunnel_client")).containsExactly(3);
    assertThat(skep.ok(1, "node", "inspect", "docker-node03")).contains("/dev/zero");
    assertThat(inspect(3, "tunnel_app", "{{.HostConfig.MemoryReservation}}"))
        .isEqualTo(Long.toString(64L << 30));

    skep.shell(3, "docker kill " + skep.containers(3, "tunnel_vpn").getFirst()).ok();
    Await.within(LIMIT, "the owner is replaced", this::isJoined);
    assertSharedNamespace();
    skep.ok(1, "restart", "tunnel_vpn");
    assertSharedNamespace();
    skep.ok(1, "service", "scale", "tunnel_vpn=0");
    Await.within(LIMIT, "the app stops", () -> skep.running("tunnel_app", 1, 2, 3) == 0);
    up("tunnel", "").ok();
    assertSharedNamespace();

    assertProxyAndVolumeMoveAsOne();
  }

  private boolean isJoined() {
    var owner = skep.containers(3, "tunnel_vpn");
    return owner.size() == 1
        && skep.containers(3, "tunnel_app").size() == 1
        && inspect(3, "tunnel_app", "{{.HostConfig.NetworkMode}}")
            .startsWith("container:" + owner.getFirst());
  }

  private void assertSharedNamespace() {
    Await.within(LIMIT, "the app is in the owner's namespace", this::isJoined);
    for (var command :
        List.of(
            "curl -fsm 3 http://%s:8080".formatted(skep.host(1).address()),
            "skep exec tunnel_vpn timeout 3 wget -qO- http://127.0.0.1",
            "skep exec tunnel_client timeout 3 wget -qO- http://vpn",
            "skep exec tunnel_app timeout 3 wget -qO- http://client")) {
      Await.within(LIMIT, command, () -> skep.shell(1, command).stdout().contains("index page"));
    }
  }

  private void assertProxyAndVolumeMoveAsOne() {
    var traefik = Path.of(System.getProperty("skep.traefik", ""));
    for (var host : skep.lab().hosts()) {
      host.exec("mkdir", "-p", "/opt/proxy").ok();
      if (Files.isRegularFile(traefik)) {
        host.install(traefik, "/opt/proxy/traefik");
      }
    }
    write("site", SITE);
    assertThat(up("site", "--dry-run").ok()).contains("on the node of its first task");
    up("site", "").ok();
    int first = assertDiscovered(Files.isRegularFile(traefik));
    skep.ok(1, "exec", "site_web.1", "sh", "-c", "echo photo >/media/a");

    int next = first % 3 + 1;
    skep.ok(1, "volume", "mv", "site_media", "docker-node0" + next);
    Await.within(LIMIT, "the proxy follows", () -> hosts("site_proxy").equals(List.of(next)));
    assertThat(assertDiscovered(Files.isRegularFile(traefik))).isEqualTo(next);
    assertThat(skep.ok(1, "exec", "site_web.2", "cat", "/media/a")).isEqualTo("photo");
  }

  /// @return the host of the proxy and its backends
  private int assertDiscovered(boolean hasTraefik) {
    int host = hosts("site_proxy").getFirst();
    Await.within(LIMIT, "both replicas run there", () -> skep.running("site_web", host) == 2);
    var read =
        "curl -s --unix-socket /run/skep/read/skep.sock http://skep/containers/%s/json"
            .formatted(skep.containers(host, "site_web").getFirst());
    assertThat(skep.shell(host, read).ok())
        .contains("VIRTUAL_HOST=site.test", "\"com.docker.compose.service\":\"web\"")
        .doesNotContain("hunter2");
    if (hasTraefik) {
      var request =
          "curl -fsm 3 -H Host:site.test http://%s:8081".formatted(skep.host(1).address());
      var twice = "(%1$s; %1$s) | sort -u | grep -c 'index page'".formatted(request);
      Await.within(
          LIMIT, "Traefik uses both", () -> skep.shell(1, twice).stdout().strip().equals("2"));
    }
    return host;
  }

  private List<Integer> hosts(String service) {
    return IntStream.rangeClosed(1, 3)
        .filter(host -> skep.running(service, host) > 0)
        .boxed()
        .toList();
  }

  private String inspect(int host, String service, String format) {
    var container = skep.containers(host, service).getFirst();
    return skep.host(host).exec("docker", "inspect", "-f", format, container).ok();
  }

  private void write(String project, String compose) {
    skep.shell(
            1,
            "mkdir -p /srv/%1$s; cat >/srv/%1$s/compose.yaml <<'END'\n%2$sEND"
                .formatted(project, compose.replace("IMAGE", skep.image("nginx"))))
        .ok();
  }

  private Result up(String project, String flags) {
    return skep.shell(1, "cd /srv/%s && skep up --timeout 50s %s".formatted(project, flags));
  }
}
