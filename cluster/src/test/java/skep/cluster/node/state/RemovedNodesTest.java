package skep.cluster.node.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemovedNodesTest {
  @Test
  void an_unreadable_list_is_not_an_empty_one(@TempDir Path directory) throws IOException {
    var file = directory.resolve("removed");
    assertThat(new RemovedNodes(file).test("a")).isFalse();

    Files.write(file, new byte[] {'a', '\n', (byte) 0xff});

    assertThatIOException()
        .isThrownBy(() -> new RemovedNodes(file))
        .withMessageContainingAll(file.toString(), "delete it");
  }
}
