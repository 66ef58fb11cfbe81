package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What containers of `skep up` see of a Mac's files, of secrets, of `volumes_from` and of files
/// that git does not track.
@Tag("slow")
@SharedSwarm("worker")
final class ComposeFilesTest {
  private static final String MAC =
      """
      x-base: &base
        image: IMAGES/plain
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
      services:
        number: {<<: *base, user: "1000", volumes: ["./a:/w", "./ro:/ro:ro"], secrets: [key]}
        name: {<<: *base, user: app, volumes: ["./b:/w", "./ro:/ro:ro"], secrets: [key]}
        image: {<<: *base, image: IMAGES/named, volumes: ["./c:/w", "./ro:/ro:ro"], secrets: [key]}
        drops: {<<: *base, volumes: ["./d:/w", "./ro:/ro:ro"], secrets: [key]}
      secrets: {key: {file: ro/key}}
      """;

  private static final String LINUX =
      """
      x-base: &base
        image: IMAGES/plain
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
        deploy: {placement: {constraints: [node.role == worker]}, update_config: {monitor: 1ms}}
      services:
        cache: {<<: *base, image: IMAGES/state, volumes: ["./conf:/conf"]}
        writer: {<<: *base, volumes_from: [cache]}
        reader: {<<: *base, volumes_from: ["writer:ro"]}
        secrets: {<<: *base, secrets: [key, empty, large, certs], configs: [start]}
      secrets:
        key: {file: key}
        empty: {file: empty}
        large: {file: large}
        certs: {file: certs}
      configs: {start: {file: start.sh}}
      """;

  private final Skep skep;
  private final Project linux;

  ComposeFilesTest(Skep skep) {
    this.skep = skep;
    this.linux = new Project(skep.lab(), "linux");
  }

  @BeforeAll
  static void deploy(Skep skep) {
    buildImages(skep);
    Project.create(skep.lab(), "linux", LINUX)
        .type(
            """
            umask 22; mkdir conf certs; echo 1 >conf/a.yml; echo 1 >conf/db; echo k >key; : >empty
            echo swordfish >certs/a.pem; yes swordfish | head -c 1500000 >large; chmod 640 large
            printf '#!/bin/sh\\necho ran\\n' >start.sh; chmod 755 start.sh
            chown 999:998 key large; chmod 400 key
            skep up
            """)
        .ok();
  }

  @Test
  void secrets_are_what_their_files_are() {
    assertThat(linux.in("secrets", "cd /run/secrets; stat -c %u:%g:%a:%s key empty large"))
        .isEqualTo("999:998:400:2\n0:0:644:0\n999:998:640:1500000");
    assertThat(linux.in("secrets", "cat /run/secrets/certs/a.pem; /start"))
        .isEqualTo("swordfish\nran");
    for (int host = 1; host <= 2; host++) {
      assertThat(skep.shell(host, "grep -rl swordfish /var/lib/skep /var/log").stdout()).isEmpty();
      var large = skep.shell(host, "find /var/lib/skep/files -size +1400k").stdout();
      assertThat(large.lines()).as("encrypted, and only on the manager").hasSize(host == 1 ? 1 : 0);
    }
  }

  @Test
  void volumes_from_shares_the_volumes_of_an_image() {
    linux.in("writer", "echo shared >/state/x");
    assertThat(linux.in("cache", "cat /state/x /state/of-image")).isEqualTo("shared\nimage");
    assertThat(linux.in("reader", "cat /state/x; touch /state/y 2>&1 || true"))
        .contains("shared", "Read-only");
  }

  @Test
  void each_user_can_use_the_files_of_a_mac() {
    var mac = Project.create(skep.lab(), "mac", MAC);
    var up = "SKEP_FILE_OWNERS=container skep up";
    mac.type(
            """
            umask 22; mkdir a b c d ro; echo private >ro/key; for d in a b c d; do echo old >$d/db; done
            chmod 600 ro/key */db; chmod 700 ro; chown -R 501:20 .
            """
                + up)
        .ok();

    var use =
        "set -e; cat /ro/key /run/secrets/key; echo new >>/w/db; mkdir /w/x; stat -c %u:%a /w/db";
    assertThat(mac.in("number", use)).isEqualTo("private\nprivate\n1000:600");
    assertThat(mac.in("name", use)).isEqualTo("private\nprivate\n70:600");
    assertThat(mac.in("image", use)).isEqualTo("private\nprivate\n70:600");
    assertThat(mac.in("drops", "4321", use)).isEqualTo("private\nprivate\n501:666");
    assertThat(mac.type(up).ok()).contains("mac is up to date");
  }

  @Test
  void untracked_files_are_sent_only_on_request() {
    linux.in("cache", "echo service >/conf/db; echo kept >/state/kept");
    linux.type("cd conf; echo 22 >a.yml; mkdir new; echo n >new/b; echo 22 >db").ok();
    var unsent = linux.type("skep up");
    assertThat(unsent.ok()).contains("`skep up --send ./conf`").doesNotContain("up to date");
    assertThat(unsent.stderr()).contains("a.yml, db, new/b");

    var refused = linux.type("skep up --send ./conf");
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr()).contains("./conf/db");

    linux.type("skep up --send conf/a.yml --send conf/new").ok();
    assertThat(linux.in("cache", "cd /conf; cat a.yml new/b db /state/kept"))
        .isEqualTo("22\nn\nservice\nkept");
    assertThat(linux.type("skep up").ok())
        .contains("no service of linux changes", "--send ./conf/db`");
  }

  private static void buildImages(Skep skep) {
    skep.shell(
            1,
            """
            set -e
            c=$(docker create --entrypoint sh %s -c 'mkdir -p /etc /state; echo image >/state/of-image
              echo app:x:70:71::/:/bin/sh >>/etc/passwd')
            docker start -a $c
            commit() { docker commit -c 'ENTRYPOINT [""]' -c "$2" $c $1; docker push -q $1; docker rmi $1; }
            commit %s 'ENV A=1'; commit %s 'USER app'; commit %s 'VOLUME /state'; docker rm $c
            """
                .formatted(
                    skep.image("nginx"),
                    skep.image("plain"),
                    skep.image("named"),
                    skep.image("state")))
        .ok();
  }
}
