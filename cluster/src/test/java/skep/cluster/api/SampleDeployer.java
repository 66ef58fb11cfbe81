package skep.cluster.api;

import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

/// The user `ci`, who deploys the stack `shop` and images below `reg.local/shop/`.
public final class SampleDeployer {
  private static final UserKey KEY = new UserKey("ssh-ed25519", "AAAA", "", Optional.empty());

  public static final User USER =
      new User(
          "ci",
          Version.NONE,
          SampleSwarm.T,
          UserRole.DEPLOY,
          List.of(KEY),
          new UserGrants(
              List.of("shop"), List.of(), List.of("reg.local/shop/"), List.of(), List.of()));

  private SampleDeployer() {}

  /// As the relay of a login passes it on.
  public static ApiRequest request(String method, String path, String body) {
    return SampleSwarm.request(method, path, body).withHeader(ApiRequest.KEY, KEY.fingerprint());
  }
}
