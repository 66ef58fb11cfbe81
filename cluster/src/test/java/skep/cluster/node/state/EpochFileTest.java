package skep.cluster.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.protocol.model.Epoch;

final class EpochFileTest {
  @Test
  void of_two_recoveries_it_keeps_the_one_that_the_node_follows(@TempDir Path directory)
      throws IOException {
    var followed = new Epoch(2, "a");
    var other = new Epoch(2, "b");
    var file = EpochFile.open(directory);

    file.saw(other);
    file.follow(followed);
    file.saw(other);
    file.follow(Epoch.FIRST);

    assertThat(EpochFile.open(directory).newest()).isEqualTo(followed);
  }
}
