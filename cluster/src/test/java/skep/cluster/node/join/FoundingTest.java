package skep.cluster.node.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.node.address.Addresses;
import skep.core.requests.ControlException;
import skep.model.ModelJson;
import skep.protocol.SwarmRequests.InitRequest;

class FoundingTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'SkepAcme':{'URL':'https://ca.test','ExternalAccount':{'KeyID':'k','HMACKey':'hidden'}}}",
        "{'SkepWebhook':'https://hooks.test/hidden'}"
      })
  void settings_with_credentials_are_refused(String spec) {
    assertThatThrownBy(() -> storedSpec(spec))
        .isInstanceOf(ControlException.class)
        .hasMessageContaining("skep swarm update")
        .hasMessageNotContaining("hidden");
  }

  @Test
  void a_signing_key_is_not_stored_with_the_settings() {
    assertThat(storedSpec("{'CAConfig':{'SigningCAKey':'hidden'},'SkepAcme':{'Email':'a@b.test'}}"))
        .contains("a@b.test")
        .doesNotContain("hidden");
  }

  @Test
  void the_address_is_blamed_only_if_it_takes_no_connection() throws IOException {
    Founding founding;
    try (var silent = listener()) {
      founding = founding("{'AdvertiseAddr':'127.0.0.1:%d'}".formatted(silent.getLocalPort()));

      assertThat(founding.whyUnconnected()).isEqualTo(Founding.UNCONNECTED);
    }
    assertThat(founding.whyUnconnected()).startsWith(Founding.WRONG_ADDRESS + ": 127.0.0.1:");
  }

  /// A port that the kernel chooses may be too high for a swarm.
  private static ServerSocket listener() throws IOException {
    for (int port = 23_770; ; port++) {
      try {
        return new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.1"));
      } catch (BindException _) {
        // The next port may be free.
      }
    }
  }

  private static String storedSpec(String spec) {
    var founding = founding("{'AdvertiseAddr':'127.0.0.1','Spec':%s}".formatted(spec));
    return ModelJson.write(founding.firstEntry().cluster().spec());
  }

  private static Founding founding(String json) {
    var request = ModelJson.read(InitRequest.class, json.replace('\'', '"'));
    return Founding.of(request, new Addresses(List.of()), Duration.ZERO);
  }
}
