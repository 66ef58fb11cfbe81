package skep.cluster.node.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.SwarmRequests.InitRequest;
import skep.cluster.node.address.Addresses;
import skep.core.requests.ControlException;
import skep.model.ModelJson;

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

  private static String storedSpec(String spec) {
    var json = "{'AdvertiseAddr':'127.0.0.1','Spec':%s}".formatted(spec).replace('\'', '"');
    var request = ModelJson.read(InitRequest.class, json);
    var founding = Founding.of(request, new Addresses(List.of()), Duration.ZERO);
    return ModelJson.write(founding.firstEntry().cluster().spec());
  }
}
