package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The copier in its unit, beside the daemon's hardened one: no freeze outlives the process that
/// made it, and a move keeps what only root can keep.
@Tag("slow")
@DeletesHosts
final class CopierTest {
  private static final String DATA = "/var/lib/docker/volumes/data/_data";

  /// Half of the longest pause, so a thaw in this time is not the watchdog's timer.
  private static final Duration THAW_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String IS_FROZEN =
      """
      id=$(docker ps -q --no-trunc)
      files=$(find /sys/fs/cgroup -path "*$id*" \\( -name freezer.state -o -name cgroup.events \\))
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

  private static final String DESCRIBE =
      """
      cd %s/files
      find . -printf '%%p %%y %%m %%U:%%G %%T@ %%n %%s %%l\\n' | sort
      find . -type f -exec cksum {} + | sort
      find . ! -type l | sort | xargs getfattr -d -m '^(user|trusted|system|security.cap)' -e hex
      du -k sparse; stat -c '%%a %%u' ..
      """
          .formatted(DATA);

  @TempDir Path home;

  @ParameterizedTest
  @ValueSource(strings = {"--systemd", "--cgroup2"})
  void a_freeze_ends_whatever_is_killed_and_a_move_keeps_all_metadata(String kindOfHost) {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    var lab = Lab.recreate(2, kindOfHost);
    try {
      var source = lab.host(2);
      if (kindOfHost.equals("--cgroup2")) {
        assertThat(source.engine()).matches(Host.Engine::usesCgroup2WithSystemd);
      }
      var operator = Operator.at(home);
      var hosts = List.of("root@" + lab.host(1).address(), "root@" + source.address());
      operator.skep("bootstrap", "apply", "--yes", hosts.getFirst(), hosts.getLast()).ok();
      var manager = lab.host(1);
      sh(manager, "skep volume create --node docker-node02 data");
      sh(
          manager,
          "skep service create --name app --mount src=data,dst=/data --health-cmd true"
              + " --health-interval 500ms --health-retries 1 --health-start-period 30s "
              + lab.image("nginx"));
      fill(source);
      var container = sh(source, "docker ps -q");
      var described = sh(source, DESCRIBE);
      assertThat(described).contains("trusted.t", "posix_acl_default", "security.capability");

      sh(manager, "skep volume update --standby 10s --max-pause 1m data");
      var copier = "systemctl kill -s KILL 'skep-copier-*'";
      for (var kill :
          List.of(
              "sleep 3; systemctl kill -s KILL skep",
              "systemctl kill -s KILL --kill-who=main 'skep-copier-*'",
              copier,
              "systemctl kill -s STOP skep; " + copier + "; systemctl kill -s KILL skep")) {
        sh(source, HOLD_FREEZE + kill);
        awaitThaw(source, kill);
      }
      sh(manager, "skep volume update --max-pause 5s data");
      Await.within(
          TIMEOUT,
          "a round is given up at the limit",
          () -> {
            sh(source, HOLD_FREEZE + "while is_frozen; do sleep 0.1; done");
            return sh(
                    manager, "sleep 5; skep volume inspect --pretty data; skep volume inspect data")
                .contains("raise --max-pause");
          });
      assertThat(sh(source, "docker ps -q")).as("no health check ended it").isEqualTo(container);

      sh(manager, "skep volume update --standby off data; skep volume mv data docker-node01");

      assertThat(sh(manager, DESCRIBE)).isEqualTo(described);
      var units = "systemctl list-units --all --no-legend 'skep-copier-*'";
      Await.within(TIMEOUT, "the idle copier ends", () -> sh(source, units).isEmpty());
    } finally {
      var log = "journalctl --no-pager -n 40 -u skep -u 'skep-copier-*'; skep volume inspect data";
      lab.hosts().forEach(host -> System.out.println(host.exec("sh", "-c", log).stdout()));
      Skep.scrap(lab);
    }
  }

  /// The task keeps changing a large file, so that each freeze has work to do.
  private static void fill(Host host) {
    sh(
        host,
        """
        set -e; cd %s; head -c 100M /dev/urandom >busy; chown 70 .; chmod 750 .; mkdir files; cd files
        mkdir shared; setfacl -m d:u:1234:rx,g:77:rwx shared; chmod g+s shared
        echo one >owned; chown 999:998 owned; chmod 6750 owned; ln owned shared/hard
        setfattr -n user.u -v 1 owned; setfattr -n trusted.t -v 2 owned
        echo two >capable
        setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 capable
        ln -s /no/such/file link; chown -h 5:6 link; mknod null c 1 3
        truncate -s 200M sparse; echo end >>sparse; sync sparse
        docker exec -d $(docker ps -q) sh -c 'while sleep 0.2; do echo x >>/data/busy; done'
        """
            .formatted(DATA));
  }

  private static void awaitThaw(Host host, String after) {
    Await.within(
        THAW_TIMEOUT,
        "the thaw after " + after,
        () -> host.exec("sh", "-c", IS_FROZEN + "[ -n \"$files\" ] && ! is_frozen").exit() == 0);
  }

  private static String sh(Host host, String script) {
    return host.exec(TIMEOUT, "sh", "-c", script).ok();
  }
}
