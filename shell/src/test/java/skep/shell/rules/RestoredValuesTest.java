package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ProjectVariables;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A backup brings back the values of the files that git ignores. Each value contains `s3cr3t`.
final class RestoredValuesTest {
  private static final String SERVICES =
      """
      services:
        db:
          <<: *base
          volumes: ["data:/data"]
          env_file: [config/db.env]
          environment: {TOKEN: "${TOKEN}"}
        web:
          <<: *base
          env_file: [.env]
          environment: {KEY: "${APP_KEY}"}
          secrets: [master]
          configs: [site]
      volumes: {data: {}}
      secrets: {master: {file: ./master.key}, restic: {environment: RESTIC}}
      configs: {site: {file: ./site.conf}}
      """;
  private static final List<String> IGNORED =
      List.of(".env", "config/db.env", "master.key", "site.conf");

  @TempDir Path directory;
  private ComposeDirectory shop;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  @BeforeEach
  void writeFiles() throws IOException {
    shop =
        ComposeDirectory.create(directory.toRealPath(), "shop")
            .compose(SERVICES + settings())
            .write(".env", "APP_KEY=s3cr3t-key\nMAIL='s3cr3t $mail'\n")
            .write("config/db.env", "DB_PASSWORD=s3cr3t-db\n")
            .write("master.key", "s3cr3t-master")
            .write("site.conf", "s3cr3t-site");
    Files.setPosixFilePermissions(
        shop.path().resolve("master.key"), PosixFilePermissions.fromString("rw-r-----"));
    environment.putAll(Map.of("HOME", "/nowhere", "RESTIC", "pw", "TOKEN", "s3cr3t-token"));
    environment.put("PWD", shop.path().toString());
  }

  private String settings() {
    return "x-skep-backup: {repo: %s, password-secret: restic, schedule: '0 0 29 2 *'}\n"
        .formatted(directory.resolve("repository"));
  }

  private Run skep(VirtualSwarm swarm, String line) {
    return withoutValues(swarm.skep(environment, line));
  }

  private static Run withoutValues(Run run) {
    assertThat(run.out() + run.err()).doesNotContain("s3cr3t");
    return run;
  }

  private void deployAndBackUp(VirtualSwarm swarm, String flags) throws IOException {
    skep(swarm, "up " + flags).exits(0);
    Files.writeString(swarm.container("shop_db").file("/data/rows"), "5000");
    skep(swarm, "backup").exits(0);
  }

