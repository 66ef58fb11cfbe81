package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/// A project with a host directory, a renamed volume and many files is backed up and verified. Its
/// data is lost, which stops retention, and `up --restore` brings it back. The methods run in order
/// on one host.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class ProjectBackupsTest {
  /// It has the plan that covers all volumes of `web`.
  private static final String UPLOADS = "host--srv--lab-uploads";

  private static final String SERVICES =
      """
      services:
        web:
          image: IMAGE
          volumes: ["data:/data", "cache:/cache", "/srv/lab-uploads:/up"]
          deploy: {update_config: {monitor: 1ms}}
      volumes: {data: {}, cache: {}}
      """;

  private static final String SETTINGS =
      """
      x-skep-backup:
        repo: /srv/lab-repo
        password-secret: pw
        schedule: "0 0 29 2 *"
        keep: last=5
        max-pause: 1m
        exclude: [cache]
        verify-schedule: "@yearly"
        verify-command: {web: test -s /up/photo}
      """;

  private final DataSwarm swarm = BackupSwarm.formed();

  @Test
  @Order(1)
  void up_warns_of_data_that_no_schedule_covers() {
    swarm.sh(1, "rm -rf /srv/lab-{uploads,repo} /srv/backed-up; mkdir -p /srv/backed-up/shop").ok();
    append(SERVICES.replace("IMAGE", swarm.skep().image("nginx")));
    sh("skep up -q").ok();
    inWeb("echo a >/up/photo; echo c >/cache/x; cd /data; seq 12000 | xargs touch");
    sh("sed -i 's/\"data:/\"rows:/; s/{data:/{rows:/' compose.yaml; skep up -q --keep-data").ok();

    var byFlags = "skep volume backup shop_cache --repo /srv/lab-repo --password-secret pw ";
    assertThat(sh(byFlags + "--schedule @yearly --command date; skep up -q").ok())
        .contains("no backup schedule covers");
    sh("skep volume backup shop_cache --schedule off").ok();
    append(SETTINGS);
    assertThat(sh("skep up -q").ok()).doesNotContain("warning");
  }

  @Test
  @Order(2)
  void many_files_are_backed_up_while_they_are_written_and_pass_the_verification() {
    inWeb("date >/data/log; while sleep 0.1; do date >>/data/log; done >/dev/null 2>&1 &");
    swarm.awaitOutput("volume inspect --pretty " + UPLOADS, "at '0 0 29 2 *'");

    sh("skep volume backup " + UPLOADS).ok();
    sh("skep volume verify shop_data").ok();
    assertThat(sh("skep volume backup shop_data --resume-retention").exit()).isEqualTo(4);
  }

  @Test
  @Order(3)
  void a_host_directory_with_files_is_left_alone() {
    loseVolumes();
    var occupied = sh("skep up -q --restore");
    assertThat(occupied.exit()).isNotZero();
    assertThat(occupied.stdout()).contains("/srv/lab-uploads has files");
    assertThat(sh("skep up -q --restore --restore-skip nope").exit()).isEqualTo(2);

    sh("echo newer >/srv/lab-uploads/photo").ok();
    assertThat(sh("skep up -q --restore --restore-skip " + UPLOADS).ok())
        .contains("restoring shop_rows on");
    assertThat(inWeb("cat /up/photo")).isEqualTo("newer");
  }

  @Test
  @Order(4)
  void a_missing_host_directory_is_restored_with_the_renamed_volume() {
    loseVolumes();
    sh("rm -r /srv/lab-uploads; skep up -q --restore").ok();

    assertThat(inWeb("ls /data | wc -l; ls /cache; cat /up/photo")).isEqualTo("12001\na");
    assertThat(sh("cat /srv/lab-uploads/photo").ok()).isEqualTo("a");
  }

  @Test
  @Order(5)
  void retention_is_stopped_until_its_plan_resumes_it() {
    swarm.awaitOutput("volume ls", "RETENTION STOPPED");
    assertThat(sh("skep volume backup shop_rows --resume-retention").stdout())
        .contains("no backup plan of its own");

    sh("skep volume backup --resume-retention " + UPLOADS).ok();
    assertThat(sh("skep volume ls").ok()).doesNotContain("RETENTION STOPPED");
    assertThat(sh("skep swarm backup --resume-retention").stdout()).contains("is not stopped");
  }

  /// Without the freeze, the copy would be given up, because the file changes during it.
  @Test
  @Order(6)
  void a_single_file_in_place_is_backed_up_while_it_is_written_and_comes_back() {
    swarm.sh(1, "rm -rf /srv/backed-up/wiki; mkdir -p /srv/backed-up/{shop,wiki}").ok();
    var wiki = "cd ../wiki; ";
    sh(wiki
            + """
            head -c 30M /dev/urandom >app.db; chown 1234:4321 app.db; chmod 640 app.db
            cat >compose.yaml <<'END'
            services:
              app:
                image: %s
                volumes: ["./app.db:/app.db"]
                deploy: {update_config: {monitor: 1ms}}
            x-skep-backup:
              repo: /srv/lab-repo
              password-secret: pw
              schedule: "0 0 29 2 *"
              verify-command: test -s /app.db
            END
            skep up -q --in-place\
            """
                .formatted(swarm.skep().image("nginx")))
        .ok();
    swarm.in(1, "wiki_app", "while :; do echo row >>/app.db; done >/dev/null 2>&1 &").ok();

    sh(wiki + "skep backup --verify").ok();
    var size = "stat -c %s app.db";
    sh(wiki + "a=$(%1$s); sleep 0.3; test $(%1$s) -gt $a".formatted(size)).ok();
    sh(wiki + "skep down && mv app.db lost.db && skep up -q --restore").ok();

    assertThat(sh(wiki + "stat -c '%F %u:%g %a' app.db").ok())
        .isEqualTo("regular file 1234:4321 640");
    sh(wiki + "cmp -n $(%s) app.db lost.db".formatted(size)).ok();
    assertThat(swarm.in(1, "wiki_app", "tail -n 1 /app.db").ok()).isEqualTo("row");
    sh(wiki
            + "skep volume restore --output out.db in-place-file--srv--backed-up--wiki--app.db && cmp out.db app.db")
        .ok();
  }

  @Test
  @Order(7)
  void a_setup_whose_freeze_does_not_fit_is_repeated_with_a_longer_one() {
    var blog = "mkdir -p ../blog; cd ../blog; ";
    var file = "{image: %s, volumes: ['data:/data']}".formatted(swarm.skep().image("nginx"));
    sh(blog
            + "echo hush >pw; printf '%%s\\n' \"services: {app: %s}\" 'volumes: {data: {}}' >compose.yaml; skep up -q"
                .formatted(file))
        .ok();
    var setup = blog + "skep backup --setup --write --password-file pw --repo /srv/backed-up/";

    var failed = sh(setup + "repo --max-pause 1ms");
    assertThat(failed.exit()).isEqualTo(8);
    assertThat(failed.stdout())
        .contains(
            "needs a freeze", "  dump:\n    app:\n      volume: \"data\"", "--setup --max-pause")
        .doesNotContain("raise --max-pause", "--command", "live:");
    assertThat(sh(setup + "other").exit()).isEqualTo(4);
    sh(setup + "repo --max-pause 2ms");
    sh(setup + "repo --max-pause 1m").ok();

    assertThat(
            sh(blog + "grep max-pause compose.yaml; skep secret ls -q -f name=blog | wc -l").ok())
        .isEqualToIgnoringWhitespace("max-pause: 1m 1");
    sh(blog + "skep up -q && skep backup --verify").ok();
  }

  private void loseVolumes() {
    sh("skep down && skep volume rm --yes $(skep volume ls -q)").ok();
  }

  private void append(String text) {
    sh("cat >>compose.yaml <<'END'\n%sEND".formatted(text)).ok();
  }

  private String inWeb(String script) {
    return swarm.in(1, "shop_web", script).ok();
  }

  /// Runs in the project's directory, with both streams as the output.
  private Result sh(String script) {
    return swarm.sh(1, "exec 2>&1; cd /srv/backed-up/shop; " + script);
  }
}
