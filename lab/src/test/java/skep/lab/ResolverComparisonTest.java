package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the same DNS clients in a network of skep and in a bridge network of Docker, on one host
/// with a stand-in for the provider's resolvers. The class also shows that one-off containers find
/// their own project's `db` in a network that two projects share.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class ResolverComparisonTest {
  private static final String SCRIPT = "/usr/local/lib/lookups.py";
  private static final String FIRST = "127.0.1.1";
  private static final String SECOND = "127.0.1.2";

  private static final String PROJECTS =
      """
      skep network create proxy
      for project in site wiki; do
        mkdir -p /srv/$project && cd /srv/$project
        cat >compose.yaml <<E
      x-base: &base
        image: $IMAGE
        stop_grace_period: 0s
        deploy: {placement: {constraints: [node.hostname==$(hostname)]}}
      services:
        db: {<<: *base, hostname: db-of-$project, networks: [default$(test $project = site || echo , proxy)]}
        web:
          <<: *base
          links: ["db:sql"]
          networks: {proxy: {}, default: {aliases: [shop.example.test]}}
      networks:
        proxy: {external: true}
      E
        skep up
      done
      """;

  private static Skep skep;

  @BeforeAll
  static void prepare(Skep shared) {
    skep = shared;
    skep.host(1).install(Path.of("src/test/resources/lookups.py").toAbsolutePath(), SCRIPT);
    run("cp /etc/resolv.conf /tmp/resolv.conf; docker network create plain").ok();
    run("python3 %s serve %s %s >/tmp/lookups.log 2>&1 & echo $! >/tmp/lookups.pid"
            .formatted(SCRIPT, FIRST, SECOND))
        .ok();
    run(PROJECTS).ok();
    Await.within(
        Skep.SOON, "the stand-in listens", () -> run("ss -ltn").ok().contains(SECOND + ":53"));
  }

  @AfterAll
  static void restoreHost() {
    run("""
    cat /tmp/resolv.conf >/etc/resolv.conf
    kill $(cat /tmp/lookups.pid)
    docker ps -aqf name=^plain$ | xargs -r docker rm -f
    docker network rm plain
    rm -r /srv/site /srv/wiki\
    """)
        .ok();
  }

  @Test
  void one_off_containers_reach_the_database_of_their_project() {
    for (var command :
        List.of(
            "exec web",
            "run web",
            "compose run --rm web",
            "compose run --rm --label com.docker.stack.namespace=wiki web")) {
      var pages =
          "cd /srv/site; skep %s sh -c 'wget -qO- db; wget -qO- sql; wget -qO- db.proxy'"
              .formatted(command);
      assertThat(run(pages).ok().lines())
          .as(command)
          .containsExactly(
              "this is db-of-site index page",
              "this is db-of-site index page",
              "this is db-of-wiki index page");
    }
  }

  @Test
  void an_alias_hides_the_same_records() {
    useServers(FIRST);

    assertThat(ofSkep("types")).contains("TXT: found", "MX: empty").isEqualTo(ofDocker("types"));
  }

  @Test
  void every_lookup_of_a_burst_is_answered() {
    useServers(FIRST);

    assertThat(ofSkep("bursts"))
        .allMatch(line -> line.endsWith(": found"))
        .isEqualTo(ofDocker("bursts"));
  }

  @Test
  void a_slow_server_gets_as_much_time() {
    useServers(FIRST);
    var docker = CompletableFuture.supplyAsync(() -> ofDocker("delays"));

    assertThat(ofSkep("delays"))
        .contains("udp 3000: found", "udp 6000: SERVFAIL")
        .isEqualTo(docker.join());
  }

  @Test
  void each_of_two_slow_servers_gets_as_much_time() {
    useServers(FIRST, SECOND);
    var docker = CompletableFuture.supplyAsync(() -> ofDocker("delays"));

    assertThat(ofSkep("delays"))
        .contains("udp 3000: found", "udp second: found")
        .isEqualTo(docker.join());
    assertThat(ofSkep("delays 127.0.0.11"))
        .as("through Docker's resolver, which waits 4 s for skep's")
        .contains("udp 3000: found", "udp second: found", "tcp second: found");
  }

  /// Docker reads the host's servers when a container starts, so its container is replaced.
  private static void useServers(String... ips) {
    run("""
    printf 'nameserver %%s\\n' %s >/etc/resolv.conf
    docker ps -aqf name=^plain$ | xargs -r docker rm -f
    docker run -d --name plain --network plain --network-alias shop.example.test $IMAGE\
    """
            .formatted(String.join(" ", ips)))
        .ok();
  }

  private static List<String> ofSkep(String arguments) {
    return lookups("skep", new ServiceContainers(skep).id(1, "site_web"), arguments);
  }

  private static List<String> ofDocker(String arguments) {
    return lookups("Docker", "plain", arguments);
  }

  private static List<String> lookups(String resolver, String container, String arguments) {
    var script =
        """
        set -- $(docker inspect -f '{{.State.Pid}} {{.ResolvConfPath}}' %s)
        nsenter -n -t $1 unshare -m sh -c "mount --bind $2 /etc/resolv.conf; python3 %s %s"
        """
            .formatted(container, SCRIPT, arguments);
    var result = run(script);
    System.out.printf("%s, %s:%n%s%n", resolver, arguments, result.stderr());
    return result.ok().lines().toList();
  }

  private static Result run(String script) {
    var prelude = "exec </dev/null; IMAGE=%s\n".formatted(skep.image("nginx"));
    return skep.host(1).exec(Duration.ofMinutes(3), "bash", "-ec", prelude + script);
  }
}
