package skep.shell.origin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// `up` and `down` from several checkouts, with git and a virtual swarm.
@Tag("slow")
@Timeout(180)
final class OriginsTest {
  private static final String UP = "up --no-wait --pull never";

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path root;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private Run in(String directory, String line, String... typed) {
    var environment = Map.of("HOME", root.toString(), "PWD", root.resolve(directory).toString());
    return swarm.skep(environment, line, typed);
  }

  private void sh(String script) {
    var tools =
        """
        project() { mkdir -p "$1"; echo "services: {web: {image: '$2'}}" >"$1/compose.yaml"; }
        commit() { git -C "$1" add -A; git -C "$1" -c user.name="$2" -c user.email=a@b commit -qm "$1" --allow-empty; }
        """;
    var result = Subprocess.of("sh", "-ec", tools + script).in(root).run();
    assertThat(result.isOk()).as(result.stderr()).isTrue();
  }

  @Test
  void another_repository_or_path_needs_consent_and_a_clone_does_not() {
    sh(
        """
        project shop/deploy shop; project shop/old/deploy old; git init -q shop; commit shop Ann
        git -C shop remote add origin https://ann:hunter2@git.example/acme/shop.git
        git clone -q shop clone; git -C clone remote set-url origin git@git.example:acme/shop
        project blog/deploy blog; git init -q blog; commit blog Bob
        project copy/deploy shop
        """);
    in("shop/deploy", UP).exits(0).complains("");
    var version = "service inspect web -f {{.SpecVersion.Index}}";
    var before = in("shop/deploy", version).exits(0).out();

    assertThat(in("clone/deploy", UP).exits(0).complains("").out()).contains("up to date");
    assertThat(in("blog/deploy", UP + " --yes").exits(9).err())
        .contains("deployed from deploy/ in git.example/acme/shop,", "--confirm deploy")
        .doesNotContain("hunter2");
    in("shop/old/deploy", UP).exits(9);
    in("blog/deploy", "down").exits(9);
    in("blog/deploy", UP, "n").exits(9);
    in("blog/deploy", UP + " --confirm blog").exits(9);
    assertThat(in("blog/deploy", UP + " --dry-run").exits(0).err()).startsWith("warning: stack");
    assertThat(in("copy/deploy", UP).exits(9).err()).contains("(outside git)", "--confirm deploy");
    in("copy/deploy", UP + " --yes").exits(0);
    in("copy/deploy", UP, "").exits(9);
    in("blog/deploy", UP).exits(9);
    in("shop/deploy", version).prints(before);

    in("blog/deploy", UP, "y").exits(0);
    in("blog/deploy", UP).exits(0).complains("");
    in("shop/deploy", UP).exits(9);
    in("shop/deploy", UP + " --confirm deploy").exits(0);
    in("shop/deploy", "down", "").exits(9);
    in("shop/deploy", "down", "y").exits(0);
    in("blog/deploy", UP).exits(0).complains("");
    in(".", "down -p deploy").exits(0);
  }

  @Test
  void a_release_has_the_commit_of_its_images() {
    sh("project forum forum:1; git init -q forum; commit forum Ann");
    in("forum", "up --pull never -p forum-staging").exits(0);
    sh("commit forum Bob");

    in("forum", UP + " --images-from forum-staging").exits(0);

    var format = " --format '{{.Commit}} {{.Author}}'";
    var tested = in("forum", "stack revisions forum-staging" + format).exits(0).out();
    assertThat(tested).endsWith(" Ann\n");
    in("forum", "stack revisions forum" + format).prints(tested);
  }

  @Test
  void revisions_tell_commit_author_and_rollback() {
    sh("project wiki wiki:1; git init -q wiki; git -C wiki config user.name Eve; commit wiki Ann");
    in("wiki", UP).exits(0);
    sh("commit wiki Bob");
    in("wiki", UP).exits(0);
    sh("project wiki wiki:2");
    in("wiki", UP).exits(0);

    in("wiki", "stack rollback --detach --yes --to 1 wiki").exits(0);

    var format =
        " --format '{{.Revision}} {{len .Commit}} {{.Author}} {{.Uncommitted}} {{.Rollback}}'";
    var expected = "1 7 Ann  \n2 13 Eve yes \n3 7 Ann  yes\n";
    in("wiki", "stack revisions wiki" + format).prints(expected);
    in("wiki", "service revisions web" + format).prints(expected);
    assertThat(in("wiki", "stack revisions wiki").out()).contains("rollback to 1: ");
    in("wiki", "releases --format {{.Subject}}").prints("wiki\nwiki\nwiki\n");
    assertThat(in("wiki", "releases").out()).as("in a pipe").doesNotContain("SUBJECT");
  }

