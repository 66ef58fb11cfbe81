package skep.shell.swarm;

import static skep.shell.command.Command.Option.value;

import java.nio.file.Files;
import java.nio.file.Path;
import skep.common.UserError;
import skep.model.ClusterSpec.ExternalAccount;
import skep.model.ModelJson;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.text.JsonText;
import skep.text.Value;

/// The flags of `swarm update` for an ACME external account binding.
final class ExternalAccountFlags {
  private static final String KID_FLAG = "--acme-eab-kid";
  private static final String KEY_FLAG = "--acme-eab-key";

  static final Option KID =
      value(KID_FLAG, "string", "Key ID of an ACME external account binding ('' for none)");
  static final Option KEY =
      value(KEY_FLAG, "file", "File with the HMAC key for --acme-eab-kid ('-' reads it unseen)");

  private ExternalAccountFlags() {}

  /// The swarm's spec with the given credentials.
  static Value edit(CommandContext context, Value spec, Arguments arguments) {
    var keyId = arguments.text(KID_FLAG);
    if (keyId.isEmpty() == arguments.has(KEY_FLAG)) {
      throw UserError.usage(KID_FLAG + " and " + KEY_FLAG + " must be given together", "");
    }
    if (!arguments.has(KID_FLAG)) {
      return spec;
    }
    var account = new ExternalAccount(keyId, keyId.isEmpty() ? "" : key(context, arguments));
    return spec.with("SkepAcme.ExternalAccount", JsonText.read(ModelJson.write(account)));
  }

  private static String key(CommandContext context, Arguments arguments) {
    var file = arguments.text(KEY_FLAG);
    if (file.equals("-")) {
      return SwarmTrustCommands.secret(context.console().keyboard(), "HMAC key");
    }
    if (!Files.exists(Path.of(file))) { // It may be the key itself, so it is not repeated.
      throw UserError.usage(
          KEY_FLAG + ": no such file", "name a file that contains the key, or '-' to type it");
    }
    return SwarmTrustCommands.file(arguments, KEY_FLAG).strip();
  }
}
