package skep.tui.terminal;

import com.googlecode.lanterna.SGR;
import com.googlecode.lanterna.TextColor;
import com.googlecode.lanterna.TextColor.ANSI;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.tui.cells.Style;

/// Appearance of each style on a terminal. Text has the terminal's own background, except for
/// blocks, alarms and the row with the cursor. The tests of the screens check the contrast.
public final class Palette {
  private static final TextColor OWN = ANSI.DEFAULT;

  /// Text on coloured blocks.
  private static final TextColor BLACK = new TextColor.Indexed(16);

  private static final TextColor WHITE = new TextColor.Indexed(231);

  private final Theme theme;

  Palette(Theme theme) {
    this.theme = theme;
  }

  /// @param front colour of the text
  /// @param back colour behind it
  record Appearance(TextColor front, TextColor back, EnumSet<SGR> marks) {}

  /// @param isChosen whether it is where keys act
  /// @param isFaded whether it may be out of date
  Appearance appearance(Style style, boolean isChosen, boolean isFaded) {
    var appearance = theme.colours() == Colours.NONE ? plain(style) : coloured(style);
    appearance = isFaded ? faded(appearance, style) : appearance;
    return isChosen ? chosen(appearance) : appearance;
  }

  private Appearance faded(Appearance appearance, Style style) {
    boolean stays =
        !appearance.back().equals(OWN)
            || style == Style.BAD
            || style == Style.KEY
            || style == Style.LINE;
    return stays || theme.colours() == Colours.NONE
        ? appearance
        : new Appearance(coloured(Style.DIM).front(), OWN, appearance.marks());
  }

  /// One colour for the whole row: several would make it a patchwork.
  private Appearance chosen(Appearance appearance) {
    var marks = EnumSet.copyOf(appearance.marks());
    if (!appearance.back().equals(OWN)) {
      return appearance;
    }
    if (theme.colours() == Colours.INDEXED) {
      return theme.isLight()
          ? new Appearance(BLACK, new TextColor.Indexed(153), marks)
          : new Appearance(WHITE, new TextColor.Indexed(24), marks);
    }
    marks.add(SGR.REVERSE);
    return new Appearance(OWN, OWN, marks);
  }

  private static Appearance plain(Style style) {
    return switch (style) {
      case PLAIN, LINE, PLOT, ACCENT, GOOD, DIM, BLOCK_OVER, BLOCK_WAIT -> appearance(OWN);
      case RED, GREEN, YELLOW, BLUE, MAGENTA, CYAN, ORANGE, VIOLET, LIME, PINK -> appearance(OWN);
      case STRONG, TITLE, KEY, WARN -> appearance(OWN, SGR.BOLD);
      case BAD, ALARM, BLOCK_BAD -> appearance(OWN, SGR.BOLD, SGR.REVERSE);
      case HEADING, INPUT -> appearance(OWN, SGR.UNDERLINE);
      case MATCH -> appearance(OWN, SGR.BOLD, SGR.UNDERLINE);
      case BLOCK_1,
          BLOCK_2,
          BLOCK_3,
          BLOCK_4,
          BLOCK_5,
          BLOCK_6,
          BLOCK_7,
          BLOCK_8,
          BLOCK_9,
          BLOCK_10,
          BLOCK_11,
          BLOCK_12,
          BLOCK_REST ->
          appearance(OWN, SGR.REVERSE);
    };
  }