  private void loseSwarm() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      deployAndBackUp(swarm, "");
    }
    loseFiles();
  }

  private void loseFiles() throws IOException {
    for (var name : IGNORED) {
      Files.delete(shop.path().resolve(name));
    }
    environment.remove("TOKEN");
  }

  private static void hasAllValues(VirtualSwarm swarm) {
    var db = swarm.container("shop_db");
    var web = swarm.container("shop_web");
    assertThat(db.file("/data/rows")).hasContent("5000");
    assertThat(db.variable("DB_PASSWORD")).contains("s3cr3t-db");
    assertThat(db.variable("TOKEN")).contains("s3cr3t-token");
    assertThat(db.variable("MAIL")).isEmpty();
    assertThat(web.variable("KEY")).contains("s3cr3t-key");
    assertThat(web.variable("MAIL")).contains("s3cr3t $mail");
    assertThat(web.secret("master")).isEqualTo("s3cr3t-master");
    var spec = swarm.client().service("shop_web").taskSpec().containerSpec();
    assertThat(spec.env()).noneMatch(it -> it.contains("DB_PASSWORD") || it.contains("RESTIC"));
    assertThat(swarm.state().fileData(spec.configs().getFirst()).orElseThrow().bytes())
        .asString()
        .isEqualTo("s3cr3t-site");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--in-place"})
  void a_fresh_clone_gets_all_values_and_keeps_them(String site) throws IOException {
    String second;
    try (var swarm = new VirtualSwarm()) {
      shareIfInPlace(swarm, site);
      deployAndBackUp(swarm, site);
      assertThat(skep(swarm, "status").out()).doesNotContain("variables");
      skep(swarm, "env ls -q").prints("");
    }
    loseFiles();
    try (var swarm = new VirtualSwarm()) {
      shareIfInPlace(swarm, site);
      assertThat(skep(swarm, "up " + site).exits(1).err()).contains("there is no file");

      assertThat(skep(swarm, "up --restore " + site).exits(0).out())
          .contains(
              "restored the variables APP_KEY, MAIL, TOKEN, config/db.env:DB_PASSWORD",
              "restored secret shop_master",
              "restored config shop_site");
      hasAllValues(swarm);
      assertThat(IGNORED).noneMatch(name -> Files.exists(shop.path().resolve(name)));

      var again = skep(swarm, "up").exits(0);
      assertThat(again.out()).contains("up to date");
      assertThat(again.err()).contains("master.key", "the swarm's");
      skep(swarm, "up --remove-orphans").exits(0);
      assertThat(skep(swarm, "up --restore").exits(0).out()).contains("nothing to restore");
      hasAllValues(swarm);
      skep(swarm, "backup").exits(0);
      second = swarm.state().cluster().orElseThrow().id();
    }
    try (var swarm = new VirtualSwarm()) {
      shareIfInPlace(swarm, site);
      skep(swarm, "up --restore --restore-from " + second + " " + site).exits(0);
      hasAllValues(swarm);
    }
  }

  private static void shareIfInPlace(VirtualSwarm swarm, String site) {
    if (!site.isEmpty()) {
      swarm.shareFiles(1);
    }
  }

  @Test
  void restored_values_are_ordinary_variables_and_outlast_down() throws IOException {
    loseSwarm();
    try (var swarm = new VirtualSwarm()) {
      swarm.skep("secret create shop_restic " + shop.write("pw", "pw").path().resolve("pw"));
      assertThat(skep(swarm, "up --restore --dry-run").exits(0).out())
          .contains("would restore the variables APP_KEY", "would restore secret shop_master");
      skep(swarm, "env ls -q").prints("");
      skep(swarm, "config ls -q").prints("");
      skep(swarm, "secret rm shop_restic").exits(0);
      skep(swarm, "up --restore").exits(0);

      assertThat(skep(swarm, "down").exits(0).err()).contains("skep secret rm shop_master");
      skep(swarm, "up").exits(0);
      hasAllValues(swarm);

      shop.write("site.conf", "s3cr3t-site");
      skep(swarm, "up").exits(0);
      skep(swarm, "down").exits(0);
      skep(swarm, "config ls -q").prints("");
      skep(swarm, "secret rm shop_master").exits(0);
      assertThat(skep(swarm, "up").exits(1).err()).contains("master.key", "skep up --restore");
      skep(swarm, "up --restore").exits(0);
      hasAllValues(swarm);

      assertThat(skep(swarm, "env ls").out()).containsPattern("config/db.env:DB_PASSWORD +db\n");
      skep(swarm, "env set config/db.env:DB_PASSWORD=other").exits(0);
      assertThat(swarm.container("shop_db").variable("DB_PASSWORD")).contains("other");
      skep(swarm, "env rm config/db.env:DB_PASSWORD").exits(0);
      assertThat(swarm.container("shop_db").variable("DB_PASSWORD")).isEmpty();
    }
  }

  @Test
  void a_differing_value_stops_the_restore_until_it_is_deleted_or_kept() throws IOException {
    loseSwarm();
    shop.write(".env", "APP_KEY=example\n")
        .write("config/db.env", "DB_PASSWORD=example\n")
        .write("master.key", "example");
    try (var swarm = new VirtualSwarm()) {
      assertThat(skep(swarm, "up --restore").exits(4).err())
          .contains("delete", "--restore-skip APP_KEY", "--restore-skip master.key")
          .contains("--restore-skip config/db.env:DB_PASSWORD")
          .doesNotContain("example");
      skep(swarm, "env ls -q").prints("");
      skep(swarm, "volume ls -q").prints("");

      Files.delete(shop.path().resolve("config/db.env"));
      skep(swarm, "up --restore --restore-skip APP_KEY --restore-skip master.key").exits(0);
      var web = swarm.container("shop_web");
      assertThat(web.variable("KEY")).contains("example");
      assertThat(web.variable("MAIL")).contains("s3cr3t $mail");
      assertThat(web.secret("master")).isEqualTo("example");
      assertThat(swarm.container("shop_db").variable("DB_PASSWORD")).contains("s3cr3t-db");
    }
  }

  @Test
  void tracked_files_win_over_their_own_values_only() throws Exception {
    loseSwarm();
    shop.write(".env", "APP_KEY=newer\nTOKEN=default\n").write("site.conf", "newer");
    for (var command : List.of("git init -q", "git add .env site.conf")) {
      var git = new ProcessBuilder(command.split(" ")).directory(shop.path().toFile());
      assertThat(git.start().waitFor()).isZero();
    }
    try (var swarm = new VirtualSwarm()) {
      assertThat(skep(swarm, "up --restore").exits(0).out())
          .contains("restored the variables TOKEN, config/db.env:DB_PASSWORD\n");
      assertThat(swarm.container("shop_web").variable("KEY")).contains("newer");
      assertThat(swarm.container("shop_db").variable("TOKEN")).contains("s3cr3t-token");
    }
  }

  @Test
  void a_deployed_project_gets_the_values_that_it_runs_with() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      shop.write("config/db.env", "DB_PASSWORD=earlier\n");
      deployAndBackUp(swarm, "");
      shop.write("config/db.env", "DB_PASSWORD=s3cr3t-db\n");
      skep(swarm, "up").exits(0);
      var db = swarm.container("shop_db");
      loseFiles();

      skep(swarm, "up --restore").exits(0);
      skep(swarm, "up").exits(0);

      hasAllValues(swarm);
      assertThat(swarm.container("shop_db")).isSameAs(db);
      var web = swarm.client().service("shop_web").taskSpec().containerSpec();
      assertThat(web.secrets().getFirst().file().mode()).isEqualTo(0640);
    }
  }

  @Test
  void an_earlier_time_gets_the_values_of_that_time() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      deployAndBackUp(swarm, "");
      var list = directory.resolve("repository/snapshots");
      Files.writeString(
          list,
          Files.readString(list)
              .replaceAll("\\d{4}-\\d\\d-\\d\\dT[\\d:]+Z", "2025-01-01T03:00:00Z"));
      shop.write("master.key", "later").write("config/db.env", "DB_PASSWORD=later\n");
      skep(swarm, "up").exits(0);
      skep(swarm, "env set APP_KEY=later").exits(0);
      skep(swarm, "backup").exits(0);
      skep(swarm, "backup").exits(0);
      assertThat(Files.readAllLines(list)).filteredOn(it -> it.contains("secrets@")).hasSize(2);
    }
    loseFiles();
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up --restore --restore-at 2025-01-02").exits(0);
      hasAllValues(swarm);
    }
  }

  private Run as(VirtualSwarm swarm, int key, String line) {
    return withoutValues(swarm.skep(environment, swarm.userClient(1, key), line));
  }

  private void addUser(VirtualSwarm swarm, int key, String name, String role) throws IOException {
    var file = Files.writeString(directory.resolve(name + ".pub"), SampleKeys.line(key));
    skep(swarm, "user add %s --role %s --stack shop --key %s".formatted(name, role, file)).exits(0);
  }

  @Test
  void a_deployer_cannot_read_the_copies_of_files_in_place() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      swarm.shareFiles(1);
      deployAndBackUp(swarm, "--in-place");
      addUser(swarm, 1, "ann", "deploy");

      assertThat(as(swarm, 1, "config inspect shop_site").out())
          .doesNotContain(Base64.getEncoder().encodeToString("s3cr3t-site".getBytes(UTF_8)));
      for (var object : List.of("secret shop_master", "config shop_site")) {
        var create = "service create -d --name shop_x --" + object;
        assertThat(as(swarm, 1, create + " registry.test/app").exits(1).err())
            .contains("is in no stack");
        var inStack = create + " -l com.docker.stack.namespace=shop registry.test/app";
        assertThat(as(swarm, 1, inStack).exits(1).err())
            .contains("only an administrator may set " + object);
        var update = "service update -d --%s shop_db".formatted(object.replace(" ", "-add "));
        assertThat(as(swarm, 1, update).exits(1).err())
            .contains("runs in place", "only an administrator may change it");
      }
    }
  }

  @Test
  void a_deployers_values_keep_that_deployers_rights() throws IOException {
    var file =
        SERVICES.replace("env_file: [.env]", "env_file: [.env]\n    privileged: ${P:-false}");
    var secret = shop.write("pw", "pw").path().resolve("pw");
    shop.compose(file.replace(", restic: {environment: RESTIC}", "") + settings());
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "secret create restic " + secret).exits(0);
      deployAndBackUp(swarm, "");
      addUser(swarm, 1, "ann", "deploy");
      shop.write("config/db.env", "DB_PASSWORD=s3cr3t-db\nMORE=1\n");
      as(swarm, 1, "up").exits(0);
      as(swarm, 1, "env set P=true").exits(0);
      skep(swarm, "backup").exits(0);
    }
    loseFiles();
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "secret create restic " + secret).exits(0);
      assertThat(skep(swarm, "up --restore").exits(1).err()).contains("ann has set P");
      skep(swarm, "env set P=false").exits(0);
      skep(swarm, "up --restore").exits(0);

      assertThat(swarm.state().object(ProjectVariables.KIND, "shop").orElseThrow().authors())
          .containsEntry("APP_KEY", "ann")
          .containsEntry("config/db.env:MORE", "ann")
          .doesNotContainKey("P");
      addUser(swarm, 2, "vic", "view");
      skep(swarm, "backup").exits(0);
      for (var line :
          List.of(
              "status",
              "service inspect shop_db shop_web",
              "volume inspect shop_data",
              "config inspect --pretty shop_site",
              "changes",
              "releases")) {
        assertThat(as(swarm, 2, line).out()).as(line).isNotEmpty();
      }
      assertThat(as(swarm, 2, "env ls --show-values").exits(1).err()).contains("role deploy");
    }
  }

  @Test
  void files_in_place_that_the_swarm_has_not_stored_yet_are_a_gap() throws IOException {
    // A trailing slash names the same repository.
    shop.compose(SERVICES + settings().replace("/repository,", "/repository/,"));
    try (var swarm = new VirtualSwarm()) {
      swarm.shareFiles(1);
      deployAndBackUp(swarm, "--in-place");
      skep(swarm, "secret rm shop_master").exits(0);
      skep(swarm, "backup").exits(0);
      assertThat(gaps(swarm)).contains("the backups lack files in /run/secrets", "skep up");

      skep(swarm, "up").exits(0);
      skep(swarm, "backup -p shop").exits(0);
      assertThat(gaps(swarm)).doesNotContain("the backups lack");
    }
  }

  private String gaps(VirtualSwarm swarm) {
    swarm.pass(Duration.ofSeconds(2));
    return skep(swarm, "status").out().replaceAll("\\s+", " ");
  }

  @Test
  void what_is_too_large_is_a_gap_until_the_advice_is_obeyed() throws IOException {
    var large =
        """
        services:
          web: {<<: *base, volumes: ["data:/data"], secrets: [master], configs: [a, b]}
          job: {<<: *base, secrets: [keys], scale: 0}
        volumes: {data: {}}
        secrets: {master: {file: ./master.key}, keys: {file: ./config}, restic: {environment: RESTIC}}
        configs: {a: {file: ./a}, b: {file: ./b}}
        """;
    shop.write("a", "a".repeat(1_000_000)).write("b", "b".repeat(1_010_000));
    try (var swarm = new VirtualSwarm()) {
      shop.compose(large + settings());
      skep(swarm, "up").exits(0);
      skep(swarm, "backup").exits(0);
      assertThat(gaps(swarm))
          .contains("the backups lack", "config shop_b", "/run/secrets/keys", "with :ro")
          .doesNotContain("shop_a", "shop_master");

      shop.compose(
          large
                  .replace("\"data:/data\"", "\"data:/data\", \"./b:/b:ro\", \"./config:/keys:ro\"")
                  .replace("secrets: [keys], ", "")
                  .replace("[a, b]", "[a]")
                  .replace(", b: {file: ./b}", "")
              + settings());
      skep(swarm, "up").exits(0);
      skep(swarm, "backup -p shop").exits(0);
      assertThat(gaps(swarm)).doesNotContain("the backups lack");
    }
  }

  @Test
  void backups_without_values_are_a_gap_until_the_advice_is_obeyed() throws IOException {
    var gap = "variables and secrets";
    try (var swarm = new VirtualSwarm()) {
      shop.compose(SERVICES);
      skep(swarm, "up").exits(0);
      skep(swarm, "secret create other " + shop.write("pw", "pw").path().resolve("pw")).exits(0);
      var flags = " --password-secret other --repo " + directory.resolve("other");
      skep(swarm, "volume backup shop_data --schedule @yearly" + flags).exits(0);
      skep(swarm, "volume backup shop_data").exits(0);
      assertThat(gaps(swarm)).contains(gap, "skep backup --setup --write -p shop");

      shop.compose(SERVICES + settings());
      skep(swarm, "up").exits(0);
      assertThat(gaps(swarm)).contains(gap, "skep volume backup shop_data --schedule off");
      skep(swarm, "volume backup shop_data --schedule off").exits(0);
      assertThat(gaps(swarm)).contains(gap, "skep backup -p shop");
      skep(swarm, "backup -p shop").exits(0);
      assertThat(gaps(swarm)).doesNotContain(gap);
    }
  }
}
