package skep.health;

/// Importance of a piece of text. Each interface has its own colours for it; the words and the mark
/// are clear without colours.
public enum Tone {
  /// Neither good nor bad.
  PLAIN(""),
  /// Less important, or in the past.
  FAINT("○"),
  /// As it should be.
  GOOD("●"),
  /// In progress, or needs attention.
  WARNING("◐"),
  /// Broken.
  BAD("✖");

  private final String mark;

  Tone(String mark) {
    this.mark = mark;
  }

  public String mark() {
    return mark;
  }
}
