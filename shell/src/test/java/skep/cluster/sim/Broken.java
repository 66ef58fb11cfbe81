package skep.cluster.sim;

import java.util.Optional;
import java.util.stream.Stream;

/// A dimension of the table of applications: what responds with 500 before the release, and goes on
/// doing so whichever version runs.
enum Broken {
  NOTHING,
  /// [Application#PAGE], since the first release.
  ONE_PAGE,
  /// [Application#HOME], from the end of the first release on, like the next two.
  THIS_URL,
  /// A second route of the service that has the project's URL.
  OTHER_URL,
  /// The route of a service that no release changes.
  OTHER_SERVICE;

  /// The host name and path of the last two.
  static final String ROUTE = "admin.shop.test/admin";

  static final String PATH = "/admin";

  /// Half of the turns have nothing broken.
  static Broken inTurn(int turn, AppShape shape) {
    var broken = Stream.of(values()).filter(it -> it != NOTHING && it.fits(shape)).toList();
    int place = turn % (2 * broken.size());
    return place < broken.size() ? broken.get(place) : NOTHING;
  }

  /// With any route, a published port is no longer the project's URL.
  boolean fits(AppShape shape) {
    return shape.hasRoute() || compareTo(THIS_URL) <= 0;
  }

  boolean failsVisitors() {
    return page().isPresent();
  }

  /// The one of the visitors' pages that fails.
  Optional<String> page() {
    return switch (this) {
      case ONE_PAGE -> Optional.of(Application.PAGE);
      case THIS_URL -> Optional.of(Application.HOME);
      case NOTHING, OTHER_URL, OTHER_SERVICE -> Optional.empty();
    };
  }
}
