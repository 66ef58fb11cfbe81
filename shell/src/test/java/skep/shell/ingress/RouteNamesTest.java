package skep.shell.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.HostList;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.ingress.RouteNames.SingleNode;

class RouteNamesTest {
  private static final List<Node> NODES =
      List.of(
          node(1, "203.0.113.9", "\"10.0.0.100/24\",\"192.0.2.1/32\",\"2001:db8::1/64\""),
          node(2, "203.0.113.9,203.0.113.2", "\"192.0.2.2/32\""));
  private static final HostList HOSTS =
      ModelJson.read(
          HostList.class, "{\"Hosts\":[{\"NodeID\":\"id1\",\"SSH\":{\"Address\":\"192.0.2.1\"}}]}");

  private static Node node(int number, String label, String addresses) {
    return ModelJson.read(
        Node.class,
        """
        {"ID":"id%1$d","Spec":{"Role":"worker","Labels":{"skep.address":"%2$s"}},
         "Description":{"Hostname":"n%1$d","SkepAddresses":[%3$s]},
         "Status":{"State":"ready","Addr":"10.0.0.%1$d"}}
        """
            .formatted(number, label, addresses));
  }

  @ParameterizedTest
  @CsvSource({
    "its advertised address,    10.0.0.1,                        n1",
    "its SSH address,           192.0.2.1,                       n1",
    "both families,             192.0.2.1 2001:db8:0:0:0:0:0:1,  n1",
    "its own NAT,               203.0.113.2,                     n2",
    "keepalived,                10.0.0.100,                      n1?",
    "perhaps a floating one,    192.0.2.2,                       n2?",
    "two nodes,                 10.0.0.1 10.0.0.2,               ''",
    "a balancer,                198.51.100.7,                    ''",
    "a node and a stranger,     10.0.0.1 198.51.100.7,           ''",
    "a shared NAT,              203.0.113.9,                     ''",
    "no record,                 '',                              ''"
  })
  void a_name_is_reported_only_if_it_leads_to_one_node(String what, String records, String node) {
    var addresses = records.isEmpty() ? List.<String>of() : List.of(records.split(" "));

    var found = RouteNames.of(List.of("app.test/api"), NODES, HOSTS, _ -> addresses);

    assertThat(
            found.stream()
                .map(one -> one.node() + (one.isCertain() ? "" : "?"))
                .collect(Collectors.joining(" ")))
        .as(what)
        .isEqualTo(node);
  }

  @Test
  void the_names_of_one_node_share_a_line() {
    var routes = List.of("a.test", "a.test/api", "*.b.test", "*", "", "x.localhost");

    assertThat(
            RouteNames.of(
                routes, NODES, HOSTS, name -> List.of(name.contains("*") ? "" : "10.0.0.2")))
        .extracting(SingleNode::text)
        .containsExactly(
            "*.b.test, a.test lead only to n2: if that node fails, clients cannot connect");
  }
}
