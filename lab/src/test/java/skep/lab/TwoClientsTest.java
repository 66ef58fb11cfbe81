package skep.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two people take turns on one project, each with a home and a clone. Alice works on a host and
/// builds. Bob works on this machine, over SSH, and never builds.
@Tag("slow")
final class TwoClientsTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String REMOTE = "https://git.example.test/shop.git";

  private static final String PROJECT =
      """
      mkdir -p /home/alice/shop; cd /home/alice/shop
      cat >compose.yaml <<'END'
      services:
        web:
          build: .
          entrypoint: [sh, -c]
          command: ["mkdir /w; echo $$(cat /version) $$GREETING $$EXTRA >/w/index.html; exec busybox httpd -f -h /w -p 80"]
          environment: {GREETING: "${GREETING:-hello}"}
          stop_signal: KILL
          ports: ["8080:80"]
          deploy: {update_config: {monitor: 1s}}
        db:
          image: IMAGE
          stop_signal: KILL
          volumes: ["data:/data"]
      volumes: {data: {name: shop-data}}
      END
      printf 'FROM IMAGE\\nCOPY version /version\\n' >Dockerfile
      echo v1 >version
      git init -q -b main; git remote add origin REMOTE
      git config user.name Alice; git config user.email alice@example.test
      git add .; git commit -qm v1
      """;

  private final Skep skep = Skep.onFreshHosts(2);

  @TempDir Path home;

  @Test
  void the_route_and_the_variable_survive() {
    skep.form("worker");
    skep.shell(1, PROJECT.replace("IMAGE", skep.image("nginx")).replace("REMOTE", REMOTE)).ok();
    git("clone", "-q", "-b", "main", alicesCommits(), home + "/shop");
    git("-C", home + "/shop", "remote", "set-url", "origin", REMOTE);

    alice("skep up -q").ok();
    bob("env set GREETING=hi").ok();
    alice("skep service update -q --publish-add shop.test:80/http shop_web").ok();
    alice("docker -H unix:///run/skep/skep.sock service update -d --env-add EXTRA=x shop_web").ok();
    assertServes("v1 hi x");
    assertThat(bob("changes shop_web").ok())
        .containsPattern("bob (as|via) \\S+@docker-node01.*environment GREETING changed");

    var database = bob("service ps -q shop_db").ok();
    var again = bob("up -q --no-build");
    assertThat(again.ok()).contains("shop is up to date", "route shop.test, variable EXTRA");
    assertThat(again.stderr()).doesNotContain("overrules");
    bob("env set GREETING=howdy").ok();
    assertServes("v1 howdy x");

    stage();
    assertServes("v1 howdy x");
    var tested = digest("shop-staging_web");

    git("-C", home + "/shop", "pull", "-q", alicesCommits(), "main");
    assertThat(bob("up -q --images-from shop-staging").ok()).doesNotContain("pushed");
    assertThat(digest("shop_web")).isEqualTo(tested);
    assertServes("v2 howdy x");
    alice("skep down -p shop-staging").ok();
    assertThat(bob("up -q --no-build").ok()).contains("shop is up to date");

    alice("skep stack rollback shop").ok();
    assertServes("v1 howdy x");
    bob("up -q --no-build").ok();
    assertServes("v2 howdy x");
    assertThat(bob("service ps -q shop_db").ok()).isEqualTo(database);
  }

  private void stage() {
    var refused = alice("echo v2 >version; git commit -qam v2; skep up -q -p shop-staging");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.stderr()).contains("port 8080/tcp", "volume shop-data");
    var lines = refused.stderr().lines().filter(line -> line.startsWith("    "));
    var command = refused.stderr().replaceFirst("(?s).*run `([^`]*)`.*", "$1");
    alice(
            "cat >compose.shop-staging.yaml <<'END'\n%s\nEND\n%s -q"
                .formatted(lines.collect(joining("\n")), command))
        .ok();
    assertThat(page(8081)).isEqualTo("v2 hello");
  }

  private void assertServes(String page) {
    Await.within(Duration.ofMinutes(2), "the route serves " + page, () -> page(80).equals(page));
  }

  private String page(int port) {
    var url = "http://%s:%d/".formatted(skep.host(2).address(), port);
    var curl = List.of("curl", "-sm", "5", "--noproxy", "*", "-H", "Host: shop.test", url);
    return Result.of(LIMIT, curl).stdout().strip();
  }

  private String digest(String service) {
    return skep.ok(
            1,
            "service",
            "inspect",
            "--format",
            "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
            service)
        .replaceFirst(".*@", "@");
  }

  /// A bundle on this machine.
  private String alicesCommits() {
    alice("git bundle create -q /home/alice/shop.bundle main").ok();
    var bundle = skep.host(1).root().resolve("home/alice/shop.bundle").toString();
    Result.of(LIMIT, List.of("cp", bundle, home.toString())).ok();
    return home + "/shop.bundle";
  }

  private static void git(String... words) {
    var command = new ArrayList<>(List.of("git"));
    command.addAll(List.of(words));
    Result.of(LIMIT, command).ok();
  }

  private Result alice(String script) {
    var result =
        skep.host(1).exec(LIMIT, "sh", "-ec", "export HOME=/home/alice; cd ~/shop\n" + script);
    return printed("alice$ " + script, result);
  }

  private Result bob(String line) {
    var command = new ArrayList<>(List.of("sh", "-c", "cd \"$0\" && exec \"$@\"", home + "/shop"));
    var host = List.of("SKEP_HOST=ssh://root@" + skep.host(1).address(), "SKEP_AUTHOR=bob");
    command.addAll(Operator.at(home).command(host, line.split(" ", -1)));
    return printed("bob$ skep " + line, Result.of(LIMIT, command));
  }

  private static Result printed(String line, Result result) {
    System.out.printf("%s%n%s%s", line, result.stdout(), result.stderr());
    return result;
  }
}
