package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An image that the registry lacks, an Engine that has stopped and a damaged certificate: skep
/// names the cause and a way out, and works again afterwards. Host 1 is the manager, host 2 a
/// worker.
@Tag("slow")
final class BadInputTest {
  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts(2);
    skep.form("worker");
  }

  @Test
  void an_image_that_does_not_exist_is_reported_in_the_registrys_words() {
    var missing = skep.image("none");

    var refused = skep.run(1, "service", "create", "--name", "noimage", missing);
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.stderr()).contains(missing);
    assertThat(skep.ok(1, "service", "ls")).doesNotContain("noimage");

    var created =
        skep.typed(1, "service create --no-resolve-image --name noimage --timeout 2s " + missing);

    assertThat(created.exit()).isEqualTo(5);
    assertThat(created.stderr()).contains("skep service why noimage");
    // A registry may take its time to say so, the more so when an engine asks for the first time.
    Await.within(
        Duration.ofMinutes(2),
        "the task is rejected and another made",
        () -> tasks("noimage").size() > 1);
    assertThat(tasks("noimage"))
        .hasSizeBetween(2, 5) // at once after the first failure, then 5 s and more apart
        .anyMatch(row ->
            row.contains(" Rejected ")
                && row.contains("manifest for " + missing + ":latest not found"));
    skep.ok(1, "service", "rm", "noimage");
  }

  @Test
  void without_its_engine_a_node_is_down_and_its_tasks_run_elsewhere() {
    skep.typed(1, "service create -d --replicas 2 --name engineless " + skep.image("nginx")).ok();
    Await.within(Skep.SOON, "a task runs there", () -> skep.running("engineless", 2) == 1);

    skep.host(2).stopEngine();

    Await.within(
        Skep.SOON, "all tasks run on the other node", () -> skep.running("engineless", 1) == 2);
    assertThat(skep.ok(1, "node", "ls")).containsPattern("docker-node02 +Down ");
    assertThat(skep.ok(1, "node", "inspect", "docker-node02")).containsIgnoringCase("engine");
    skep.host(2).startEngine();
    Await.within(
        Skep.SOON,
        "the node is ready again",
        () -> skep.ok(1, "node", "ls").lines().filter(row -> row.contains(" Ready ")).count() == 2);
    skep.ok(1, "service", "rm", "engineless");
  }

  @Test
  void a_damaged_certificate_stops_the_daemon_and_is_named() {
    var file = "/var/lib/skep/certificates/node.crt";
    skep.killDaemon(2);
    skep.shell(2, "cp -p " + file + " /root/whole").ok();
    skep.shell(2, "printf '\\377\\000\\377' | dd bs=1 seek=300 conv=notrunc of=" + file).ok();

    var refused = skep.run(2, "daemon");

    assertThat(refused.exit()).as(refused.stderr()).isEqualTo(1);
    assertThat(refused.stderr()).contains(file, "restore", "join").doesNotContain("    at ");
    skep.shell(2, "cp -p /root/whole " + file).ok();
    skep.startDaemon(2);
    Await.within(Skep.SOON, "it is a member", () -> skep.ok(2, "info").contains("Swarm: active"));
  }

  private static List<String> tasks(String service) {
    return skep.ok(1, "service", "ps", service).lines().skip(1).toList();
  }
}
