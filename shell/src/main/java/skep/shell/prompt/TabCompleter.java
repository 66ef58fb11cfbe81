package skep.shell.prompt;

import java.io.File;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;
import skep.shell.line.Completer.Wanted;
import skep.shell.line.Names;

/// Offers candidates of the completion engine to JLine; files of this machine where it has none to
/// offer.
final class TabCompleter implements Completer {
  private static final int GAP = 2;
  private static final String ELLIPSIS = "...";

  private final skep.shell.line.Completer completer;
  private final Supplier<Names> names;

  private final BooleanSupplier isAtBeginning;

  TabCompleter(
      skep.shell.line.Completer completer, Supplier<Names> names, BooleanSupplier isAtBeginning) {
    this.isAtBeginning = isAtBeginning;
    this.completer = completer;
    this.names = names;
  }

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    if (!(line instanceof LanguageParser.Line parsed)) {
      return;
    }
    var place = parsed.place();
    var known = names.get();
    boolean isBlank =
        place.wanted() == Wanted.WORD && place.words().isEmpty() && place.current().isEmpty();
    var offered =
        isBlank
            ? completer.suggested(known.user().role(), isAtBeginning.getAsBoolean())
            : completer.complete(place, known);
    int width = offered.stream().mapToInt(found -> found.value().length()).max().orElse(0);
    int columns = reader.getTerminal().getWidth();
    int order = 0;
    for (var found : offered) {
      var shown = shown(found.value(), found.description(), width, columns);
      candidates.add(
          new Candidate(
              found.value(), shown, found.group(), null, null, null, found.isWhole(), order++));
    }
    if (place.wanted() == Wanted.PROGRAM && !place.current().contains("/")) {
      programs(place.current(), candidates);
    } else if (candidates.isEmpty() && completer.wantsFile(place)) {
      files(place.current(), candidates);
    }
  }

  /// JLine aligns its own descriptions to the right, far from their words. So the description is a
  /// part of the displayed word, and is cut to the terminal here.
  ///
  /// @param width of the longest word
  private static String shown(String word, String description, int width, int columns) {
    int room = columns - width - GAP - 1;
    if (description.isEmpty() || room < ELLIPSIS.length()) {
      return word;
    }
    var text = new AttributedString(description);
    var fitted =
        text.columnLength() <= room
            ? description
            : text.columnSubSequence(0, room - ELLIPSIS.length()) + ELLIPSIS;
    return new AttributedStringBuilder()
        .append(word + " ".repeat(width - word.length() + GAP))
        .append(fitted, AttributedStyle.DEFAULT.faint())
        .toAnsi();
  }

  private static void programs(String typed, List<Candidate> candidates) {
    var names = new TreeSet<String>();
    for (var directory : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)) {
      var found = new File(directory).listFiles(file -> file.getName().startsWith(typed));
      for (var file : found == null ? new File[0] : found) {
        names.add(file.getName());
      }
    }
    names.forEach(name -> candidates.add(new Candidate(name)));
  }

  private static void files(String typed, List<Candidate> candidates) {
    int slash = typed.lastIndexOf('/');
    var directory = typed.substring(0, slash + 1);
    var home = System.getProperty("user.home");
    var folder = directory.startsWith("~/") ? home + directory.substring(1) : directory;
    var found = new File(folder.isEmpty() ? "." : folder).listFiles();
    if (found == null) {
      return;
    }
    boolean wantsHidden = typed.startsWith(".", slash + 1);
    for (var file : found) {
      if (file.isHidden() == wantsHidden || !file.isHidden()) {
        boolean isFolder = file.isDirectory();
        var value = directory + file.getName() + (isFolder ? "/" : "");
        candidates.add(
            new Candidate(
                value, file.getName() + (isFolder ? "/" : ""), null, null, null, null, !isFolder));
      }
    }
  }
}
