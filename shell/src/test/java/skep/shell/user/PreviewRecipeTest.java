package skep.shell.user;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.base.text.ShellWords;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;
import skep.text.JsonText;

/// The recipes of `team.md` as printed, with the project of the guide, by a deployer of a swarm in
/// this process. Host names end in `.test`, so that certificates come from the swarm's own CA.
final class PreviewRecipeTest {
  private static final Path DOCS = Path.of("../docs");

  /// Stands in for Docker: each build gives the same image, as for a pull request without changes.
  private static final String BUILDER =
      """
      #!/bin/sh
      case "$1 $2" in
        "image inspect") echo sha256:unknown ;;
        save*) cat "${0%/*}/built.tar" ;;
      esac
      """;

  @TempDir static Path root;
  @AutoClose private static VirtualSwarm swarm;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private static ServerSocketChannel login;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    assertThat(Files.writeString(root.resolve("docker"), BUILDER).toFile().setExecutable(true))
        .isTrue();
    SampleImages.write(root.resolve("built.tar"), "web");
    Files.createDirectory(root.resolve("checkout"));
    var key = Files.writeString(root.resolve("checkout/a.conf"), SampleKeys.line(1));
    admin(
            "user add ci --key %s --role deploy --stack shop,blog,shop-pr-* --host app.example.test --host pr-*.example.test --image postgres --network proxy"
                .formatted(key))
        .exits(0);
    login = UserSockets.open(swarm.socket(1), 1, root.resolve("ci"));
    for (var secret : List.of("password", "s3-key-id", "s3-key")) {
      admin("secret create shop-backup-%s %s".formatted(secret, key)).exits(0);
    }
    admin("network create proxy").exits(0);
  }

  private static Run run(Path socket, Map<String, String> variables, String line) {
    var environment = new TreeMap<>(variables);
    environment.putAll(
        Map.of("HOME", "/nowhere", "PATH", root + ":/usr/bin:/bin", "PWD", root + "/checkout"));
    return swarm.skep(environment, ApiClient.unix(socket).withTimeout(Await.LIMIT), line);
  }

  private static Run admin(String line) {
    return run(swarm.socket(1), Map.of(), line);
  }

  private static Run ci(String line) {
    return run(root.resolve("ci"), Map.of(), line);
  }

  private static List<String> blocks(String page, String section, String language)
      throws IOException {
    var text = Files.readString(DOCS.resolve(page)).replace("example.com", "example.test");
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(text.substring(text.indexOf(section)))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /// Runs a block of the page as a job of its own, which has only the variables of the CI system.
  private static Run job(int number) throws IOException {
    var script =
        blocks("hosts/team.md", "## Deploying from CI", "sh")
            .get(number)
            .replace("$PREVIEW_PASSWORD", "preview")
            .replace("$PR", "7")
            .lines()
            .toList();
    var variables = new TreeMap<String, String>();
    for (var line : script.subList(0, script.size() - 1)) {
      assertThat(line).startsWith("export ");
      ShellWords.split(line).stream()
          .skip(1)
          .map(word -> word.split("=", 2))
          .forEach(pair -> variables.put(pair[0], pair[1]));
    }
    assertThat(script.getLast()).startsWith("skep ");
    return run(root.resolve("ci"), variables, script.getLast().substring("skep ".length()));
  }

  /// The guide's file after all of its changes. Its backups are due only on 29 February, and go to
  /// a closed port of this machine.
  private static String guideProject() throws IOException {
    var text = blocks("guide.md", "## The first deployment", "yaml").getFirst();
    for (var diff : blocks("guide.md", "## The first deployment", "diff")) {
      var before = diff.replaceAll("(?m)^\\+.*\n", "").replaceAll("(?m)^[ -]", "");
      assertThat(text).contains(before);
      text = text.replace(before, diff.replaceAll("(?m)^-.*\n", "").replaceAll("(?m)^[ +]", ""));
    }
    return (text + backupSettings())
        .replace("s3:s3.example.com", "s3:http://127.0.0.1:1")
        .replaceAll("schedule: \".*\"", "schedule: \"0 3 29 2 *\"")
        .replace("interval: 5s", "interval: 100ms");
  }

  /// The lines that `skep backup --setup` adds, as the manual shows them.
  private static String backupSettings() throws IOException {
    return Pattern.compile("(?m)^    x-skep-backup:\n(      .*\n)+")
        .matcher(Files.readString(DOCS.resolve("data/backups.md")))
        .results()
        .findFirst()
        .orElseThrow()
        .group()
        .indent(-4);
  }

  private static void write(String text) throws IOException {
    Files.writeString(root.resolve("checkout/compose.yaml"), text);
  }

  /// All that the swarm lists, except for history and certificates.
  private static List<String> state() {
    var lines = new ArrayList<String>();
    for (var list :
        List.of(
            "service ls -q",
            "network ls -q",
            "secret ls -q",
            "config ls -q",
            "volume ls -q",
            "route ls --format {{.Route}}",
            "image ls --format {{.Name}}",
            "env ls -q -p shop",
            "env ls -q -p shop-pr-7")) {
      admin(list).exits(0).out().lines().forEach(line -> lines.add(list + ": " + line));
    }
    for (var path :
        List.of("/skep/stack-origins", "/skep/stacks/shop-pr-7/sources", "/skep/volume-homes")) {
      JsonText.read(swarm.client().get(path).body())
          .items()
          .forEach(
              item -> lines.add(path + ": " + item.get("ID").text() + item.get("Name").text()));
    }
    return lines;
  }

  @Test
  void ci_deploys_production_and_a_preview_whose_removal_leaves_nothing() throws IOException {
    var project =
        guideProject()
                .replace(
                    "    build: .\n",
                    "    build: {dockerfile_inline: FROM scratch}\n    networks: [default, proxy]\n    secrets: [key]\n    configs: [conf]\n")
                .replace(
                    "postgresql/data\"]",
                    "postgresql/data\", \"./a.conf:/a.conf\", /cache, \"old:/old\"]")
                .replace("\nvolumes:\n", "\nvolumes:\n  old:\n")
            + "networks: {proxy: {external: true}}\nsecrets: {key: {environment: HOME}}\nconfigs: {conf: {content: text}}\n";
    write(project);
    admin("env set -p shop DB_PASSWORD=production").exits(0);
    admin("up -p shop --no-wait").exits(0);
    assertThat(ci("up").exits(1).err())
        .contains("this is the project checkout")
        .containsSubsequence("-p shop`", "skep user add ci");
    job(1).exits(0);
    assertThat(ci("up -p shop --no-backups").exits(4).err()).contains("shop has backups");
    var before = state();

    ci("env set -p shop-pr-7 LOG_LEVEL=debug").exits(0);
    var preview = job(2).exits(0);
    assertThat(preview.err())
        .contains("shop-pr-7 gets no backups", "so shop-pr-7_web has only its full name");
    assertThat(preview.out()).endsWith("https://pr-7.example.test\n");
    assertThat(admin("service inspect shop-pr-7_db shop-pr-7_web").out())
        .doesNotContain("backup.", "standby");
    assertThat(job(2).exits(0).out()).contains("shop-pr-7 is up to date");
    swarm.pass(Duration.ofMinutes(3));
    assertThat(admin("status shop-pr-7").out())
        .as("only the swarm's own gap is left")
        .contains("shop-pr-7: 1 gap", "no webhook");
    assertThat(job(4).out()).contains("shop-pr-7: 1 (by ci), 3m ago");

    write(project.replace(", \"old:/old\"", "").replace("  old:\n", ""));
    assertThat(ci("compose -p shop-pr-7 down -v --dry-run").exits(0).err())
        .contains("shop-pr-7_data:")
        .doesNotContain("a.conf:", "_old:", "variables");
    ci("compose -p shop-pr-7 down --purge").exits(9);
    job(3).exits(0);
    assertThat(admin("certificate ls").out()).doesNotContain("pr-7");
    assertThat(state()).containsExactlyInAnyOrderElementsOf(before);
    admin("stack revisions shop-pr-7").exits(3);
    job(3).exits(0);

    ci("down -p shop").exits(0);
    assertThat(job(1).exits(1).err())
        .contains("x-skep-backup", "an administrator runs `skep up -p shop`")
        .doesNotContain("--no-backups");
    admin("compose -p shop down -v --yes").exits(0);
    admin("env ls -q -p shop").prints("DB_PASSWORD\n");
  }

  @Test
  void an_administrator_purges_the_certificate_too_and_no_external_volume() throws IOException {
    admin("volume create wiki_theirs").exits(0);
    write(
        "services: {web: {image: postgres, labels: [skep.route.wiki.test=80], volumes: ['theirs:/a']}}\nvolumes: {theirs: {external: true, name: wiki_theirs}}");
    admin("up -p wiki").exits(0);
    assertThat(admin("certificate ls").out()).contains("wiki.test");
    write("services: {web: {image: postgres}}\nvolumes: {theirs: {external: '${UNKNOWN:?}'}}");
    assertThat(admin("compose -p wiki down -v --yes").exits(1).err()).contains("UNKNOWN");
    Files.delete(root.resolve("checkout/compose.yaml"));
    admin("compose -p wiki down --purge --yes").exits(0);
    assertThat(admin("certificate ls").out()).doesNotContain("wiki.test");
    admin("volume inspect wiki_theirs").exits(0);
  }

  @Test
  void a_deletion_that_leaves_volumes_for_lack_of_the_files_fails() throws IOException {
    write("services: {editor: {image: postgres, volumes: ['data:/notes']}}\nvolumes: {data: {}}");
    admin("up -p notes").exits(0);
    var file = root.resolve("checkout/compose.yaml");
    var text = Files.readString(file);
    Files.delete(file);

    for (var flag : List.of("--volumes", "--purge")) {
      assertThat(admin("compose -p notes down --yes " + flag).exits(1).err())
          .contains("volume notes_data stays", "in a checkout");
    }

    Files.writeString(file, text);
    admin("compose -p notes down --yes --purge").exits(0);
    admin("volume inspect notes_data").exits(3);
  }

  @Test
  void only_a_new_service_with_a_volume_needs_an_administrator_under_a_verify_command()
      throws IOException {
    var project =
        """
        x-skep-backup: {repo: /mnt/backups, password-secret: restic, verify-command: "true"}
        volumes: {a: {}, b: {}}
        services:
          db: {image: postgres, volumes: ["a:/a"]}
          web: {image: postgres}
        """;
    write(project);
    admin("up -p blog --no-wait --empty-volume blog_a").exits(0);
    write(project + "  worker: {image: postgres}");
    ci("up -p blog --no-wait").exits(0);
    assertThat(admin("service inspect blog_web").out()).contains("verify-command");
    write(project + "  worker: {image: postgres, volumes: ['b:/b']}");
    assertThat(ci("up -p blog --no-wait").exits(1).err()).contains("blog_worker", "x-skep-backup");
    admin("compose -p blog down --purge --yes").exits(0);
  }

  @Test
  void a_short_name_that_a_neighbour_needs_is_not_left_to_another_stack() throws IOException {
    write(
        "services: {db: {image: postgres}, app: {image: postgres}}\nnetworks: {default: {external: true, name: proxy}}");
    admin("up -p bank --no-wait").exits(0);
    assertThat(ci("up -p shop-pr-8").exits(1).err()).contains("alias db in network proxy");
    admin("down -p bank").exits(0);
  }
}
