package skep.ingress;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// The Traefik labels of one service, made from a seed: a few routers for one host name that
/// overlap, with middlewares that protect and others that do not. Names contain the seed, so that
/// one Traefik can hold many such services.
final class RandomTraefikLabels {
  /// Has the password `password`.
  static final String HASH = "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=";

  private final Random random;
  private final long seed;
  private final int authPort;
  private final boolean isTlsOfEntryPoint;
  private final Set<Integer> priorities = new TreeSet<>();
  private final TreeMap<String, String> labels = new TreeMap<>();

  private RandomTraefikLabels(long seed, int authPort, boolean isTlsOfEntryPoint) {
    this.isTlsOfEntryPoint = isTlsOfEntryPoint;
    this.random = new Random(new Random(seed).nextLong());
    this.seed = seed;
    this.authPort = authPort;
  }

  static String host(long seed) {
    return "h" + seed + ".r.test";
  }

  /// @param isTlsOfEntryPoint whether Traefik gives TLS to all routers on `websecure`
  static SortedMap<String, String> of(
      long seed, int taskPort, int authPort, boolean isTlsOfEntryPoint) {
    var made = new RandomTraefikLabels(seed, authPort, isTlsOfEntryPoint);
    made.labels.put("traefik.http.services.s" + seed + ".loadbalancer.server.port", "" + taskPort);
    var middlewares = new ArrayList<String>();
    for (int i = 0; i < 4; i++) {
      middlewares.add(made.middleware("m" + seed + "-" + i, middlewares));
    }
    middlewares.add(made.oneOf("lan@file", "staff@file"));
    for (int i = made.random.nextInt(4); i >= 0; i--) {
      made.router("traefik.http.routers.r" + seed + "-" + i + ".", middlewares);
    }
    return made.labels;
  }

  private String middleware(String name, List<String> earlier) {
    var options =
        oneOf(
            "basicauth.users=" + oneOf("ann:", "bob:") + HASH,
            "basicAuth.users=ann:" + HASH + " basicAuth.removeHeader=true",
            "ipallowlist.sourcerange=" + range(),
            "ipWhiteList.sourceRange=" + range() + "," + range(),
            "ipallowlist.sourcerange="
                + range()
                + " ipallowlist.ipstrategy.depth="
                + oneOf("1", "2"),
            "ipallowlist.sourcerange=" + range() + " ipallowlist.ipstrategy.excludedips=" + range(),
            forwardAuth("authResponseHeaders=Remote-User"),
            forwardAuth("authResponseHeadersRegex=^Remote-"),
            forwardAuth("authRequestHeaders=" + oneOf("Cookie", "Accept")),
            "digestauth.users=ann:traefik:a2688e031edb4be6a3797f3882655c05",
            "stripprefix.prefixes=" + oneOf("/a", "/a/b", "/b"),
            "addprefix.prefix=/a",
            "headers.customrequestheaders." + oneOf("Cookie=", "Authorization=", "X-A=b"),
            "redirectscheme.scheme=https",
            "compress=true",
            earlier.isEmpty() ? "compress=true" : "chain.middlewares=" + some(earlier, 1));
    for (var option : options.split(" ", -1)) {
      var parts = option.split("=", 2);
      labels.put("traefik.http.middlewares." + name + "." + parts[0], parts[1]);
    }
    return name;
  }

  private String forwardAuth(String option) {
    return "forwardauth.address=http://127.0.0.1:%d/%s forwardauth.%s"
        .formatted(authPort, oneOf("cookie", "path"), option);
  }

  private String range() {
    return oneOf("127.0.0.2", "127.0.0.3/32", "127.0.0.0/24", "203.0.113.0/24", "198.51.100.7");
  }

  private void router(String prefix, List<String> middlewares) {
    var host = "Host(`" + host(seed) + "`)";
    labels.put(
        prefix + "rule",
        oneOf(
            host,
            host,
            host + " && " + path(),
            host + " && " + path(),
            host + " && " + path(),
            host + " && (" + path() + " || " + path() + ")",
            host + " && (" + path() + " || " + unsupported() + ")",
            host + " || HostRegexp(`^other" + seed + "$`)",
            host + " && " + unsupported()));
    var entryPoints = oneOf("", "web", "websecure", "web,websecure");
    if (!entryPoints.isEmpty()) {
      labels.put(prefix + "entrypoints", entryPoints);
    }
    // No router speaks TLS on the plain entry point only, or plain HTTP on the secure one: the test
    // sends no such requests, so Traefik would hide that it lets them pass.
    boolean needsTls = entryPoints.contains("secure") && !isTlsOfEntryPoint;
    if (needsTls || (!entryPoints.equals("web") && random.nextBoolean())) {
      labels.put(prefix + "tls", "true");
    }
    // Traefik does not define which of two routers with the same priority wins.
    if (random.nextInt(3) == 0
        || !priorities.add(labels.getOrDefault(prefix + "rule", "").length())) {
      int priority = 1 + random.nextInt(100);
      while (!priorities.add(priority)) {
        priority++;
      }
      labels.put(prefix + "priority", "" + priority);
    }
    var used = some(middlewares, 0);
    if (!used.isEmpty()) {
      labels.put(prefix + "middlewares", used);
    }
  }

  private String path() {
    return oneOf("PathPrefix", "PathPrefix", "Path")
        + "(`"
        + oneOf("/", "/a", "/a/", "/a/b", "/b")
        + "`)";
  }

  private String unsupported() {
    return oneOf(
        "PathRegexp(`^/a`)", "!PathPrefix(`/b`)", "ClientIP(`127.0.0.2`)", "Method(`GET`)");
  }

  private String some(List<String> names, int least) {
    var shuffled = new ArrayList<>(names);
    Collections.shuffle(shuffled, random);
    return String.join(",", shuffled.subList(0, Math.min(names.size(), least + random.nextInt(3))));
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
