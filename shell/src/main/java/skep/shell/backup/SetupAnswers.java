package skep.shell.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.shell.command.Command.Option.value;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.model.BackupPlan.BackupRepository;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.terminal.Console.Keyboard;

/// What `skep backup --setup` needs to know: from its flags, or else from the terminal. It asks
/// also while the output goes to the Compose file.
record SetupAnswers(CommandContext context, Arguments arguments) {
  static final List<Option> FLAGS =
      List.of(
          value("--keep", "RULES", "Setup: backups to keep (default daily=7,weekly=4)"),
          value("--known-hosts-file", "FILE", "Setup: the SFTP server's known_hosts line"),
          value("--max-pause", "duration", "Setup: longest freeze of the services (default 5s)"),
          value("--password-file", "FILE", "Setup: the repository's password"),
          value(
              "--repo",
              "string",
              "Setup: s3:HOST/BUCKET, sftp:USER@HOST:PATH or /DIRECTORY; /PROJECT is added"),
          value("--s3-key-file", "FILE", "Setup: the S3 secret access key"),
          value("--s3-key-id-file", "FILE", "Setup: the S3 access key ID"),
          value("--s3-region", "string", "Setup: region of the bucket (default: ask the server)"),
          value("--schedule", "CRON", "Setup: when to back up (default: 03:00 UTC)"),
          value("--ssh-key-file", "FILE", "Setup: the private SSH key, without passphrase"));

  /// The node refuses a longer one.
  private static final int BYTES_MAX = 16_000;

  /// What opens a repository, in the order of the questions.
  enum RepositoryCredential {
    S3_KEY_ID("s3-key-id", "S3 access key ID"),
    S3_KEY("s3-key", "S3 secret access key"),
    SSH_KEY("ssh-key", "File with the private SSH key, without passphrase"),
    KNOWN_HOSTS("known-hosts", "File with the server's key, from ssh-keyscan"),
    PASSWORD("password", "Password of the repository");

    final String word;
    private final String question;

    RepositoryCredential(String word, String question) {
      this.word = word;
      this.question = question;
    }

    static List<RepositoryCredential> of(String location) {
      var repository = new BackupRepository(location, "", "", "", "", "", "");
      if (repository.isS3()) {
        return List.of(S3_KEY_ID, S3_KEY, PASSWORD);
      }
      return repository.isSftp() ? List.of(SSH_KEY, KNOWN_HOSTS, PASSWORD) : List.of(PASSWORD);
    }

    String flag() {
      return "--" + word + "-file";
    }

    /// The key of `x-skep-backup` that names its secret.
    String option() {
      return word + "-secret";
    }
  }

  private Keyboard keyboard() {
    return context.console().keyboard();
  }

  String repository() {
    if (arguments.has("--repo")) {
      return arguments.text("--repo").strip();
    }
    requireTerminal(List.of("--repo"));
    context.warn("Backups go to a restic repository, which is created if it is new.");
    return typed(
        keyboard().line("Repository (s3:HOST/BUCKET, sftp:USER@HOST:PATH or /DIRECTORY): "));
  }

  /// Refuses before the first question if a flag is missing or out of place.
  void check(List<RepositoryCredential> needed) {
    for (var credential : RepositoryCredential.values()) {
      if (!needed.contains(credential) && arguments.has(credential.flag())) {
        throw UserError.usage(credential.flag() + " does not apply to this kind of repository", "");
      }
    }
    requireTerminal(
        needed.stream().map(RepositoryCredential::flag).filter(it -> !arguments.has(it)).toList());
  }

  private void requireTerminal(List<String> missing) {
    if (!missing.isEmpty() && !keyboard().canAskSecret()) {
      throw UserError.usage(
          "--setup needs %s, or a terminal to ask on".formatted(String.join(" and ", missing)),
          "see 'skep backup --help'");
    }
  }

  /// Without the white space around it, as the node uses it.
  String credential(RepositoryCredential credential) {
    if (arguments.has(credential.flag())) {
      return read(arguments.text(credential.flag()));
    }
    var prompt = credential.question + ": ";
    return switch (credential) {
      case S3_KEY_ID, S3_KEY -> hidden(prompt);
      case SSH_KEY, KNOWN_HOSTS -> read(expanded(typed(keyboard().line(prompt))));
      case PASSWORD -> {
        context.warn(
            "The password encrypts the backups. Choose a new password, or type that of the existing repository.");
        var password = hidden(prompt);
        if (!password.equals(hidden("Again: "))) {
          throw UserError.usage("the passwords differ; nothing was changed", "");
        }
        yield password;
      }
    };
  }

  private String hidden(String prompt) {
    return typed(new String(keyboard().secret(prompt)));
  }

  private static String typed(String answer) {
    if (answer.isBlank()) {
      throw UserError.usage("the answer is empty; nothing was changed", "");
    }
    return answer.strip();
  }

  /// No shell has seen a typed path.
  private String expanded(String path) {
    return path.startsWith("~/")
        ? context.environment().getOrDefault("HOME", "~") + path.substring(1)
        : path;
  }

  private String read(String file) {
    try (var in = Files.newInputStream(WorkingDirectory.of(context.environment()).resolve(file))) {
      var bytes = in.readNBytes(BYTES_MAX + 1);
      var text = new String(bytes, UTF_8).strip();
      if (text.isEmpty() || bytes.length > BYTES_MAX || text.matches("(?s).*[\\x00\\uFFFD].*")) {
        throw UserError.usage(
            "%s must have from 1 to %d bytes of UTF-8 text".formatted(file, BYTES_MAX), "");
      }
      return text;
    } catch (IOException e) {
      throw UserError.unreadable(file, e, "");
    }
  }
}
