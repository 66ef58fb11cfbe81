package skep.shell.user;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.Programs;
import skep.cluster.api.users.ListedRoles;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.text.JsonText;

/// Tests with real commands what a deployer's key can do to a project with backups. The backups are
/// due only on 29 February.
final class DeployerBackupsTest {
  private static final String SETTINGS =
      "x-skep-backup: {repo: /mnt/backups, password-secret: restic, schedule: '0 3 29 2 *', standby: 5m}\n";
  private static final String PROJECT =
      """
      services:
        db: {image: registry.test/db, volumes: ["data:/data", /cache, "./uploads:/uploads"]}
        web: {image: registry.test/web}
      volumes: {data: {}}
      """;

  private static final String ONE_VOLUME = PROJECT.replaceFirst(", /cache.*]", "]");

  /// A deployer's attempts on the project `shop`, in order, with at least one for each route that a
  /// deployer may write. The columns are the route, "yes" or a part of the refusal, and the command
  /// or the path and body. `plain.yaml` is the project without backup settings, which was also its
  /// first release. A change that omits the settings succeeds as long as a deployed service has
  /// settings that the leader can keep.
  private static final String ATTEMPTS =
      """
      POST /skep/services/{id}/rollback    | yes                     | service rollback -d --to 1 shop_db
      POST /services/{id}/update           | yes                     | service update -d --label-rm skep.compose.backup.schedule shop_db
      POST /services/{id}/update           | may set backup settings | service update -d --label-add skep.compose.backup.schedule=off shop_db
      POST /services/{id}/update           | may set backup settings | service update -d --label-add skep.compose.backup.exclude=shop_data shop_db
      POST /services/{id}/update           | without its backup      | service update -d --mount-add src=shop_data,dst=/data,volume-label=skep.scratch=true shop_db
      POST /services/{id}/update           | yes                     | service scale -d shop_db=0
      POST /services/{id}/update           | yes                     | service scale -d shop_db=1
      POST /skep/stacks/{id}/rollback      | yes                     | stack rollback -d --to 1 shop
      POST /skep/stacks/{id}               | yes                     | up --no-wait -p shop -f plain.yaml
      POST /skep/stacks/{id}               | would end them          | up --no-wait -p shop --no-backups
      POST /skep/stacks/{id}               | yes                     | up --no-wait -p shop -f compose.yaml
      POST /skep/stacks/{id}/access        | yes                     | /skep/stacks/shop/access {}
      POST /skep/volumes/{id}/update       | without its backup      | volume update --label-add skep.scratch=true shop_data
      POST /skep/volumes/{id}/update       | may set label           | volume update --label-add skep.backup.repo=/tmp/b --label-add skep.backup.password-secret=restic shop_data
      POST /skep/volumes/create            | already exists          | volume create --label skep.scratch=true shop_data
      DELETE /skep/volumes/{id}            | may delete the data     | volume rm --yes shop_data
      POST /secrets/{id}/update            | only administrators     | /secrets/restic/update?version=0 {}
      DELETE /secrets/{id}                 | only administrators     | secret rm restic
      POST /secrets/create                 | yes                     | secret create --label com.docker.stack.namespace=shop shop_key plain.yaml
      POST /configs/create                 | yes                     | config create --label com.docker.stack.namespace=shop shop_conf plain.yaml
      POST /configs/{id}/update            | yes                     | /configs/shop_conf/update?version=VERSION SPEC
      DELETE /configs/{id}                 | yes                     | config rm shop_conf
      POST /networks/create                | yes                     | network create --label com.docker.stack.namespace=shop shop_net
      DELETE /networks/{id}                | yes                     | network rm shop_net
      DELETE /certificates/{id}            | not found               | /certificates/shop_data
      POST /skep/images                    | has no grant            | /skep/images {"ID":"DIGEST","Name":"other.test/db","Variants":[{"Platform":{"OS":"linux","Architecture":"amd64"},"Config":"DIGEST"}]}
      DELETE /skep/images                  | No such pushed image    | /skep/images?name=registry.test/db
      DELETE /skep/stacks/{id}/kept-images | yes                     | /skep/stacks/shop/kept-images
      POST /skep/maintenance/{id}          | no project or route     | /skep/maintenance/other.test {}
      DELETE /skep/maintenance/{id}        | no maintenance          | /skep/maintenance/other.test
      POST /skep/tasks/{id}/restart        | yes                     | /skep/tasks/TASK/restart {}
      POST /skep/tasks/{id}/ignore-cluster | yes                     | /skep/tasks/TASK/ignore-cluster {}
      POST /skep/mount-sources             | needs the role admin    | /skep/mount-sources {"Paths":["/etc"]}
      POST /skep/registry-pull             | has no grant            | /skep/registry-pull?image=other.test/db {}
      POST /skep/transfers                 | needs the role admin    | volume restore --confirm shop_data shop_data data.tar
      DELETE /services/{id}                | yes                     | service rm shop_db
      POST /services/create                | without its backup      | service create -d --no-resolve-image --name shop_db --label com.docker.stack.namespace=shop --mount src=shop_data,dst=/data registry.test/db
      POST /services/{id}/update           | without its backup      | service update -d --mount-add src=shop_data,dst=/data,volume-label=skep.scratch=true shop_web
      POST /skep/stacks/{id}               | yes                     | up --no-wait -p shop -f compose.yaml
      POST /skep/stacks/{id}               | yes                     | down -p shop
      POST /skep/stacks/{id}               | without its backup      | up --no-wait -p shop -f plain.yaml
      POST /skep/stacks/{id}               | would end them          | up --no-wait -p shop --no-backups
      """;

