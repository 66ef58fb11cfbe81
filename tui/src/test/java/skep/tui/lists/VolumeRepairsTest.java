package skep.tui.lists;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.model.VolumeInfo;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;

final class VolumeRepairsTest {
  @Test
  void a_lost_member_of_a_cluster_is_offered_no_older_data() {
    assertThat(commands("")).containsExactly("volume promote pg");
    assertThat(commands("\"Cluster\":\"db\",")).containsExactly("volume home --empty pg ");
  }

  private static List<String> commands(String fields) {
    var rows = SampleSwarm.dashboard(new Size(80, 24)).sight();
    String lost =
        """
        {%s"Name":"pg","Type":"local","State":"unavailable","Problem":"n9 was removed","Copies":[
          {"NodeID":"n9","Node":"n9","NodeState":"removed","Role":"home","Exists":true},
          {"NodeID":"m2","Node":"m2","NodeState":"ready","Role":"set-aside","Exists":true}],
         "Standby":{"Interval":300000000000,"MaxPause":5000000000,"Node":"n5","NodeState":"ready",
          "AsOf":"2026-01-01T14:01:00Z","Since":"2026-01-01T09:00:00Z"}}
        """
            .formatted(fields);
    var volume = ModelJson.read(VolumeInfo.class, lost);
    return new VolumeRepairs(rows, volume).steps().stream().map(RepairStep::command).toList();
  }
}
