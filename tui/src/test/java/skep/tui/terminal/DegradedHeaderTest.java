package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.SwarmStatus;
import skep.model.ModelJson;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.screens.DashView;

final class DegradedHeaderTest {
  @ParameterizedTest
  @CsvSource({
    // The columns are the leader, the missing managers, the tolerance and a reported problem.
    "m1, '',    1, '',               '',    leader m1 is slow",
    "m1, '',    1, link-broken,      m1/n4, leader m1 is slow",
    "m1, m3,    0, '',               '',    2/3",
    "m1, m3,    0, link-broken,      m1/n4, 2/3",
    "m1, m3,    0, manager-behind,   m3,    m3 is behind",
    "m1, m3,    0, link-broken,      m1/m3, link m1/m3 is broken",
    "m1, '',    0, link-broken,      m2/m3, link m2/m3 is broken",
    "m1, '',    1, manager-unusable, m2,    m2 runs no commands",
    "'', '',    1, '',               '',    no leader",
    "m1, m1,    0, '',               '',    no leader",
    "m1, m2 m3, 0, '',               '',    no leader"
  })
  void the_header_has_the_reason_at_80_columns(
      String leader, String missing, int tolerance, String kind, String name, String reason) {
    var absent = missing.isEmpty() ? List.of() : List.of(missing.split(" "));
    var managers =
        Stream.of("m1", "m2", "m3")
            .map(id ->
                """
                {"ID":"%1$s","Hostname":"%1$s","Addr":"","Role":"voter","Voter":true,
                 "Reachable":%2$s,"Leader":%3$s}
                """
                    .formatted(id, !absent.contains(id), id.equals(leader)))
            .collect(Collectors.joining(","));
    var status =
        ModelJson.read(
            SwarmStatus.class,
            """
            {"Source":"m2","Now":"%1$s","AsOf":"%1$s","State":"DEGRADED","Leader":%2$s,"Voters":3,
             "Reachable":%3$d,"Quorum":2,"Tolerance":%4$d,"Managers":[%5$s],
             "Health":{"Problems":[%6$s]}}
            """
                .formatted(
                    SampleSwarm.NOW,
                    leader.isEmpty() ? "null" : '"' + leader + '"',
                    3 - absent.size(),
                    tolerance,
                    managers,
                    kind.isEmpty()
                        ? ""
                        : "{\"Kind\":\"%s\",\"Name\":\"%s\"}".formatted(kind, name)));

    var screen =
        FrameText.of(DashView.draw(SampleSwarm.dashboard(new Size(80, 24), status), false));

    assertThat(screen.lines().findFirst().orElseThrow())
        .containsPattern((reason.equals("2/3") ? "DEGRADED, .* managers " : "DEGRADED: ") + reason)
        .endsWith("─┐");
  }
}
