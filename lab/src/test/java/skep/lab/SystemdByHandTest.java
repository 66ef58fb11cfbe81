package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// One host with systemd, on which `swarm init` installs the unit. The daemon obeys the operator's
/// outgoing proxy, comes back after a power cut, and restarts unnoticed.
@Tag("slow")
@OrderedSteps
final class SystemdByHandTest {
  private static final String HMAC_KEY = "k".repeat(64);

  /// A company's network: only a proxy with a password resolves outside names, the root certificate
  /// is private, and the CA requires an external account binding.
  private static final String OUTSIDE =
      """
      cd /srv
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 \
        -subj /CN=outside.test -addext subjectAltName=DNS:outside.test -keyout server.key -out server.pem
      echo '{"pebble": {"listenAddress": "127.0.0.1:14000", "httpPort": 80, "tlsPort": 443,
        "certificate": "server.pem", "privateKey": "server.key",
        "externalAccountBindingRequired": true, "externalAccountMACKeys": {"kid": "%s"}}}' >pebble.json
      setsid pebble-challtestsrv -defaultIPv6 '' -http01 '' -https01 '' -tlsalpn01 '' >dns.log 2>&1 </dev/null &
      PEBBLE_VA_NOSLEEP=1 setsid pebble -config pebble.json -dnsserver 127.0.0.1:8053 >pebble.log 2>&1 </dev/null &
      setsid python3 outside.py >outside.log 2>&1 </dev/null &
      echo '127.0.0.1 app.test' >>/etc/hosts
      echo https_proxy=http://ann:pw@localhost:3128 >/etc/default/skep
      """
          .formatted(HMAC_KEY);

  /// A read-only container cannot get a link to the socket of the next daemon.
  private static final String SERVICES =
      """
      create='skep service create --update-monitor 1ms --name'
      $create site -p 8080:80 IMAGE
      skep network create --opt encrypted vault
      $create reader --network vault --read-only --mount type=bind,src=/usr,dst=/usr \
        --mount type=bind,src=/usr/lib,dst=/lib --mount type=bind,src=/usr/lib64,dst=/lib64 \
        --mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock IMAGE
      """;

  private static final String REQUESTS =
      "curl -sSf -m 30 http://127.0.0.1:8080/"
          + " && curl -sSfk -m 30 --resolve app.test:443:127.0.0.1 https://app.test/";

  /// Stands in for the program that writes the AOT cache, which may take long to end.
  private static final String LINGERING_PROGRAM =
      """
      units=$(find /sys/fs/cgroup -path "*$(systemctl show -P ControlGroup skep)/cgroup.procs" || :)
      (set +e; trap '' TERM; for unit in $units; do echo 0 >"$unit"; done; exec sleep 99) </dev/null >/dev/null 2>&1 &
      until systemctl status skep | grep -q 'sleep 99'; do sleep 0.1; done
      """;

  private static final String ANSWERS =
      "curl -sf -m 2 --unix-socket /run/skep/skep.sock http://skep/nodes";

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(1);
  private final Host host = hosts.host(1);

  @BeforeAll
  void requirePebble() {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/pebble")), "apt install pebble");
  }

  @Test
  @Order(1)
  void init_installs_the_unit() {
    hosts.install(1, Skep.jar());
    host.install(
        Path.of("src/test/resources/https/outside.py").toAbsolutePath(), "/srv/outside.py");
    sh(OUTSIDE);

    assertThat(sh("skep swarm init --advertise-addr " + host.address() + " 2>&1"))
        .contains("The daemon starts at boot: systemd unit skep.service");
  }

  @Test
  @Order(2)
  void certificates_and_notices_pass_the_proxy_once_the_host_trusts_the_root() {
    sh(
        """
        echo %s | skep swarm update --detach --acme-url https://outside.test:14000/dir \
          --acme-eab-kid kid --acme-eab-key - --webhook https://outside.test:8443/TOKEN
        """
            .formatted(HMAC_KEY));
    hosts.await(1, "skep swarm status 2>&1 | grep 'not signed by a trusted CA'");
    assertThat(host.exec("skep", "doctor").stdout())
        .containsPattern("acme +FAIL .*not signed by a trusted CA")
        .containsPattern("webhook +FAIL .*via proxy localhost:3128");

    sh("cat /srv/server.pem >>/etc/ssl/certs/ca-certificates.crt");
    sh(
        "skep service create -d --name web -p host=app.test,target=80 "
            + hosts.lab().image("nginx"));
    hosts.await(1, "skep certificate ls | grep 'Pebble.*valid'");
    hosts.await(1, "grep webhook-set /srv/outside.log");

    assertThat(sh("skep doctor || :; skep info --format json; journalctl -u skep"))
        .containsPattern("acme +ok")
        .containsPattern("webhook +ok")
        .doesNotContain(HMAC_KEY, "TOKEN", "ann:pw");
    assertThat(sh("grep -c POST /srv/outside.log")).isEqualTo("1");
  }

  @Test
  @Order(3)
  void the_daemon_starts_after_a_power_cut() {
    host.kill();
    host.start();

    hosts.await(1, ANSWERS);
    assertThat(host.exec("skep", "doctor").stdout()).contains("the daemon starts at boot");
  }

  @Test
  @Order(4)
  void a_restart_waits_for_no_program_and_costs_no_request_socket_or_tunnel() {
    sh(SERVICES.replace("IMAGE", hosts.lab().image("nginx")));
    var read =
        "docker exec %s /usr/bin/curl -s --unix-socket /var/run/docker.sock http://docker/services"
                .formatted(sh("docker ps -qf name=reader.1"))
            + " | grep '\"Name\":\"reader\"'";
    sh(read);
    hosts.await(1, REQUESTS);
    // There is no such process if the kernel has WireGuard.
    var tunnel = sh("pgrep -x wireguard-go || :");
    sh(LINGERING_PROGRAM);
    sh("until [ -e /tmp/stop ]; do " + REQUESTS + " || :; sleep 0.05; done >/tmp/asked 2>&1 &");

    sh("timeout 20 systemctl restart skep");

    hosts.await(1, read);
    hosts.await(1, "[ $(wc -l </tmp/asked) -gt 10 ]");
    assertThat(sh("touch /tmp/stop; cat /tmp/asked").lines())
        .allMatch(line -> line.contains("index page"));
    assertThat(sh("pgrep -x wireguard-go || :")).isEqualTo(tunnel);
    sh("skep service rm site");
    hosts.await(1, "curl -s http://127.0.0.1:8080/; [ $? = 7 ]");
  }

  @Test
  @Order(5)
  void a_stopped_daemon_is_to_be_started_and_leaving_disables_it() {
    sh("systemctl stop skep");
    assertThat(host.exec("skep", "node", "ls").stderr())
        .contains("start it with `sudo systemctl start skep`")
        .doesNotContain("swarm init");
    sh("systemctl start skep");
    hosts.await(1, ANSWERS);

    sh("skep swarm leave --force");

    assertThat(sh("systemctl show skep -P UnitFileState")).isEqualTo("disabled");
  }

  private String sh(String script) {
    return hosts.sh(1, script);
  }
}
