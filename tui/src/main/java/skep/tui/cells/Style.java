package skep.tui.cells;

import skep.health.Tone;

/// Meaning of a piece of the screen; the terminal's palette decides its appearance. Every meaning
/// is also there as a word or a mark: colour only helps.
public enum Style {
  PLAIN,
  /// Of less interest, or of the past.
  DIM,
  STRONG,
  /// Box lines.
  LINE,
  /// Names of panes.
  TITLE,
  /// Column headings.
  HEADING,
  /// A key that can be pressed.
  KEY,
  GOOD,
  /// Under way, or in need of attention.
  WARN,
  BAD,
  ACCENT,
  /// The filled area of a plot.
  PLOT,
  /// The header when nothing can be changed.
  ALARM,
  /// Text that was searched for.
  MATCH,
  /// Where text is typed.
  INPUT,
  /// Colours that a program has chosen for its output, and those of task names in a log.
  RED,
  GREEN,
  YELLOW,
  BLUE,
  MAGENTA,
  CYAN,
  ORANGE,
  VIOLET,
  LIME,
  PINK,
  /// Blocks of the node map, one colour for each service.
  BLOCK_1,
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
  /// All services for which no colour is left.
  BLOCK_REST,
  BLOCK_BAD,
  BLOCK_WAIT,
  BLOCK_OVER;

  private static final Style[] BLOCKS = {
    BLOCK_1, BLOCK_2, BLOCK_3, BLOCK_4, BLOCK_5, BLOCK_6,
    BLOCK_7, BLOCK_8, BLOCK_9, BLOCK_10, BLOCK_11, BLOCK_12
  };

  public static Style of(Tone tone) {
    return switch (tone) {
      case PLAIN -> PLAIN;
      case FAINT -> DIM;
      case GOOD -> GOOD;
      case WARNING -> WARN;
      case BAD -> BAD;
    };
  }

  /// The block colour of the service that is `index`-th in the list.
  public static Style block(int index) {
    return index < BLOCKS.length ? BLOCKS[index] : BLOCK_REST;
  }
}
