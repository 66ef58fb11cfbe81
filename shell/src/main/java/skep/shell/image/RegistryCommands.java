package skep.shell.image;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.UserError;
import skep.model.RegistryLogin;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.HumanTime;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.text.Value;

/// `skep registry ...`: logins that the swarm keeps for its nodes.
public final class RegistryCommands {
  private static final String STDIN = "--password-stdin";
  private static final String USERNAME = "--username";

  private RegistryCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("registry login", "Store a login with which the nodes pull from a registry")
            .takes(Positionals.one("REGISTRY"))
            .flags(
                Option.flag(STDIN, "", "Read the password or token from stdin"),
                Option.value(USERNAME, "-u", "string", "Username"))
            .examples(
                "skep registry login ghcr.io",
                "skep registry login -u me --password-stdin docker.io")
            .dryRun()
            .runs(RegistryCommands::runLogin),
        Command.of("registry logout", "Remove the stored login of a registry")
            .takes(Positionals.one("REGISTRY"))
            .examples("skep registry logout ghcr.io")
            .dryRun()
            .runs(RegistryCommands::runLogout),
        Command.of("registry ls", "List the stored logins, without passwords")
            .flags(OutputFlags.FORMAT)
            .examples("skep registry ls")
            .reads()
            .runs(RegistryCommands::runLs));
  }

  private static Exit runLogin(CommandContext context, Arguments arguments) {
    var keyboard = context.console().keyboard();
    boolean isPiped = arguments.isOn(STDIN);
    if (isPiped ? !arguments.has(USERNAME) : !keyboard.isAttended()) {
      throw UserError.usage(
          isPiped
              ? STDIN + " needs " + USERNAME
              : "there is no terminal to ask for the password on",
          "pipe it into `skep registry login -u USER --password-stdin REGISTRY`");
    }
    var username = arguments.has(USERNAME) ? arguments.text(USERNAME) : keyboard.line("Username: ");
    var password =
        isPiped
            ? keyboard.pipedText().replaceFirst("[\r\n]+$", "")
            : new String(keyboard.secret("Password: "));
    var login =
        Value.noFields()
            .with("ID", arguments.positional(0))
            .with("Username", username)
            .with("Password", password);
    var stored = context.send(ImagesApi.login(login));
    stored.get("Warnings").texts().forEach(warning -> context.warn("warning: " + warning));
    context.line("stored the login for " + stored.get("ID").text());
    return Exit.OK;
  }

  private static Exit runLogout(CommandContext context, Arguments arguments) {
    var registry = RegistryLogin.registry(arguments.positional(0));
    context.send(ImagesApi.logout(registry));
    context.line("removed the login for " + registry);
    return Exit.OK;
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var logins = context.get(ImagesApi.logins());
    var now = Instant.now();
    OutputFlags.list(
        context,
        arguments,
        Listing.of(logins)
            .column("Registry", RegistryLogin::id)
            .column("Username", RegistryLogin::username)
            .column(
                "Updated", login -> HumanTime.of(Duration.between(login.updatedAt(), now)) + " ago")
            .time("UpdatedAt", login -> Optional.of(login.updatedAt())));
    return Exit.OK;
  }
}
