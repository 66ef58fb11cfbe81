package skep.lab;

import java.time.Duration;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What the containers of a project in place, and plain ones beside them, see of its networks.
@Tag("lab")
@Tag("slow")
final class InPlaceNetworksTest {
  private static final String SET_UP =
      """
      mkdir -p /srv/app && cd /srv/app
      cat >compose.yaml <<E
      x-base: &base {image: "$IMAGE", stop_grace_period: 0s}
      services:
        db: {<<: *base, hostname: own-db, networks: {default: {ipv4_address: 172.29.7.254}}}
        api: {<<: *base, scale: 2, networks: [default, six]}
        web:
          <<: *base
          hostname: web
          container_name: front
          dns: 172.29.7.254
          ports: ["8080:80"]
          networks: {default: {}, proxy: {aliases: [shop], ipv4_address: 172.29.8.80}}
        lone: {<<: *base, hostname: lone, networks: [proxy]}
      networks:
        default: {ipam: {config: [{subnet: 172.29.7.0/24}]}}
        six: {enable_ipv6: true}
        proxy: {external: true}
      E
      """;

  private final Skep skep = Skep.onFreshHosts(1);
  private final SoftAssertions softly = new SoftAssertions();

  private void check(String script, String... expected) {
    var prelude = "exec 2>&1 </dev/null; IMAGE=%s; cd /srv/app\n".formatted(skep.image("nginx"));
    var result =
        skep.host(1).exec(Duration.ofMinutes(3), "bash", "-c", prelude + script + "\necho exit $?");
    softly.assertThat(result.stdout()).as(script).contains(expected);
  }

  @Test
  void addresses_names_and_the_engines_networks_work_as_under_compose() {
    skep.form();
    // This stands for a removed network that a container joined before the node could remove it.
    // The projects at the end would otherwise get its subnet.
    check(
        """
        docker network create --label skep.network.id=gone --subnet 10.0.4.0/22 -o com.docker.network.bridge.name=sk-9 left
        docker run -d --network left $IMAGE\
        """,
        "exit 0");
    check(SET_UP + "skep up --in-place", "docker network create proxy", "exit 1");
    check(
        """
        docker network create --subnet 172.29.8.0/24 proxy
        docker run -d --network proxy --network-alias db --name plain -h plain $IMAGE
        docker network create app_six
        skep up --in-place\
        """,
        "docker network rm app_six",
        "exit 4");
    check(
        """
        docker network rm app_six
        docker network create --label com.docker.compose.project=app --label com.docker.compose.network=six app_six
        skep up --in-place --timeout 2m\
        """,
        "removed the unused network app_six",
        "exit 0");

    var get =
        "get() { for to in ${@:2}; do echo $to: $(timeout 15 docker exec $1 wget -qO- http://$to); done; }; ";
    check(
        "nsenter -n -t $(docker inspect -f {{.State.Pid}} app-db-1) timeout 60 python3 -c 'import socket, sys\n%s' 172.29.7.254 172.29.8.80 >/dev/null 2>&1 &"
            .formatted(TaskNetworkingTest.DNS_SERVER),
        "exit 0");
    check(
        get + "sleep 1; get front db 172.29.7.254 app-db-1 plain lone app-api-2 example.test",
        "example.test: this is web",
        "db: this is own-db",
        "254: this is own-db",
        "app-db-1: this is own-db",
        "plain: this is plain",
        "lone: this is lone",
        "app-api-2: this is");
    check(
        get + "get plain web front shop 172.29.8.80 app-lone-1",
        "web: this is web",
        "front: this is web",
        "shop: this is web",
        "80: this is web",
        "app-lone-1: this is lone");
    check(get + "get app-db-1 app-api-1 app-web-1", "app-api-1: this is", "app-web-1: this is web");
    check("curl -sS -m 20 localhost:8080", "this is web");
    check("docker exec $(docker ps -qf name=app_api.1) cat /proc/net/if_inet6 | cut -c-2", "fd");
    check("docker run --rm --network app_six --entrypoint wget $IMAGE -qO- api", "this is");
    check("skep compose run --rm --no-deps --entrypoint wget web -qO- plain", "this is plain");
    check(
        "docker network ls -f label=com.docker.compose.project=app -f label=com.docker.compose.network=six",
        "app_six");
    check("skep up", "up to date");
    check("skep down && docker network ls", "proxy", "exit 0");
    stoppedServicesFreeTheirPorts();
    portsListenOnOneAddress();
    softly.assertAll();
  }

  private void stoppedServicesFreeTheirPorts() {
    check(
        """
        project() {
          mkdir /srv/$1
          echo "services: {web: {image: $IMAGE, hostname: $1, stop_grace_period: 0s, ports: ['$2:80']}}" >/srv/$1/compose.yaml
        }
        project all 8080; project one 198.51.100.1:8081; project two 198.51.100.2:8081
        cd /srv/all && skep up --in-place && docker create --name page -h page -p 8080:80 $IMAGE &&
          skep compose stop && docker start page && curl -sS --retry 9 --retry-all-errors localhost:8080\
        """,
        "this is page",
        "exit 0");
    check(
        "cd /srv/all; skep compose start", "another program of this node has port 8080", "exit 1");
    check("cd /srv/all; skep status", "8080/tcp", "exit 1");
    check(
        "cd /srv/all; docker kill page; skep compose start && curl -sS -m 20 localhost:8080",
        "this is all");
    check("docker stop all-web-1; sleep 2; docker start page && docker kill page", "exit 0");
  }

  private void portsListenOnOneAddress() {
    check(
        """
        ip addr add 198.51.100.1/32 dev lo; ip addr add 198.51.100.2/32 dev lo
        for name in one two; do cd /srv/$name; skep up --in-place; done
        for to in 198.51.100.1 198.51.100.2 127.0.0.1; do echo $to: $(curl -s -m 9 $to:8081 || echo closed); done\
        """,
        "100.1: this is one",
        "100.2: this is two",
        "127.0.0.1: closed");
    check(
        "cd /srv/one; skep compose stop && docker run -d -p 198.51.100.1:8081:80 $IMAGE && skep compose start",
        "port is already allocated",
        "stop the program that has the port",
        "exit 1");
  }
}
