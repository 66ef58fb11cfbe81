package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.BackupPlan;
import skep.model.JobSchedule;
import skep.spec.BackupOptions.SftpLocation;

class BackupOptionsTest {

  /// @param line `name=value;...`, added to a valid plan
  private static BackupPlan plan(String line) {
    var values = new TreeMap<>(Map.of("repo", "/backups", "password-secret", "pw"));
    for (var pair : line.split(";", -1)) {
      var parts = pair.split("=", 2);
      values.put(parts[0], parts[1]);
    }
    return BackupOptions.ofFlags(values).plan();
  }

  @Test
  void labels_and_flags_give_the_same_plan() {
    var labels =
        Map.of(
            "skep.backup.repo", "/backups/",
            "skep.backup.password-secret", "pw",
            "skep.backup.schedule", "@daily",
            "skep.backup.keep", "weekly=4, daily=7",
            "other", "x");

    var plan = BackupOptions.ofLabels(labels).orElseThrow().plan();

    assertThat(plan).isEqualTo(plan("schedule=@daily;keep=daily=7,weekly=4"));
    assertThat(plan.schedule()).contains(new JobSchedule("@daily", "UTC"));
    assertThat(plan.keep()).isEqualTo(Map.of("daily", "7", "weekly", "4"));
    assertThat(plan.maxPause()).isEqualTo(Duration.ofSeconds(5));
    assertThat(BackupOptions.ofLabels(Map.of("backup", "daily"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          repo=backups                          | --repo must be /DIRECTORY
          repo=/                                | --repo must be /DIRECTORY
          repo=/a/../etc                        | --repo must be /DIRECTORY
          repo=/run/backups                     | a directory on a disk
          repo=rclone:remote:x                  | --repo must be
          repo=s3:host                          | --repo must be
          repo=s3:https://id:hunter2@host/b     | --repo must be
          repo=sftp:host:/x                     | --repo must be
          repo=sftp:-oProxyCommand=x@host:/x    | --repo must be
          repo=sftp:me@-oProxyCommand:/x        | --repo must be
          repo=s3:host/bucket                   | needs --s3-key-id-secret and --s3-key-secret
          repo=sftp:me@host:/x;ssh-key-secret=k | needs --known-hosts-secret
          password-secret=                      | needs --password-secret
          s3-region=eu                          | --s3-region does not apply
          keep=daily=7                          | --keep needs --schedule
          timezone=UTC                          | --timezone needs --schedule
          schedule=@daily;keep=daily=0          | invalid rule "daily=0"
          schedule=@daily;keep=                 | invalid rule ""
          schedule=@daily;keep=7                | invalid rule "7"
          schedule=@daily;keep=last=1,last=2    | invalid rule "last=2"
          schedule=@daily;keep=within=5m        | invalid rule
          max-pause=0s                          | --max-pause must be a duration
          max-pause=5                           | --max-pause must be a duration
          timeout=1000h                         | --timeout must be a duration
          command=                              | --command is empty
          shedule=@daily                        | unknown option --shedule
          """)
  void bad_options_get_one_line_without_credentials(String options, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> plan(options))
        .withMessageContaining(message)
        .withMessageNotContainingAny("\n", "hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    "sftp:me@host:/srv/repo, me, host, 22",
    "sftp:u1-sub2@u1.example.com:repo, u1-sub2, u1.example.com, 22",
    "sftp://u1@u1.box.example:23/backups, u1, u1.box.example, 23",
    "sftp://me@10.0.0.1:23//srv/repo, me, 10.0.0.1, 23",
    "sftp://me@[fd00::1]:2222/repo, me, fd00::1, 2222"
  })
  void the_server_of_an_sftp_repository(String location, String user, String host, int port) {
    assertThat(SftpLocation.parse(location)).contains(new SftpLocation(user, host, port));
  }
}
