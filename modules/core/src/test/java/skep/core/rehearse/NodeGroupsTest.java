package skep.core.rehearse;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NodeGroupsTest {
  private final NodeGroups groups = new NodeGroups(hosts(1, 100));

  private static List<String> hosts(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(number -> "n" + number).toList();
  }

  private static List<List<String>> with(String host, List<String> others) {
    return others.stream().map(other -> List.of(host, other)).toList();
  }

  @Test
  void many_hosts_take_few_words() {
    assertThat(groups.hosts(hosts(1, 100))).isEqualTo("any host");
    assertThat(groups.hosts(hosts(3, 100))).isEqualTo("any but n1 n2");
    assertThat(groups.hosts(hosts(1, 50))).isEqualTo("n1 n2 n3 n4 n5 and 45 more");
    assertThat(groups.others(hosts(21, 100))).isEqualTo("80 other hosts");
  }

  @Test
  void so_do_many_pairs() {
    assertThat(groups.pairs(with("n1", hosts(2, 100)))).isEqualTo("n1 + any other");
    assertThat(groups.pairs(with("n1", hosts(2, 4)))).isEqualTo("n1 + one of n2 n3 n4");
    var apart = IntStream.range(0, 5).mapToObj(i -> hosts(2 * i + 1, 2 * i + 2)).toList();
    assertThat(groups.pairs(apart)).isEqualTo("n1+n2, n3+n4, n5+n6, 2 more pairs");
  }
}
