package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// How long a client waits when the leader dies: three managers, the leader's daemon is killed
/// again and again while a client writes through one of the others. Each time counts from the kill
/// to the first acknowledged write after it. Prints median and maximum.
@Tag("slow")
@Timeout(1800)
final class FailoverTest {
  private static final int KILLS = Integer.getInteger("skep.kills", 20);
  private static final Duration BACK = Duration.ofMinutes(2);
  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
  }

  @Test
  void a_write_waits_for_the_next_leader_and_is_acknowledged() {
    var waits = new ArrayList<Duration>();
    var refused = new ArrayList<String>();

    for (int kill = 0; kill < KILLS; kill++) {
      awaitThreeManagers();
      int leader = skep.leader();
      var client = skep.socket(leader % 3 + 1);
      write(client, "before-" + kill, refused);

      skep.killDaemon(leader);
      long died = System.nanoTime();
      write(client, "after-" + kill, refused);

      waits.add(Duration.ofNanos(System.nanoTime() - died));
      assertThat(skep.ok(leader % 3 + 1, "service", "ls", "--format", "{{.Name}}").lines())
          .contains("before-" + kill, "after-" + kill);
      client.remove("before-" + kill);
      client.remove("after-" + kill);
      // The next round waits until it is back in the group.
      skep.launchDaemon(leader);
    }

    waits.sort(null);
    var median = waits.get(waits.size() / 2);
    System.out.printf(
        "failover, %d kills: median %d ms, max %d ms to the first acknowledged write; all: %s; not"
            + " acknowledged at first: %s%n",
        KILLS,
        median.toMillis(),
        waits.getLast().toMillis(),
        waits.stream().map(Duration::toMillis).toList(),
        refused);
    assertThat(median).isLessThanOrEqualTo(Await.onThisMachine(Duration.ofSeconds(2)));
    assertThat(waits.getLast()).isLessThanOrEqualTo(Await.onThisMachine(Duration.ofSeconds(10)));
  }

  /// Until it is acknowledged: a response that says otherwise is noted and tried again.
  private static void write(SwarmSocket client, String name, List<String> refused) {
    for (int attempt = 0; attempt < 10; attempt++) {
      try {
        client.create(name, 0, skep.image("nginx"));
        return;
      } catch (IllegalStateException | UncheckedIOException e) {
        refused.add(name + ": " + e.getMessage());
        if (String.valueOf(e.getCause()).contains("name conflicts")) {
          return;
        }
      }
    }
    throw new AssertionError("never acknowledged: " + refused);
  }

  private static void awaitThreeManagers() {
    Await.within(
        BACK,
        "three managers are healthy",
        () ->
            IntStream.rangeClosed(1, 3)
                .allMatch(
                    number -> {
                      var status = skep.typed(number, "swarm status --format {{.State}}");
                      return status.stdout().startsWith("HEALTHY");
                    }));
  }
}
