package skep.health;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.FieldChange.ChangeVerb;
import skep.health.FieldWords.ValueForm;
import skep.spec.BackupOptions;
import skep.spec.ProjectBackup;

/// The changed backup labels of a service or a volume as one line.
final class BackupDifference {
  private BackupDifference() {}

  /// The option that the change is about, if it is one of a backup.
  static Optional<String> option(FieldChange change) {
    return Stream.of(ProjectBackup.LABEL_PREFIX, BackupOptions.LABEL_PREFIX)
        .map(prefix -> "Labels." + prefix)
        .filter(change.path()::startsWith)
        .map(prefix -> change.path().substring(prefix.length()))
        .findFirst();
  }

  /// `backup daily at 03:00 to s3:host/bucket, keep daily=7`.
  ///
  /// @param changes each has an [#option]
  static String text(List<FieldChange> changes) {
    var options = new LinkedHashMap<String, FieldChange>();
    changes.forEach(change -> options.put(option(change).orElseThrow(), change));
    var parts = new ArrayList<String>();
    var repo = options.get("repo");
    boolean isWhole =
        repo != null
            && (repo.verb() != ChangeVerb.CHANGED || (repo.hasValues() && repo.before().isEmpty()))
            && changes.stream().allMatch(change -> change.verb() == repo.verb());
    if (repo != null && isWhole) {
      if (repo.verb() == ChangeVerb.REMOVED || !repo.hasValues()) {
        return "backup settings " + repo.verb().word();
      }
      var when = new StringBuilder();
      var schedule = options.remove("schedule");
      if (schedule != null) {
        when.append(ScheduleText.words(schedule.after())).append(' ');
        Optional.ofNullable(options.remove("timezone"))
            .ifPresent(zone -> when.append(zone.after()).append(' '));
      }
      parts.add(when + "to " + repo.after());
      // The names of its secrets come with every repository.
      BackupOptions.REPOSITORY_NAMES.forEach(options::remove);
    }
    options.forEach((name, change) -> parts.add(words(name).text(change)));
    return "backup " + String.join(", ", parts).replace('\n', ' ');
  }

  private static FieldWords words(String option) {
    return new FieldWords(
        option.equals("repo") ? "repository" : FieldWords.spaced(option),
        option.endsWith("schedule")
            ? ValueForm.CRON
            : option.equals("standby") ? ValueForm.EVERY : ValueForm.PLAIN,
        false);
  }
}
