package skep.core.overlay.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.core.overlay.table.OverlayTable.OverlayContainer;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlaySettings;
import skep.core.overlay.table.OverlayTable.OverlaySubnet;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.model.ModelJson;

class OverlayTableTest {
  private static final String JSON =
      """
      {"Version":7,"Base":0,\
      "Nodes":[{"ID":"n1","Address":"192.0.2.11","Number":0,"TunnelKey":"",\
      "PortTunnelMTU":0,"Sources":[],"SwarmAddress":"192.0.2.11","TestsTunnel":false}],\
      "RemovedNodes":[],\
      "Networks":[{"ID":"net0","Settings":{"Name":"app0","VXLAN":5000,\
      "Subnets":[{"Subnet":"10.0.0.0/24","Gateway":"10.0.0.1"}],"MTU":1450,\
      "Internal":false,"Attachable":true,"Encrypted":false,"Port":4789,\
      "MTUStored":true,"AvoidsRoutes":true},\
      "Members":[{"NodeID":"n1","Legs":["10.0.0.254"],"Ranges":["10.0.0.128/29"]}],\
      "Services":[{"ID":"s0","Name":"web0","Aliases":["www"],"VirtualIPs":["10.0.0.2"],\
      "Tasks":[{"ID":"t0","Slot":"1","Container":"0123456789ab","IPs":["10.0.0.21"],\
      "Hostname":""}],"Stack":"","Starting":[],"Stopping":[],"Compose":false,\
      "Waiting":[],"Withheld":[]}],\
      "Containers":[{"ID":"ba9876543210","NodeID":"n1","Names":["shell"],"IPs":["10.0.0.129"]}],\
      "Removed":[]}],"RemovedNetworks":[]}\
      """;

  @Test
  void the_names_in_json_are_constants() {
    var whole = OverlayChange.between(OverlayTable.EMPTY, table(7, 1, 1, "10.0.0.21"));

    assertThat(ModelJson.write(whole)).isEqualTo(JSON);
    assertThat(ModelJson.read(OverlayChange.class, JSON)).isEqualTo(whole);
  }

  @Test
  void a_table_of_level_1_is_read_without_a_stored_mtu_or_a_check_of_routes() {
    var added = ",\"MTUStored\":true,\"AvoidsRoutes\":true";
    var old =
        JSON.replace(",\"Sources\":[],\"SwarmAddress\":\"192.0.2.11\",\"TestsTunnel\":false", "")
            .replace(added, "")
            .replace(",\"Hostname\":\"\"", "")
            .replace(",\"Stack\":\"\",\"Starting\":[],\"Stopping\":[]", "")
            .replace(",\"Compose\":false,\"Waiting\":[],\"Withheld\":[]", "");

    assertThat(ModelJson.write(ModelJson.read(OverlayChange.class, old)))
        .isEqualTo(JSON.replace(added, added.replace("true", "false")));
  }

  @Test
  void a_task_that_moved_costs_one_service() {
    var before = table(7, 100, 50, "10.0.0.21");
    var after = table(8, 100, 50, "10.0.0.22");

    var change = OverlayChange.between(before, after);

    assertThat(change.applyTo(before)).isEqualTo(after);
    assertThat(ModelJson.bytes(change)).hasSizeLessThan(500);
    assertThat(OverlayChange.between(after, after).isEmpty()).isTrue();
  }

  @Test
  void what_is_gone_is_removed() {
    var large = table(7, 3, 3, "10.0.0.21");
    var small = table(8, 2, 2, "10.0.0.21");
    var none = new OverlayTable(9, List.of(), List.of());

    assertThat(OverlayChange.between(large, small).applyTo(large)).isEqualTo(small);
    assertThat(OverlayChange.between(small, none).applyTo(small)).isEqualTo(none);
  }

  @Test
  void a_change_of_another_table_is_refused() {
    var change = OverlayChange.between(table(7, 1, 1, "10.0.0.21"), table(8, 1, 1, "10.0.0.22"));

    assertThatThrownBy(() -> change.applyTo(table(6, 1, 1, "10.0.0.21")))
        .hasMessage("a change of table 7 came to table 6");
  }

  @Test
  void a_whole_table_is_the_first_or_refused() {
    var table = table(7, 1, 1, "10.0.0.21");
    var whole = OverlayChange.between(OverlayTable.EMPTY, table);

    assertThat(whole.applyTo(OverlayTable.EMPTY)).isEqualTo(table);
    assertThatThrownBy(() -> whole.applyTo(table(8, 1, 1, "10.0.0.22")))
        .hasMessage("a change of table 0 came to table 8");
  }

  @Test
  void a_node_gets_the_networks_it_has() {
    var table = table(7, 1, 1, "10.0.0.21");

    assertThat(table.of("n1")).isEqualTo(table);
    assertThat(table.of("n2")).isEqualTo(new OverlayTable(7, List.of(), List.of()));
  }

  private static OverlayTable table(long version, int networks, int services, String firstTask) {
    var made = new ArrayList<OverlayNetwork>();
    for (int n = 0; n < networks; n++) {
      var subnet = "10.0." + n + ".";
      var inside = new ArrayList<OverlayService>();
      for (int s = 0; s < services; s++) {
        var ip = n == 0 && s == 0 ? firstTask : subnet + (21 + s);
        inside.add(
            new OverlayService(
                "s" + s,
                "web" + s,
                List.of("www"),
                List.of(subnet + "2"),
                List.of(new OverlayTask("t" + s, "1", "0123456789ab", List.of(ip), "")),
                "",
                List.of(),
                List.of(),
                false,
                List.of(),
                List.of()));
      }
      made.add(
          new OverlayNetwork(
              "net" + n,
              new OverlaySettings(
                  "app" + n,
                  5000 + n,
                  List.of(new OverlaySubnet(subnet + "0/24", subnet + "1")),
                  1450,
                  false,
                  true,
                  false,
                  4789,
                  true,
                  true,
                  Optional.empty(),
                  Optional.empty()),
              List.of(new OverlayMember("n1", List.of(subnet + "254"), List.of(subnet + "128/29"))),
              inside,
              List.of(
                  new OverlayContainer(
                      "ba9876543210", "n1", List.of("shell"), List.of(subnet + "129")))));
    }
    return new OverlayTable(
        version,
        List.of(new OverlayNode("n1", "192.0.2.11", 0, "", 0, List.of(), "", false)),
        made);
  }
}
