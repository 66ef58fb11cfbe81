package skep.tui.terminal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// Question to a terminal for the colour of its background (OSC 11). Terminals that do not know it
/// stay silent, so a question that nearly all answer follows: after that answer no other one comes.
final class BackgroundQuery {
  private static final String QUESTION = "\u001b]11;?\u0007\u001b[c";
  private static final Pattern COLOUR =
      Pattern.compile(
          "\u001b]11;rgb:([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})/([0-9a-fA-F]{1,4})"
              + "(\u0007|\u001b\\\\)");
  private static final Pattern ATTRIBUTES = Pattern.compile("\u001b\\[\\?[0-9;]*c");

  /// Each empty read takes a tenth of a second.
  private static final int EMPTY_READS = 3;

  private static final int MOST_READ = 4096;

  /// @param isLight empty: the terminal does not tell
  /// @param typed characters that are not the response, but keys that were pressed meanwhile
  record Response(Optional<Boolean> isLight, String typed) {
    static final Response NONE = new Response(Optional.empty(), "");

    static Response of(String read) {
      var colour = COLOUR.matcher(read);
      Optional<Boolean> isLight =
          colour.find()
              ? Optional.of(
                  0.2126 * share(colour.group(1))
                          + 0.7152 * share(colour.group(2))
                          + 0.0722 * share(colour.group(3))
                      > 0.5)
              : Optional.empty();
      var rest = ATTRIBUTES.matcher(COLOUR.matcher(read).replaceAll("")).replaceAll("");
      return new Response(isLight, rest);
    }

    /// `ffff`, `ff` and `f` are all of it.
    private static double share(String hex) {
      return Integer.parseInt(hex, 16) / (Math.pow(16, hex.length()) - 1);
    }
  }

  private BackgroundQuery() {}

  /// Asks a raw terminal, but only where the response is needed and the question does no harm.
  static Response response(TerminalDevice device, Map<String, String> environment)
      throws IOException {
    boolean isConsole = environment.getOrDefault("TERM", "").equals("linux");
    return isConsole
            || Colours.of(environment) == Colours.NONE
            || Theme.isLight(environment).isPresent()
        ? Response.NONE
        : ask(device);
  }

  private static Response ask(TerminalDevice device) throws IOException {
    device.out().write(QUESTION.getBytes(ISO_8859_1));
    device.out().flush();
    var read = new StringBuilder();
    int empty = 0;
    while (empty < EMPTY_READS && read.length() < MOST_READ) {
      int next = device.read();
      if (next < 0) {
        empty++;
        continue;
      }
      read.append((char) next);
      if (next == 'c' && ATTRIBUTES.matcher(read).find()) {
        break;
      }
    }
    return Response.of(read.toString());
  }
}
