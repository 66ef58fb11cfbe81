package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `docker compose` as skep's plugin on a host with systemd: in the unit that installers write, for
/// a member of the group `docker`, and under a script's `kill`.
@Tag("lab")
@Tag("slow")
final class PluginAtBootTest {
  /// The pause before `down` is longer than the daemon takes to stop.
  private static final String SETUP =
      """
      mkdir -p /srv/boot /srv/user
      echo 'services: {web: {image: "IMAGE", init: true, volumes: ["./data:/data"]}}' |
        tee /srv/boot/compose.yaml >/srv/user/compose.yaml
      cat >/etc/systemd/system/app.service <<'END'
      [Unit]
      Requires=docker.service
      After=docker.service
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      WorkingDirectory=/srv/boot
      ExecStart=docker compose up -d
      ExecStop=sh -c 'sleep 5; docker compose down >/srv/down 2>&1; echo "exit $$?" >>/srv/down'
      [Install]
      WantedBy=multi-user.target
      END
      useradd --create-home --groups docker lab-ann
      chown -R lab-ann /srv/user
      skep compose install --system
      """;

  @AutoClose private static final BareHosts HOSTS = BareHosts.withSystemd(1);

  @BeforeAll
  static void install() {
    HOSTS.install(1, Skep.jar());
    sh("skep swarm init --advertise-addr " + HOSTS.host(1).address());
    sh(SETUP.replace("IMAGE", HOSTS.lab().image("nginx")));
  }

  @Test
  void a_unit_stops_and_starts_its_project_at_a_reboot() {
    sh("systemctl enable --now app || { journalctl -u app >&2; exit 1; }");

    HOSTS.host(1).shutDown();
    HOSTS.host(1).start();

    assertThat(sh("cat /srv/down")).endsWith("exit 0");
    HOSTS.await(1, "systemctl show -P ActiveState app | grep -Ex 'active|failed'");
    assertThat(sh("systemctl show -P ActiveState app"))
        .as(sh("journalctl -u app -u skep"))
        .isEqualTo("active");
    assertThat(sh("docker ps --format '{{.Names}}'")).contains("boot-web-1");
  }

  @Test
  void an_admitted_user_deploys_while_the_daemon_starts_and_sigterm_stops_the_services() {
    assertThat(asAnn("docker compose ps").stderr()).contains("permission denied", "--docker-group");
    assertThat(sh("skep compose install --system --docker-group")).contains("the whole swarm");
    asAnn("docker compose ps").ok();
    // The init scripts of other hosts start the daemon before the Engine, too.
    sh("systemctl stop docker.socket docker; systemctl restart skep");
    HOSTS.await(1, "skep node ls");
    sh("systemctl start docker; systemctl --no-block restart skep");

    var up =
        asAnn(
            """
            docker compose up >log 2>&1 &
            until grep -q 'Following the logs' log; do kill -0 $! || break; sleep 0.2; done
            sleep 1; kill $!; wait $!; echo "exit $?"; cat log
            """);

    assertThat(up.ok()).startsWith("exit 143").contains("in place");
    assertThat(sh("docker ps --format '{{.Names}}'")).doesNotContain("user-web");
    sh("skep compose uninstall --system; skep compose install --system");
    assertThat(asAnn("docker compose ps").stderr()).contains("permission denied");
  }

  private static Result asAnn(String script) {
    return HOSTS.host(1).exec("su", "lab-ann", "-s", "/bin/sh", "-c", "cd /srv/user; " + script);
  }

  private static String sh(String script) {
    return HOSTS.sh(1, script);
  }
}
