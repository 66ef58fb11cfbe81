package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Subprocess;
import skep.cluster.Programs;
import skep.cluster.data.backups.WeakRepository;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.data.copier.TestCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Types the commands of the manual's page about `skep volume restic`, with real restic. The
/// uploads are read live.
@Tag("lab")
final class RepositoryRecipesTest {
  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private ComposeDirectory shop;
  private Path repository;
  private String first;

  @BeforeEach
  void backUp() throws IOException {
    InProcessCopier.requirePrograms();
    TestCopier.requireProgram("restic");
    repository = directory.resolve("backups/shop");
    shop =
        ComposeDirectory.create(directory, "shop")
            .write("old.txt", "old-hush")
            .write("new-password.txt", "new-hush\n")
            .compose(
                """
                services:
                  web: {<<: *base, volumes: ["media:/media", "data:/data"]}
                volumes: {media: {}, data: {}}
                x-skep-backup:
                  repo: %s/backups/${COMPOSE_PROJECT_NAME}
                  password-secret: shop-backup-password
                  schedule: "0 0 29 2 *"
                  live: [media]
                """
                    .formatted(directory));
    WeakRepository.create(repository, "old-hush");
    swarm = new VirtualSwarm();
    skep("secret create shop-backup-password " + shop.path().resolve("old.txt")).exits(0);
    skep("up").exits(0);
    Files.writeString(swarm.container("shop_web").file("/media/logo.png"), "a logo\0");
    assertThat(skep("backup").exits(0).out())
        .contains("files of shop_data (", "files of shop_media (");
    first = skep("volume snapshots -q shop_media").out().strip();
  }

  private Run skep(String line) {
    var run = swarm.skep(Map.of("HOME", "/nowhere", "PWD", shop.path().toString()), line);
    assertThat(run.out() + run.err()).doesNotContain("-hush");
    return run;
  }

  /// The commands under a heading, without `skep` and without a redirection of the output.
  private List<String> recipe(String heading) throws IOException {
    var page = Files.readString(Path.of("../docs/data/restic.md"));
    var section = page.split("\n## " + heading + "\n", 2)[1].split("\n## ", 2)[0];
    return Pattern.compile("(?m)^ *skep ([^>\n]*)")
        .matcher(section)
        .results()
        .map(it -> it.group(1).replace("SNAPSHOT", first).strip())
        .toList();
  }

  @Test
  void one_file_comes_back_and_the_history_has_the_command() throws IOException {
    var lines = recipe("Getting one file back");
    skep(lines.get(0)).exits(0);
    var path =
        skep(lines.get(1))
            .exits(0)
            .out()
            .lines()
            .filter(it -> it.endsWith("/logo.png"))
            .findFirst();

    skep(lines.get(2).replace("PATH", path.orElseThrow())).exits(0).prints("a logo\0");

    assertThat(skep("changes shop_media").out()).contains("run restic dump");
    assertThat(skep("volume restic shop_media dump " + first + " /none").exits(1).err())
        .contains("/none", "restic exited with code");
  }

  @Test
  void a_terminal_gets_whole_characters_and_no_escape_sequence() throws IOException {
    var text = "€".repeat(100_000);
    Files.writeString(swarm.container("shop_web").file("/media/prices"), text + "\u001b[2J");
    skep("backup").exits(0);
    var snapshots = skep("volume snapshots -q shop_media").out().lines();
    var snapshot = snapshots.filter(it -> !it.equals(first)).findFirst().orElseThrow();
    var path =
        skep("volume restic shop_media ls " + snapshot)
            .out()
            .lines()
            .filter(it -> it.endsWith("/prices"))
            .findFirst()
            .orElseThrow();
    var terminal = new ByteArrayOutputStream();

    var line = "volume restic shop_media dump %s %s".formatted(snapshot, path);
    swarm.onTerminal(Map.of("HOME", "/nowhere"), line, terminal).exits(0);

    assertThat(terminal.toString(UTF_8).replace(text, "TEXT")).isEqualTo("TEXT\\u001b[2J");
  }

  @Test
  void a_reader_that_leaves_makes_the_result_unknown() {
    var shown = new ByteArrayOutputStream();
    var failingOnce =
        new FilterOutputStream(shown) {
          private boolean hasFailed;

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            if (!hasFailed) {
              hasFailed = true;
              throw new IOException("Broken pipe");
            }
            out.write(bytes, offset, length);
          }
        };

    swarm
        .onTerminal(Map.of("HOME", "/nowhere"), "volume restic shop_media check", failingOnce)
        .exits(1);

