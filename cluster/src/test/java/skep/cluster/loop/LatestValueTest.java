package skep.cluster.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class LatestValueTest {
  @Test
  void a_busy_loop_gets_only_the_last_value_in_the_turn_of_the_first() {
    var turns = new ArrayDeque<Runnable>();
    var applied = new ArrayList<String>();
    var latest = new LatestValue<String>(turns::add, applied::add);
    latest.set("a");
    latest.set("b");
    latest.set("c");

    turns.remove().run();
    assertThat(applied).containsExactly("c");

    latest.set("d");
    turns.forEach(Runnable::run);
    assertThat(applied).containsExactly("c", "d");
  }
}
