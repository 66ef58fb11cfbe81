package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What containers of `skep up` see of a Mac's files, of secrets and of `volumes_from`.
@Tag("slow")
final class ComposeFilesTest {
  private static final String MAC =
      """
      x-base: &base
        image: PLAIN
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
      services:
        number: {<<: *base, user: "1000", volumes: ["./a:/w", "./ro:/ro:ro"], secrets: [key]}
        name: {<<: *base, user: app, volumes: ["./b:/w", "./ro:/ro:ro"], secrets: [key]}
        image: {<<: *base, image: NAMED, volumes: ["./c:/w", "./ro:/ro:ro"], secrets: [key]}
        drops: {<<: *base, volumes: ["./d:/w", "./ro:/ro:ro"], secrets: [key]}
      secrets: {key: {file: ro/key}}
      """;

  private static final String LINUX =
      """
      x-base: &base
        image: PLAIN
        command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
        deploy: {placement: {constraints: [node.role == worker]}}
      services:
        cache: {<<: *base, image: STATEFUL, volumes: ["./conf:/conf"]}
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

  private final Skep skep = Skep.onFreshHosts();

  @Test
  void containers_get_what_compose_gives_them() {
    skep.form("worker", "worker");
    buildImages();
    create(
        "mac",
        MAC,
        """
        mkdir a b c d ro; echo private >ro/key; for d in a b c d; do echo old >$d/db; done
        chmod 600 ro/key */db; chmod 700 ro; chown -R 501:20 .
        """);
    create(
        "linux",
        LINUX,
        """
        mkdir conf certs; echo 1 >conf/a.yml; echo 1 >conf/db; echo k >key; : >empty
        echo hunter2 >certs/a.pem; yes hunter2 | head -c 1500000 >large; chmod 640 large
        printf '#!/bin/sh\\necho ran\\n' >start.sh; chmod 755 start.sh
        chown 999:998 key large; chmod 400 key
        """);
    up("linux", "").ok();
    up("mac", "").ok();

    assertSecrets();
    assertVolumesFrom();
    assertMacFiles();
    assertUntrackedFiles();
  }

  private void assertSecrets() {
    assertThat(in("linux_secrets", "cd /run/secrets; stat -c %u:%g:%a:%s key empty large"))
        .isEqualTo("999:998:400:2\n0:0:644:0\n999:998:640:1500000");
    assertThat(in("linux_secrets", "cat /run/secrets/certs/a.pem; /start"))
        .isEqualTo("hunter2\nran");
    for (int host = 1; host <= 3; host++) {
      assertThat(skep.shell(host, "grep -rl hunter2 /var/lib/skep /var/log").stdout()).isEmpty();
      var large = skep.shell(host, "find /var/lib/skep/files -size +1400k").stdout();
      assertThat(large.lines()).as("encrypted, and only on the manager").hasSize(host == 1 ? 1 : 0);
    }
  }

  private void assertVolumesFrom() {
    in("linux_writer", "echo shared >/state/x");
    assertThat(in("linux_cache", "cat /state/x /state/of-image")).isEqualTo("shared\nimage");
    assertThat(in("linux_reader", "cat /state/x; touch /state/y 2>&1 || true"))
        .contains("shared", "Read-only");
  }

  private void assertMacFiles() {
    var use = "cat /ro/key /run/secrets/key; echo new >>/w/db; mkdir /w/x; stat -c %u:%a /w/db";
    assertThat(in("mac_number", use)).isEqualTo("private\nprivate\n1000:600");
    assertThat(in("mac_name", use)).isEqualTo("private\nprivate\n70:600");
    assertThat(in("mac_image", use)).isEqualTo("private\nprivate\n70:600");
    assertThat(in("mac_drops", use, "--user=4321")).isEqualTo("private\nprivate\n501:666");
    assertThat(up("mac", "").ok()).contains("mac is up to date");
  }

  private void assertUntrackedFiles() {
    in("linux_cache", "echo service >/conf/db");
    skep.shell(1, "cd /srv/linux/conf; echo 22 >a.yml; mkdir new; echo n >new/b; echo 22 >db").ok();
    var unsent = up("linux", "");
    assertThat(unsent.ok()).contains("`skep up --send ./conf`").doesNotContain("up to date");
    assertThat(unsent.stderr()).contains("a.yml, db, new/b");

    var refused = up("linux", "--send ./conf");
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr()).contains("./conf/db");

    up("linux", "--send conf/a.yml --send conf/new").ok();
    assertThat(in("linux_cache", "cd /conf; cat a.yml new/b db /state/x"))
        .isEqualTo("22\nn\nservice\nshared");
    assertThat(up("linux", "").ok()).contains("no service of linux changes", "--send ./conf/db`");
  }

  private void buildImages() {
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

  private void create(String project, String compose, String files) {
    var text =
        compose
            .replace("PLAIN", skep.image("plain"))
            .replace("NAMED", skep.image("named"))
            .replace("STATEFUL", skep.image("state"));
    var script =
        "set -e; umask 22; rm -rf /srv/%s; mkdir -p /srv/%1$s; cd /srv/%1$s\n".formatted(project);
    skep.shell(1, script + "cat >compose.yaml <<'END'\n" + text + "END\n" + files).ok();
  }

  private Result up(String project, String flags) {
    var script =
        "cd /srv/%s && SKEP_FILE_OWNERS=%s skep up --timeout 90s %s"
            .formatted(project, project.equals("mac") ? "container" : "", flags);
    return skep.host(1).exec(Duration.ofMinutes(5), "sh", "-c", script);
  }

  private String in(String service, String script) {
    return in(service, script, "--user=");
  }

  private String in(String service, String script, String user) {
    int host =
        IntStream.rangeClosed(1, 3)
            .filter(each -> skep.running(service, each) > 0)
            .findFirst()
            .orElseThrow();
    var container = skep.containers(host, service).getFirst();
    return skep.host(host).exec("docker", "exec", user, container, "sh", "-ec", script).ok();
  }
}