    assertThat(shown.toString(UTF_8)).contains("result is unknown").doesNotContain("cannot run");
  }

  @Test
  void a_value_that_looks_like_refused_flags_works_as_a_separate_argument() {
    assertThat(skep("volume restic shop_media snapshots -Hprod").exits(1).err())
        .contains("refuses -Hprod", "separate argument");
    skep("volume restic shop_media snapshots -H prod").exits(0);
  }

  @Test
  void an_unknown_volume_is_named() {
    assertThat(skep("volume restic nosuch snapshots").exits(3).err())
        .contains("nosuch")
        .doesNotContain("upgrade");
  }

  @Test
  void the_lock_of_a_killed_restic_stops_no_command() throws IOException {
    var kill =
        "mkfifo never; restic -r \"$1\" -p old.txt --no-cache backup --stdin 0<>never >/dev/null 2>&1 &"
            + " until ls \"$1\"/locks | grep -qE '^[0-9a-f]{64}$'; do sleep 0.1; done; kill -9 $!; wait";
    Programs.output(Subprocess.of("sh", "-c", kill, "sh", repository.toString()).in(shop.path()));
    assertThat(repository.resolve("locks")).isNotEmptyDirectory();

    skep("volume restic shop_media check").exits(0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cat masterkey",
        "restore latest",
        "--verbose cat masterkey",
        "ls -r /other latest",
        "ls -qo sftp.command=id latest",
        "check --password-command=id",
        "dump --target logo.png latest /logo.png",
        "dump -t logo.png latest /logo.png",
        "dump -qtfile latest /logo.png",
        "snapshots --cache-dir /dev/null/cache"
      })
  void no_argument_reaches_a_key_another_repository_or_a_file_of_the_node(String words) {
    assertThat(skep("volume restic shop_media " + words).exits(1).err())
        .containsAnyOf("must be one of", "refuses");
    skep("volume restic shop_media -- snapshots --json --group-by host").exits(0);
  }

  @Test
  void a_snapshot_and_its_data_are_removed() throws IOException {
    for (var line : recipe("Freeing a full repository")) {
      skep(line).exits(0);
    }

    skep("volume snapshots -q shop_media").prints("");
    skep("volume verify shop_data").exits(0);
  }

  @Test
  void damaged_packs_are_replaced_and_backups_work_again() throws IOException {
    var damage =
        "for f in data/*/*; do chmod u+w $f; printf XXXX | dd of=$f bs=1 seek=20 conv=notrunc; done";
    Programs.output(Subprocess.of("sh", "-ec", damage).in(repository));
    assertThat(skep("volume verify shop_media").exits(1).err()).contains("only after a repair");
    assertThat(skep("backup --verify").exit()).as("a new backup alone").isNotZero();
    var lines = recipe("Repairing a damaged repository");

    var check = skep(lines.getFirst()).exits(1);
    for (var id :
        Pattern.compile("\\b\\p{XDigit}{64}\\b")
            .matcher(check.out() + check.err())
            .results()
            .map(MatchResult::group)
            .toList()) {
      Files.deleteIfExists(repository.resolve("data").resolve(id.substring(0, 2)).resolve(id));
    }
    skep(lines.get(1)).exits(0);
    skep(lines.get(2)).exits(0);

    skep("volume restic shop_media dump "
            + skep("volume snapshots -q shop_media").out().lines().toList().getLast()
            + " /.live/_data/logo.png")
        .exits(0)
        .prints("a logo\0");
  }

  @Test
  void the_password_changes_in_each_repository_that_shares_the_secret() throws IOException {
    WeakRepository.create(directory.resolve("backups/staging"), "old-hush");
    skep("up -p staging").exits(0);
    var lines = recipe("Changing the password");
    var stdin = System.in;
    try {
      for (var project : List.of("shop", "staging")) {
        System.setIn(Files.newInputStream(shop.path().resolve("new-password.txt")));
        skep(lines.get(0).replace("shop", project).replaceFirst("<.*", "")).exits(0);
      }
    } finally {
      System.setIn(stdin);
    }

    assertThat(skep(lines.get(1).replace("new-", shop.path() + "/new-")).exits(0).err())
        .contains("shop_media", "staging_media", "each repository needs a key");
    var old =
        skep(lines.get(2))
            .exits(0)
            .out()
            .lines()
            .filter(it -> it.matches(" \\p{XDigit}{8} .*"))
            .findFirst();
    skep(lines.get(3).replace("KEY", old.orElseThrow().substring(1, 9))).exits(0);

    skep("backup media").exits(0);
    skep("backup -p staging media").exits(0);
    assertThat(
            Subprocess.of(
                    "restic",
                    "-r",
                    repository.toString(),
                    "--no-cache",
                    "-p",
                    shop.path() + "/old.txt",
                    "snapshots")
                .noTimeout()
                .run()
                .isOk())
        .isFalse();
  }
}
