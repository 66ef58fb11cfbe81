package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.engine.docker.FrozenHealth.NotedFreeze;

class FreezingTest {
  private static final List<String> HYBRID =
      List.of(
          "25 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw",
          "31 30 0:27 / /sys/fs/cgroup/unified rw shared:10 - cgroup2 cgroup2 rw",
          "35 30 0:31 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu",
          "36 30 0:32 /host /sys/fs/cgroup/freezer rw - cgroup cgroup rw,freezer");

  @ParameterizedTest
  @CsvSource({
    "3:cpu:/host/docker/abc 7:freezer:/host/docker/abc 0::/docker/abc, freezer/docker/abc",
    "0::/system.slice/docker-abc.scope, unified/system.slice/docker-abc.scope",
    "0::/system.slice/docker-abc.scope/init.scope, unified/system.slice/docker-abc.scope",
    "7:freezer:/host 0::/system.slice/ssh.service, ''",
    "7:freezer:/elsewhere/abc, ''"
  })
  void only_the_cgroup_of_the_container_is_frozen(String cgroups, String expected) {
    var found = CgroupPaths.freezer("abc", List.of(cgroups.split(" ")), HYBRID);

    assertThat(found.map(path -> Path.of("/sys/fs/cgroup").relativize(path).toString()).orElse(""))
        .isEqualTo(expected);
  }

  @Test
  void a_command_waits_for_the_freeze_of_its_own_container() throws Exception {
    var gate = new FreezeGate();
    gate.freezeUntil("db", Instant.now().plus(Duration.ofHours(1)));
    gate.enter("web");
    var entry =
        new FutureTask<>(() -> {
          gate.enter("db");
          return true;
        });
    var thread = Thread.ofPlatform().start(entry);
    Await.await("the command waits", () -> thread.getState() == Thread.State.TIMED_WAITING);

    gate.freezeUntil("db", Instant.EPOCH);

    assertThat(entry.get(Await.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  /// Checks run every second, and three failures make a container unhealthy.
  @ParameterizedTest
  @CsvSource({
    "4, 3, 3, true", // still frozen
    "4, 5, 5, true",
    "4, 9, 8, true",
    "4, 10, 9, false", // it goes on failing
    "4, 300, 3, false" // the freeze was long ago
  })
  void checks_that_a_freeze_fails_do_not_count(
      int pauseSeconds, int nowSeconds, int failed, boolean isExcused) {
    var freeze = new NotedFreeze(Instant.EPOCH, Duration.ofSeconds(pauseSeconds));
    var second = Duration.ofSeconds(1);

    assertThat(freeze.excuses(failed, 3, second, second, Instant.ofEpochSecond(nowSeconds)))
        .isEqualTo(isExcused);
  }
}
