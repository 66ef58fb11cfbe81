package skep.spec;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.model.BackupPlan;
import skep.model.BackupPlan.BackupRepository;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.JobSchedule;
import skep.model.Limits;
import skep.text.GoDuration;

/// Reads the options of a backup, which have the same names as flags and as volume labels. Methods
/// throw `IllegalArgumentException` with one line that has the cause and the fix.
///
/// @param prefix of the options' names in messages
/// @param values by name, without the prefix
public record BackupOptions(String prefix, SortedMap<String, String> values) {
  public static final String LABEL_PREFIX = "skep.backup.";
  public static final Duration DEFAULT_MAX_PAUSE = Duration.ofSeconds(5);
  public static final Duration DEFAULT_TIMEOUT = Duration.ofHours(12);

  public static final List<String> REPOSITORY_NAMES =
      List.of(
          "repo",
          "password-secret",
          "s3-key-id-secret",
          "s3-key-secret",
          "s3-region",
          "ssh-key-secret",
          "known-hosts-secret");

  public static final List<String> NAMES =
      Stream.concat(
              REPOSITORY_NAMES.stream(),
              Stream.of(
                  "schedule",
                  "timezone",
                  "keep",
                  "max-pause",
                  "timeout",
                  "command",
                  "load-command",
                  "service"))
          .toList();

  /// With the value `true`, this option reads the files in place. It has no command-line flag.
  public static final String LIVE = "live";

  /// The value that ends a schedule.
  public static final String OFF = "off";

  /// The flags of `skep volume verify` lack the prefix `verify-`.
  public static final List<String> VERIFY_NAMES =
      List.of("verify-schedule", "verify-command", "verify-timeout");

  private static final Duration DEFAULT_VERIFY_TIMEOUT = Duration.ofHours(1);
  private static final List<String> COUNTED_RULES =
      List.of("last", "hourly", "daily", "weekly", "monthly", "yearly");
  private static final int VALUE_CHARS_MAX = 4_000;
  private static final Pattern S3 =
      Pattern.compile("s3:(https?://)?([\\w.-]+|\\[[0-9a-fA-F:]+])(:\\d{1,5})?/[^/].*");

  public static BackupOptions ofFlags(Map<String, String> values) {
    return new BackupOptions("--", new TreeMap<>(values));
  }

  /// Empty if none of the labels is about backups.
  public static Optional<BackupOptions> ofLabels(Map<String, String> labels) {
    return Optional.of(under(LABEL_PREFIX, labels)).filter(it -> !it.values.isEmpty());
  }

  /// Returns the labels with this prefix as options, in a new map that the caller may change.
  static BackupOptions under(String prefix, Map<String, String> labels) {
    var values = new TreeMap<String, String>();
    labels.entrySet().stream()
        .filter(label -> label.getKey().startsWith(prefix))
        .forEach(label -> values.put(label.getKey().substring(prefix.length()), label.getValue()));
    return new BackupOptions(prefix, values);
  }

  /// The cron line is not checked here: only managers load its parser.
  public BackupPlan plan() {
    var repository = repository();
    for (var name : List.of("timezone", "keep", "verify-schedule")) {
      if (values.containsKey(name) && text("schedule").isEmpty()) {
        throw invalid("%s%s needs %sschedule".formatted(prefix, name, prefix));
      }
    }
    if (values.containsKey("load-command")
        && (text("load-command").isEmpty() || command().isEmpty())) {
      throw invalid("%1$sload-command needs a value, and a dump by %1$scommand".formatted(prefix));
    }
    if (values.containsKey(LIVE) && (!text(LIVE).equals("true") || !command().isEmpty())) {
      throw invalid("%1$slive takes only true, and no %1$scommand".formatted(prefix));
    }
    return new BackupPlan(
        repository,
        schedule("schedule"),
        keep(),
        maxPause().toMillis(),
        duration("timeout", DEFAULT_TIMEOUT, Duration.ofDays(30)).toMillis(),
        command(),
        text("service"),
        Optional.of(verifyPlan())
            .filter(_ -> VERIFY_NAMES.stream().anyMatch(name -> values.containsKey(name))),
        Optional.of(text("load-command")).filter(command -> !command.isEmpty()),
        Optional.of(values.containsKey(LIVE)));
  }

