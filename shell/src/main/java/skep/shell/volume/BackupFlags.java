package skep.shell.volume;

import static skep.shell.command.Command.Option.value;

import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.spec.BackupOptions;

/// The flags that the commands about backups share.
public final class BackupFlags {
  private static final List<Option> REPOSITORY =
      List.of(
          value("--known-hosts-secret", "NAME", "Secret with the SFTP server's known_hosts line"),
          value("--password-secret", "NAME", "Secret with the repository's password"),
          value(
              "--repo",
              "string",
              "restic repository: /DIRECTORY on the node, s3:HOST/BUCKET or sftp:USER@HOST:PATH"),
          value("--s3-key-id-secret", "NAME", "Secret with the S3 access key ID"),
          value("--s3-key-secret", "NAME", "Secret with the S3 secret access key"),
          value("--s3-region", "string", "Region of the S3 bucket (default: ask the server)"),
          value("--ssh-key-secret", "NAME", "Secret with the private SSH key, without passphrase"));

  private BackupFlags() {}

  /// The flags of a repository and `own`, by name.
  public static List<Option> with(Option... own) {
    return Stream.concat(REPOSITORY.stream(), Stream.of(own))
        .sorted(Comparator.comparing(Option::name))
        .toList();
  }

  /// The given flags among `names`, without their dashes.
  public static SortedMap<String, String> given(Arguments arguments, List<String> names) {
    var options = new TreeMap<String, String>();
    for (var name : names) {
      if (arguments.has("--" + name)) {
        options.put(name, arguments.text("--" + name));
      }
    }
    return options;
  }

  public static <T> T read(SortedMap<String, String> options, Function<BackupOptions, T> part) {
    try {
      return part.apply(BackupOptions.ofFlags(options));
    } catch (IllegalArgumentException e) {
      throw UserError.usage(String.valueOf(e.getMessage()), "");
    }
  }

  /// @param names without dashes
  /// @param situation completes "FLAG cannot be used"
  public static void refuse(Arguments arguments, List<String> names, String situation) {
    for (var name : names) {
      if (arguments.has("--" + name)) {
        throw UserError.usage("--%s cannot be used %s".formatted(name, situation), "");
      }
    }
  }
}
