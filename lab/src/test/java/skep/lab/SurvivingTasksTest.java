package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// One manager and two workers keep their healthy containers through short cuts, an update that
/// fits nowhere, and a node that cannot pull.
@Tag("slow")
final class SurvivingTasksTest {

  private static final Duration SETTLED = Duration.ofMinutes(2);

  /// The check makes a task take 40 s to become healthy.
  private static final String[] SLOW_START = {
    "--health-cmd", "sleep 40", "--health-interval", "1s", "--health-timeout", "1m"
  };

  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts();
    skep.form("worker", "worker");
  }

  @AfterEach
  void remove() {
    skep.ok(1, "service", "rm", "web");
    Await.within(SETTLED, "the tasks are gone", () -> skep.running("web", 1, 2, 3) == 0);
  }

  private static void create(int replicas, String... flags) {
    var words = new ArrayList<>(List.of("service", "create", "-d", "--name", "web"));
    words.addAll(List.of("--replicas", String.valueOf(replicas)));
    words.addAll(List.of(flags));
    words.add(skep.image("nginx:1"));
    skep.ok(1, words.toArray(String[]::new));
    var count = replicas + "/" + replicas;
    Await.within(SETTLED, "web runs", () -> skep.typed(1, "service ls").stdout().contains(count));
  }

  private static List<String> containers() {
    return List.of(1, 2, 3).stream()
        .map(host -> skep.shell(host, "docker ps -q --filter name=web.").ok())
        .toList();
  }

  private static void cut(int host, String shownMeanwhile) {
    skep.host(host).cut();
    try {
      Await.within(
          SETTLED,
          "node ls shows " + shownMeanwhile,
          () ->
              skep.typed(1, "node ls").stdout().toLowerCase(Locale.ROOT).contains(shownMeanwhile));
    } finally {
      skep.host(host).heal();
    }
    skep.typed(1, "node wait docker-node02 docker-node03").ok();
  }

  @Test
  void short_cuts_of_the_manager_and_of_a_worker_stop_no_container() {
    skep.typed(1, "node pause docker-node01").ok();
    create(2, SLOW_START);
    skep.typed(1, "node activate docker-node01").ok();
    var before = containers();

    cut(1, "disconnected");
    assertThat(skep.typed(1, "service ps -q web").ok().lines()).hasSize(2);
    cut(2, "down");

    assertThat(skep.typed(1, "service ps -q web").ok().lines()).hasSize(3);
    Await.within(
        SETTLED,
        "the successor is cancelled",
        () ->
            skep.typed(1, "service ps -q -f desired-state=running web").ok().lines().count() == 2);
    Await.within(SETTLED, "only the old containers run", () -> containers().equals(before));
  }

  @Test
  void an_update_that_fits_nowhere_leaves_the_container_running() {
    create(1);
    var before = containers();

    var update = skep.typed(1, "service update --reserve-memory 900G --timeout 8s web");

    assertThat(update.exit()).isNotZero();
    assertThat(update.stdout() + update.stderr()).contains("insufficient resources");
    assertThat(containers()).isEqualTo(before);
  }

  @Test
  void a_node_that_cannot_pull_fails_no_release() {
    var rule = "iptables -%s OUTPUT -p tcp --dport 5000 -j REJECT --reject-with tcp-reset";
    skep.typed(1, "node pause docker-node03").ok();
    create(3);
    skep.typed(1, "node activate docker-node03").ok();
    skep.shell(3, rule.formatted("I")).ok();
    try {
      skep.typed(1, "service update --image %s web".formatted(skep.image("nginx:2"))).ok();

      assertThat(skep.running("web", 1, 2)).isEqualTo(3);
      assertThat(skep.typed(1, "node inspect docker-node03").ok()).contains("\"FailedStarts\": 1");
    } finally {
      skep.shell(3, rule.formatted("D")).ok();
      skep.typed(1, "node activate docker-node03").ok();
    }
  }
}
