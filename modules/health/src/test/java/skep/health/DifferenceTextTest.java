package skep.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DifferenceTextTest {
  private static List<String> lines(String joined) {
    return List.of(joined.replace("BACKUP.", "Labels.skep.compose.backup.").split(" & ", -1));
  }

  @ParameterizedTest
  @CsvSource({
    "image a:1@sha256:01 -> a:1@sha256:02, image a:1 (another build)",
    "image a:1@sha256:01 -> a:12@sha256:02..., image a:1 -> a:12",
    "image a:1@sha256:01, image a:1",
    "image a:1 -> a:1@sha256:02, image a:1 -> a:1@sha256:02"
  })
  void a_screen_has_a_digest_only_if_nothing_else_differs(String line, String shown) {
    assertThat(DifferenceText.withoutDigests(line)).isEqualTo(shown);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Image: web:1 -> web:2                      | image web:1 -> web:2
          Image: web:1                               | image web:1
          Image: a@sha256:0123456789abcdef... -> b   | image a@sha256:0123456789ab -> b
          Image: a@sha256:0123456789abc... -> a@sha256:0123456789abd... | image changed
          Env.LOG_LEVEL changed & Env.a.Timeout added | environment LOG_LEVEL changed & environment a.Timeout added
          Mode.Replicated.Replicas: 1 -> 3           | replicas 1 -> 3
          Replicas: 1 -> 0                           | replicas 1 -> 0
          Args: ["a"] -> ["b"] & Command added       | command ["a"] -> ["b"] & entrypoint added
          RestartPolicy.Condition: any -> none       | restart policy any -> none
          Healthcheck.Interval: 5000000000 -> 90000000000 | health check interval 5s -> 1m30s
          StopGracePeriod: none -> 20s               | stop grace period 20s
          Resources.Limits.MemoryBytes: 0 -> 536870912 | memory limit none -> 512MiB
          Resources.Limits: none -> {"NanoCPUs":500000000,"MemoryBytes":1024,"Pids":0} | CPU limit 0.5 & memory limit 1KiB
          Resources.Limits: {"MemoryBytes":1024} -> none | memory limit removed
          Healthcheck: none -> {"Test":["CMD","a,b"],"Interval":50000... | health check added & health check test ["CMD","a,b"]
          Healthcheck: none -> {"Test":["CMD","curl... | health check added
          Ulimits: none -> [{"Name":"nofile","Soft":9,"Hard":10},{"Name":"core","So... | ulimits nofile 9 10, core ...
          SkepOptions.ShmSize: none -> 67108864      | shm size 64MiB
          SkepDependsOn.shop_db: none -> service_healthy | depends on shop_db added: service_healthy
          UpdateConfig: none -> {"Parallelism":1,"FailureAction":"pause","MaxFailureRatio":0... | update_config added
          UpdateConfig added & Labels.skep.compose.update-order added | update_config added
          UpdateConfig.Order changed & Labels.skep.compose.update-order removed | update_config order changed
          Labels.skep.compose.one-shot changed       | restart policy changed
          Labels.skep.stopped.replicas: 1 -> none    | record of its stop removed
          ForceUpdate: 1 -> 2                        | forced restart
          EndpointSpec.Ports.8080->80/tcp added & Ports.0->53/udp removed | port 8080:80 added & port 53/udp removed
          EndpointSpec.Ports.81->80/tcp.PublishMode: ingress -> host | port 81:80: publish mode ingress -> host
          Labels.skep.route.app.example.com: none -> 80,tls | route app.example.com added: 80,tls
          EndpointSpec.Ports.81->80/tcp.SkepHostIPs: none -> ["0.0.0.0"] | port 81:80: host addresses all -> IPv4 only
          EndpointSpec.Ports.81->80/tcp.SkepHostIPs: ["::"] -> none | port 81:80: host addresses IPv6 only -> all
          EndpointSpec.Ports.81->80/tcp.SkepHostIPs: ["127.0.0.1","::1"] -> none | port 81:80: host addresses 127.0.0.1, ::1 -> all
          Labels.skep.route.a.test: 80 -> none       | route a.test removed
          Labels.tier: a -> b & Labels.tier: a -> b  | label tier: a -> b
          Labels.json: none -> {"Name":1}            | label json: {"Name":1}
          Labels.skep.compose.later: none -> 1       | label skep.compose.later: 1
          Labels.skep.schedule: 5 * * * * -> 30 4 * * 7 | schedule hourly at :05 -> on Sundays at 04:30
          Labels.skep.schedule: @daily -> 0 3 1 * *  | schedule daily -> at '0 3 1 * *'
          Mounts./var/lib/pg.d.VolumeOptions.Labels.skep.standby: none -> 5m | volume /var/lib/pg.d: standby every 5m
          Mounts./d.VolumeOptions: {"Labels":{"skep.standby":"5m"}} -> none | volume /d: standby removed
          Mounts./d.VolumeOptions added              | volume /d: volume options added
          Mounts./d: none -> {"Type":"volume","Source":"data","Target":"/... | volume /d added: data
          Mounts./a.conf.Source: /var/lib/skep/files/trees/tree-1... -> /var/lib/skep/files/trees/tree-2... | volume /a.conf: project files changed
          Mounts./d.VolumeOptions.Labels.skep.files.tree changed & Mounts./d.VolumeOptions.Labels.skep.files.version changed | volume /d: project files changed
          Labels.skep.compose.earlier-files: true -> none | earlier form of its files removed
          Secrets.key.SecretID: a -> b & Secrets.key: other data | secret key: data changed
          Configs./a.File.Mode: 292 -> 256           | config /a: mode 0444 -> 0400
          BACKUP.keep: none -> daily=7 & BACKUP.password-secret: none -> restic & BACKUP.repo: none -> s3:h/b & BACKUP.schedule: none -> 0 3 * * * & BACKUP.timezone: none -> Europe/Berlin | backup daily at 03:00 Europe/Berlin to s3:h/b, keep daily=7
          BACKUP.keep added & BACKUP.repo added      | backup settings added
          BACKUP.keep: a -> none & BACKUP.repo: /b -> none | backup settings removed
          BACKUP.password-secret: a -> b & BACKUP.repo: /a -> /b | backup password secret a -> b, repository /a -> /b
          BACKUP.schedule: 0 3 * * * -> 0 4 * * *    | backup schedule daily at 03:00 -> daily at 04:00
          on n1 & label skep.standby=5m & no label a & set aside on n2 | on n1 & standby every 5m & label a removed & set aside on n2
          SkepWebhook added & Values.TOKEN changed & Host m1 added | webhook added & variable TOKEN changed & host m1 added
          SkepOfLaterRelease.SomeField: 1 -> 2       | of later release some field 1 -> 2
          task web.1 & and 3 more                    | task web.1 & and 3 more
          """)
  void paths_become_words(String given, String expected) {
    assertThat(DifferenceText.of(lines(given))).isEqualTo(lines(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | Env.A added & order stop-first: it has a device | db restarts (stop-first: it has a device)
          true  | Labels.a added & order start-first: it has a route | db gets a rolling update (start-first: it has a route)
          true  | Mode.Replicated.Replicas: 1 -> 2 & BACKUP.repo added | no restart
          true  | Mounts./d.VolumeOptions.Labels.skep.standby: none -> 5m | no restart
          true  | Mounts./d.VolumeOptions: none -> {"Labels":{"skep.standby":"5m"}} | no restart
          false | Labels.a added                      | label a added
          true  | Env.A added                         | environment A added
          true  | Labels.a added & restarts after web | restarts after web
          """)
  void a_plan_ends_with_what_is_known_of_restarts(boolean hasOrder, String given, String last) {
    assertThat(DifferenceText.ofPlan("db", lines(given), hasOrder)).endsWith(last);
  }

  @Test
  void a_stack_is_translated_service_by_service() {
    var given =
        lines("a: Image: x:1 -> x:2 & a: BACKUP.repo: none -> /b & B: created with image y");

    assertThat(DifferenceText.ofStack(given, DifferenceText::of))
        .containsExactly("a: image x:1 -> x:2", "a: backup to /b", "B: created with image y");
    assertThat(DifferenceText.ofStack(given, DifferenceText::brief))
        .containsExactly("a: image", "a: backup", "B: created with image y");
  }
}