  @TempDir static Path root;
  @AutoClose private static VirtualSwarm swarm;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private static ServerSocketChannel ciLogin;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private static ServerSocketChannel previewLogin;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    Files.createDirectories(root.resolve("checkout/uploads"));
    ciLogin = login("ci", 1, "shop,blog,wiki,tool,mail,chat");
    previewLogin = login("pr", 2, "pr-*");
    admin("secret create restic " + root.resolve("ci.pub")).exits(0);
  }

  private static ServerSocketChannel login(String name, int number, String stacks)
      throws IOException {
    var key = Files.writeString(root.resolve(name + ".pub"), SampleKeys.line(number));
    admin(
            "user add %s --key %s --role deploy --image registry.test/ --stack %s"
                .formatted(name, key, stacks))
        .exits(0);
    return UserSockets.open(swarm.socket(1), number, root.resolve(name));
  }

  private static Run run(Path socket, String line) {
    var checkout = root.resolve("checkout");
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PWD", checkout.toString()),
        ApiClient.unix(socket).withTimeout(Await.LIMIT),
        line.replace("plain.yaml", checkout.resolve("plain.yaml").toString()));
  }

  private static Run admin(String line) {
    return run(swarm.socket(1), line);
  }

  private static Run ci(String line) {
    return run(root.resolve("ci"), line);
  }

  private static Run preview(String line) {
    return run(root.resolve("pr"), line);
  }

  private static void write(String text) throws IOException {
    Files.writeString(root.resolve("checkout/compose.yaml"), text);
  }

  /// Lets the leader store backup plans and standby settings, and returns a field of the volume.
  private static String volume(String name, String field) {
    swarm.pass(Duration.ofSeconds(3));
    return JsonText.read(swarm.client().get("/skep/volumes/" + name).body()).at(field).toString();
  }

  private static String versions(String stack) {
    return swarm.state().services().values().stream()
        .filter(service -> service.stack().equals(stack))
        .map(service -> service.name() + service.version())
        .toList()
        .toString();
  }

  private static List<String[]> attempts() {
    return ATTEMPTS.lines().map(line -> line.split(" *\\| +", -1)).toList();
  }

  /// Returns the refusal, or empty if the attempt succeeds.
  private static Optional<String> refusal(String route, String attempt) {
    if (!attempt.startsWith("/")) {
      var run = ci(attempt.replace("data.tar", root.resolve("data.tar").toString()));
      return run.exit() == 0 ? Optional.empty() : Optional.of(run.err());
    }
    var task = admin("service ps -q shop_db").out().lines().findFirst().orElseThrow();
    var filled = attempt.replace("TASK", task).replace("DIGEST", "sha256:" + "a".repeat(64));
    if (attempt.contains("SPEC")) {
      var version = admin("config inspect -f {{.Version.Index}} shop_conf").exits(0).out();
      var spec = admin("config inspect -f '{{json .Spec}}' shop_conf").exits(0).out();
      filled = filled.replace("VERSION", version.strip()).replace("SPEC", spec);
    }
    var words = filled.split(" ", 2);
    var client = ApiClient.unix(root.resolve("ci"));
    try {
      var response =
          route.startsWith("POST")
              ? client.post(words[0], words[1], "")
              : client.delete(words[0], "");
      return response.status() < 300 ? Optional.empty() : Optional.of(response.body());
    } catch (ApiException e) {
      return Optional.of(ApiException.reason(e));
    }
  }

  @Test
  void every_route_that_a_deployer_may_write_has_an_attempt() {
    assertThat(attempts()).map(row -> row[0]).hasSameElementsAs(ListedRoles.ofDeployers());
  }

  @Test
  void no_route_leaves_data_in_service_without_its_backups() throws IOException {
    Files.writeString(root.resolve("checkout/plain.yaml"), ONE_VOLUME);
    write(ONE_VOLUME);
    admin("up -p shop").exits(0);
    write(SETTINGS + ONE_VOLUME);
    admin("up -p shop").exits(0);
    var plan = volume("shop_data", "Backup.Plan");
    assertThat(plan).contains("0 3 29 2 *");
    Programs.output(Subprocess.of("tar", "cf", "../data.tar", ".").in(root.resolve("checkout")));

    for (var row : attempts()) {
      var refusal = refusal(row[0], row[2]);
      if (row[1].equals("yes")) {
        assertThat(refusal).as(row[2]).isEmpty();
      } else {
        assertThat(refusal.orElse("it succeeded")).as(row[2]).contains(row[1]);
      }
      if (volume("shop_data", "Services").contains("shop_")) {
        assertThat(volume("shop_data", "Backup.Plan")).as(row[2]).isEqualTo(plan);
      }
    }

    var refusal = ci("up -p shop").exits(1).err();
    assertThat(refusal).contains("administrator runs `skep up -p shop`").doesNotContain("--no-b");
    assertThat(admin("up -p shop --no-backups").exits(4).err()).contains("shop has backups");
    admin("up -p shop").exits(0);
    assertThat(volume("shop_data", "Backup.Plan")).isEqualTo(plan);
    ci("up -p shop").exits(0);
  }

  @Test
  void a_command_that_will_be_refused_changes_nothing() throws IOException {
    write(SETTINGS + PROJECT);
    admin("up -p blog").exits(0);
    ci("compose -p blog run -d --no-deps db").exits(0);
    var before = versions("blog") + admin("service ls -q").out();

    for (var line :
        List.of("down -v --yes", "down --purge --yes", "rm -s -f -v", "down -v --dry-run")) {
      var refused = ci("compose -p blog " + line).exits(1);
      assertThat(refused.err())
          .contains("only an administrator may delete the data", "nothing was changed")
          .doesNotContain("these volumes");
      assertThat(versions("blog") + admin("service ls -q").out()).isEqualTo(before);
    }

    write(SETTINGS + PROJECT.replace("/web}", "/web, privileged: true}"));
    admin("up -p blog").exits(0);
    var services = admin("service ls -q").out();
    assertThat(ci("down -p blog").exits(1).err()).contains("only an administrator may remove");
    admin("service ls -q").prints(services);
  }

  @Test
  void a_rename_that_would_lose_the_settings_is_refused_before_the_old_service_goes()
      throws IOException {
    var project = SETTINGS + "services:\n  db: {image: registry.test/db, volumes: [/data]}\n";
    write(project);
    admin("up -p chat").exits(0);
    var before = versions("chat");
    write(project.replace("  db:", "  pg:"));

    assertThat(ci("up -p chat --keep-data").exits(1).err()).contains("`skep up -p chat`");
    assertThat(versions("chat")).isEqualTo(before);

    write(project + "  web: {image: registry.test/web}");
    ci("up -p chat").exits(0);
    write(project.replace("  db:", "  pg:") + "  web: {image: registry.test/web}");
    ci("up -p chat --keep-data").exits(0);
  }

  @Test
  void a_deployers_restore_creates_no_credentials() throws IOException {
    write(SETTINGS + PROJECT + "secrets: {restic: {environment: HOME}}");

    assertThat(ci("up -p mail --restore").exits(1).err()).contains("administrator");
    assertThat(admin("secret ls").out()).doesNotContain("mail_");
  }

  @Test
  void the_key_for_previews_is_told_of_a_clash_and_not_to_ask_for_production() throws IOException {
    write(PROJECT.replace("{data: {}}", "{data: {name: wiki_fixed}}"));
    admin("up -p wiki").exits(0);

    assertThat(preview("up -p pr-1").exits(4).err())
        .contains("pr-1 clashes with other stacks", "compose.pr-1.yaml")
        .doesNotContain("--stack");
    assertThat(preview("up -p pr-1 --share-data").exits(1).err())
        .contains("belongs to stack wiki")
        .doesNotContain("--stack");
    assertThat(preview("up -p wiki").exits(1).err()).contains("--stack wiki");
  }

  @Test
  void an_administrator_sets_a_variable_of_a_privileged_service_after_ci() throws IOException {
    var project =
        """
        services:
          web: {image: registry.test/web}
          agent: {image: registry.test/agent, privileged: true, environment: {KEY: "${KEY}"}}
        """;
    write(project);
    admin("env set -p tool KEY=first").exits(0);
    admin("up -p tool").exits(0);
    for (var key : List.of("second", "third")) {
      write(project.replace("/web}", "/web:%s}".formatted(key)));
      ci("up -p tool").exits(0);

      admin("env set -p tool KEY=" + key).exits(0);
      assertThat(admin("service inspect tool_agent").out()).contains("KEY=" + key);
    }
    write(project);
    ci("up -p tool").exits(0);
    ci("rollback -p tool").exits(0);
  }

  @Test
  void a_preview_has_no_standby_and_no_gap_until_an_administrator_deploys_its_backups()
      throws IOException {
    write(SETTINGS + PROJECT);
    assertThat(preview("up -p pr-2").exits(1).err()).contains("--no-backups");
    assertThat(preview("up -p pr-2 --no-backups").exits(0).err()).doesNotContain("warning");
    var before = versions("pr-2");

    assertThat(volume("pr-2_data", "Standby")).doesNotContain("Interval");
    assertThat(preview("status pr-2").out())
        .contains("excluded")
        .doesNotContainPattern("data +GAP");
    assertThat(preview("up -p pr-2 --no-backups").exits(0).out()).contains("up to date");
    assertThat(versions("pr-2")).isEqualTo(before);

    admin("up -p pr-2").exits(0);
    assertThat(volume("pr-2__dir--uploads", "Backup.Plan")).contains("0 3 29 2 *");
    assertThat(volume("pr-2_data", "Standby")).contains("Interval");
    assertThat(admin("status pr-2").out()).doesNotContain("excluded");
  }

  @Test
  void a_preview_flag_does_not_hide_backups_that_a_command_has_scheduled() throws IOException {
    write(ONE_VOLUME);
    admin("up -p pr-4").exits(0);
    admin(
            "volume backup pr-4_data --schedule '0 3 29 2 *' --repo /mnt/backups --password-secret restic")
        .exits(0);

    assertThat(preview("up -p pr-4 --no-backups").exits(4).err()).contains("pr-4 has backups");
    preview("up -p pr-4").exits(0);
  }

  @Test
  void a_preview_that_has_only_a_standby_copy_keeps_it() throws IOException {
    write(ONE_VOLUME.replace("{data: {}}", "{data: {labels: {skep.standby: 5m}}}"));
    preview("up -p pr-3").exits(0);
    write(SETTINGS + ONE_VOLUME);

    for (var line : List.of("up -p pr-3 --no-backups", "down -p pr-3", "up -p pr-3 --no-backups")) {
      assertThat(volume("pr-3_data", "Standby")).contains("Interval");
      preview(line).exits(0);
    }
    assertThat(volume("pr-3_data", "Standby")).contains("Interval");
    assertThat(preview("status pr-3").out()).doesNotContainPattern("data +GAP");
    preview("compose -p pr-3 down --purge --yes").exits(0);
  }
}
