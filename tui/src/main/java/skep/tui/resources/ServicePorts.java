package skep.tui.resources;

import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.model.PortConfig;
import skep.text.ShellWords;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.view.NodeHealth;

/// The ports and host names of one service, with the fields and proposals that change them.
public record ServicePorts(DashRows sight, String service) {
  /// The short form of a port, or a long form without a host name.
  private static final Pattern PORT =
      Pattern.compile("[\\d.:\\[\\]-]+(/\\w+)?|(?!(.*,)?host=).*=.*");

  public static ServicePorts of(Selection chosen) {
    return new ServicePorts(chosen.sight(), chosen.list());
  }

  static MenuField portField() {
    return MenuField.of(
        "published port and the container's, such as 8080:80", "\\S+", "type one word");
  }

  static MenuField nameField() {
    return MenuField.of(
        "name and container port, such as example.com:80/https, or /http", "\\S+", "type one word");
  }

  static MenuField withdrawalField() {
    return MenuField.of("the container's port, or a host name", "\\S+", "type one word")
        .completedAfter("service update {} --publish-rm ")
        .startingWith(it -> of(it).published(it.cursor().get()).stream().findFirst().orElse(""));
  }

  static MenuField forwardField() {
    return MenuField.of(
            "the container's port, or LOCAL:PORT", "(\\d{1,5}:)?\\d{1,5}", "type a port")
        .startingWith(it -> of(it).targets().stream().findFirst().orElse(""));
  }

  /// @param what a port or a route, as `--publish` takes it
  ProposedAction publish(String what) {
    var effect =
        PORT.matcher(what).matches()
            ? "the nodes accept connections at this port, and pass them to " + service
            : "the nodes pass requests for this name to %s; its DNS record must lead to them"
                .formatted(service);
    return update(
        "publish %s for %s".formatted(what, service), List.of(effect), "--publish-add", what);
  }

  /// The command withdraws all ports that lead to the container's port.
  ProposedAction withdraw(String what) {
    var effects = new ArrayList<String>();
    for (var port : ports()) {
      if (List.of(target(port), port.targetPort() + "/" + port.protocol()).contains(what)) {
        effects.add("nobody answers port %s any more".formatted(Ref.of(port).id()));
      }
    }
    for (var route : routes()) {
      if (route.route().equals(what)) {
        effects.add("nobody answers %s any more".formatted(sight.url(route)));
      }
    }
    if (effects.isEmpty()) {
      effects.add(
          "%s publishes nothing for %s, as far as this screen knows".formatted(service, what));
    }
    return update("withdraw %s from %s".formatted(what, service), effects, "--publish-rm", what);
  }

  ProposedAction forward(String port) {
    return plain(
        "forward port %s of %s".formatted(port, service),
        List.of("a port of 127.0.0.1 on this machine leads to it, until you end that"),
        List.of("forward %s %s".formatted(service, port.contains(":") ? port : "0:" + port)));
  }

  private ProposedAction update(String title, List<String> effects, String flag, String value) {
    var command =
        "service update --detach %s %s %s"
            .formatted(flag, ShellWords.quoted(value), ShellWords.quoted(service));
    return plain(title, effects, List.of(command));
  }

  /// What can be withdrawn, with that of the given row first.
  List<String> published(Optional<Ref> row) {
    var chosen =
        row.flatMap(
            ref ->
                ref.kind() == Ref.Kind.ROUTE
                    ? Optional.of(ref.id())
                    : sight.port(ref.id()).map(ServicePorts::target));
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
            routes().stream().map(RouteInfo::targetPort).filter(port -> port > 0))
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
        urls.add(sight.url(route));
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
    var ready = sight.nodes().stream().filter(NodeHealth::isReady);
    return Stream.concat(own, ready.map(node -> node.node().status().addr()))
        .findFirst()
        .map(ip -> ip.contains(":") ? "[" + ip + "]" : ip);
  }

  private static String target(IngressPort port) {
    return port.targetPort() + (port.protocol().equals("tcp") ? "" : "/" + port.protocol());
  }

  private List<IngressPort> ports() {
    return sight.swarm().ports().stream().filter(port -> port.service().equals(service)).toList();
  }

  private List<RouteInfo> routes() {
    return sight.swarm().routes().stream()
        .filter(route -> route.service().equals(service) && !route.route().isEmpty())
        .toList();
  }
}
