package skep.core.certificates;

import java.util.Optional;
import skep.model.AcmeAccount;
import skep.model.Certificate;

/// The next thing to do for the certificate of one host. Each can be repeated: what a leader did
/// before it was replaced, the next one finds done.
public sealed interface CertificateStep {

  /// The host whose certificate it is about; one step at a time for each.
  String host();

  /// Issue a certificate from the swarm's own CA.
  ///
  /// @param known what is stored of the host
  record Issue(String host, Optional<Certificate> known) implements CertificateStep {}

  /// Make sure that the host leads to the swarm, then order a certificate. Without an account it
  /// only makes one: the next leader finds an order only by an account that is in the log.
  ///
  /// @param known what is stored of the host
  record PlaceOrder(String host, Optional<Certificate> known) implements CertificateStep {}

  /// Every node serves the challenge: ask the CA to validate it, and fetch the certificate.
  record Ask(Certificate certificate) implements CertificateStep {
    @Override
    public String host() {
      return certificate.name();
    }
  }

  /// Ask the CA for the best time to renew.
  record Advise(Certificate certificate) implements CertificateStep {
    @Override
    public String host() {
      return certificate.name();
    }
  }

  /// Give the CA the swarm's e-mail address. The CA takes the place of the host.
  record UpdateAccount(AcmeAccount account) implements CertificateStep {
    @Override
    public String host() {
      return account.id();
    }
  }
}
