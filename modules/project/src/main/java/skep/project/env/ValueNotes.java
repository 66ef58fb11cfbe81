package skep.project.env;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.PlanContext;
import skep.common.UsersApi;
import skep.compose.GivenValue;
import skep.compose.LocalValues;
import skep.project.env.DeployedProject.DeployedPart;
import skep.text.Value;

/// What a release's source records about its values from outside the swarm. A value has a note if
/// it came from the environment, an `--env-file` or a file that git does not track. Its *holders*
/// are the checkouts and users that have deployed exactly this value, and may therefore change it.
/// An instance reads the notes of the running release, and collects those of the next one.
public final class ValueNotes {
  /// The key of the note whose holders have deployed all values of a release themselves. They may
  /// change each value that has no note.
  static final String RELEASE = "";

  private static final int HOLDERS_MAX = 16;

  /// @param author the deployer whose rights the value has; empty for an administrator
  /// @param buildFile for a build argument, whose value the swarm does not store: its file, or an
  ///   empty text for the environment
  record Note(List<String> holders, String author, Optional<String> buildFile) {}

  private final SortedMap<String, Note> running = new TreeMap<>();
  private final SortedMap<String, Note> next = new TreeMap<>();
  private final List<String> recorded = new ArrayList<>();
  private final List<String> accepted = new ArrayList<>();

  private final ValueComparison comparison;

  /// @param parts the newest first
  /// @param checkout identifies the project's directory and this machine
  public ValueNotes(
      PlanContext context, List<DeployedPart> parts, String checkout, ValueComparison comparison) {
    this.comparison = comparison;
    var user = context.get(UsersApi.caller()).name();
    recorded.add("checkout " + checkout);
    accepted.addAll(List.of("checkout " + checkout, "directory " + comparison.directory()));
    if (!user.isEmpty()) {
      recorded.add("user " + user);
    }
    // A pipeline has a new checkout each time. A person's second checkout may have other values.
    if (!user.isEmpty() && !context.canAsk()) {
      accepted.add("user " + user);
    }
    parts.forEach(this::read);
    running.forEach((key, note) -> {
      if (key.equals(RELEASE)
          || key.matches("(secret|config|file) .*")
          || note.buildFile().isPresent()) {
        next.put(key, note);
      }
    });
  }

  private void read(DeployedPart part) {
    part.inputs()
        .notes()
        .fields()
        .forEach((key, note) ->
            running.putIfAbsent(
                key,
                new Note(
                    note.get("Holders").texts(),
                    part.author().isEmpty() ? note.get("Author").text() : part.author(),
                    note.get("BuildFile").texts().stream().findFirst())));
    if (!part.inputs().notes().isPresent()) {
      // A source of 0.10.0 has no notes, but it has its directory and its deployer.
      var note =
          new Note(
              List.of("directory " + part.app().directory(), "user " + part.author()),
              part.author(),
              Optional.empty());
      running.putIfAbsent(RELEASE, note);
      part.values()
          .forEach((key, value) -> {
            if (needsNote(part.app().variables().local(), value)) {
              running.putIfAbsent(key, note);
            }
          });
    }
  }

  boolean needsNote(LocalValues local, GivenValue value) {
    return local.namedFiles().contains(value.file()) || !comparison.isTracked(value.file());
  }

  /// The notes of the running release, by key.
  SortedMap<String, Note> running() {
    return running;
  }

  /// Whether this checkout, or this script's user, is a holder of the running value.
  boolean isHolder(String key) {
    var note = running.getOrDefault(key, running.get(RELEASE));
    return note == null || note.holders().stream().anyMatch(accepted::contains);
  }

  /// Whether this very checkout is a holder. A pipeline's new checkout may lack a value by
  /// accident.
  boolean isOwnCheckout(String key) {
    var note = running.get(key);
    return note == null
        || note.holders().stream().anyMatch(it -> accepted.contains(it) && !it.startsWith("user "));
  }

  /// Whether `file` is an untracked file of a checkout that has not deployed the running value.
  /// Outside git, as in an archive, a file counts as untracked only if that value has a note.
  ///
  /// @param key of a variable, or such as `secret NAME`
  public boolean isForeign(String key, String file) {
    return !isHolder(key)
        && !comparison.isTracked(file)
        && (running.containsKey(key) || comparison.isInGit());
  }

  /// Notes that this run supplies the value itself.
  void supply(String key, boolean isChanged, Optional<String> buildFile) {
    var old = Optional.ofNullable(running.get(key)).filter(_ -> !isChanged);
    var added = old.isPresent() && isHolder(key) ? List.<String>of() : recorded;
    var holders = Stream.concat(old.stream().flatMap(it -> it.holders().stream()), added.stream());
    next.put(key, new Note(holders.distinct().limit(HOLDERS_MAX).toList(), "", buildFile));
  }

  /// Notes that this run keeps the running value.
  void keep(String key) {
    Optional.ofNullable(running.get(key)).ifPresent(note -> next.put(key, note));
  }

  void forget(String key) {
    next.remove(key);
  }

  /// The notes of the next release.
  Value toValue() {
    var fields = new TreeMap<String, Value>();
    next.forEach((key, note) ->
        fields.put(
            key,
            Value.noFields()
                .with("Holders", Value.ofTexts(note.holders()))
                .with("Author", note.author())
                .with("BuildFile", Value.ofTexts(note.buildFile().stream().toList()))));
    return new Value.Fields(fields);
  }
}
