package skep.cluster.api.swarm;

import java.net.URI;
import java.net.URISyntaxException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.SwarmTexts;
import skep.cluster.ca.NextRoot;
import skep.cluster.seal.UnlockKey;
import skep.core.requests.ClusterSecrets;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.ingress.pem.CaException;
import skep.model.AddressPool;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.CaConfig;
import skep.model.RootKey;
import skep.model.RootKey.RootRotation;
import skep.model.Webhook;

/// Converts `POST /swarm/update` for the leader loop. Random values (tokens, keys, a root CA) are
/// created here.
record SwarmUpdate(ManagerAccess manager) {
  private static final SecureRandom RANDOM = new SecureRandom();

  /// @throws ControlException when a setting is invalid
  ControlRequest.UpdateCluster of(Call call) {
    long version = call.version("swarm");
    var secrets = ClusterSecrets.NONE;
    if (call.flag("rotateWorkerToken")) {
      secrets = secrets.withWorkerToken(Optional.of(manager.newJoinTokens().worker()));
    }
    if (call.flag("rotateManagerToken")) {
      secrets = secrets.withManagerToken(Optional.of(manager.newJoinTokens().manager()));
    }
    var cluster =
        manager
            .state()
            .cluster()
            .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY));
    var spec = call.body(ClusterSpec.class, Optional.of(cluster.spec()));
    if (isKeyNeeded(cluster, spec, call.flag("rotateManagerUnlockKey"))) {
      secrets = secrets.withUnlockKey(Optional.of(UnlockKey.random().text()));
    }
    var root =
        manager
            .state()
            .rootKey()
            .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY));
    if (isRootAsked(cluster, root, spec.caConfig())) {
      secrets = secrets.withRotation(Optional.of(next(cluster, root, spec.caConfig())));
    }
    var webhook = spec.webhook().orElse("");
    if (!webhook.equals(cluster.spec().webhook().orElse(""))) {
      check(webhook);
      secrets = secrets.withWebhook(Optional.of(webhook));
      spec = spec.withWebhook(spec.webhook().map(Webhook::shown));
    }
    return new ControlRequest.UpdateCluster(version, spec, secrets, pool(call, cluster));
  }

  /// The pool is not part of Docker's spec, so it comes in the query.
  private static Optional<AddressPool> pool(Call call, Cluster cluster) {
    var ranges = call.request().query("defaultAddrPool");
    var size = call.request().query("subnetSize");
    if (ranges.isEmpty() && size.isEmpty()) {
      return Optional.empty();
    }
    if (size.filter(text -> !text.matches("\\d{1,9}")).isPresent()) {
      throw ControlException.invalid(
          "subnet size '%s': must be between 8 and 29".formatted(size.orElseThrow()));
    }
    var pool =
        new AddressPool(
            ranges.map(text -> List.of(text.split(",", -1))).orElse(cluster.addressPool()),
            size.map(Integer::valueOf).orElse(cluster.subnetSize()));
    if (pool.problem().isPresent()) {
      throw ControlException.invalid(pool.problem().get());
    }
    return Optional.of(pool);
  }

  /// The refusal does not repeat the address, which is a secret.
  private static void check(String webhook) {
    if (webhook.isEmpty()) {
      return;
    }
    try {
      var url = new URI(webhook);
      if (url.getHost() != null && List.of("http", "https").contains(url.getScheme())) {
        return;
      }
    } catch (URISyntaxException e) {
      throw ControlException.invalid(
          "the webhook is not a URL: %s at its character %d"
              .formatted(e.getReason().toLowerCase(Locale.ROOT), e.getIndex() + 1));
    }
    throw ControlException.invalid(
        "the webhook is not a URL such as https://hooks.example.com/TOKEN");
  }

  private static boolean isKeyNeeded(Cluster cluster, ClusterSpec spec, boolean isRotated) {
    boolean isOn = spec.encryption().autoLockManagers();
    if (isRotated && !isOn) {
      throw new ControlException(Kind.PRECONDITION, SwarmTexts.NO_AUTOLOCK);
    }
    return isOn && (isRotated || !cluster.spec().encryption().autoLockManagers());
  }

  /// A spec that was read and sent back changes nothing, even during a rotation.
  private static boolean isRootAsked(Cluster cluster, RootKey root, CaConfig asked) {
    boolean isForced = asked.forceRotate() != cluster.spec().caConfig().forceRotate();
    var given = asked.signingCaCert().strip();
    boolean isGiven =
        !given.isEmpty()
            && !given.equals(root.certificatePem().strip())
            && root.rotation()
                .map(RootRotation::certificatePem)
                .filter(next -> given.equals(next.strip()))
                .isEmpty();
    return isForced || isGiven;
  }

  private static RootRotation next(Cluster cluster, RootKey root, CaConfig asked) {
    var now = InstantSource.system().instant();
    try {
      if (asked.signingCaCert().isBlank()) {
        if (!asked.signingCaKey().isBlank()) {
          throw new ControlException(Kind.INVALID, "a CA key needs its CA certificate");
        }
        return NextRoot.generated(root, cluster.id(), now, RANDOM);
      }
      if (asked.signingCaKey().isBlank()) {
        throw ControlException.invalid(
            "a CA certificate needs its key: skep signs itself and knows no external CAs");
      }
      return NextRoot.given(root, asked.signingCaCert(), asked.signingCaKey(), now, RANDOM);
    } catch (CaException e) {
      throw ControlException.invalid(String.valueOf(e.getMessage()));
    }
  }
}