  @Test
  void releases_behind_a_link_are_one_place_and_an_earlier_name_is_kept() {
    sh("project r1 a; project r2 a; ln -s r1 current; project r3 b; ln -s r3 live");
    in("current", UP).exits(0);
    sh("ln -sfn r2 current");
    assertThat(in("current", UP).exits(0).complains("").out()).contains("current is up to date");

    in("r3", UP).exits(0);
    assertThat(in("live", UP).exits(0).err()).contains("goes on as stack r3").hasLineCount(1);
    in("live", "service inspect web -f {{.Spec.Name}}").prints("r3_web\n");
  }

  @Test
  void another_repository_changes_no_variable_and_deletes_no_data() {
    sh(
        """
        for repository in ours theirs; do
          mkdir -p $repository/app; git init -q $repository
          echo 'services: {db: {image: db, volumes: ["data:/data"]}}' >$repository/app/compose.yaml
          echo 'volumes: {data: {name: app-data}}' >>$repository/app/compose.yaml
          commit $repository Ann
        done
        """);
    in("ours/app", "up --pull never").exits(0);
    in("ours/app", "env set A=1").exits(0);

    assertThat(in("theirs/app", "env set B=2").exits(9).err()).contains("add --confirm app");
    in("theirs/app", "env rm A").exits(9);
    in("theirs/app", "env set -p app C=3").exits(0);
    in("ours/app", "env ls -q").prints("A\nC\n");

    in("theirs/app", "compose down -v --confirm app").exits(9);
    in("ours/app", "down").exits(0);
    in("theirs/app", "compose down -v --yes").exits(9);
    in("theirs/app", "compose down -v --confirm app").exits(9);
    assertThat(in("ours/app", "compose -p app-staging down -v --yes").exits(0).err())
        .contains("app-data stays: it has the data of app");
    in("ours/app", "volume inspect app-data").exits(0);
    in("ours/app", "compose down -v --yes").exits(0);
    in("ours/app", "volume inspect app-data").exits(3);
  }

  @Test
  void a_project_that_keeps_an_earlier_name_has_its_variables() {
    sh("project v1 'web:${TAG:?}'; ln -s v1 newest");
    in("v1", "env set TAG=7").exits(0);
    in("v1", UP).exits(0);

    assertThat(in("newest", UP).exits(0).out()).contains("v1 is up to date");
    sh("project v2 'web:${TAG:?}'; ln -s v2 other");
    in("other", "env set TAG=8").exits(0);
    in("newest", "compose config --images").prints("web:7\n");
    in("other", "compose config --images").prints("web:8\n");
  }

  @Test
  void behind_a_link_a_path_starts_at_the_link() {
    sh(
        """
        mkdir -p site/releases/1 site/shared; ln -s releases/1 site/today
        echo FROM=shared >site/shared/.env; echo text >site/shared/page
        echo 'services: {web: {image: web, env_file: ../shared/.env, environment: [X],' \\
          'volumes: ["../shared/page:/page:ro"]}}' >site/releases/1/compose.yaml
        """);

    var plan = in("site/today", UP + " --dry-run").exits(0);
    assertThat(plan.out() + plan.err()).contains("shared/page").doesNotContain("does not exist");
    in("site/today", UP).exits(0);
    in("site/today", "env set --no-wait X=1").exits(0).complains("");

    assertThat(in("site/today", "service inspect today_web").out()).contains("FROM=shared", "X=1");
    assertThat(in("site/today", UP).exits(0).out()).contains("today is up to date");
  }

  @Test
  void a_one_off_run_does_not_change_the_files_of_the_origin() {
    sh("project news news; echo 'services: {web: {hostname: prod}}' >news/prod.yaml");
    var up = UP + " -f compose.yaml -f prod.yaml";
    in("news", up).exits(0);

    in("news", "compose run -d --pull never web").exits(0);

    in("news", up).exits(0).complains("");
  }

  @Test
  void another_swarm_than_last_time_asks_and_warns() throws IOException {
    sh("project mail mail");
    in("mail", UP).exits(0);
    try (var files = Files.list(root.resolve(".local/state/skep/projects"))) {
      Files.writeString(files.findFirst().orElseThrow(), "other\nswarm prod (ID other)\n");
    }

    in("mail", UP, "no").exits(9);
    assertThat(in("mail", UP).exits(9).err()).contains("mail last went to swarm prod");
    in("mail", UP + " --yes").exits(0);
    in("mail", UP, "no").exits(0).complains("");
  }
}
