package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.health.NodeHealth;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.ServiceSpec;
import skep.spec.PortSpec;
import skep.spec.RouteFlag;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// The ports and host names of one service, with the fields and proposals that change them.
public record ServicePorts(DashRows dashRows, String service) {

  public static ServicePorts of(Selection chosen) {
    return new ServicePorts(chosen.dashRows(), chosen.list());
  }

  static MenuField withdrawalField() {
    return MenuField.of("the container's port, or a host name")
        .completedAfter("service update {} --publish-rm ")
        .startingWith(it -> of(it).published(it.cursor().get()).stream().findFirst().orElse(""));
  }

  static MenuField forwardField() {
    return MenuField.of("the container's port, or LOCAL:PORT")
        .startingWith(it -> of(it).targets().stream().findFirst().orElse(""));
  }

  /// Publishes a port, or a route, because `--publish-add` takes both.
  static ProposedAction publishPort(Selection chosen) {
    require(!chosen.typed().isEmpty(), "type what to publish");
    if (RouteFlag.isRoute(chosen.typed())) {
      return publishName(chosen);
    }
    var _ = PortSpec.parse(chosen.typed());
    var effect = "the nodes accept connections at this port, and pass them to " + chosen.list();
    return update(chosen, "publish %s for %s", List.of(effect), "--publish-add");
  }

  /// Publishes a route. A name without a port is refused with a suggestion of the complete text,
  /// because the user has to choose between HTTP and HTTPS.
  static ProposedAction publishName(Selection chosen) {
    var typed = chosen.typed();
    var name = typed.replaceAll("^https?://|/(https?)?$", "");
    if (RouteFlag.isPlace(name)) {
      var _ = RouteLabels.match(name);
      var route = name + ":" + of(chosen).targets().stream().findFirst().orElse("PORT");
      throw new IllegalArgumentException(
          "add the container's port: type %1$s/https or %1$s/http".formatted(route));
    }
    if (!typed.matches("[a-zA-Z*][^=]*") && !RouteFlag.isRoute(typed)) {
      return publishPort(chosen);
    }
    // Only the command reads a file of passwords, so a made-up line stands in for it.
    var _ = RouteFlag.parse(typed, _ -> List.of("user:hash"));
    var effect =
        "the nodes pass requests for this name to %s; its DNS record must lead to them"
            .formatted(chosen.list());
    return update(chosen, "publish %s for %s", List.of(effect), "--publish-add");
  }

  /// The command withdraws a route's label, or all ports that lead to the container's port.
  static ProposedAction withdraw(Selection chosen) {
    var typed = chosen.typed();
    var known = of(chosen).published(Optional.empty());
    var effects =
        chosen.services().stream()
            .flatMap(row -> of(chosen).withdrawn(row.service().spec(), typed))
            .map(it -> "nobody answers " + it + " any more")
            .toList();
    var fix = known.contains(typed) ? "edit the service" : "type " + String.join(" or ", known);
    require(
        !effects.isEmpty(), "it has no container port or own route %s; %s".formatted(typed, fix));
    return update(chosen, "withdraw %s from %s", effects, "--publish-rm");
  }

  private Stream<String> withdrawn(ServiceSpec spec, String typed) {
    if (RouteFlag.isPlace(typed)) {
      var url =
          routes().stream().filter(it -> it.route().equals(typed)).map(dashRows::url).findAny();
      boolean isOwn = spec.labels().containsKey(RouteFlag.label(typed));
      return isOwn ? Stream.of(url.orElse(typed)) : Stream.empty();
    }
    var asked =
        PortSpec.parse(typed).stream().map(it -> it.target() + it.protocol() + it.mode()).toList();
    return spec.endpointSpec().ports().stream()
        .filter(it -> asked.contains(it.targetPort() + it.protocol() + it.publishMode()))
        .map(it -> it.publishedPort() == 0 ? "its port" : "port " + it.published());
  }

  static ProposedAction forward(Selection chosen) {
    var pairs = new ArrayList<String>();
    for (var word : chosen.typed().split(" +")) {
      var ports = (word.contains(":") ? word : "0:" + word).replaceFirst("/tcp$", "").split(":", 2);
      pairs.add(PortSpec.number(ports[0], 0) + ":" + PortSpec.number(ports[1], 1));
    }
    return plain(
        "forward port %s of %s".formatted(chosen.typed(), chosen.list()),
        List.of("a port of 127.0.0.1 on this machine leads to it, until you end that"),
        List.of("forward " + chosen.list() + " " + String.join(" ", pairs)));
  }

  /// @param title a format that takes the typed text and the service
  private static ProposedAction update(
      Selection chosen, String title, List<String> effects, String flag) {
    var command = "service update --detach " + flag + " " + ShellWords.quoted(chosen.typed());
    return plain(title.formatted(chosen.typed(), chosen.list()), effects, chosen.each(command));
  }

  /// What can be withdrawn, with that of the given row first.
  List<String> published(Optional<Ref> row) {
    var route = row.filter(ref -> ref.kind() == Ref.Kind.ROUTE).map(Ref::id);
    var chosen = route.or(() -> row.map(Ref::id).flatMap(dashRows::port).map(ServicePorts::target));
    return Stream.of(
            chosen.stream(),
            ports().stream().map(ServicePorts::target),
            routes().stream().map(RouteInfo::route))
        .flatMap(Function.identity())
        .distinct()
        .toList();
  }

  /// The container's TCP ports that the swarm knows of.
  public List<String> targets() {
    return Stream.concat(
            ports().stream()
                .filter(port -> port.protocol().equals("tcp"))
                .map(IngressPort::targetPort),
            routes().stream().map(RouteInfo::targetPort))
        .filter(port -> port > 0)
        .distinct()
        .map(String::valueOf)
        .toList();
  }

  /// The address of the row's route or port, else of the service's first one.
  public Optional<String> url(Ref row) {
    boolean isPort = row.kind() == Ref.Kind.PORT;
    var urls = new ArrayList<String>();
    for (var route : routes()) {
      if (!isPort && (row.kind() != Ref.Kind.ROUTE || route.route().equals(row.id()))) {
        urls.add(dashRows.url(route));
      }
    }
    for (var port : ports()) {
      if (!isPort || Ref.of(port).equals(row)) {
        host(port).ifPresent(host -> urls.add("http://" + host + ":" + port.publishedPort()));
      }
    }
    return urls.stream().findFirst();
  }

  private Optional<String> host(IngressPort port) {
    var own = port.hostIps().stream().filter(ip -> !PortConfig.isWildcard(ip));
    var ready = dashRows.nodes().stream().filter(NodeHealth::isReady);
    return Stream.concat(own, ready.map(node -> node.node().status().addr()))
        .findFirst()
        .map(ip -> ip.contains(":") ? "[" + ip + "]" : ip);
  }

  private static String target(IngressPort port) {
    return port.targetPort() + (port.protocol().equals("tcp") ? "" : "/" + port.protocol());
  }

  private List<IngressPort> ports() {
    return dashRows.swarm().ports().stream()
        .filter(port -> port.service().equals(service))
        .toList();
  }

  private List<RouteInfo> routes() {
    return dashRows.swarm().routes().stream()
        .filter(route -> route.service().equals(service) && !route.route().isEmpty())
        .toList();
  }
}
