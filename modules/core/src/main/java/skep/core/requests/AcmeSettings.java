package skep.core.requests;

import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import skep.core.certificates.CertificateReconciler;
import skep.core.store.Draft;
import skep.model.AcmeBinding;
import skep.model.Certificate;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ClusterSpec.ExternalAccount;

/// Applies a change of the swarm's ACME settings to the objects that depend on them.
record AcmeSettings(Draft draft, Instant now) {

  /// @throws ControlException if the external account binding is incomplete or malformed
  void check(AcmeConfig given) {
    var stored = CertificateReconciler.config(draft.state()).externalAccount();
    if (given.externalAccount().isEmpty() || given.externalAccount().equals(stored)) {
      return;
    }
    var account = given.externalAccount().get();
    if (given.url().isEmpty() || account.keyId().isEmpty() || account.hmacKey().isEmpty()) {
      throw ControlException.invalid(
          "an external account binding needs --acme-url, --acme-eab-kid and --acme-eab-key");
    }
    try {
      var _ = Base64.getUrlDecoder().decode(base64Url(account));
    } catch (IllegalArgumentException _) {
      throw ControlException.invalid(
          "the HMAC key is not base64url; copy it exactly as the CA shows it");
    }
  }

  /// Returns the settings to store, which contain no secret.
  AcmeConfig apply(AcmeConfig given) {
    var before = CertificateReconciler.config(draft.state());
    if (given.equals(before)) {
      return given;
    }
    retryFailedOrders();
    boolean isSameCa = given.directory().equals(before.directory());
    // The binding of one CA is not carried over to another.
    var account = given.externalAccount().filter(kept -> isSameCa || !kept.hmacKey().isEmpty());
    var shown = account.map(kept -> new ExternalAccount(kept.keyId(), ""));
    var binding = draft.state().object(AcmeBinding.KIND, AcmeBinding.ID);
    // Some CAs accept credentials only once, so repeating the command must keep the account.
    boolean isBound =
        isSameCa
            && shown.equals(before.externalAccount())
            && binding.filter(known -> !known.isPending()).isPresent();
    if (account.isEmpty()) {
      binding.ifPresent(known -> draft.remove(AcmeBinding.KIND, known.id()));
    } else if (!isBound && !account.get().hmacKey().isEmpty()) {
      draft.put(new AcmeBinding(AcmeBinding.ID, Version.NONE, now, base64Url(account.get())));
    }
    return given.withExternalAccount(shown);
  }

  /// The new settings may be the fix, and the backoff can be a day.
  private void retryFailedOrders() {
    for (var certificate : draft.state().all(Certificate.KIND).values()) {
      if (certificate.nextTry().filter(now::isBefore).isPresent()) {
        draft.put(certificate.withNextTry(Optional.of(now)));
      }
    }
  }

  private static String base64Url(ExternalAccount account) {
    return account.hmacKey().replace('+', '-').replace('/', '_');
  }
}
