package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.Project.eventually;

import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/// `skep up` with the mounts that real projects have: files that it ships, data that it keeps, and
/// directories of hosts. The projects are on host 1. The daemons run under their systemd unit,
/// which hides `/home` from them and gives them an ASCII locale. Host 3 has an old Engine, which
/// cannot mount a part of a volume.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ProjectFilesTest {
  private static final String UP = "skep up --timeout 90s";

  private static final String FILES =
      """
      mkdir -p site/empty src/node_modules/left-pad src/uploads
      echo v1 >site/index.html; echo hunter2 >site/$(printf "p\\303\\244ssword"); chmod 600 site/p*
      printf '#!/bin/sh\\necho ran\\n' >site/run; chmod 755 site/run; ln -s /etc/hostname site/out
      echo a=1 >app.conf; echo one >src/main.js; echo old >src/old.js; echo both >src/both.js
      echo local >src/node_modules/left-pad/index.js; echo seed >src/uploads/first
      printf 'node_modules\\nuploads\\n' >.gitignore
      chown -R 1000:1000 src; git init -q; git add -A
      """;

  private static final String BASE =
      """
      x-base: &base
        image: IMAGES/nginx
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
        deploy:
          placement: {constraints: [CONSTRAINT]}
          update_config: {monitor: 1ms}
          rollback_config: {monitor: 1ms}
          restart_policy: {delay: 1s}
      services:
      """;

  private static final String SHOP =
      """
        site:
          <<: *base
          volumes: ["./site:/site:ro", "./app.conf:/site/nested.conf:ro"]
        app:
          <<: *base
          image: IMAGES/stateful
          volumes: ["./src:/app", /app/node_modules, "./app.conf:/etc/app.conf", "./data:/data"]
        uploads:
          <<: *base
          volumes: ["./src/uploads:/uploads", "./src:/source:ro", "/home/NAME/new:/new"]
      """;

  private final Skep skep = Skep.onNewHosts(3, "--systemd", "--old-engine", "h3");

  @BeforeAll
  void form() {
    skep.form("worker", "worker");
    skep.shell(
            1,
            "docker commit -c 'VOLUME /state' $(docker create %s) %s && docker push -q %2$s && docker rmi %2$s"
                .formatted(skep.image("nginx"), skep.image("stateful")))
        .ok();
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void files_are_shipped_and_data_is_kept() {
    var shop = create("shop", "node.hostname == docker-node02", SHOP);
    assertThat(shop.type(UP + " --dry-run").ok())
        .contains("shop__dir--src", "shop__file--app.conf");
    assertThat(skep.shell(1, "ls /var/lib/skep/files; skep volume ls -q").stdout()).isEmpty();

    deployAndWrite(shop);
    var again = shop.type(UP);
    assertThat(again.ok()).contains("shop is up to date");
    assertThat(again.stderr()).doesNotContain("Reading the volumes", "Sending", "not sent");
    assertThat(skep.shell(1, "grep -rl hunter2 /var/lib/skep").stdout()).isEmpty();
    var readOnly = "curl -s --unix-socket /run/skep/read/skep.sock http://skep/services";
    assertThat(skep.shell(1, readOnly).ok()).contains("shop_site").doesNotContain("tree-");
    assertConflictChangesNothing(shop);
    assertUpdateKeepsData(shop);

    skep.ok(1, "service", "rollback", "shop_app");
    assertThat(shop.in("app", "cat /app/main.js /etc/app.conf")).isEqualTo("two\na=2");
    skep.ok(1, "service", "rollback", "shop_site");
    assertThat(shop.in("site", "cat /site/index.html")).isEqualTo("v1");

    shop.type("skep down; " + UP).ok();
    assertThat(shop.in("app", "cat /data/db /state/x /app/uploads/second"))
        .isEqualTo("row\nkept\nphoto");
    assertThat(skep.shell(2, "cat /home/shop/new/film").ok()).isEqualTo("film");
  }

  @Test
  @Order(2)
  void an_old_engine_gets_the_same_files_and_keeps_the_same_data() {
    assumeTrue(
        skep.host(3).engine().majorVersion() < 26, "needs an Engine before 26 on this machine");
    var shop = create("old", "node.hostname == docker-node03", SHOP);

    deployAndWrite(shop);
    assertUpdateKeepsData(shop);

    assertThat(skep.shell(3, "cat /home/old/new/film").ok()).isEqualTo("film");
  }

  private static void deployAndWrite(Project shop) {
    assertThat(shop.type(UP).ok()).contains("VOLUME /state");
    assertThat(
            shop.in(
                "site", "/site/run; stat -c %a /site/p*; readlink /site/out; cat /site/nested*"))
        .isEqualTo("ran\n600\n/etc/hostname\na=1");
    assertThat(
            shop.in(
                "site",
                "cat /site/$(printf 'p\\303\\244ssword'); touch /site/x 2>&1; ls -d /site/empty"))
        .contains("hunter2", "Read-only", "/site/empty");
    assertThat(shop.in("app", "stat -c %u:%a /app /app/main.js /data; ls /data /app/node_modules"))
        .isEqualToIgnoringWhitespace("1000:755 1000:644 0:755 /app/node_modules: /data:");
    assertThat(shop.in("uploads", "cat /uploads/first /source/main.js")).isEqualTo("seed\none");

    shop.in("app", "echo row >/data/db; echo mine >/app/both.js; echo kept >/state/x");
    shop.in("uploads", "echo photo >/uploads/second; echo film >/new/film");
    assertThat(shop.in("app", "cat /app/uploads/second")).isEqualTo("photo");
  }

  private static void assertConflictChangesNothing(Project shop) {
    var refused = shop.type("echo theirs >src/both.js; echo v2 >site/index.html; " + UP);
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr()).contains("./src/both.js (/app/both.js in shop_app)");
    assertThat(shop.in("site", "cat /site/index.html")).isEqualTo("v1");
    shop.type("echo both >src/both.js").ok();
  }

  private static void assertUpdateKeepsData(Project shop) {
    var updated =
        shop.type(
            """
            echo v2 >site/index.html; echo a=2 >app.conf
            echo two >src/main.js; git rm -qf src/old.js; echo x >src/uploads/late
            """
                + UP);
    assertThat(updated.ok()).contains("2 files changed: main.js, old.js");
    assertThat(updated.stderr()).contains("git does not track them: uploads/late\n");
    assertThat(shop.in("site", "cat /site/index.html")).isEqualTo("v2");
    assertThat(shop.in("app", "cat /app/*.js /etc/app.conf /data/db /state/x; ls /app/uploads"))
        .isEqualTo("mine\ntwo\na=2\nrow\nkept\nfirst\nsecond");
  }

  @Test
  @Order(3)
  void a_host_directory_is_found_and_never_guessed() {
    var project =
        create(
            "found",
            "",
            """
              app:
                <<: *base
                volumes: ["/opt/app:/data", "/opt/app/logs:/logs", "/home/app/one.conf:/one.conf"]
            """);
    skep.shell(2, "mkdir -p /opt/app; echo stale >/opt/app/db").ok();
    skep.shell(3, "mkdir -p /opt/app /home/app; echo real >/opt/app/db; echo c >/home/app/one.conf")
        .ok();
    skep.shell(3, "cd /opt/app; mkdir disk; mount -t tmpfs x disk; echo mounted >disk/x").ok();

    assertThat(project.type("skep stack deploy --dry-run -c compose.yaml stack").stderr())
        .contains("/opt/app, which is not on docker-node01", "/opt/app/logs, which is on no node");
    assertThat(project.type(UP).stderr())
        .contains("/opt/app exists on docker-node02, docker-node03");

    skep.shell(2, "rm /opt/app/db").ok();
    project.type(UP).ok();
    assertThat(project.hosts("app")).containsExactly(skep.host(3));
    assertThat(project.in("app", "echo line >/logs/a; cat /data/db /data/logs/a /one.conf"))
        .isEqualTo("real\nline\nc");
    assertThat(project.type(UP).ok()).contains("found is up to date");

    project.type("skep down; skep volume rm --yes host--opt--app").ok();
    assertThat(skep.shell(3, "cat /opt/app/db /opt/app/disk/x").ok()).isEqualTo("real\nmounted");
  }

  /// Under `/home`, only the Engine can tell whether a path exists.
  @Test
  @Order(4)
  void a_guarded_directory_is_never_created() {
    var project =
        create(
            "guarded",
            "",
            """
              writer:
                <<: *base
                volumes: [{type: bind, source: /home/db/disk, target: /data, bind: {create_host_path: false}}]
              reader:
                <<: *base
                volumes: ["/home/db/disk:/data:ro"]
            """);
    var services = List.of("writer", "reader");
    assertThat(project.type(UP).stderr()).contains("/home/db/disk was not found on any node");
    skep.shell(1, "mkdir -p /home/db/disk; echo real >/home/db/disk/rows").ok();

    // In place, `docker kill` would be a stop by hand, after which nothing starts.
    var crash = "kill -9 $(docker inspect -f '{{.State.Pid}}' $(docker ps -q))";
    for (var flags : List.of("", " --in-place")) {
      project.type(UP + flags).ok();
      skep.shell(1, "mv /home/db/disk /home/db/away; " + crash).ok();
      for (var service : services) {
        eventually(() ->
            assertThat(skep.typed(1, "service ps --no-trunc guarded_" + service).ok())
                .contains("Rejected", "/home/db/disk on node docker-node01; mount its disk"));
      }
      skep.shell(1, "test ! -e /home/db/disk && mv /home/db/away /home/db/disk").ok();
      for (var service : services) {
        eventually(() -> assertThat(project.in(service, "cat /data/rows")).isEqualTo("real"));
      }
    }
  }

  @Test
  @Order(5)
  void a_task_finds_its_files_after_its_node_and_the_leader_are_gone() {
    skep.ok(1, "node", "promote", "docker-node02", "docker-node03");
    var project =
        create(
            "lost",
            "node.labels.site == yes",
            "  site: {<<: *base, volumes: [\"./site:/site:ro\"]}\n");
    skep.ok(1, "node", "update", "--label-add", "site=yes", "docker-node01");
    project.type("echo 'echo again' >>site/run; " + UP).ok();
    skep.ok(1, "node", "update", "--label-add", "site=yes", "docker-node03");

    skep.host(1).kill();

    eventually(() -> assertThat(skep.running("lost_site", 3)).isOne());
    var container = skep.containers(3, "lost_site").getFirst();
    assertThat(skep.host(3).exec("docker", "exec", container, "/site/run").ok())
        .isEqualTo("ran\nagain");
  }

  private Project create(String name, String constraint, String services) {
    var compose = BASE.replace("CONSTRAINT", constraint) + services.replace("NAME", name);
    var project = Project.create(skep.lab(), name, compose);
    project.type(FILES).ok();
    return project;
  }
}
