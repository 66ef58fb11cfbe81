package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A real etcd of three members on three hosts. Its health check needs a quorum, so the members
/// must find each other by hostname before any is healthy.
@Tag("lab")
@Tag("slow")
@SharedSwarm({"worker", "worker"})
final class EtcdTest {
  private static final Duration CONVERGED = Duration.ofMinutes(2);
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  @Test
  void members_find_each_other_by_hostname_and_keep_their_data_through_an_update(Skep skep) {
    assumeTrue(
        Files.isExecutable(Path.of("/usr/bin/etcd"))
            && Files.isExecutable(Path.of("/usr/bin/etcdctl")),
        "etcd is missing: apt install etcd-server etcd-client");

    deploy(skep, 1);
    var before = HOSTS.stream().map(host -> member(skep, host)).toList();
    var members = etcdctl(skep, 1, "member list");
    assertThat(members.lines()).hasSize(3).allMatch(line -> line.contains(", started, etcd-"));
    etcdctl(skep, 1, "put greeting hello");

    deploy(skep, 2);
    for (int host : HOSTS) {
      assertThat(member(skep, host)).isNotIn(before);
      assertThat(etcdctl(skep, host, "get --print-value-only greeting")).isEqualTo("hello");
    }
    assertThat(etcdctl(skep, 2, "--endpoints http://etcd:2379 member list")).isEqualTo(members);
  }

  /// Returns when all members are healthy.
  private static void deploy(Skep skep, int revision) {
    var script =
        """
        cat >/tmp/etcd.yml <<'END'
        services:
          etcd:
            image: %s
            hostname: 'etcd-{{.Task.Slot}}'
            environment:
              REVISION: %d
              ETCD_NAME: 'etcd-{{.Task.Slot}}'
              ETCD_DATA_DIR: /data/etcd
              ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
              ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
              ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://etcd-{{.Task.Slot}}:2380'
              ETCD_ADVERTISE_CLIENT_URLS: 'http://etcd-{{.Task.Slot}}:2379'
              ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
            volumes: ['data:/data']
            healthcheck: {test: etcdctl endpoint health, interval: 1s, start_period: 2m}
            deploy:
              replicas: 3
              placement: {max_replicas_per_node: 1}
              update_config: {monitor: 1s}
        volumes:
          data: {name: 'etcd-{{.Task.Slot}}'}
        END
        skep stack deploy --detach=false -c /tmp/etcd.yml store
        """
            .formatted(skep.image("etcd"), revision);
    skep.host(1).exec(Await.onThisMachine(CONVERGED), "sh", "-c", script).ok();
  }

  private static String member(Skep skep, int host) {
    var containers = skep.containers(host, "store_etcd");
    assertThat(containers).as("members on h%d", host).hasSize(1);
    return containers.getFirst();
  }

  private static String etcdctl(Skep skep, int host, String words) {
    return skep.shell(host, "docker exec %s etcdctl %s".formatted(member(skep, host), words))
        .ok()
        .strip();
  }
}