  public boolean hasSchedule() {
    return !text("schedule").isEmpty() && !text("schedule").equals(OFF);
  }

  /// Returns the schedule in the option `name`. `schedule: off` also ends the verifications.
  private Optional<JobSchedule> schedule(String name) {
    return Optional.ofNullable(values.get(name))
        .filter(_ -> !text(name).equals(OFF) && !text("schedule").equals(OFF))
        .map(cron -> new JobSchedule(cron, text("timezone")));
  }

  public VerifyPlan verifyPlan() {
    values.forEach(this::checkOption);
    if (values.containsKey("verify-command") && text("verify-command").isEmpty()) {
      throw invalid(shown("verify-command") + " is empty; leave it out to check only the files");
    }
    return new VerifyPlan(
        schedule("verify-schedule"),
        text("verify-command"),
        duration("verify-timeout", DEFAULT_VERIFY_TIMEOUT, Duration.ofDays(30)).toMillis());
  }

  /// As the user has written it.
  private String shown(String name) {
    return prefix + (prefix.equals("--") ? name.replaceFirst("^verify-", "") : name);
  }

  public String command() {
    if (values.containsKey("command") && text("command").isEmpty()) {
      throw invalid(prefix + "command is empty; leave it out to back up the files");
    }
    return text("command");
  }

  public Duration maxPause() {
    return duration("max-pause", DEFAULT_MAX_PAUSE, Duration.ofMinutes(10));
  }

  /// Returns the option `repo` without trailing slashes. Unlike [#repository], it never throws.
  public String location() {
    return text("repo").replaceFirst("(?<=[^/:])/+$", "");
  }

  public BackupRepository repository() {
    values.forEach(this::checkOption);
    var repository =
        new BackupRepository(
            location(),
            text("password-secret"),
            text("s3-key-id-secret"),
            text("s3-key-secret"),
            text("s3-region"),
            text("ssh-key-secret"),
            text("known-hosts-secret"));
    checkLocation(repository);
    var needed = new ArrayList<>(List.of("password-secret"));
    if (repository.isS3()) {
      needed.addAll(List.of("s3-key-id-secret", "s3-key-secret"));
    } else if (repository.isSftp()) {
      needed.addAll(List.of("ssh-key-secret", "known-hosts-secret"));
    }
    var missing = needed.stream().filter(name -> text(name).isEmpty()).toList();
    if (!missing.isEmpty()) {
      throw invalid(
          "this repository needs %s%s, with the name of a secret; see `skep secret create`"
              .formatted(prefix, String.join(" and " + prefix, missing)));
    }
    for (var name : REPOSITORY_NAMES) {
      boolean isUsed =
          name.equals("repo")
              || needed.contains(name)
              || (name.equals("s3-region") && repository.isS3());
      if (!isUsed && values.containsKey(name)) {
        throw invalid("%s%s does not apply to this kind of repository".formatted(prefix, name));
      }
    }
    return repository;
  }

  private void checkOption(String name, String value) {
    if (!NAMES.contains(name) && !VERIFY_NAMES.contains(name) && !name.equals(LIVE)) {
      throw invalid(
          "unknown option %s%s (valid: %s, %s)"
              .formatted(
                  prefix,
                  Limits.shortened(name),
                  String.join(", ", NAMES),
                  String.join(", ", VERIFY_NAMES)));
    }
    if (value.length() > VALUE_CHARS_MAX) {
      throw invalid("%s has more than %d characters".formatted(shown(name), VALUE_CHARS_MAX));
    }
    boolean mayHaveLines = name.endsWith("command");
    if (value.strip().chars().anyMatch(c -> c == 0 || (c < ' ' && !mayHaveLines))) {
      throw invalid(shown(name) + " contains a control character");
    }
  }

