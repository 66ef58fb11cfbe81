package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An amd64 manager and a worker whose daemon is an arm64 JVM under qemu-user. The worker's kernel,
/// Engine and containers stay amd64.
@Tag("slow")
@Tag("long")
final class Arm64Test {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @TempDir Path home;

  @Test
  void an_arm64_worker_is_bootstrapped_and_serves_tasks_names_and_https() throws IOException {
    var jre =
        Path.of(
            Result.of(
                    TIMEOUT,
                    List.of(
                        Files.exists(Path.of("arm64-java")) ? "./arm64-java" : "lab/arm64-java"))
                .ok());
    var lab = Lab.recreate(2, "--no-java");
    try (var temurin = TemurinServer.of(home.resolve("mirror"), jre, "aarch64")) {
      var operator = Operator.at(home);
      var worker = lab.host(2);
      worker
          .exec(
              "sh",
              "-ec",
              """
              mv /usr/bin/uname /usr/bin/uname.real
              printf '#!/bin/sh\\nuname.real "$@" | sed s/x86_64/aarch64/\\n' >/usr/bin/uname
              chmod 755 /usr/bin/uname
              """)
          .ok();
      operator.skep("bootstrap", "apply", "--yes", "root@" + lab.host(1).address()).ok();
      operator.skep("swarm", "update", "--dispatcher-heartbeat", "20s").ok();

      var add =
          operator.command(
              List.of(temurin.variable()), "bootstrap", "add", "--yes", "root@" + worker.address());
      assertThat(Result.of(TIMEOUT, add).ok()).contains("/aarch64", "2 of 2 nodes ready");

      operator.skep("network", "create", "app").ok();
      var create =
          "service create --network app --name %1$s --hostname %1$s --constraint node.role==%2$s %3$s";
      operator.skep(create.formatted("client", "worker", lab.image("nginx")).split(" ")).ok();
      operator
          .skep(
              create
                  .formatted(
                      "web", "manager", "-p 8080:80 -p web.lan:80/https " + lab.image("nginx"))
                  .split(" "))
          .ok();
      awaitPage(worker, "docker exec $(docker ps -qf name=client) wget -qO- http://web");
      awaitPage(lab.host(1), "curl -s http://%s:8080".formatted(worker.address()));
      awaitPage(
          lab.host(1),
          "curl -sk --resolve web.lan:443:%s https://web.lan".formatted(worker.address()));
      var proxy = worker.exec("pgrep", "-of", "^[^ ]*/qemu-aarch64 .* __proxy").ok().strip();
      assertThat(worker.exec("cat", "/proc/" + proxy + "/maps").ok())
          .contains("libnetty_tcnative_linux_aarch_64");
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void awaitPage(Host host, String command) {
    Await.within(
        Duration.ofMinutes(2),
        command,
        () ->
            host.exec("sh", "-c", "timeout 20 " + command)
                .stdout()
                .contains("this is web index page"));
  }
}
