package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.LongConnections.NEW_REQUESTS;
import static skep.lab.LongConnections.awaitServed;
import static skep.lab.LongConnections.proxies;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The proxy process beside a daemon that was started by hand. `SystemdTest` runs the same steps
/// under systemd.
@Tag("lab")
final class ProxyProcessTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String ACCESS_LOG = "/var/lib/skep/access-log/access.log";
  private static final String ADD_LOGGED_ROUTE =
      "skep service update --label-add skep.route.logged.lan=90/http,access-log echo";
  private static final String LOGGED_REQUEST =
      "curl -sSf -m 9 -H 'Host: logged.lan' http://127.0.0.1/";

  /// Prepares a launcher whose Java and jar only root can read, as in root's home.
  private static final String WITH_PRIVATE_JAVA =
      """
      mkdir -p /root/private/java; chmod 700 /root/private
      mountpoint -q /root/private/java || mount --bind %s /root/private/java
      cp -u /usr/local/lib/skep.jar /root/private/
      sed '2c JAVA_HOME=/root/private/java SKEP_JAR=/root/private/skep.jar SKEP_AOT=0' /usr/local/bin/skep >/root/private/skep
      """
          .formatted(System.getProperty("java.home"));

  /// Stops and starts a host's daemon.
  interface DaemonControl {
    /// With SIGKILL. It stays down.
    void kill();

    /// Returns when it responds.
    ///
    /// @param variable `NAME=VALUE` for its environment
    void start(String variable);
  }

  @Test
  void connections_outlive_the_daemon_and_an_upgrade() throws IOException {
    var skep = Skep.onFreshHosts();
    skep.form();
    var host = skep.host(1);
    assertThat(proxies(host)).as("without a port or route").isEmpty();

    assertProxyIsIndependent(
        host,
        skep.image("nginx"),
        new DaemonControl() {
          @Override
          public void kill() {
            skep.killDaemon(1);
          }

          @Override
          public void start(String variable) {
            var start =
                variable.endsWith("=")
                    ? "setsid skep"
                    : WITH_PRIVATE_JAVA + " setsid sh /root/private/skep";
            skep.shell(
                    1,
                    "export %s; %s daemon >>/var/log/skep.log 2>&1 </dev/null &"
                        .formatted(variable, start))
                .ok();
            Await.within(TIMEOUT, "the daemon responds", () -> skep.isAnswering(1));
          }
        });

    assertThat(skep.shell(1, "cat /var/log/skep.log").ok()).doesNotContain("SLF4J", "denied");
    skep.ok(1, "swarm", "leave", "--force");
    Await.within(TIMEOUT, "the proxy has exited", () -> proxies(host).isEmpty());
    assertThat(skep.shell(1, "ls /run/skep-proxy; nft list tables").ok())
        .doesNotContain(".json", "skep_");
  }

  static void assertProxyIsIndependent(Host host, String image, DaemonControl daemon)
      throws IOException {
    LongConnections.createService(host, image);
    host.exec("sh", "-c", ADD_LOGGED_ROUTE).ok();
    awaitOutput(host, LOGGED_REQUEST + "first && cat " + ACCESS_LOG, "GET /first HTTP/1.1\" 200");
    assertThat(host.exec("stat", "-c", "%U %a", ACCESS_LOG).ok().strip()).isEqualTo("root 600");
    var first = proxies(host);
    assertThat(first).hasSize(1);
    assertUnprivileged(host, first.getFirst());

    try (var connections = new LongConnections(host)) {
      daemon.kill();
      connections.assertOpen();
      host.exec("sh", "-c", NEW_REQUESTS).ok();
      host.exec("sh", "-c", LOGGED_REQUEST + "without-daemon?secret").ok();

      daemon.start("SKEP_PROXY_HEAP=");
      awaitOutput(host, "skep route logs", "/kept");
      awaitOutput(host, "skep ingress inspect 7000 | tr -d ' \n'", "\"Active\":1");
      connections.assertOpen();
      assertThat(proxies(host)).isEqualTo(first);

      // Another heap size needs another process, as another jar does.
      var loop =
          "rm -f /tmp/stop; until [ -e /tmp/stop ]; do "
              + NEW_REQUESTS
              + "; sleep 0.05; done >/tmp/asked 2>&1 </dev/null &";
      host.exec("sh", "-c", loop).ok();
      daemon.kill();
      daemon.start("SKEP_PROXY_HEAP=200m");
      Await.within(
          TIMEOUT,
          "only the new proxy listens",
          () -> {
            var listeners = host.exec("ss", "-Htlnp", "sport = :7000").ok();
            return listeners.contains("pid=")
                && !listeners.contains("pid=" + first.getFirst() + ",");
          });
      connections.assertOpen();
      assertThat(proxies(host)).hasSize(2);
    }
    Await.within(TIMEOUT, "the old proxy has exited", () -> proxies(host).size() == 1);
    host.exec("touch", "/tmp/stop").ok();
    assertThat(host.exec("cat", "/tmp/asked").ok().lines()).isNotEmpty().containsOnly("ok");

    killProxy(host);
    daemon.kill();
    killProxy(host);
    daemon.start("SKEP_PROXY_HEAP=200m");
    awaitOutput(host, NEW_REQUESTS + " && skep route logs", "safe.lan");
    for (var read : new String[] {"skep route logs logged.lan", "cat " + ACCESS_LOG}) {
      assertThat(host.exec("sh", "-c", read).stdout()).containsOnlyOnce(" /without-daemon ");
    }
  }

  private static void killProxy(Host host) {
    Await.within(TIMEOUT, "one proxy runs", () -> proxies(host).size() == 1);
    host.exec("kill", "-9", proxies(host).getFirst()).ok();
    awaitServed(host);
  }

  /// Of all threads. 0x2400 is CAP_NET_BIND_SERVICE and CAP_NET_RAW.
  private static void assertUnprivileged(Host host, String pid) {
    var fields = "grep -hE '^(Uid|Gid|Groups|CapPrm):' /proc/%s/task/*/status".formatted(pid);
    assertThat(host.exec("sh", "-c", fields).stdout().lines().map(String::strip))
        .containsOnly(
            "Uid:\t65530\t65530\t65530\t65530",
            "Gid:\t65530\t65530\t65530\t65530",
            "Groups:",
            "CapPrm:\t0000000000000000",
            "CapPrm:\t0000000000002400");
    for (var secret :
        new String[] {"/var/lib/skep/.", "/run/skep/skep.sock", "/run/skep-proxy/."}) {
      var asProxy = "setpriv --reuid 65530 --regid 65530 --clear-groups test -r " + secret;
      assertThat(host.exec(asProxy.split(" ")).exit()).as(secret).isOne();
    }
  }

  private static void awaitOutput(Host host, String script, String expected) {
    Await.within(
        TIMEOUT,
        script + " prints " + expected,
        () -> host.exec("sh", "-c", script).stdout().contains(expected));
  }
}
