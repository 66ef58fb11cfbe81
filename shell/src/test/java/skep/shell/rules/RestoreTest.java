package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiPath;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.shell.ClientApi;
import skep.shell.Run;

/// A swarm is lost, and `skep up --restore` brings its project back on a new one, from the
/// project's directory and the repository's password.
final class RestoreTest {
  private static final String TOKEN = "only-in-the-swarm-4711";
  private static final String PASSWORD = "only-in-the-environment-0815";
  private static final Map<String, String> ENVIRONMENT =
      Map.of("HOME", "/nowhere", "RESTIC", PASSWORD);

  /// It has the plan that covers all volumes of `web`.
  private static final String UPLOADS = "shop__dir--uploads";

  private static final String SERVICES =
      """
      services:
        db: {<<: *base, volumes: [/data]}
        web:
          <<: *base
          volumes: ["./uploads:/up", "thumbs:/thumbs", "cache:/cache"]
          secrets: [token]
      volumes: {thumbs: {}, cache: {}}
      secrets:
        token: {external: true}
        restic: {environment: RESTIC}
      """;

  @TempDir Path directory;

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  private static String backupSettings(Path repository) {
    return """
    x-skep-backup:
      repo: %s
      password-secret: restic
      schedule: "0 0 29 2 *"
      keep: last=1
      exclude: [cache]
    """
        .formatted(repository);
  }

  @Test
  void a_project_comes_back_on_a_new_swarm() throws IOException {
    try (var log = new DaemonLogCapture()) {
      String lost;
      try (var swarm = new VirtualSwarm()) {
        lost = runAndBackUp(swarm);
      }
      try (var swarm = new VirtualSwarm()) {
        anotherNameRestoresNothing(swarm);
        anInterruptedRestoreIsResumed(swarm);
        aSecondRestoreKeepsNewData(swarm);
        backupsContinueBesideTheOldOnes(swarm, lost);
      }
      assertThat(log.text()).contains("backup of volume").doesNotContain(TOKEN, PASSWORD);
    }
  }

  /// The first refusal is the planner's, after the credentials were stored. The second is the
  /// leader's, which can check the services only after the restore.
  @Test
  void a_refusal_does_not_deny_what_the_restore_has_changed() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      runAndBackUp(swarm);
      swarm.skep(line("down")).exits(0);
      swarm.skep("volume rm --yes shop_thumbs").exits(0);
      var staging = ComposeDirectory.create(directory, "staging").compose("services: {x: *base}");
      swarm.skep(staging.line("up")).exits(0);
      assertThat(swarm.skep("secret ls").exits(0).out()).doesNotContain("shop_restic");

      var early = up(swarm, "--restore --images-from staging").exits(4);
      assertThat(swarm.skep("secret ls").exits(0).out()).contains("shop_restic");

      var tooSmall = "networks: {default: {ipam: {config: [{subnet: 10.200.0.0/29}]}}}\n";
      new ComposeDirectory(directory.resolve("shop"))
          .compose(
              SERVICES.replace("[token]", "[token]\n    scale: 9")
                  + tooSmall
                  + backupSettings(directory.resolve("repository")));
      var late = up(swarm, "--restore").exits(4);
      assertThat(late.out()).contains("restored shop_thumbs");

