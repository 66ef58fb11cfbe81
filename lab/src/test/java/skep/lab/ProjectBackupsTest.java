package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A project with a host directory, a renamed volume and many files, on one host: scheduled backups
/// and verifications, a stop of retention, and `up --restore` after its data is lost.
@Tag("slow")
final class ProjectBackupsTest {
  private static String composeFile(String image) {
    return """
      services:
        web:
          image: %s
          stop_grace_period: 1s
          volumes: ["data:/data", "cache:/cache", "/srv/lab-uploads:/up"]
      volumes: {data: {}, cache: {}}
      """
        .formatted(image);
  }

  private static final String SETTINGS =
      """
      x-skep-backup:
        repo: /srv/lab-repo
        password-secret: pw
        schedule: "* * * * *"
        keep: last=5
        exclude: [cache]
        verify-schedule: "@weekly"
        verify-command: {web: test -s /up/photo}
      """;

  private static final String IN_WEB =
      "docker exec $(docker ps -qf label=com.docker.swarm.service.name=shop_web) ";

  private final BackupSwarm swarm = BackupSwarm.formed();

  @Test
  void a_project_is_backed_up_verified_and_restored() {
    write(">", composeFile(swarm.skep().image("nginx")));
    sh("rm -rf /srv/lab-uploads /srv/lab-repo; skep up -q").ok();
    sh(IN_WEB + "sh -c 'echo a >/up/photo; echo c >/cache/x; cd /data; seq 12000 | xargs touch'")
        .ok();
    sh("sed -i 's/\"data:/\"rows:/; s/{data:/{rows:/' compose.yaml; skep up -q --keep-data").ok();
    var byFlags = "skep volume backup shop_cache --repo /srv/lab-repo --password-secret pw ";
    assertThat(sh(byFlags + "--schedule @yearly --command date; skep up -q").ok())
        .contains("no backup schedule covers");
    sh("skep volume backup shop_cache --schedule off").ok();

    write(">>", SETTINGS);
    assertThat(sh("skep up -q").ok()).doesNotContain("warning");
    var writer = "while sleep 0.1; do date >>/data/log; done";
    sh(IN_WEB.replace("exec", "exec -d") + "sh -c '" + writer + "'").ok();
    await("skep volume ls --format {{.LastBackup}} | sed \"s,just now,0s ago,\"", " ago");
    sh("skep volume verify shop_data").ok();
    assertThat(sh("skep volume backup shop_data --resume-retention").exit()).isEqualTo(4);

    var lose = "until skep down; do sleep 2; done; skep volume rm --yes $(skep volume ls -q)";
    sh(lose).ok();
    var occupied = sh("skep up -q --restore");
    assertThat(occupied.exit()).isNotZero();
    assertThat(occupied.stdout()).contains("/srv/lab-uploads has files");
    sh("rm -r /srv/lab-uploads").ok();
    assertThat(sh("skep up -q --restore --restore-skip nope").exit()).isEqualTo(2);
    sh("skep up -q --restore").ok();
    assertThat(sh(IN_WEB + "sh -c 'ls /data | wc -l; ls /cache'; cat /srv/lab-uploads/photo").ok())
        .isEqualTo("12001\na");

    sh(lose).ok();
    // Retention has been stopped since the first loss, and may have seen another backup.
    var skipped =
        sh("skep up -q --restore --restore-at 0s --restore-skip host--srv--lab-uploads").ok();
    assertThat(skipped).contains("restoring shop_rows on");
    assertThat(sh(IN_WEB + "cat /up/photo").ok()).isEqualTo("a");
    await("skep volume ls", "RETENTION STOPPED");
    assertThat(sh("skep volume backup shop_rows --resume-retention").stdout())
        .contains("no backup plan of its own");
    sh("skep volume backup host--srv--lab-uploads --resume-retention").ok();
    assertThat(sh("skep volume ls").ok()).doesNotContain("RETENTION STOPPED");
    assertThat(sh("skep swarm backup --resume-retention").stdout()).contains("is not stopped");
  }

  private void write(String redirection, String text) {
    sh("cat %scompose.yaml <<'END'\n%sEND".formatted(redirection, text)).ok();
  }

  private void await(String command, String text) {
    try {
      Await.within(
          Duration.ofMinutes(3),
          text,
          () -> swarm.sh(1, "sleep 2; " + command).stdout().contains(text));
    } finally {
      sh("skep volume inspect --pretty $(skep volume ls -q)");
    }
  }

  /// Runs in the project's directory, with both streams as the output.
  private Result sh(String script) {
    var result = swarm.sh(1, "exec 2>&1; mkdir -p /srv/shop; cd /srv/shop; " + script);
    System.out.printf("$ %s%n%s", script, result.stdout());
    return result;
  }
}
