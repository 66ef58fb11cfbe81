package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.RouteInfo;
import skep.common.CertificatesApi;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.health.NaturalOrder;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;
import skep.text.Value;

/// `skep certificate ...`: by which every node serves HTTPS.
public final class CertificateCommands {
  private static final List<String> FILTERS = List.of("id", "name", "source");

  private CertificateCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("certificate add", "Add or replace a certificate of your own")
            .takes(new Positionals("NAME CHAIN-FILE [KEY-FILE|-]", 2, 3, false))
            .examples(
                "skep certificate add shop.example.com chain.pem key.pem",
                "openssl pkey -in key.pem | skep certificate add shop.example.com chain.pem -")
            .runs(CertificateCommands::runAdd),
        Command.of("certificate ca", "Display the swarm's own web CA, for browsers to trust")
            .examples("skep certificate ca >ca.pem")
            .runs(CertificateCommands::runCa),
        Command.of("certificate import", "Take over the certificates of a Traefik")
            .takes(Positionals.one("acme.json"))
            .examples("skep certificate import acme.json")
            .runs(CertificateCommands::runImport),
        Command.of("certificate inspect", "Display detailed information on certificates")
            .takes(Positionals.some("NAME [NAME...]"))
            .flags(OutputFlags.INSPECT_FORMAT)
            .examples("skep certificate inspect shop.example.com")
            .reads()
            .runs(
                OutputFlags.inspecting(
                    Certificate.class,
                    (context, name) -> context.get(CertificatesApi.get(name)),
                    Value::text)),
        Command.of("certificate ls", "List certificates")
            .flags(OutputFlags.LIST)
            .examples("skep certificate ls")
            .reads()
            .runs(CertificateCommands::runLs),
        Command.of("certificate rm", "Remove certificates")
            .takes(Positionals.some("NAME [NAME...]"))
            .examples("skep certificate rm shop.example.com")
            .runs(CertificateCommands::runRm));
  }

  private static Exit runAdd(CommandContext context, Arguments arguments) {
    var chain = file(context, arguments.positional(1));
    var key = arguments.positionals().size() == 2 ? chain : file(context, arguments.positional(2));
    var before = uses(context);
    add(context, arguments.positional(0), CertificateSource.GIVEN, chain, key);
    context.line(arguments.positional(0));
    reportChanges(context, before);
    return Exit.OK;
  }

  /// A route, and the name and content of the certificate that its clients get.
  private record CertificateUse(String route, String host, String name, String chainPem) {}

  /// Empty without a leader, which alone knows the routes.
  private static Optional<List<CertificateUse>> uses(CommandContext context) {
    try {
      var all = context.get(CertificatesApi.list());
      if (context.api().staleness().isPresent()) {
        return Optional.empty();
      }
      var routes = context.get(IngressApi.routes());
      var uses = new ArrayList<CertificateUse>();
      for (var route : routes) {
        var used = route.certificate(routes, all, context.pacer().now());
        used.filter(_ -> !route.state().equals(RouteInfo.UNUSED))
            .map(it -> new CertificateUse(route.route(), route.host(), it.name(), it.chainPem()))
            .ifPresent(uses::add);
      }
      return Optional.of(uses);
    } catch (ApiException _) {
      return Optional.empty();
    }
  }

  private static void reportChanges(CommandContext context, Optional<List<CertificateUse>> before) {
    for (var use : uses(context).orElse(List.of())) {
      if (!before.orElse(List.of()).contains(use)) {
        context.warn("route %s now has certificate %s".formatted(use.route(), use.name()));
      }
    }
  }

  private static String hosts(List<CertificateUse> uses, Certificate certificate) {
    var own = uses.stream().filter(use -> use.name().equals(certificate.name()));
    return String.join(", ", own.map(CertificateUse::host).distinct().toList());
  }

  private static void add(
      CommandContext context, String name, CertificateSource source, String chain, String key) {
    context.send(
        CertificatesApi.create(
            Value.noFields()
                .with("Name", name)
                .with("Source", source.wire())
                .with("ChainPem", chain)
                .with("KeyPem", key)));
  }

  private static String file(CommandContext context, String name) {
    try {
      return new String(
          name.equals("-")
              ? TakenTerminal.stdin(context.environment()).readAllBytes()
              : Files.readAllBytes(Path.of(name)),
          UTF_8);
    } catch (IOException e) {
      throw UserError.unreadable(name, e, "");
    }
  }

  private static Exit runCa(CommandContext context, Arguments arguments) {
    context.line(context.send(CertificatesApi.webCa()).strip());
    return Exit.OK;
  }

  /// Reads the store of Traefik's certificate resolvers: of each name, PEM in base64.
  private static Exit runImport(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var found = new ArrayList<Value>();
    try {
      var store = JsonText.read(file(context, name));
      // Version 1 has no resolvers.
      var resolvers =
          store.get("Certificates").isPresent() ? List.of(store) : store.fields().values();
      resolvers.forEach(resolver -> found.addAll(resolver.get("Certificates").items()));
    } catch (IllegalArgumentException e) {
      throw new UserError(Exit.FAILED, name + " is not valid JSON: " + e.getMessage(), "");
    }
    if (found.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "there is no certificate in " + name,
          "it is the file that certificatesResolvers.NAME.acme.storage names in Traefik's"
              + " settings");
    }
    var before = uses(context);
    int failures = 0;
    for (var entry : found) {
      var host = field(entry, "Domain.Main");
      try {
        add(
            context,
            host,
            CertificateSource.ACME,
            decoded(entry, "Certificate"),
            decoded(entry, "Key"));
        context.line(host);
      } catch (ApiException | IllegalArgumentException e) {
        failures++;
        context.warn(host + " is left out: " + ApiException.reason(e));
      }
    }
    reportChanges(context, before);
    if (failures == 0) {
      return Exit.OK;
    }
    return failures == found.size() ? Exit.FAILED : Exit.PARTLY_FAILED;
  }

  private static String decoded(Value entry, String path) {
    return new String(Base64.getDecoder().decode(field(entry, path)), UTF_8);
  }

  /// @param path as version 1 of Traefik writes it; later ones use lower case
  private static String field(Value entry, String path) {
    return entry.at(entry.at(path).isPresent() ? path : path.toLowerCase(Locale.ROOT)).text();
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var filters = OutputFlags.filters(arguments, FILTERS);
    var certificates = new ArrayList<>(context.get(CertificatesApi.list().filtered(filters)));
    certificates.sort(Comparator.comparing(Certificate::name, NaturalOrder.ORDER));
    var now = context.pacer().now();
    var uses = uses(context);
    var listing =
        Listing.of(certificates)
            .column("Name", certificate -> certificate.name())
            .column("Source", certificate -> certificate.source().wire())
            .column("Issuer", certificate -> certificate.issuer())
            .column("Expires", certificate -> expires(certificate, now))
            .column("Status", certificate -> certificate.status(now))
            .column("UsedBy", "USED BY", it -> uses.map(all -> hosts(all, it)).orElse("unknown"))
            .wide("ID", certificate -> certificate.id())
            .time("ExpiresAt", Certificate::notAfter);
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static String expires(Certificate certificate, Instant now) {
    return certificate
        .notAfter()
        .map(end ->
            end.isBefore(now)
                ? HumanTime.of(Duration.between(end, now)) + " ago"
                : "in " + HumanTime.of(Duration.between(now, end)))
        .orElse("");
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.delete(context, arguments, CertificatesApi::remove);
  }
}
