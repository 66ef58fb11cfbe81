package skep.shell.backup;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Finds where a top-level key can go in the text of a YAML file, and keeps all other text as it
/// is. It looks only at lines, so the caller has to parse the result. Pure.
///
/// @param start of the line with the first key
/// @param end of the document: the start of its `...`, or the end of the text
record YamlLayout(String text, int start, int end, String indent, String newline) {
  /// A byte order mark, and then empty lines, comments, directives and `---`.
  private static final Pattern HEADER =
      Pattern.compile("\ufeff?(?:(?:%[^\r\n]*|(?:---)?[ \t]*(?:#[^\r\n]*)?)[\r\n])*+");

  private static final Pattern END = Pattern.compile("(?<=[\r\n])\\.\\.\\.(?!\\S)");
  private static final Pattern NEWLINE = Pattern.compile("\r\n|[\r\n]");
  private static final Pattern INDENT = Pattern.compile(" *");
  private static final Pattern FLOW = Pattern.compile("(?:---)?\\s*\\{");

  static YamlLayout of(String text) {
    int start = HEADER.matcher(text).results().findFirst().orElseThrow().end();
    var end = END.matcher(text);
    return new YamlLayout(
        text,
        start,
        end.find(start) ? end.start() : text.length(),
        INDENT.matcher(text.substring(start)).results().findFirst().orElseThrow().group(),
        NEWLINE.matcher(text).results().findFirst().map(MatchResult::group).orElse("\n"));
  }

  /// Whether the document is in braces, as JSON is.
  boolean isFlow() {
    return FLOW.matcher(text.substring(start)).lookingAt();
  }

  /// The text with the key, first with an empty line before it, and then without: that line would
  /// become a part of a block scalar `|+` at the end of the document. If the text has the key as a
  /// block already, the value's lines go to the top of that block.
  ///
  /// @param lines a key, not indented, and its value, which is a flat mapping
  List<String> with(String lines) {
    var key = lines.strip().lines().findFirst().orElseThrow();
    var existing =
        Pattern.compile(
                "(?m)^%s%s[ \t]*(?:#.*)?\\R(?=(?:[ \t]*(?:#.*)?\\R)*+( +))"
                    .formatted(indent, Pattern.quote(key)))
            .matcher(text);
    if (existing.find()) {
      var value =
          lines.strip().lines().skip(1).map(line -> existing.group(1) + line.strip() + newline);
      return List.of(
          text.substring(0, existing.end())
              + value.collect(Collectors.joining())
              + text.substring(existing.end()));
    }
    var block = lines.strip().indent(indent.length()).replace("\n", newline);
    var document = text.substring(0, end);
    var ended = document.endsWith("\n") || document.endsWith("\r") ? document : document + newline;
    return List.of(
        ended + newline + block + text.substring(end), ended + block + text.substring(end));
  }
}