  /// The message never repeats the location, which may wrongly contain a password.
  private void checkLocation(BackupRepository repository) {
    var location = repository.location();
    boolean isValid =
        repository.isDirectory()
            ? location.matches("(/[\\w@+=.-]+)+") && !(location + "/").matches(".*/\\.\\.?/.*")
            : S3.matcher(location).matches() || SftpLocation.parse(location).isPresent();
    if (!isValid) {
      throw invalid(
          prefix
              + "repo must be /DIRECTORY (without spaces), s3:HOST/BUCKET[/PATH],"
              + " sftp:USER@HOST:PATH or sftp://USER@HOST:PORT/PATH (//PATH if it is absolute)");
    }
    if (repository.isDirectory() && DataMounts.isSystemPath(location)) {
      throw invalid(prefix + "repo must be a directory on a disk, such as /mnt/backups/db");
    }
  }

  private SortedMap<String, String> keep() {
    var rules = new TreeMap<String, String>();
    if (!values.containsKey("keep")) {
      return rules;
    }
    for (var rule : text("keep").split(",", -1)) {
      var parts = rule.strip().split("=", -1);
      boolean isValid =
          parts.length == 2
              && (COUNTED_RULES.contains(parts[0])
                  ? parts[1].matches("[1-9]\\d{0,5}")
                  : parts[0].equals("within") && parts[1].matches("[1-9]\\d{0,3}[hd]"));
      if (!isValid || rules.put(parts[0], parts[1]) != null) {
        throw invalid(
            "invalid rule \"%s\" in %skeep; use each of %s (=COUNT) and within (=36h, =30d) at most once, as in daily=7,weekly=4"
                .formatted(Limits.shortened(rule), prefix, String.join(", ", COUNTED_RULES)));
      }
    }
    return rules;
  }

  private Duration duration(String name, Duration absent, Duration max) {
    if (!values.containsKey(name)) {
      return absent;
    }
    var fix =
        "%s must be a duration from 1ms to %s, such as %s"
            .formatted(shown(name), GoDuration.format(max), GoDuration.format(absent));
    Duration length;
    try {
      length = GoDuration.parse(text(name));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(fix, e);
    }
    if (length.compareTo(Duration.ofMillis(1)) < 0 || length.compareTo(max) > 0) {
      throw invalid(fix);
    }
    return length;
  }

  private String text(String name) {
    return values.getOrDefault(name, "").strip();
  }

  private static IllegalArgumentException invalid(String why) {
    return new IllegalArgumentException(why);
  }

  /// The server of an SFTP repository. Its parts are safe as arguments of `ssh`.
  public record SftpLocation(String user, String host, int port) {
    private static final String USER_AND_HOST =
        "(\\w[\\w.-]*)@(\\w[\\w.-]*|\\[[0-9a-fA-F:]+(?=]))]?";
    private static final Pattern SHORT = Pattern.compile("sftp:(\\w[\\w.-]*)@(\\w[\\w.-]*):.+");
    private static final Pattern URL =
        Pattern.compile("sftp://" + USER_AND_HOST + "(?::(\\d{1,5}))?/.+");

    public static Optional<SftpLocation> parse(String location) {
      var plain = SHORT.matcher(location);
      if (plain.matches()) {
        return Optional.of(new SftpLocation(plain.group(1), plain.group(2), 22));
      }
      var url = URL.matcher(location);
      if (!url.matches()) {
        return Optional.empty();
      }
      int port = url.group(3) == null ? 22 : Integer.parseInt(url.group(3));
      return Optional.of(new SftpLocation(url.group(1), url.group(2).replace("[", ""), port));
    }
  }
}