  private Appearance coloured(Style style) {
    return switch (style) {
      case PLAIN, INPUT -> appearance(OWN);
      case DIM -> appearance(front(ANSI.WHITE, 247, OWN, 240));
      case STRONG -> appearance(OWN, SGR.BOLD);
      case LINE -> appearance(front(ANSI.BLACK_BRIGHT, 240, ANSI.BLACK_BRIGHT, 250));
      case TITLE -> appearance(front(ANSI.CYAN, 80, ANSI.BLUE, 23), SGR.BOLD);
      case HEADING -> appearance(front(ANSI.CYAN, 73, ANSI.BLUE, 23));
      case KEY -> appearance(front(ANSI.YELLOW_BRIGHT, 179, ANSI.BLUE, 25), SGR.BOLD);
      case GOOD -> appearance(front(ANSI.GREEN, 114, OWN, 22));
      case WARN -> appearance(front(ANSI.YELLOW_BRIGHT, 221, ANSI.MAGENTA, 94));
      case BAD -> appearance(front(ANSI.RED_BRIGHT, 203, ANSI.RED, 160), SGR.BOLD);
      case ACCENT -> appearance(front(ANSI.CYAN, 117, ANSI.BLUE, 25));
      case PLOT -> appearance(front(ANSI.CYAN, 31, ANSI.BLUE, 31));
      case RED -> appearance(front(ANSI.RED_BRIGHT, 203, ANSI.RED, 160));
      case GREEN -> appearance(front(ANSI.GREEN, 114, OWN, 22));
      case YELLOW -> appearance(front(ANSI.YELLOW_BRIGHT, 221, ANSI.MAGENTA, 94));
      case BLUE -> appearance(front(ANSI.CYAN, 75, ANSI.BLUE, 25));
      case MAGENTA -> appearance(front(ANSI.MAGENTA_BRIGHT, 176, ANSI.MAGENTA, 90));
      case CYAN -> appearance(front(ANSI.CYAN_BRIGHT, 80, ANSI.BLUE, 23));
      case ORANGE -> appearance(front(ANSI.YELLOW_BRIGHT, 215, ANSI.RED, 88));
      case VIOLET -> appearance(front(ANSI.WHITE_BRIGHT, 141, ANSI.MAGENTA, 55));
      case LIME -> appearance(front(ANSI.GREEN_BRIGHT, 149, OWN, 58));
      case PINK -> appearance(front(ANSI.MAGENTA_BRIGHT, 211, ANSI.RED, 125));
      case ALARM, BLOCK_BAD -> block(ANSI.RED, 160, WHITE);
      case MATCH, BLOCK_WAIT -> block(ANSI.YELLOW_BRIGHT, 221, BLACK);
      case BLOCK_1 -> block(ANSI.BLUE, 67, theme.colours() == Colours.BASIC ? WHITE : BLACK);
      case BLOCK_2 -> block(ANSI.GREEN, 71, BLACK);
      case BLOCK_3 -> block(ANSI.MAGENTA, 133, theme.colours() == Colours.BASIC ? WHITE : BLACK);
      case BLOCK_4 -> block(ANSI.CYAN, 73, BLACK);
      case BLOCK_5 -> block(ANSI.WHITE, 180, BLACK);
      case BLOCK_6 -> block(ANSI.GREEN_BRIGHT, 104, BLACK);
      case BLOCK_7 -> block(ANSI.CYAN_BRIGHT, 208, BLACK);
      case BLOCK_8 -> block(ANSI.WHITE_BRIGHT, 149, BLACK);
      case BLOCK_9 -> block(ANSI.WHITE_BRIGHT, 175, BLACK);
      case BLOCK_10 -> block(ANSI.WHITE_BRIGHT, 38, BLACK);
      case BLOCK_11 -> block(ANSI.WHITE_BRIGHT, 101, BLACK);
      case BLOCK_12 -> block(ANSI.WHITE_BRIGHT, 225, BLACK);
      case BLOCK_REST -> block(ANSI.WHITE_BRIGHT, 245, BLACK);
      case BLOCK_OVER -> appearance(coloured(Style.DIM).front());
    };
  }

  /// @param dark of 16 colours, on a dark background
  /// @param darkIndex of 256
  private TextColor front(TextColor dark, int darkIndex, TextColor light, int lightIndex) {
    if (theme.colours() == Colours.INDEXED) {
      return new TextColor.Indexed(theme.isLight() ? lightIndex : darkIndex);
    }
    return theme.isLight() ? light : dark;
  }

  private static Appearance appearance(TextColor front, SGR... marks) {
    var set = EnumSet.noneOf(SGR.class);
    set.addAll(List.of(marks));
    return new Appearance(front, OWN, set);
  }

  private Appearance block(TextColor basic, int index, TextColor text) {
    var marks = EnumSet.noneOf(SGR.class);
    return theme.colours() == Colours.INDEXED
        ? new Appearance(text, new TextColor.Indexed(index), marks)
        : new Appearance(text.equals(BLACK) ? ANSI.BLACK : ANSI.WHITE_BRIGHT, basic, marks);
  }

  /// Colours that a terminal has, and whether they stand on a light background.
  public record Theme(Colours colours, boolean isLight) {
    /// The variable that sets the background: `light` or `dark`.
    public static final String SETTING = "SKEP_THEME";

    private static final int LIGHT_GREY = 7;
    private static final int DARK_GREY = 8;

    /// Whether the background is light, by `SKEP_THEME`, else by `COLORFGBG`, which some terminals
    /// set; empty: they do not tell.
    public static Optional<Boolean> isLight(Map<String, String> environment) {
      switch (environment.getOrDefault(SETTING, "")) {
        case "light" -> {
          return Optional.of(true);
        }
        case "dark" -> {
          return Optional.of(false);
        }
        default -> {}
      }
      var colours = environment.getOrDefault("COLORFGBG", "");
      var back = colours.substring(colours.lastIndexOf(';') + 1);
      if (!back.matches("\\d{1,2}")) {
        return Optional.empty();
      }
      int index = Integer.parseInt(back);
      return Optional.of(index >= LIGHT_GREY && index != DARK_GREY);
    }
  }

  /// Number of colours of a terminal.
  public enum Colours {
    /// Bold, reverse and underlined only.
    NONE,
    BASIC,
    /// 256, of which the terminal's own 16 are not used.
    INDEXED;

    /// SSH passes `TERM` on, but not `COLORTERM`.
    private static final Pattern MODERN =
        Pattern.compile("256color|direct|ghostty|kitty|alacritty|wezterm|^foot|^contour|^rio");

    /// By `NO_COLOR`, `COLORTERM` and `TERM`.
    public static Colours of(Map<String, String> environment) {
      if (!environment.getOrDefault("NO_COLOR", "").isEmpty()) {
        return NONE;
      }
      var kind = environment.getOrDefault("COLORTERM", "");
      var terminal = environment.getOrDefault("TERM", "");
      if (kind.equals("truecolor") || kind.equals("24bit") || MODERN.matcher(terminal).find()) {
        return INDEXED;
      }
      return terminal.startsWith("vt") ? NONE : BASIC;
    }
  }
}
