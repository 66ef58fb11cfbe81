package skep.core.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.core.routing.AuthServices;
import skep.core.routing.IngressRouter;
import skep.model.Limits;
import skep.model.Middleware;
import skep.model.Network;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.TaskSpec.NetworkTarget;

/// The part of {@link ServiceNeeds} about names that lead to a service: routes and aliases. Labels
/// of containers and labels that skep does not serve count too, since a Traefik may read them.
final class RouteNeeds {
  private static final String HTTP = "traefik.http.";
  private static final String MIDDLEWARES = HTTP + "middlewares.";
  private static final Pattern KNOWN =
      Pattern.compile(
          "traefik\\.(enable|(docker|swarm)\\.(network|lbswarm)|http\\.(routers|middlewares)\\..*"
              + "|http\\.services\\.[^.]+\\.loadbalancer\\."
              + "(server\\.(port|scheme)|passhostheader|sticky.*|healthcheck\\..*)"
              + "|([^.]+\\.)?(port|protocol|frontend\\..*|backend\\.loadbalancer\\..*))");

  /// A template whose value the deployer cannot choose. Any other can spell any name.
  private static final Pattern FIELD =
      Pattern.compile(
          "\\{\\{ *\\.(task\\.(slot|id|name)|node\\.(id|hostname)|service\\.(id|name)) *}}");

  /// A host name with more fields counts as any name, because matching it could take very long.
  private static final int FIELDS_MAX = 4;

  private final Holdings held;
  private final ServiceSpec spec;
  private final List<Need> needs = new ArrayList<>();

  RouteNeeds(Holdings held, ServiceSpec spec) {
    this.held = held;
    this.spec = spec;
  }

  List<Need> claims() {
    for (var labels : List.of(spec.labels(), spec.taskTemplate().containerSpec().labels())) {
      var traefik = traefik(labels);
      routes(labels).forEach(this::route);
      traefik.forEach((label, value) -> label(label, value, traefik));
      RouteLabels.authServers(labels).forEach(this::authServer);
    }
    spec.taskTemplate().networks().forEach(this::aliases);
    return needs;
  }

