package skep.cluster.node.join;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.cluster.ca.JoinToken;
import skep.cluster.node.address.Addresses;
import skep.protocol.SwarmRequests.JoinRequest;

class JoiningTest {
  @Test
  void an_unreachable_manager_is_named_with_cause_and_fix() throws IOException {
    try (var notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var manager = "127.0.0.1:" + notListening.getLocalPort();
      var token = JoinToken.random("0".repeat(50), new SecureRandom()).text();
      var request =
          new JoinRequest("0.0.0.0:2377", "", List.of(manager), token, Optional.empty(), "");

      assertThatIOException()
          .isThrownBy(() -> Joining.join(request, new Addresses(List.of()), "host", true))
          .withMessageContainingAll(manager, "refused", "firewall")
          .withMessageNotContaining("Exception");
    }
  }
}
