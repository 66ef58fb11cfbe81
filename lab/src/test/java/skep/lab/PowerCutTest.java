package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a command has reported as done survives a power cut right after it. Host 1 is the whole
/// swarm, so no other node can repair it. Host 2 has the operator's Engine.
@Tag("slow")
final class PowerCutTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String FILE = "/var/lib/docker/volumes/data/_data/file";

  @TempDir Path home;

  @Test
  void a_bootstrap_a_pushed_image_a_backup_and_a_restore_are_durable() {
    var lab = Lab.recreate(2, "--cgroup2", "--no-java");
    try {
      var host = lab.host(1);
      var operator = Operator.at(home);

      operator.skep("bootstrap", "apply", "--yes", "root@" + host.address()).ok();
      cutPower(host);
      assertThat(operator.skep("bootstrap", "apply").ok()).contains("0 changes");

      push(lab, operator);
      cutPower(host);
      sh(host, "skep service create --name app --mount src=data,dst=/data app:1");

      sh(host, "seq 100000 >" + FILE);
      var checksum = sh(host, "cksum " + FILE);
      var generation = "skep volume inspect -f '{{range .Copies}}{{.Generation}}{{end}}' data";
      Await.within(TIMEOUT, "the volume is marked", () -> sh(host, generation).matches("\\d+"));
      sh(host, "skep volume backup --max-pause 1m data /root/data.tar");
      cutPower(host);

      // Without a task, because the start of a container would sync the disk.
      sh(host, "skep service rm app; echo changed >%1$s; sync %1$s".formatted(FILE));
      Await.within(TIMEOUT, "the task is gone", () -> sh(host, "docker ps -aq").isEmpty());
      sh(host, "skep volume restore --yes data /root/data.tar");
      cutPower(host);
      assertThat(sh(host, "cksum " + FILE)).isEqualTo(checksum);
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void push(Lab lab, Operator operator) {
    var laptop = lab.host(2);
    sh(laptop, "docker pull -q %1$s && docker tag %1$s app:1".formatted(lab.image("nginx")));
    var engine = "DOCKER_HOST=unix://" + laptop.root().resolve("run/docker.sock");
    Result.of(Operator.LIMIT, operator.command(List.of(engine), "image", "push", "app:1")).ok();
  }

  private static void cutPower(Host host) {
    host.kill();
    host.start();
    Await.within(
        TIMEOUT,
        "the node is ready again",
        () -> host.exec("skep", "node", "ls").stdout().matches("(?s).* Ready .* Leader .*"));
  }

  private static String sh(Host host, String script) {
    return host.exec(TIMEOUT, "sh", "-ec", script).ok();
  }
}