  /// Traefik ignores the case of its labels.
  private static SortedMap<String, String> traefik(Map<String, String> labels) {
    var lower = new TreeMap<String, String>();
    labels.forEach(
        (label, value) -> lower.merge(lower(label), value.strip(), (one, two) -> one + " " + two));
    return lower.subMap("traefik.", "traefik/");
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  private static Stream<RouteSpec> routes(SortedMap<String, String> labels) {
    return Stream.concat(
        RouteLabels.read(labels, new TreeMap<>()).routes().stream(),
        traefik(labels).entrySet().stream()
            .filter(label -> label.getKey().endsWith(".rule"))
            .flatMap(label -> rule(label.getKey(), label.getValue()).routes().stream()));
  }

  /// The rule alone, whatever else its router lacks.
  private static RouteLabels.Read rule(String label, String rule) {
    var labels = new TreeMap<String, String>();
    if (label.startsWith(HTTP)) {
      labels.put(HTTP + "routers.r.rule", rule);
      labels.put(HTTP + "routers.r.entrypoints", "web");
      labels.put(HTTP + "services.r.loadbalancer.server.port", "1");
    } else {
      labels.put("traefik.frontend.rule", rule);
      labels.put("traefik.port", "1");
    }
    return RouteLabels.read(labels, new TreeMap<>());
  }

  private void route(RouteSpec route) {
    var match = route.match();
    var need = Need.inherited("route " + match);
    var rival =
        held.others()
            .filter(other -> routes(other.labels()).anyMatch(it -> takes(match, it.match())))
            .findFirst();
    if (rival.isPresent()) {
      // With a higher priority it would take the other's requests.
      needs.add(
          Need.inherited(need.what() + ", which overlaps a route of " + rival.get().name())
              .with(route.priority()));
    } else if (!held.user.grants().hasHost(match.host())) {
      needs.add(match.host().equals("*") ? need : need.grantedBy("--host", match.host()));
    }
  }

  /// Whether `own` could get requests of `other`. A wildcard of another service keeps no name.
  private static boolean takes(Match own, Match other) {
    return own.has(other.host(), own.pathPrefix())
        && (hasPathOf(own, other) || hasPathOf(other, own));
  }

  /// Ignores letter case, as a route that restricts access does when it matches a path.
  private static boolean hasPathOf(Match outer, Match inner) {
    return new Match(outer.host(), lower(outer.path())).hasPath(lower(inner.pathPrefix()));
  }

  private void label(String label, String value, SortedMap<String, String> all) {
    var parts = label.split("\\.", -1);
    boolean isKnown = KNOWN.matcher(label).matches();
    if (isKnown && label.endsWith(".rule")) {
      var read = rule(label, value);
      isKnown = !read.routes().isEmpty() && read.notes().isEmpty();
    } else if (isKnown && label.matches("traefik\\.http\\.routers\\.[^.]+\\.service")) {
      var name = lower(value).replaceFirst("@(docker|swarm)$", "");
      isKnown = !below(all, HTTP + "services." + name).isEmpty();
    }
    if (isKnown && label.startsWith(MIDDLEWARES)) {
      defined(parts[3], below(all, MIDDLEWARES + parts[3]));
    } else if (!isKnown || (label.startsWith(HTTP) && isTaken(HTTP + parts[2] + "." + parts[3]))) {
      needs.add(Need.inherited("label " + Limits.shortened(label)).with(value));
    }
    if (label.endsWith(".middlewares")) {
      references(value)
          .filter(name -> below(all, MIDDLEWARES + name).isEmpty() && isDefinedByOthers(name))
          .forEach(name -> needs.add(Need.inherited("middleware " + name + " of others")));
    }
  }

  private static SortedMap<String, String> below(SortedMap<String, String> labels, String name) {
    return labels.subMap(name + ".", name + "/");
  }

  private static Stream<String> references(String list) {
    return Stream.of(lower(list).split("[, ]+")).map(name -> name.replaceFirst("@.*", ""));
  }

  /// The labels of others, and those that imported middlewares stand for.
  private Stream<SortedMap<String, String>> ofOthers() {
    return Stream.concat(
            held.others().flatMap(other -> Holdings.labelSets(other.spec())),
            held.before.all(Middleware.KIND).values().stream().map(Middleware::asLabels))
        .filter(RouteLabels::areIn);
  }

  /// Names of routers and services are global in Traefik, but not in skep.
  private boolean isTaken(String name) {
    return IngressRouter.httpPortOwner(held.before).isPresent()
        && ofOthers().anyMatch(labels -> !below(traefik(labels), name).isEmpty());
  }

  private boolean isDefinedByOthers(String middleware) {
    return held.before.object(Middleware.KIND, middleware).isPresent()
        || ofOthers().anyMatch(it -> !below(traefik(it), MIDDLEWARES + middleware).isEmpty());
  }

  /// Names of middlewares are global.
  private void defined(String name, SortedMap<String, String> settings) {
    var what = "middleware " + Limits.shortened(name);
    if (name.contains("@")
        || isDefinedByOthers(name)
        || ofOthers()
            .flatMap(labels -> traefik(labels).entrySet().stream())
            .filter(label -> label.getKey().endsWith(".middlewares"))
            .anyMatch(label -> references(label.getValue()).anyMatch(name::equals))) {
      needs.add(Need.inherited(what + ", which others have too").with(settings).fixed());
    } else if (held.namesake(name, "-_").isEmpty()) {
      needs.add(Need.inherited(what + ", whose name does not begin with the stack's"));
    }
  }

  /// The proxy dials it from the host's network. A name with a dot is never accepted as a service,
  /// because without that service it would be an outside address.
  private void authServer(AuthAddress address) {
    var name = address.host().replaceFirst("^tasks\\.", "");
    boolean isOwn;
    try {
      isOwn =
          !AuthServices.mayBeOutside(address)
              && AuthServices.of(held.after, Owners.stackOf(spec), address)
                  .filter(server ->
                      server.stack().equals(Owners.stackOf(spec)) && held.mayChange(server))
                  .isPresent();
    } catch (IllegalArgumentException _) {
      // The route is closed until one service of its stack has the name, see AuthConfinement.
      isOwn = held.others().noneMatch(other -> names(other).anyMatch(name::equals));
    }
    if (!isOwn) {
      needs.add(Need.inherited("forward-auth to " + address.authority()).with(address));
    }
  }

  private static Stream<String> names(Service service) {
    var networks = service.spec().taskTemplate().networks();
    return Stream.concat(
            Stream.of(service.name()), networks.stream().flatMap(use -> use.aliases().stream()))
        .map(RouteNeeds::lower);
  }

  private void aliases(NetworkTarget use) {
    var network = held.find(Network.KIND, use.target());
    var id = network.map(Network::id).orElse(use.target());
    var where = " in network " + network.map(Network::name).orElse(use.target());
    for (var alias : use.aliases().stream().map(RouteNeeds::lower).toList()) {
      var need = Need.inherited("alias " + alias + where);
      if (isAuthServerOfOthers(alias) || isInUse(alias, id)) {
        needs.add(Need.inherited(need.what() + ", which is a name of another stack's service"));
      } else if (!alias.matches("[\\w.-]+")) {
        needs.add(Need.inherited(need.what() + ", which is no host name"));
      } else if (alias.contains(".") && !held.user.grants().hasHost(alias)) {
        needs.add(need.grantedBy("--host", alias));
      }
    }
    var hostname = lower(spec.taskTemplate().containerSpec().hostname());
    boolean isShared = network.filter(it -> !held.has(it.stack())).isPresent();
    if (!hostname.isEmpty()
        && (isInUse(possibleNames(hostname).asMatchPredicate(), id)
            || (isShared && !hostname.matches("[\\w-]+"))
            || (FIELD.matcher(hostname).replaceAll("").contains("{{") && hasOthers(id)))) {
      needs.add(Need.inherited("Hostname " + Limits.shortened(hostname) + where));
    }
  }

  /// Auth servers are found by the aliases of all networks, unless they are confined to a stack.
  private boolean isAuthServerOfOthers(String alias) {
    var stack = Owners.stackOf(spec);
    var ofServices =
        held.others()
            .flatMap(other ->
                Holdings.labelSets(other.spec())
                    .flatMap(labels -> RouteLabels.authServers(labels).stream())
                    .filter(
                        it -> other.stack().equals(stack) || !AuthServices.isConfined(other, it)));
    var ofFiles =
        held.before.all(Middleware.KIND).values().stream()
            .flatMap(middleware -> RouteLabels.authServers(middleware.asLabels()).stream());
    return Stream.concat(ofServices, ofFiles)
        .anyMatch(server -> List.of(alias, "tasks." + alias).contains(server.host()));
  }

  private boolean hasOthers(String networkId) {
    return held.others().anyMatch(it -> it.spec().taskTemplate().networkIds().contains(networkId));
  }

  /// Whether the name means another's service to those in the network.
  private boolean isInUse(String name, String networkId) {
    return isInUse(name::equals, networkId);
  }

  private boolean isInUse(Predicate<String> isName, String networkId) {
    return held.others()
        .filter(other -> other.spec().taskTemplate().networkIds().contains(networkId))
        .anyMatch(other ->
            names(other).anyMatch(isName)
                || isName.test(lower(other.spec().taskTemplate().containerSpec().hostname())));
  }

  /// What a host name can become when its fields are filled in. Ids are random, so they spell
  /// nothing.
  private Pattern possibleNames(String hostname) {
    var nodes =
        held.before.nodes().values().stream()
            .map(node -> Pattern.quote(lower(node.hostname())))
            .collect(Collectors.joining("|", "(?:", ")"));
    var fields = FIELD.matcher(hostname).results().toList();
    if (fields.size() > FIELDS_MAX) {
      return Pattern.compile(".*");
    }
    var pattern = new StringBuilder();
    int end = 0;
    for (var field : fields) {
      pattern.append(Pattern.quote(hostname.substring(end, field.start())));
      pattern.append(
          switch (field.group(1)) {
            case "task.slot" -> "\\d{0,9}";
            case "node.hostname" -> nodes;
            case "service.name" -> Pattern.quote(lower(spec.name()));
            default -> "(?!)";
          });
      end = field.end();
    }
    return Pattern.compile(pattern + Pattern.quote(hostname.substring(end)));
  }
}
