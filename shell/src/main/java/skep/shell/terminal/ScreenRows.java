package skep.shell.terminal;

import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Counter of the rows that output takes on a terminal. A wide character counts as one column.
public final class ScreenRows {
  /// To ask for a terminal's size takes a process, and this much always fits.
  private static final int SURE = 10;

  private final Supplier<Optional<RawTerminal.Size>> size;
  private Optional<RawTerminal.Size> known = Optional.empty();
  private int rows;
  private int column;
  private boolean isEscape;

  /// @param size of the terminal; empty: it does not say
  public ScreenRows(Supplier<Optional<RawTerminal.Size>> size) {
    this.size = size;
  }

  /// The size that variables tell.
  public static Optional<RawTerminal.Size> size(Map<String, String> environment) {
    return RawTerminal.size(environment.get("LINES") + " " + environment.get("COLUMNS"));
  }

  /// Counts more output. Returns whether all of it and a prompt fit on the screen.
  public boolean fits(byte[] bytes, int from, int length) {
    for (int i = from; i < from + length; i++) {
      add(bytes[i]);
    }
    if (rows < SURE) {
      return true;
    }
    known = known.or(size);
    return known.isPresent() && rows < known.get().rows();
  }

  private void add(byte b) {
    if (isEscape) {
      isEscape = !Character.isLetter(b);
    } else if (b == '\u001b') {
      isEscape = true;
    } else if (b == '\n') {
      rows++;
      column = 0;
    } else if ((b & 0xc0) != 0x80 && ++column > known.map(RawTerminal.Size::columns).orElse(1000)) {
      rows++;
      column = 1;
    }
  }
}
