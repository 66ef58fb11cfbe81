package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.PowerCuts.Step.printed;
import static skep.lab.PowerCuts.Step.wrote;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.lab.PowerCuts.Step;
import skep.lab.SwarmSocket.NodeSeen;

/// The power is cut after each step of a command. The host comes back by itself or the same command
/// repairs it, and nothing acknowledged is missing. Except in joins, host 1 is the whole swarm, so
/// no other node can repair it.
@Tag("slow")
@DeletesHosts
final class PowerCutTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String STATE = "/var/lib/skep";
  private static final String UNITS = "/etc/systemd/system";
  private static final String COPIES = "/var/lib/docker/skep-copies/copies";
  private static final String VOLUMES = "/var/lib/docker/volumes";
  private static final String DATA = VOLUMES + "/data/_data";
  private static final Pattern EVENT = Pattern.compile("\"step\":\"([\\w.]+)\",\"state\":\"(\\w+)");

  @TempDir Path home;
  private @Nullable Lab used;

  @AfterEach
  void scrap() {
    if (used != null) {
      Skep.scrap(used);
    }
  }

  @Test
  void bootstrap() {
    var host = bareHosts(1, "--no-java").host(1);
    var operator = Operator.at(home);
    var file = inventory(operator, host);

    new PowerCuts(host, repeatsNoStep(host))
        .afterEach(
            apply(operator, file),
            wrote("/opt/skep/runtimes", "*.new/lib/modules"),
            done("runtime.bring"),
            done("version.bring"),
            done("launcher.install"),
            done("docker.context"),
            done("version.activate"),
            done("service.install"),
            done("swarm.found"),
            done("node.label"))
        .ok();

    awaitReady(host, 1);
    assertThat(operator.skep("bootstrap", "apply", "-f", file).ok()).contains("0 changes");
  }

  @Test
  void bootstrap_of_a_second_manager_and_an_upgrade() {
    var lab = bareHosts(2);
    var first = lab.host(1);
    var second = lab.host(2);
    var operator = Operator.at(home);
    Result.of(Operator.LIMIT, apply(operator, inventory(operator, first))).ok();
    sh(first, "echo kept | skep config create kept -");

    var newer = operator.upgraded();
    var jar = "tr '\\0' '\\n' </proc/%s/cmdline | grep skep.jar".formatted(Skep.DAEMON);
    var before = sh(first, jar);
    new PowerCuts(first, repeatsNoStep(first).andThen(_ -> awaitReady(first, 1)))
        .afterEach(
            apply(newer, inventory(newer, first)),
            wrote("/opt/skep/versions", "*.new/skep.jar"),
            done("version.bring"),
            wrote("/opt/skep", "current"))
        .ok();
    assertThat(sh(first, jar)).isNotEqualTo(before);

    var both = inventory(newer, first, second);
    new PowerCuts(second, repeatsNoStep(second))
        .afterEach(
            apply(newer, both), done("service.start"), wrote(STATE, "data.key"), done("swarm.join"))
        .ok();
    awaitReady(first, 2);
    awaitVoters(first, 2);
    assertThat(newer.skep("bootstrap", "apply", "--allow-even", "-f", both).ok())
        .contains("0 changes");
    assertThat(socket(second).exchange("GET", "/configs", "")).contains("kept");
  }

  @Test
  void init_and_join() {
    var skep = installedHosts(2);
    var first = skep.host(1);
    var second = skep.host(2);

    becomeMember(
        first,
        "swarm init --advertise-addr " + first.address(),
        wrote(UNITS, "skep.service"),
        wrote(STATE, "data.key"),
        wrote(STATE, "node.json"),
        wrote(STATE, "raft/raft.log")
            .then(
                "the mark is gone", root -> Files.notExists(Path.of(root + STATE, "unfinished"))));
    awaitReady(first, 1);

    var token = sh(first, "skep swarm join-token -q manager");
    var join = "swarm join --token %s %s:2377".formatted(token, first.address());
    becomeMember(second, join, wrote(STATE, "data.key"), wrote(STATE, "raft/raft.log"));
    awaitReady(first, 2);
    awaitVoters(first, 2);

    new PowerCuts(second, _ -> {}).afterEach(on(second, "swarm leave --force")).ok();
    assertThat(second.root().resolve("var/lib/skep/certificates")).doesNotExist();
    sh(first, "echo x | skep config create writable -");
    sh(first, "skep node rm --force docker-node02");

    var asWorker = join.replace(token, sh(first, "skep swarm join-token -q worker"));
    new PowerCuts(second, _ -> {}).afterEach(on(second, asWorker)).ok();
    Await.within(TIMEOUT, "it is a member", () -> get(second, "/info").contains("\"active\""));
    awaitReady(first, 2);
  }

  /// A cut after the last write of the daemon leaves a member, which the command then reports.
  private static void becomeMember(Host host, String line, Step... steps) {
    var last = new PowerCuts(host, _ -> {}).afterEach(on(host, line), steps);
    if (last.exit() != 0) {
      assertThat(last.stdout()).contains("already part of a swarm");
    }
  }

  @Test
  void push_and_up() throws IOException {
    var skep = installedHosts(2);
    var host = skep.host(1);
    var laptop = skep.host(2);
    skep.form();
    var operator = Operator.at(home);
    var cuts = new PowerCuts(host, _ -> awaitReady(host, 1));
    var environment =
        List.of(
            "SKEP_HOST=ssh://root@" + host.address(),
            "DOCKER_HOST=unix://" + laptop.root().resolve("run/docker.sock"));
    sh(laptop, "docker pull -q %1$s && docker tag %1$s app:1".formatted(skep.image("large")));
    var large = sh(laptop, "docker run --rm app:1 md5sum /large");

    cuts.afterEach(
            operator.command(environment, "image", "push", "app:1"),
            wrote(STATE, "images/cache/[0-9a-f]*"),
            wrote("/var/lib/docker/image", "*/repositories.json"),
            wrote("/var/lib/docker/image", "*/repositories.json")
                .then(
                    "it is loaded",
                    root -> Path.of(root + STATE, "images/loading").toFile().length() == 0))
        .ok();

    var project = Files.createDirectories(home.resolve("shop"));
    for (var name : List.of("site", "work")) {
      Files.writeString(Files.createDirectory(project.resolve(name)).resolve("file"), name + "\n");
    }
    Result.of(
            TIMEOUT, List.of("sh", "-ec", "cd \"$0\"; git init -q; git add .", project.toString()))
        .ok();
    var compose =
        operator.write(
            "shop/compose.yaml",
            """
            services:
              web:
                image: app:1
                restart: always
                volumes: ["./site:/site:ro", "./work:/work"]
                deploy: {update_config: {monitor: 1ms}}
            """);
    var up = operator.command(environment, "up", "-f", compose.toString());
    var read = "cat /site/file /work/file; md5sum /large";
    cuts.afterEach(
            up,
            wrote(STATE, "files/sealed-*/[0-9a-f]*"),
            wrote(STATE, "files/sealed-*/tree-*"),
            wrote(STATE, "files/trees/*"))
        .ok();
    assertThat(inTask(host, read)).isEqualTo("site\nwork\n" + large);

    operator.write("shop/site/file", "site 2\n");
    operator.write("shop/work/file", "work 2\n");
    cuts.afterEach(up, wrote(VOLUMES, "*/skep-files")).ok();
    assertThat(inTask(host, read)).isEqualTo("site 2\nwork 2\n" + large);
  }

  @Test
  void backup() {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/restic")), "needs restic");
    var host = hostWithVolume();
    var checksums = checksums(host);
    sh(host, "echo correct-horse | skep secret create pw -");
    var repository = " --repo /srv/repo --password-secret pw";
    var isIdle = "skep volume inspect data | grep -c RunningSince || true";

    new PowerCuts(
            host,
            _ -> {
              awaitTask(host);
              Await.within(TIMEOUT, "no backup runs", () -> sh(host, isIdle).equals("0"));
            })
        .afterEach(
            on(host, "volume backup --max-pause 1m data" + repository),
            wrote("/srv/repo", "keys/*"),
            wrote(COPIES, "*/*/tree/data"),
            wrote("/srv/repo", "snapshots/*"))
        .ok();

    sh(host, "rm %s/*".formatted(DATA));
    sh(host, "skep volume restore --yes data" + repository);
    assertThat(checksums(host)).isEqualTo(checksums);
  }

  @Test
  void backup_to_a_file_and_restore() {
    var host = hostWithVolume();
    var saved = checksums(host);
    new PowerCuts(host, _ -> awaitTask(host))
        .afterEach(
            on(host, "volume backup --max-pause 1m data /root/data.tar"),
            wrote(COPIES, "*/whole.json"))
        .ok();

    var change = "cd %s; echo changed | tee a b >/dev/null; sync a b".formatted(DATA);
    sh(host, change);
    var changed = checksums(host);
    var phase = "skep volume inspect -f '{{.Move.Phase}}' data 2>/dev/null || true";
    var restore = on(host, "volume restore --yes data /root/data.tar");
    new PowerCuts(
            host,
            output -> {
              awaitReady(host, 1);
              Await.within(TIMEOUT, "no restore runs", () -> !sh(host, phase).matches(".*ing"));
              inTask(host, "true");
              assertThat(checksums(host))
                  .isIn(saved, output.contains("restored data") ? saved : changed);
              sh(host, change);
            })
        .afterEach(
            restore,
            wrote(COPIES, "*/whole.json"),
            printed("stopping the services|installing the data"),
            wrote(COPIES, "*/installing"),
            wrote(COPIES, "*/installing")
                .then(
                    "the data is replaced",
                    root -> Path.of(root + DATA, "a").toFile().length() > 100))
        .ok();

    // Without a task, because the start of a container would sync the disk.
    sh(host, "skep service rm app");
    Await.within(TIMEOUT, "the task is gone", () -> sh(host, "docker ps -aq").isEmpty());
    new PowerCuts(host, _ -> awaitReady(host, 1)).afterEach(restore).ok();
    assertThat(checksums(host)).isEqualTo(saved);
  }

  private Host hostWithVolume() {
    var skep = installedHosts(1);
    var host = skep.host(1);
    skep.form();
    sh(
        host,
        "skep service create --name app --restart-delay 1s --mount src=data,dst=/data "
            + skep.image("nginx"));
    sh(host, "cd %s; seq 100000 >a; seq 200000 >b; sync a b .".formatted(DATA));
    var generation = "skep volume inspect -f '{{range .Copies}}{{.Generation}}{{end}}' data";
    Await.within(TIMEOUT, "the volume is marked", () -> sh(host, generation).matches("\\d+"));
    return host;
  }

  /// A backup fails if a container starts during it, as one does after a boot.
  private static void awaitTask(Host host) {
    awaitReady(host, 1);
    inTask(host, "true");
  }

  private static String checksums(Host host) {
    return sh(host, "cd %s; cksum *".formatted(DATA));
  }

  private Lab bareHosts(int count, String... options) {
    var all = Stream.concat(Stream.of("--cgroup2"), Stream.of(options)).toArray(String[]::new);
    var lab = Lab.recreate(count, all);
    used = lab;
    return lab;
  }

  /// Without AOT caches, whose training each cut would interrupt.
  private Skep installedHosts(int count) {
    var skep = Skep.onNewHosts(count, "--cgroup2");
    used = skep.lab();
    for (var host : skep.lab().hosts()) {
      sh(host, "sed -i '2i export SKEP_AOT=0' /usr/local/bin/skep");
      host.sync();
    }
    return skep;
  }

  private static String inventory(Operator operator, Host... hosts) {
    var text = new StringBuilder("cluster: lab\nssh: {user: root}\nhosts:\n");
    for (var host : hosts) {
      text.append(
          "  - {name: %s, address: %s, role: manager}\n".formatted(host.name(), host.address()));
    }
    return operator.write("hosts.yaml", text.toString()).toString();
  }

  private static List<String> apply(Operator operator, String inventory) {
    return operator.command(
        "bootstrap", "apply", "--yes", "--allow-even", "--format", "json", "-f", inventory);
  }

  private static Step done(String step) {
    return printed("\"%s\",\"state\":\"done".formatted(step));
  }

  /// No run begins a step that an earlier one has reported as done.
  private static Consumer<String> repeatsNoStep(Host host) {
    var reported = new TreeSet<String>();
    return output -> {
      for (var event : EVENT.matcher(output).results().toList()) {
        assertThat(reported).as(output).doesNotContain(event.group(1));
        if (event.group(2).equals("done")) {
          reported.add(event.group(1));
        }
      }
      if (reported.contains("service.install")) {
        Await.within(TIMEOUT, "the daemon starts", () -> !get(host, "/info").isEmpty());
      }
    };
  }

  /// A command of skep that runs on the host.
  private static List<String> on(Host host, String line) {
    return Lab.command(List.of("exec %s skep %s".formatted(host.name(), line).split(" ")));
  }

  /// Waits until the swarm has a leader and exactly this many nodes, all of them ready.
  private static void awaitReady(Host host, int count) {
    var socket = socket(host);
    try {
      Await.within(
          TIMEOUT,
          count + " nodes are ready",
          () -> {
            try {
              var nodes = socket.nodes();
              return nodes.size() == count
                  && nodes.stream().allMatch(NodeSeen::isReady)
                  && nodes.stream().anyMatch(NodeSeen::isLeader);
            } catch (UncheckedIOException | IllegalStateException _) {
              return false;
            }
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + diagnosis(host), e);
    }
  }

  private static void awaitVoters(Host host, int count) {
    var fields = List.of("\"Voters\":" + count, "\"Reachable\":" + count, "\"Writable\":true");
    Await.within(
        TIMEOUT,
        count + " managers vote",
        () -> fields.stream().allMatch(get(host, "/skep/status")::contains));
  }

  private static String diagnosis(Host host) {
    return sh(host, "exec 2>&1; journalctl -q -o cat -n 40 -u skep; skep node ls || true");
  }

  /// Empty if the daemon does not answer.
  private static String get(Host host, String path) {
    try {
      return socket(host).exchange("GET", path, "");
    } catch (UncheckedIOException | IllegalStateException _) {
      return "";
    }
  }

  private static SwarmSocket socket(Host host) {
    return new SwarmSocket(host.root().resolve("run/skep/skep.sock"));
  }

  /// Waits for the host's only container.
  private static String inTask(Host host, String script) {
    Await.within(TIMEOUT, "a task runs", () -> sh(host, "docker ps -q").lines().count() == 1);
    return sh(host, "docker exec $(docker ps -q) sh -ec '%s'".formatted(script));
  }

  private static String sh(Host host, String script) {
    return host.exec(TIMEOUT, "sh", "-ec", script).ok();
  }
}
