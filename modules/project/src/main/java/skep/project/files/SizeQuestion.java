package skep.project.files;

import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.project.files.LocalFiles.LocalFile;
import skep.text.ByteSize;

/// Asks before much is sent, since that is often a local database or a dump by accident.
final class SizeQuestion {
  private static final long LIMIT_BYTES = UploadConsent.LIMIT_BYTES;

  /// Up to this size a script's files are read first: the swarm may turn out to have them.
  private static final long READ_BYTES = 1L << 30;

  private static final int FILES_SHOWN = 5;

  private final PlanContext context;
  private final LocalFiles local;
  private final boolean isDry;
  private final Map<Path, Long> sizes = new HashMap<>();
  private final boolean isAllowed;
  private final UploadConsent consent;

  SizeQuestion(
      PlanContext context,
      LocalFiles local,
      boolean isAllowed,
      boolean isDry,
      UploadConsent consent) {
    this.consent = consent;
    this.context = context;
    this.local = local;
    this.isAllowed = isAllowed;
    this.isDry = isDry;
  }

  /// @param files to be read, and sent unless the swarm has them
  /// @param deployedSizes of the files that the stack has; one of another size is new for certain
  /// @return the files that a dry run need not read
  List<LocalFile> beforeReading(Collection<LocalFile> files, Supplier<Set<Long>> deployedSizes) {
    long limit = context.canAsk() ? LIMIT_BYTES : READ_BYTES;
    if ((isAllowed && !isDry) || bytes(files) <= limit) {
      return List.of();
    }
    var known = deployedSizes.get();
    var added = files.stream().filter(f -> f.size() > 0 && !known.contains(f.size())).toList();
    if (bytes(added) <= limit) {
      return List.of();
    }
    added.forEach(file -> sizes.put(file.path(), file.size()));
    ask();
    return isDry && bytes(added) > READ_BYTES ? added : List.of();
  }

  private static long bytes(Collection<LocalFile> files) {
    return files.stream().distinct().mapToLong(LocalFile::size).sum();
  }

  /// @param missing sizes of the blobs to send, by hash
  void beforeSending(Map<String, Long> missing) {
    missing.entrySet().stream()
        .filter(blob -> blob.getValue() > 0)
        .forEach(blob -> sizes.put(local.withDigest(blob.getKey()), blob.getValue()));
    ask();
  }

  private void ask() {
    long total = sizes.values().stream().mapToLong(Long::longValue).sum();
    if (isAllowed || consent.covers(total)) {
      return;
    }
    context.warn(
        "%s of project files are to be sent, more than %s. The largest:"
            .formatted(ByteSize.format(total), ByteSize.format(LIMIT_BYTES)));
    sizes.entrySet().stream()
        .sorted(
            Map.Entry.<Path, Long>comparingByValue(Comparator.reverseOrder())
                .thenComparing(Map.Entry.comparingByKey()))
        .limit(FILES_SHOWN)
        .forEach(file ->
            context.warn(
                "  %10s  %s"
                    .formatted(ByteSize.format(file.getValue()), local.display(file.getKey()))));
    var question = new Question.Confirm(Long.toString(total), "Send them?");
    if (!isDry && !(context.canAsk() && context.answer(question))) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; nothing was changed",
          "move what should not be sent out of the mounted directories, or use --yes");
    }
    consent.give(total);
  }
}