      assertThat(List.of(early.err(), late.err()))
          .allMatch(it -> it.contains("nothing was deployed"))
          .noneMatch(it -> it.contains("nothing was changed"));
    }
  }

  /// The leader stores new plans only once a second, so the command first sees the earlier ones.
  @Test
  void a_backup_waits_for_the_plan_that_a_deployment_has_just_asked_for() throws IOException {
    var file =
        """
        services:
          a: {<<: *base, volumes: ["a:/data"]}
          b: {<<: *base, volumes: ["cache:/data"]}
        volumes: {a: {}, cache: {}}
        secrets: {restic: {environment: RESTIC}}
        """
            + backupSettings(directory.resolve("repository"));
    try (var swarm = new VirtualSwarm()) {
      var shop = ComposeDirectory.create(directory, "shop").compose(file);
      up(swarm, "").exits(0);
      swarm.pass(Duration.ofSeconds(2));
      var api = new ClientApi(swarm.client());
      var earlier = new ConcurrentHashMap<String, String>();
      for (var path :
          List.of(
              ApiPath.of("skep", "volumes").with("files", "1"),
              ApiPath.of("skep", "volume-backups", "shop_cache"))) {
        earlier.put(path.toString(), api.get(path));
      }
      shop.compose(file.replace("exclude: [cache]", ""));
      up(swarm, "").exits(0);

      var backup = swarm.skep(ENVIRONMENT, respondingFirst(earlier, api), line("backup cache"));

      assertThat(earlier).isEmpty();
      assertThat(backup.exits(0).out()).contains("shop_cache");
    }
  }

  /// The first read of each of these paths gets the given response.
  private static Api respondingFirst(Map<String, String> responses, Api api) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          var given =
              method.getName().equals("get") ? responses.remove(arguments[0].toString()) : null;
          return given != null ? given : method.invoke(api, arguments);
        };
    return (Api)
        Proxy.newProxyInstance(Api.class.getClassLoader(), new Class<?>[] {Api.class}, handler);
  }

  private String line(String command) {
    return new ComposeDirectory(directory.resolve("shop")).line(command);
  }

  private Run up(VirtualSwarm swarm, String flags) {
    return swarm.skep(ENVIRONMENT, line("up " + flags));
  }

  /// Returns the swarm's id.
  private String runAndBackUp(VirtualSwarm swarm) throws IOException {
    var shop = ComposeDirectory.create(directory, "shop").write("uploads/seed", "seed");
    var token = Files.writeString(directory.resolve("token"), TOKEN);
    swarm.skep("secret create token " + token).exits(0);
    shop.compose(SERVICES);
    up(swarm, "").exits(0);
    var db = swarm.container("shop_db");
    var web = swarm.container("shop_web");
    Files.writeString(db.file("/data/rows"), "5000");
    Files.delete(web.file("/up/seed"));
    Files.writeString(web.file("/up/photo"), "a");
    Files.writeString(web.file("/thumbs/photo"), "b");
    Files.writeString(web.file("/cache/x"), "c");

    shop.compose(SERVICES + backupSettings(directory.resolve("repository")));
    var scheduled = up(swarm, "").exits(0);

    assertThat(scheduled.out() + scheduled.err()).doesNotContain("warning");
    assertThat(swarm.container("shop_db")).isSameAs(db);
    assertThat(swarm.container("shop_web")).isSameAs(web);
    swarm.backUp(UPLOADS);
    swarm.backUp(db.volumes().getFirst());
    return swarm.skep("volume snapshots --format {{.Swarm}} shop_thumbs").exits(0).out().strip();
  }

  private void anotherNameRestoresNothing(VirtualSwarm swarm) {
    assertThat(up(swarm, "--restore -p other").exits(4).err())
        .contains("other_thumbs: it has no snapshot", "--restore-skip");
    swarm.skep("service ls -q").exits(0).prints("");
    swarm.skep("volume ls -q").exits(0).prints("");
  }

  private void anInterruptedRestoreIsResumed(VirtualSwarm swarm) {
    var first = new RequestSpy(swarm, 1);
    var second = new RequestSpy(swarm, 1);
    var waitsForTheInstall = "GET /skep/volume-moves/";
    swarm.copier(1).holdInstallsUntil(second.seen(waitsForTheInstall, 1));
    var _ = first.seen(waitsForTheInstall, 1).thenRun(first::kill);

    assertThat(first.run(ENVIRONMENT, line("up --restore")).exits(130).out())
        .contains("restored secret token");
    assertThat(second.run(ENVIRONMENT, line("up --restore")).exits(0).out()).contains("shop is up");

    var web = swarm.container("shop_web");
    assertThat(swarm.container("shop_db").file("/data/rows")).hasContent("5000");
    assertThat(web.file("/up").toFile().list()).containsExactly("photo");
    assertThat(web.file("/thumbs").toFile().list()).containsExactly("photo");
    assertThat(web.file("/cache")).isEmptyDirectory();
    assertThat(web.secret("token")).isEqualTo(TOKEN);
  }

  private void aSecondRestoreKeepsNewData(VirtualSwarm swarm) throws IOException {
    Files.writeString(swarm.container("shop_db").file("/data/rows"), "5001");

    assertThat(up(swarm, "--restore").exits(0).out()).contains("nothing to restore", "up to date");
    assertThat(swarm.container("shop_db").file("/data/rows")).hasContent("5001");
  }

  private void backupsContinueBesideTheOldOnes(VirtualSwarm swarm, String lost) throws IOException {
    Files.writeString(swarm.container("shop_web").file("/thumbs/photo"), "newer");
    swarm.backUp(UPLOADS);
    var snapshots = swarm.skep("volume snapshots --all shop_thumbs").exits(0).out();
    assertThat(String.join("\n", snapshots.lines().filter(row -> row.contains(lost)).toList()))
        .contains("shop_db-", "shop__dir--uploads, shop_thumbs", "secrets@shop");

    swarm.skep(line("down")).exits(0);
    swarm.skep("volume rm --yes shop_thumbs").exits(0);
    up(swarm, "--restore").exits(9);
    up(swarm, "--restore --restore-from " + lost).exits(0);
    assertThat(swarm.container("shop_web").file("/thumbs/photo")).hasContent("b");
  }
}
