package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `skep up` with the mounts that real projects have, on real Engines. The project is on host 1,
/// and constraints keep its services on the others.
@Tag("lab")
@Tag("slow")
final class ProjectFilesTest {
  private static final String PROJECT = "/srv/shop";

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

  private static final String SERVICES =
      """
      x-base: &base
        image: IMAGE
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
        deploy: {placement: {constraints: [node.hostname != docker-node01]}}
      services:
        site:
          <<: *base
          volumes: ["./site:/site:ro", "./app.conf:/site/nested.conf:ro"]
        app:
          <<: *base
          volumes: ["./src:/app", /app/node_modules, "./app.conf:/etc/app.conf", "./data:/data"]
        uploads:
          <<: *base
          volumes: ["./src/uploads:/uploads", "./src:/source:ro", "/home/media/new:/new"]
      """;

  @SuppressWarnings("NullAway.Init") // each test chooses its hosts
  private Skep skep;

  @Test
  void files_are_shipped_and_data_is_kept() {
    skep = Skep.onFreshHosts();
    skep.form("worker", "worker");
    deployChangeAndRollBack();
  }

  /// The unit hides `/home` from the daemon, and gives it an ASCII locale.
  @Test
  void the_same_under_systemd(@TempDir Path home) {
    try (var swarm = DatabaseSwarm.up(home)) {
      swarm.bootstrap(swarm.operator(), "worker");
      skep = new Skep(swarm.lab());
      deployChangeAndRollBack();
    }
  }

  private void deployChangeAndRollBack() {
    createProject(SERVICES.replace("IMAGE", imageWithVolume()));

    assertThat(up("--dry-run").ok()).contains("shop__dir--src", "shop__file--app.conf");
    assertThat(skep.shell(1, "ls /var/lib/skep/files; skep volume ls -q").stdout()).isEmpty();
    assertThat(up("").ok()).contains("VOLUME /state");
    assertFirstContent();
    var again = up("");
    assertThat(again.ok()).contains("shop is up to date");
    assertThat(again.stderr()).doesNotContain("Reading the volumes", "Sending", "not sent");

    in("app", "echo row >/data/db; echo mine >/app/both.js; echo kept >/state/x");
    in("uploads", "echo photo >/uploads/second; echo film >/new/film");
    assertThat(in("app", "cat /app/uploads/second")).isEqualTo("photo");
    assertConflictChangesNothing();
    assertUpdateKeepsData();

    skep.ok(1, "service", "rollback", "shop_app");
    assertThat(in("app", "cat /app/main.js /etc/app.conf")).isEqualTo("two\na=2");
    skep.ok(1, "service", "rollback", "shop_site");
    assertThat(in("site", "cat /site/index.html")).isEqualTo("v1");

    project("skep down");
    up("").ok();
    assertThat(in("app", "cat /data/db /state/x /app/uploads/second"))
        .isEqualTo("row\nkept\nphoto");
    assertThat(skep.shell(hostOf("uploads"), "cat /home/media/new/film").ok()).isEqualTo("film");
  }

  private void assertFirstContent() {
    assertThat(in("site", "/site/run; stat -c %a /site/p*; readlink /site/out; cat /site/nested*"))
        .isEqualTo("ran\n600\n/etc/hostname\na=1");
    assertThat(
            in(
                "site",
                "cat /site/$(printf 'p\\303\\244ssword'); touch /site/x 2>&1; ls -d /site/empty"))
        .contains("hunter2", "Read-only", "/site/empty");
    assertThat(in("app", "stat -c %u:%a /app /app/main.js /data; ls /data /app/node_modules"))
        .isEqualToIgnoringWhitespace("1000:755 1000:644 0:755 /app/node_modules: /data:");
    assertThat(in("uploads", "cat /uploads/first /source/main.js")).isEqualTo("seed\none");
    assertThat(skep.shell(1, "grep -rl hunter2 /var/lib/skep").stdout()).isEmpty();
    var readOnly = "curl -s --unix-socket /run/skep/read/skep.sock http://skep/services";
    assertThat(skep.shell(1, readOnly).ok()).contains("shop_site").doesNotContain("tree-");
  }

