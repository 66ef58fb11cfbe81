package skep.health;

import java.util.List;
import java.util.Map;

/// Control sequence that makes a terminal alert the user: a desktop notice if the terminal shows
/// them (OSC 9 or OSC 777), otherwise its bell.
public final class TerminalAlert {
  /// Environment variable: `off`, or `bell` for no desktop notices.
  public static final String SETTING = "SKEP_ALERTS";

  private static final String BELL = "\u0007";
  private static final int LENGTH_MAX = 200;

  private TerminalAlert() {}

  /// @return empty if alerts are off
  public static String of(String text, Map<String, String> environment) {
    var setting = environment.getOrDefault(SETTING, "");
    if (setting.equals("off")) {
      return "";
    }
    var safe = SafeText.line(text);
    var shown = safe.substring(0, Math.min(LENGTH_MAX, safe.length()));
    return switch (setting.equals("bell") ? Kind.BELL : Kind.of(environment)) {
      case BELL -> BELL;
      case OSC_9 -> "\u001b]9;skep: " + shown + BELL;
      case OSC_777 -> "\u001b]777;notify;skep;" + shown + BELL;
    };
  }

  private enum Kind {
    BELL,
    OSC_9,
    OSC_777;

    static Kind of(Map<String, String> environment) {
      var type = environment.getOrDefault("TERM", "");
      var program = environment.getOrDefault("TERM_PROGRAM", "");
      // They pass on a bell, and drop the rest.
      boolean isMultiplexer =
          environment.containsKey("TMUX") || type.startsWith("screen") || type.startsWith("tmux");
      if (isMultiplexer) {
        return BELL;
      }
      if (type.startsWith("foot")
          || type.startsWith("rxvt-unicode")
          || environment.containsKey("VTE_VERSION")) {
        return OSC_777;
      }
      boolean isKnown =
          type.equals("xterm-kitty")
              || type.equals("xterm-ghostty")
              || List.of("iTerm.app", "WezTerm", "ghostty").contains(program);
      return isKnown ? OSC_9 : BELL;
    }
  }
}
