package skep.core.requests;

import java.time.Instant;
import java.util.Optional;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.model.Cluster;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ClusterSpec.CaConfig;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.IpRange;
import skep.model.RootKey;

/// Changes of the swarm's keys: join tokens, root CA, unlock key, removed nodes. Depends only on
/// the draft and its arguments.
record ClusterTrust(Draft draft, Instant now) {

  /// Returns the swarm with new settings and puts the changed keys into the draft.
  ///
  /// @throws ControlException when a setting is invalid; the draft is unchanged
  Cluster updated(Cluster cluster, ClusterSpec given, ClusterSecrets secrets) {
    check(cluster.spec(), given);
    var acme = new AcmeSettings(draft, now);
    given.acme().ifPresent(acme::check);
    var old = cluster.joinTokens().orElse(new JoinTokens("", ""));
    var tokens =
        new JoinTokens(
            secrets.workerToken().orElse(old.worker()),
            secrets.managerToken().orElse(old.manager()));
    draft.state().rootKey().ifPresent(key -> keep(key, cluster.spec(), given, secrets));
    var spec =
        given
            .withCaConfig(given.caConfig().withoutSigningRoot())
            .withAcme(given.acme().map(acme::apply));
    var changed = cluster.withSpec(spec).withJoinTokens(Optional.of(tokens)).withUpdatedAt(now);
    return secrets.rotation().map(begun -> changed.rotatingTo(begun.tlsInfo())).orElse(changed);
  }

  /// Revokes the node's certificates until the last one has expired.
  void shutOut(String nodeId) {
    draft
        .state()
        .rootKey()
        .ifPresent(key -> draft.put(key.shuttingOut(nodeId, draft.state().cluster(), now)));
  }

  private void keep(RootKey key, ClusterSpec before, ClusterSpec after, ClusterSecrets secrets) {
    var unlockKey =
        after.encryption().autoLockManagers() ? secrets.unlockKey().orElse(key.unlockKey()) : "";
    if (after.encryption().autoLockManagers() && unlockKey.isEmpty()) {
      throw ControlException.rpc(Kind.OUT_OF_SEQUENCE, "update out of sequence");
    }
    var changed = key.withUnlockKey(unlockKey);
    if (after.caConfig().expiry().compareTo(before.caConfig().expiry()) < 0) {
      var until = later(now.plus(before.caConfig().expiry()), key.certificatesUntil());
      changed = changed.withCertificatesUntil(until);
    }
    if (secrets.rotation().isPresent()) {
      changed = changed.withRotation(secrets.rotation());
    }
    if (!changed.equals(key)) {
      draft.put(changed.withUpdatedAt(now));
    }
  }

  private static void check(ClusterSpec before, ClusterSpec given) {
    if (!given.name().equals("default")) {
      throw ControlException.invalid("swarm spec must be named \"default\"");
    }
    var expiry = given.caConfig().expiry();
    if (!expiry.equals(before.caConfig().expiry()) && expiry.compareTo(CaConfig.MIN_EXPIRY) < 0) {
      throw ControlException.invalid("minimum certificate expiry time is: 1h0m0s");
    }
    if (!given.raft().equals(before.raft())) {
      given.raft().problem().ifPresent(ClusterTrust::refuse);
    }
    given.labelProblem().ifPresent(ClusterTrust::refuse);
    var acme = given.acme().map(AcmeConfig::directory).orElse(AcmeConfig.LETS_ENCRYPT);
    if (!acme.matches("https://[^\\s/]+\\S*")) {
      throw ControlException.invalid(
          "the URL of an ACME server begins with https://, not '%s'".formatted(acme));
    }
    try {
      var proxies = given.ingress().orElse(IngressConfig.DEFAULTS).proxies();
      IpRange.checked(proxies.forwardedFrom());
      IpRange.checked(proxies.proxyProtocolFrom());
    } catch (IllegalArgumentException e) {
      refuse("trusted proxies: " + e.getMessage());
    }
    if (!given.dispatcher().heartbeat().isPositive()) {
      throw ControlException.invalid("heartbeat time period must be longer than 0");
    }
  }

  private static void refuse(String problem) {
    throw ControlException.invalid(problem);
  }

  private static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }
}
