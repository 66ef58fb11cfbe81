package skep.shell.terminal;

import skep.health.Tone;

/// The colours of what commands print, as parameters of ECMA-48.
public enum TextStyle {
  PLAIN(""),
  BOLD("1"),
  ACCENT("36"),
  GOOD("32"),
  WARNING("1;33"),
  BAD("1;31");

  private final String code;

  TextStyle(String code) {
    this.code = code;
  }

  public static TextStyle of(Tone tone) {
    return switch (tone) {
      case PLAIN, FAINT -> PLAIN;
      case GOOD -> GOOD;
      case WARNING -> WARNING;
      case BAD -> BAD;
    };
  }

  /// The result is for [Console#raw], so `text` must be safe already.
  public String on(Console console, String text) {
    return !console.hasColours() || this == PLAIN || text.isBlank()
        ? text
        : "\033[" + code + "m" + text + "\033[0m";
  }
}
