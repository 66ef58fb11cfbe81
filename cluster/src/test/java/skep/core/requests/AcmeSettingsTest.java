package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.SampleSwarm;
import skep.core.certificates.CertificateReconciler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.AcmeBinding;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Cluster;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ClusterSpec.ExternalAccount;
import skep.model.ModelJson;

class AcmeSettingsTest {
  private static final String CA = "https://ca.test/dir";

  private final Draft draft = new Draft(ClusterState.EMPTY);

  AcmeSettingsTest() {
    SampleSwarm.fill(draft);
  }

  @Test
  void the_key_is_stored_apart_and_survives_settings_that_are_sent_back() {
    var cluster = update(CA, "kid", "secret+/");
    assertThat(ModelJson.write(cluster.spec())).contains("kid").doesNotContain("secret");

    update(CA, "kid", "");
    assertThat(pending().map(AcmeBinding::hmacKey)).contains("secret-_");
  }

  @Test
  void only_another_key_id_replaces_a_bound_account() {
    update(CA, "kid", "a2V5");
    draft.put(pending().orElseThrow().redacted());
    update(CA, "kid", "a2V5");
    assertThat(pending()).isEmpty();
    update(CA, "other", "a2V5");
    assertThat(pending()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"https://other.test, kid", "'', kid", CA + ", ''"})
  void another_ca_or_an_empty_key_id_removes_the_binding(String url, String keyId) {
    update(CA, "kid", "a2V5");
    assertThat(update(url, keyId, "").spec().acme().flatMap(AcmeConfig::externalAccount)).isEmpty();
    assertThat(draft.state().all(AcmeBinding.KIND)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "'', kid, secret",
    CA + ", '', secret",
    CA + ", kid, ''",
    CA + ", kid, secret!",
    CA + ", kid, =="
  })
  void bad_credentials_are_refused_and_not_repeated(String url, String keyId, String key) {
    var before = draft.state();
    assertThatThrownBy(() -> update(url, keyId, key))
        .isInstanceOf(ControlException.class)
        .hasMessageNotContaining("secret");
    assertThat(draft.state()).isEqualTo(before);
  }

  @Test
  void new_settings_end_the_backoff() {
    draft.put(
        Certificate.of("c", SampleSwarm.T, "app.test", CertificateSource.ACME)
            .withNextTry(Optional.of(SampleSwarm.T.plusSeconds(9999))));
    update(CA, "", "");
    assertThat(draft.state().object(Certificate.KIND, "c").flatMap(Certificate::nextTry))
        .contains(SampleSwarm.T);
  }

  private Optional<AcmeBinding> pending() {
    return CertificateReconciler.pendingBinding(draft.state());
  }

  private Cluster update(String url, String keyId, String key) {
    var cluster = draft.state().cluster().orElseThrow();
    var acme = new AcmeConfig("", url, "", Optional.of(new ExternalAccount(keyId, key)), false);
    var updated =
        new ClusterTrust(draft, SampleSwarm.T)
            .updated(cluster, cluster.spec().withAcme(Optional.of(acme)), ClusterSecrets.NONE);
    draft.put(updated);
    return updated;
  }
}
