package skep.cluster.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import skep.ingress.ServedRoute;
import skep.ingress.ServedTrial.Visitor;

/// The visitors of a route whose version is on trial: clients without cookies, browsers that come
/// back through any node, and one client whose requests fail with every version.
final class SimVisitors {
  private static final int BROWSERS = 40;

  private final Random random;
  private final List<String> cookies = new ArrayList<>();
  private final boolean badClientHasCookies;
  private String badClientsCookie = "";

  /// The failed requests of the other visitors, by the id of the task.
  final TreeMap<String, Integer> failures = new TreeMap<>();

  /// The share of its requests that a task fails, by its id.
  ToDoubleFunction<String> failureRate = _ -> 0;

  SimVisitors(Random random) {
    this.random = random;
    this.badClientHasCookies = random.nextBoolean();
  }

  long nextLong() {
    return random.nextLong();
  }

  /// What one node gets in half a second. Three nodes get about 20 requests a second.
  void visit(ServedRoute route) {
    request(route, "", false);
    cookies.add(request(route, "", false));
    if (cookies.size() > BROWSERS) {
      cookies.removeFirst();
    }
    int browser = random.nextInt(cookies.size());
    cookies.set(browser, request(route, cookies.get(browser), false));
    if (badClientHasCookies) {
      badClientsCookie = request(route, badClientsCookie, true);
    } else if (random.nextInt(4) == 0) {
      request(route, "", true);
    }
  }

  /// @return the client's cookie afterwards
  private String request(ServedRoute route, String cookie, boolean isBad) {
    var draw = route.draw(new Visitor("", cookie, "", false));
    if (draw == null) {
      return cookie;
    }
    var task = draw.task().orElseThrow().taskId();
    boolean fails = random.nextDouble() < failureRate.applyAsDouble(task);
    if (fails && !isBad) {
      failures.merge(task, 1, Integer::sum);
    }
    draw.responded(fails || isBad ? 500 : 200);
    return draw.cookie()
        .map(set -> set.substring(set.indexOf('=') + 1, set.indexOf(';')))
        .orElse(cookie);
  }
}
