package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/// Floods of slow clients at the leader of three managers cause no election and no restart, and
/// visitors are still served. The proxy has the heap that it would get on a host with 1 GB, which
/// each flood would overfill. `-Dskep.connections` raises the size of the floods.
@Tag("lab")
@Tag("slow")
@Isolated("it loads all cores")
final class FloodedProxyTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration FLOOD_TIMEOUT = Duration.ofMinutes(3);
  private static final int CONNECTIONS = Integer.getInteger("skep.connections", 6_000);
  private static final String SCRIPT = "/usr/local/lib/flood.py";

  private final Skep skep = Skep.onFreshHosts();
  private int leader;

  @Test
  void floods_cause_no_election_and_no_restart_and_visitors_are_served() {
    for (int host : List.of(1, 2, 3)) {
      var start = "SKEP_PROXY_HEAP=128m setsid skep daemon >>/var/log/skep.log 2>&1 </dev/null &";
      skep.shell(host, start).ok();
    }
    for (int host : List.of(1, 2, 3)) {
      Await.within(TIMEOUT, "the daemon responds", () -> skep.isAnswering(host));
    }
    skep.form("manager", "manager");
    createService();
    leader = skep.leader();
    Await.within(TIMEOUT, "the route is served", () -> visit().equals("hello"));
    var before = termAndProcesses();

    flood("heads", CONNECTIONS);
    flood("downloads", CONNECTIONS * 2 / 3);

    assertThat(termAndProcesses()).isEqualTo(before);
    assertThat(skep.shell(leader, "cat /var/log/skep.log").ok())
        .contains("the memory for connections is used up")
        .doesNotContain("OutOfMemoryError", "bug on a connection");
  }

  /// The test images have no server for thousands of connections, so the task runs the host's
  /// Python.
  private void createService() {
    var script = Path.of("src/test/resources/flood.py").toAbsolutePath();
    skep.lab().hosts().forEach(host -> host.install(script, SCRIPT));
    var create =
        """
        skep service create --name flood --publish flood.test:80/http \
          --constraint node.hostname==$(hostname) --stop-signal SIGKILL --update-monitor 1ms \
          $(for d in /usr /lib /lib64; do
              [ ! -e $d ] || echo --mount type=bind,src=$d,dst=$d,readonly
            done) \
          %s /usr/bin/python3 %s serve
        """
            .formatted(skep.image("nginx"), SCRIPT);
    skep.host(1).exec(TIMEOUT, "sh", "-c", create).ok();
  }

  private void flood(String kind, int count) {
    var flood =
        CompletableFuture.supplyAsync(
            () -> skep.host(leader).exec(FLOOD_TIMEOUT, "python3", SCRIPT, kind, "" + count));
    var visits = new ArrayList<String>();
    while (!flood.isDone()) {
      visits.add(visit());
    }
    System.out.printf(
        "%s: %s; %d visits; proxy %s%n",
        kind,
        flood.join().ok(),
        visits.size(),
        skep.shell(leader, "grep VmHWM /proc/" + Skep.PROXY + "/status").ok());
    assertThat(visits).as("visits during the flood of " + kind).containsOnly("hello");
  }

  /// An ordinary request from another host: the body, or the error.
  private String visit() {
    var curl = "sleep 0.2; curl -sS -m 20 -H 'Host: flood.test' " + skep.host(leader).address();
    return skep.shell(leader % 3 + 1, curl + " 2>&1 || true").ok();
  }

  private List<String> termAndProcesses() {
    var seen = new ArrayList<String>();
    seen.add(skep.ok(1, "swarm", "status", "--format", "{{.Term}}"));
    assertThat(seen.getFirst()).matches("[0-9]+");
    for (int host = 1; host <= 3; host++) {
      seen.add(skep.shell(host, "echo " + Skep.DAEMON).ok());
    }
    seen.add(skep.shell(leader, "echo " + Skep.PROXY).ok());
    return seen;
  }
}
