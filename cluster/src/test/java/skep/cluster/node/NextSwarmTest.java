package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.NodeControl.Step;
import skep.protocol.model.Epoch;

/// A node that leaves a swarm and begins another one. Parts of the first one may still speak.
@Timeout(LIMIT_SECONDS)
class NextSwarmTest extends NodesTest {

  private String newSwarm() throws Exception {
    return daemon("m1").node().init(init("m1", false)).get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void late_messages_of_an_earlier_swarm_do_not_end_the_next_one() throws Exception {
    start("m1");
    newSwarm();
    var node = daemon("m1").node();
    var earlier = node.member.messages;

    var leaving = node.leave(true);
    earlier.removedFromSwarm(); // comes to the node's thread when the node has left
    leaving.get(LIMIT_SECONDS, TimeUnit.SECONDS);
    var id = newSwarm();
    earlier.removedFromSwarm();
    earlier.outdated(new Epoch(7, "other"));
    earlier.epochSeen(new Epoch(8, "another"));
    // The node's thread has come to all of it, and to what followed.
    for (int i = 0; i < 2; i++) {
      node.dryRun(new Step.Leave(true)).get(LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    assertThat(info("m1").state()).isEqualTo(LocalState.ACTIVE);
    assertThat(info("m1").nodeId()).isEqualTo(id);
    assertThat(node.manager()).isPresent();
    assertThat(info("m1").error()).isEmpty();
  }
}
