package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `examples/django` loses its only host, and comes back by the runbook "Everything lost" from a
/// fresh clone. Its database is dumped, its uploads are read live, and its values are in files that
/// git ignores. Host 1 is the first swarm, host 2 the second, and host 3 has the laptop's Engine
/// and the repository.
@Tag("slow")
final class EverythingLostTest {
  private static final String PROJECT =
      """
      printf '%s\\n' .env mail.env signing.key >.gitignore
      printf '%s\\n' SITE=app.example.com "SECRET_KEY='s3cr3t \\$key'" DB_PASSWORD=s3cr3t-db >.env
      printf '%s\\n' SITE=app.example.com SECRET_KEY=change-me DB_PASSWORD=change-me >.env.example
      echo MAIL_PASSWORD=s3cr3t-mail >mail.env; echo s3cr3t-signing >signing.key
      sed -i 's/^  worker:$/&\\n    env_file: [mail.env]\\n    secrets: [signing]/; /skep.route/d' compose.yaml
      echo 'secrets: {signing: {file: ./signing.key}}' >>compose.yaml
      git init -q; git config user.name Operator; git config user.email operator@example.com
      git add -A; git commit -qm first
      """;

  private static final String CONTENT =
      "skep exec -T db psql -XAtc 'select text, attachment from notes_note order by id' -c '\\du reader';"
          + " skep exec -T worker sh -c 'sha256sum media/*; stat -c \"%u %a\" media; echo $SECRET_KEY $DB_PASSWORD $MAIL_PASSWORD; cat /run/secrets/signing'";

  @AutoClose
  private final BareHosts hosts = BareHosts.many(3, "--rough", "--containerd-store", "h1,h2,h3");

  @TempDir Path home;

  @Test
  void a_fresh_clone_brings_back_rows_files_and_values() throws IOException {
    var operator = Operator.at(home);
    try {
      var first = DjangoLaptop.create(operator, hosts.lab(), hosts.host(3));
      first.provideImages();
      first.type(PROJECT).ok();
      var before = runAndBackUp(first);
      hosts.host(1).kill();
      first.type("git clone -q . ../fresh/notes").ok();
      var laptop = first.in("fresh/notes");

      var steps = ManualBlock.under("runbooks.md", "Everything lost");
      laptop
          .type(steps.getFirst().text().replaceFirst("root@.*", "--yes " + login(operator, 2)))
          .ok();
      var restore =
          steps
              .getLast()
              .text()
              .replace("shop-", "notes-")
              .replace("s3-key-id ~/s3-key-id.txt", "ssh-key ~/backup-key")
              .replace("s3-key ~/s3-secret-key.txt", "known-hosts ~/backup-host");
      var refused = laptop.type("cp .env.example .env\n" + restore);
      assertThat(refused.exit()).isEqualTo(4);
      assertThat(refused.stdout())
          .contains("DB_PASSWORD, SECRET_KEY", "--restore-skip")
          .doesNotContain("s3cr3t");
      laptop.type("rm .env\n" + restore.lines().toList().getLast()).ok();

      assertThat(laptop.type(CONTENT).ok()).isEqualTo(before);
      assertThat(laptop.type("git status --short --ignored").ok()).isEmpty();
      laptop.type("echo '# changed' >>notes/views.py; skep up").ok();
      assertThat(laptop.type(CONTENT).ok()).isEqualTo(before);
      laptop.type("skep backup --verify").ok();
    } finally {
      operator.disconnect();
    }
  }

  /// Deploys the project, fills it with data, backs it up, and returns the output of `CONTENT`.
  private String runAndBackUp(DjangoLaptop laptop) {
    laptop.type("skep bootstrap apply --yes --open-firewall " + login(laptop.operator(), 1)).ok();
    laptop.type("skep up").ok();
    laptop
        .type(
            """
            skep exec -T web python manage.py shell -c "
            from notes.models import Note; from django.core.files.base import ContentFile
            for n in range(20): Note.objects.create(text=f'note {n}', attachment=ContentFile(bytes([n]) * 50000, name=f'{n}.bin'))"
            skep exec -T db psql -c 'create role reader'
            """)
        .ok();
    laptop.type("skep backup --setup --write " + laptop.provideRepository()).ok();
    for (var heading : List.of("Uploads", "PostgreSQL")) {
      var lines = ManualBlock.under("data/large-backups.md", heading).getFirst().text();
      laptop.type("tail -n +2 >>compose.yaml <<'END'\n%sEND".formatted(lines)).ok();
    }
    laptop.type("git commit -qam backups; skep up").ok();
    assertThat(laptop.type("skep backup --verify").ok()).contains("dump of notes_data");
    assertThat(
            laptop.type("skep volume restic notes_media ls latest --tag volume=notes_media").ok())
        .contains("/.live/_data/19.bin");
    assertThat(laptop.type("skep status").stdout().lines())
        .noneMatch(line -> line.matches(" *data +(GAP|FAILING).*"))
        .anyMatch(line -> line.contains("notes_data: backup"));
    var content = laptop.type(CONTENT).ok();
    assertThat(content)
        .contains(
            "note 19|19.bin", "reader", "s3cr3t $key s3cr3t-db s3cr3t-mail", "s3cr3t-signing");
    return content;
  }

  private String login(Operator operator, int host) {
    return "--ssh-config %s ubuntu@%s"
        .formatted(operator.sshConfig(), hosts.host(host).publicAddress());
  }
}
