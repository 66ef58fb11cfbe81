package skep.cluster.overlay.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.PathPing;

class PeerPingsTest {
  /// A plain network with the nodes n1 to n100.
  private static final OverlayTable TABLE = table();

  private static OverlayTable table() {
    var plain = OverlayResolverTest.network("net1", "app", "10.0.1.", List.of(), List.of());
    var members =
        IntStream.rangeClosed(1, 100)
            .mapToObj(i -> new OverlayMember("n" + i, List.of("10.0.1." + i), List.of()))
            .toList();
    var network = new OverlayNetwork(plain.id(), plain.settings(), members, List.of(), List.of());
    return new OverlayTable(1, List.of(), List.of(network));
  }

  @Test
  void all_peers_take_turns_three_at_a_time() {
    var pings = new PeerPings("n1", false, _ -> Optional.of(true));
    var pinged = new TreeSet<String>();

    for (int round = 0; round < 33; round++) {
      var results = pings.round(TABLE);
      assertThat(results).hasSize(3).allMatch(PathPing::isAnswered);
      results.forEach(ping -> pinged.add(ping.peerId()));
    }

    assertThat(pinged).hasSize(99).doesNotContain("n1");
  }

  @Test
  void a_silent_peer_is_pinged_in_every_round() {
    var pings = new PeerPings("n1", false, ip -> Optional.of(!ip.equals("10.0.1.10")));

    for (int round = 0; round < 40; round++) {
      assertThat(pings.round(TABLE)).contains(new PathPing("n10", "net1", false, false));
    }
  }

  @Test
  void a_node_that_reaches_nobody_sends_at_most_six_pings() {
    var pings = new PeerPings("n1", false, _ -> Optional.of(false));

    for (int round = 0; round < 40; round++) {
      assertThat(pings.round(TABLE)).hasSizeBetween(3, 6).noneMatch(PathPing::isAnswered);
    }
  }

  @Test
  void plain_networks_say_nothing_about_the_tunnel() {
    assertThat(new PeerPings("n1", true, _ -> Optional.of(true)).round(TABLE)).isEmpty();
  }
}