  private void assertConflictChangesNothing() {
    project("echo theirs >src/both.js; echo v2 >site/index.html");
    var refused = up("");
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr()).contains("./src/both.js (/app/both.js in shop_app)");
    assertThat(in("site", "cat /site/index.html")).isEqualTo("v1");
    project("echo both >src/both.js");
  }

  private void assertUpdateKeepsData() {
    project(
        "echo two >src/main.js; git rm -qf src/old.js; echo a=2 >app.conf; echo x >src/uploads/late");
    var updated = up("");
    assertThat(updated.ok()).contains("2 files changed: main.js, old.js");
    assertThat(updated.stderr()).contains("git does not track them: uploads/late\n");
    assertThat(in("site", "cat /site/index.html")).isEqualTo("v2");
    assertThat(in("app", "cat /app/*.js /etc/app.conf /data/db /state/x; ls /app/uploads"))
        .isEqualTo("mine\ntwo\na=2\nrow\nkept\nfirst\nsecond");
  }

  @Test
  void a_task_finds_its_files_after_its_node_and_the_leader_are_gone() {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
    createProject(
        """
        services:
          site:
            image: IMAGE
            volumes: ["./site:/site:ro"]
            deploy: {placement: {constraints: [node.labels.site == yes]}}
        """
            .replace("IMAGE", skep.image("nginx")));
    skep.ok(1, "node", "update", "--label-add", "site=yes", "docker-node01");
    up("").ok();
    skep.ok(1, "node", "update", "--label-add", "site=yes", "docker-node03");
    try {
      skep.host(1).kill();
      Await.within(Duration.ofMinutes(2), "it runs on h3", () -> skep.running("shop_site", 3) == 1);
      var container = skep.containers(3, "shop_site").getFirst();
      assertThat(skep.host(3).exec("docker", "exec", container, "/site/run").ok()).isEqualTo("ran");
    } finally {
      skep.host(1).start();
    }
  }

  @Test
  void a_host_directory_is_found_and_never_guessed() {
    skep = Skep.onFreshHosts();
    skep.form("worker", "worker");
    createProject(
        """
        services:
          app:
            image: IMAGE
            volumes: ["/opt/app:/data", "/opt/app/logs:/logs", "/home/app/one.conf:/one.conf"]
        """
            .replace("IMAGE", skep.image("nginx")));
    skep.shell(2, "mkdir -p /opt/app; echo stale >/opt/app/db").ok();
    skep.shell(3, "mkdir -p /opt/app /home/app; echo real >/opt/app/db; echo c >/home/app/one.conf")
        .ok();

    skep.shell(3, "cd /opt/app; mkdir disk; mount -t tmpfs x disk; echo mounted >disk/x").ok();

    var deployed = skep.shell(1, "skep stack deploy --dry-run -c " + PROJECT + "/compose.yaml old");
    assertThat(deployed.stderr())
        .contains("/opt/app, which is not on docker-node01", "/opt/app/logs, which is on no node");
    assertThat(up("").stderr()).contains("/opt/app exists on docker-node02, docker-node03");

    skep.shell(2, "rm /opt/app/db").ok();
    up("").ok();
    assertThat(hostOf("app")).isEqualTo(3);
    assertThat(in("app", "echo line >/logs/a; cat /data/db /data/logs/a /one.conf"))
        .isEqualTo("real\nline\nc");
    assertThat(up("").ok()).contains("shop is up to date");

    project("skep down; skep volume rm --yes host--opt--app");
    assertThat(skep.shell(3, "cat /opt/app/db /opt/app/disk/x && umount /opt/app/disk").ok())
        .isEqualTo("real\nmounted");
  }

  /// Under `/home`, only the Engine can tell whether a path exists.
  @Test
  void a_guarded_directory_is_never_created() {
    skep = Skep.onFreshHosts(1);
    skep.form();
    createProject(
        """
        x-base: &base
          image: IMAGE
          command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
          restart: always
        services:
          app:
            <<: *base
            volumes: [{type: bind, source: /home/app/db, target: /data, bind: {create_host_path: false}}]
          reader:
            <<: *base
            volumes: ["/home/app/db:/data:ro"]
        """
            .replace("IMAGE", skep.image("nginx")));
    assertThat(up("").stderr()).contains("/home/app/db was not found on any node");
    skep.shell(1, "mkdir -p /home/app/db; echo real >/home/app/db/rows").ok();

    for (var flags : List.of("", "--in-place")) {
      up(flags).ok();
      skep.shell(1, "mv /home/app/db /home/app/away; docker kill $(docker ps -q)").ok();
      for (var service : List.of("shop_app", "shop_reader")) {
        Project.eventually(
            () ->
                assertThat(skep.shell(1, "skep service ps --no-trunc " + service).ok())
                    .contains("Rejected", "/home/app/db on node docker-node01; mount its disk"));
      }
      skep.shell(1, "test ! -e /home/app/db && mv /home/app/away /home/app/db").ok();
      Project.eventually(
          () -> {
            for (var service : List.of("shop_app", "shop_reader")) {
              assertThat(skep.shell(1, "skep exec " + service + " cat /data/rows").stdout())
                  .contains("real");
            }
          });
    }
  }

  private void createProject(String compose) {
    for (var host : skep.lab().hosts()) {
      host.exec("rm", "-rf", PROJECT, "/home/media", "/home/app", "/opt/app").ok();
    }
    skep.shell(1, "mkdir -p " + PROJECT).ok();
    project("cat >compose.yaml <<'END'\n" + compose + "END\n" + FILES);
  }

  /// On no host afterwards.
  private String imageWithVolume() {
    var image = skep.image("stateful");
    var host = skep.host(1);
    var base = host.exec("docker", "create", skep.image("nginx")).ok();
    host.exec("docker", "commit", "-c", "VOLUME /state", base, image).ok();
    host.exec("docker", "push", "-q", image).ok();
    host.exec("docker", "rmi", image).ok();
    return image;
  }

  private void project(String script) {
    skep.shell(1, "set -e; cd " + PROJECT + "\n" + script).ok();
  }

  private Result up(String flags) {
    return skep.host(1)
        .exec(
            Duration.ofMinutes(3),
            "sh",
            "-c",
            "cd %s && skep up --timeout 60s %s".formatted(PROJECT, flags));
  }

  private int hostOf(String service) {
    return IntStream.rangeClosed(1, 3)
        .filter(host -> skep.running("shop_" + service, host) > 0)
        .findFirst()
        .orElseThrow();
  }

  private String in(String service, String script) {
    int host = hostOf(service);
    var containers = skep.containers(host, "shop_" + service);
    return skep.host(host).exec("docker", "exec", containers.getFirst(), "sh", "-c", script).ok();
  }
}
