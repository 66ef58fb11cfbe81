package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The copier in its unit, beside the daemon's hardened one: no freeze outlives the process that
/// made it, and a move keeps what only root can keep.
///
/// The methods run in order. The data begins on host 2, which has cgroup v2, and moves to host 1,
/// which has this machine's cgroups.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class CopierTest {
  private static final String DATA = DataSwarm.dataOf("data");
  private static final String KILL_DAEMON = "systemctl kill -s KILL skep";
  private static final String KILL_COPIER =
      "systemctl kill -s KILL --kill-who=main 'skep-copier-*'";
  private static final String KILL_COPIER_UNIT = "systemctl kill -s KILL 'skep-copier-*'";
  private static final String KILL_BOTH_UNITS =
      "systemctl kill -s STOP skep; " + KILL_COPIER_UNIT + "; " + KILL_DAEMON;

  /// Half of the longest pause, so a thaw in this time is not the watchdog's timer.
  private static final Duration THAW_TIMEOUT = Duration.ofSeconds(30);

  private static final String IS_FROZEN =
      """
      id=$(docker ps -q --no-trunc)
      files=$(find /sys/fs/cgroup -path "*$id*" \\( -name freezer.state -o -name cgroup.events \\) 2>/dev/null)
      is_frozen() { grep -qsxE 'FROZEN|frozen 1' $files; }
      """;

  /// Stops rsync during a freeze, so that the round cannot end it.
  private static final String HOLD_FREEZE =
      IS_FROZEN
          + """
          until is_frozen && rsync=$(pgrep -x rsync) && kill -STOP $rsync && is_frozen; do
            [ -z "$rsync" ] || kill -CONT $rsync
            rsync=; sleep 0.02
          done
          """;

  private static final String FILL =
      """
      set -e; cd %s; head -c 50M /dev/urandom >busy; chown 70 .; chmod 750 .; mkdir files; cd files
      mkdir shared; setfacl -m d:u:1234:rx,g:77:rwx shared; chmod g+s shared
      echo one >owned; chown 999:998 owned; chmod 6750 owned; ln owned shared/hard
      setfattr -n user.u -v 1 owned; setfattr -n trusted.t -v 2 owned
      echo two >capable
      setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 capable
      ln -s /no/such/file link; chown -h 5:6 link; mknod null c 1 3
      truncate -s 8M sparse; echo end >>sparse; sync sparse
      """
          .formatted(DATA);

  private static final String DESCRIBE =
      """
      cd %s/files
      find . -printf '%%p %%y %%m %%U:%%G %%T@ %%n %%s %%l\\n' | sort
      find . -type f -exec cksum {} + | sort
      find . ! -type l | sort | xargs getfattr -d -m '^(user|trusted|system|security.cap)' -e hex
      du -k sparse; stat -c '%%a %%u' ..
      """
          .formatted(DATA);

  private final Skep skep = twoKindsOfHosts();
  private final DataSwarm swarm = new DataSwarm(skep);
  private String container = "";

  private static Skep twoKindsOfHosts() {
    DataSwarm.hostsWithSystemd(1, "--systemd");
    return Skep.onFreshHosts(2, "--cgroup2");
  }

  /// The task keeps changing a large file, so that each freeze has work to do.
  @BeforeAll
  void start_a_busy_task() {
    assertThat(skep.host(2).engine()).matches(Host.Engine::usesCgroup2WithSystemd);
    skep.form("worker");
    swarm.typed("volume create --node docker-node02 data").ok();
    swarm
        .typed(
            "service create -d --name app --mount src=data,dst=/data --health-cmd true --init"
                + " --health-interval 500ms --health-retries 1 --health-start-period 30s "
                + skep.image("nginx")
                + " sh -c 'while sleep 0.05; do echo x >>/data/busy; done'")
        .ok();
    swarm.awaitOutput("service ls", "1/1");
    swarm.awaitMarked("data");
    swarm.sh(2, FILL).ok();
    container = swarm.sh(2, "docker ps -q").ok();
  }

  @AfterAll
  void scrap() {
    var log = "journalctl --no-pager -n 40 -u skep -u 'skep-copier-*'";
    skep.lab().hosts().forEach(host -> System.out.println(host.exec("sh", "-c", log).stdout()));
    Skep.scrap(skep.lab());
  }

  @Order(1)
  @ParameterizedTest
  @ValueSource(strings = {KILL_DAEMON, KILL_COPIER, KILL_COPIER_UNIT, KILL_BOTH_UNITS})
  void a_freeze_ends_whatever_is_killed(String kill) {
    assertThawAfter(kill, 2, "1m");
  }

  @Test
  @Order(2)
  void a_freeze_ends_at_its_limit_and_fails_no_health_check() {
    // The round may end just before its rsync is stopped.
    Await.within(
        TIMEOUT,
        "a backup is given up at the limit",
        () -> assertThawAfter("true", 2, "4s").stderr().contains("raise --max-pause"));

    assertThat(swarm.sh(2, "docker ps -q").ok()).isEqualTo(container);
  }

  @Test
  @Order(3)
  void a_move_keeps_all_metadata() {
    var described = swarm.sh(2, DESCRIBE).ok();
    assertThat(described).contains("trusted.t", "posix_acl_default", "security.capability");

    swarm.typed("volume mv data docker-node01").ok();

    assertThat(swarm.sh(1, DESCRIBE).ok()).isEqualTo(described);
  }

  /// The watchdog thaws in the first case, and the next copier in the second.
  @Order(4)
  @ParameterizedTest
  @ValueSource(strings = {KILL_COPIER, KILL_COPIER_UNIT})
  void a_freeze_also_ends_with_the_cgroups_of_this_machine(String kill) {
    assertThawAfter(kill, 1, "1m");
  }

  @Test
  @Order(5)
  void an_idle_copier_ends() {
    var units = "systemctl list-units --all --no-legend 'skep-copier-*'";
    Await.within(TIMEOUT, "the idle copier ends", () -> swarm.sh(2, units).ok().isEmpty());
  }

  /// Repeats a backup until its freeze is held, runs a script on the home, and waits for the thaw.
  ///
  /// @return the result of that backup
  private Result assertThawAfter(String script, int home, String maxPause) {
    var isHeld = new AtomicBoolean();
    var backups =
        CompletableFuture.supplyAsync(
            () -> {
              while (true) {
                var result =
                    swarm.typed(
                        "volume backup --max-pause %s data - >/dev/null".formatted(maxPause));
                if (isHeld.get()) {
                  return result;
                }
              }
            },
            Thread::startVirtualThread);
    try {
      swarm.sh(home, HOLD_FREEZE).ok();
    } finally {
      isHeld.set(true);
    }
    swarm.sh(home, script).ok();
    Await.within(
        THAW_TIMEOUT,
        "the thaw after " + script,
        () -> swarm.sh(home, IS_FROZEN + "[ -n \"$files\" ] && ! is_frozen").exit() == 0);
    return backups.join();
  }
}
