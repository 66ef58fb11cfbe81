package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A worker that saves its work some seconds after SIGTERM still reaches its database, by its name
/// and through an encrypted network.
@Tag("lab")
@Tag("slow")
@DeletesHosts
final class ShutdownTest {
  @TempDir Path home;

  private static String inventory(Lab lab) {
    return """
      cluster: lab
      ssh: {user: root}
      hosts:
        - {name: m1, address: %s, role: manager}
        - {name: w2, address: %s, role: worker}
      """
        .formatted(lab.host(1).address(), lab.host(2).address());
  }

  private static String stack(Lab lab) {
    return """
      services:
        db:
          image: %1$s
          stop_grace_period: 1s
          deploy: {placement: {constraints: [node.role == manager]}}
        worker:
          image: %1$s
          depends_on: [db]
          entrypoint: [sh, -c]
          command:
            - trap 'sleep 5; timeout 4 wget -qO- http://db >/out/saved 2>&1; exit' TERM; sleep 999 & wait
          stop_grace_period: 15s
          volumes: [/srv/out:/out]
          deploy: {placement: {constraints: [node.role == worker]}}
      networks:
        default: {driver_opts: {encrypted: ""}}
      """
        .formatted(lab.image("nginx"));
  }

  @Test
  void work_is_saved_at_a_removal_and_at_a_shutdown() {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "there is no systemd here");
    var lab = Lab.recreate(2, "--systemd");
    try {
      var host = lab.host(2);
      var operator = Operator.at(home);
      var inventory = operator.write("hosts.yaml", inventory(lab));
      operator.skep("bootstrap", "apply", "--yes", "-f", inventory.toString()).ok();
      host.exec("mkdir", "-p", "/srv/out").ok();
      var stack = operator.write("stack.yaml", stack(lab)).toString();

      operator.skep("stack", "deploy", "--detach=false", "-c", stack, "shop").ok();
      operator.skep("stack", "rm", "shop").ok();
      assertThat(takeSaved(host)).as("at a removal").contains("index page");

      operator.skep("stack", "deploy", "--detach=false", "-c", stack, "shop").ok();
      assertEarlierTunnelIsOrdered(host);
      var standby = "ip netns exec skep ss -ltn | grep -q :15353";
      Await.within(Skep.SOON, "it listens", () -> host.exec("sh", "-c", standby).exit() == 0);
      host.shutDown();
      host.start();
      assertThat(takeSaved(host)).as("at a shutdown").contains("index page");
    } finally {
      Skep.scrap(lab);
    }
  }

  private static String takeSaved(Host host) {
    return host.exec("sh", "-c", "cat /srv/out/saved && rm /srv/out/saved").ok();
  }

  /// Only a kernel without WireGuard has such a unit. This one is named as earlier releases did.
  private static void assertEarlierTunnelIsOrdered(Host host) {
    if (host.exec("pgrep", "-x", "wireguard-go").exit() != 0) {
      return;
    }
    host.exec("systemd-run", "--description=tunnel of skep's encrypted networks", "sleep", "999")
        .ok();
    host.exec("systemctl", "restart", "skep").ok();
    Await.within(
        Skep.SOON,
        "it stops after Docker",
        () ->
            host.exec("systemctl", "show", "-p", "After", "docker")
                .stdout()
                .contains("skep-wireguard-order"));
  }
}
