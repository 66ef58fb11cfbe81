package skep.shell.docs;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.shell.command.CommandTable;

/// Documents that are generated from the command table and committed beside the sources.
public final class GeneratedDocs {
  private GeneratedDocs() {}

  /// Text by path from the project's root.
  public static SortedMap<String, String> of(CommandTable table) {
    var files = new TreeMap<String, String>();
    files.put("completions/skep.bash", BashCompletion.of(table));
    files.put("completions/_skep", ZshCompletion.of(table));
    files.put("completions/skep.fish", FishCompletion.of(table));
    files.put("man/skep.1", ManPage.of(table));
    for (var command : table.commands()) {
      files.put("man/" + ManPage.name(command.path()) + ".1", ManPage.of(table, command));
    }
    for (var noun : table.nouns().keySet()) {
      files.put("man/" + ManPage.name(List.of(noun)) + ".1", ManPage.ofNoun(table, noun));
    }
    return Collections.unmodifiableSortedMap(files);
  }
}
