package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import com.googlecode.lanterna.TerminalSize;
import com.googlecode.lanterna.TextCharacter;
import com.googlecode.lanterna.TextColor;
import com.googlecode.lanterna.terminal.virtual.DefaultVirtualTerminal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import skep.base.testing.ExpectedText;
import skep.tui.cells.Frame;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// Screens as text, taken from Lanterna's virtual terminal, and the files they are compared with.
/// `-Dskep.rewrite=true` writes them again.
final class Golden {
  private static final Path DIRECTORY = Path.of("src/test/resources/golden");

  private static final Theme DARK = new Theme(Colours.BASIC, false);
  private static final Theme LIGHT = new Theme(Colours.BASIC, true);
  private static final Theme PLAIN = new Theme(Colours.NONE, false);

  private Golden() {}

  /// The screen in colour (text, then where the colours are), without colours (where the marks are;
  /// the text is the same) and in ASCII.
  static void check(String name, DashModel model) {
    var unicode = DashView.draw(model, false);
    var plain = DashView.draw(model, true);
    Contrast.check(name, unicode);
    pictures(name, unicode);
    var dark = shown(unicode, DARK);
    var colourless = shown(unicode, PLAIN);
    var rows = rows(unicode, dark);
    var ascii = rows(plain, PLAIN);
    var text =
        "== 16 colours\n"
            + rows
            + "-- looks\n"
            + appearances(unicode, dark)
            + "== 16 colours on a light background: looks\n"
            + appearances(unicode, shown(unicode, LIGHT))
            + "== NO_COLOR: looks\n"
            + appearances(unicode, colourless)
            + "== ASCII\n"
            + ascii;
    assertThat(rows(unicode, colourless)).isEqualTo(rows);
    assertThat(ascii.replace('蜂', '?').replace('巢', '?'))
        .matches(all -> all.chars().allMatch(point -> point < 127), "is ASCII");
    compare(DIRECTORY.resolve(name + ".txt"), text);
  }

  /// `-Dskep.pictures=DIRECTORY` writes every screen there, dark and light, to be looked at.
  private static void pictures(String name, Frame frame) {
    var directory = System.getProperty("skep.pictures", "");
    try {
      if (!directory.isEmpty()) {
        Files.writeString(Path.of(directory, name + ".svg"), Svg.of(frame, false));
        Files.writeString(Path.of(directory, name + "-light.svg"), Svg.of(frame, true));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void compare(Path file, String text) {
    try {
      if (Boolean.getBoolean("skep.rewrite")) {
        Files.createDirectories(DIRECTORY);
        Files.writeString(file, text);
      }
      ExpectedText.check(
          file.toString(), Files.readString(file), text, "'*Screen*Test' ProjectPageTest");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static String rows(Frame frame, Theme theme) {
    return rows(frame, shown(frame, theme));
  }

  private static String rows(Frame frame, DefaultVirtualTerminal terminal) {
    var text = new StringBuilder();
    for (int y = 0; y < frame.size().height(); y++) {
      var row = new StringBuilder();
      for (int x = 0; x < frame.size().width(); x++) {
        if (frame.point(x, y) != Frame.RIGHT_HALF) {
          row.append(terminal.getCharacter(x, y).getCharacterString());
        }
      }
      text.append(row.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  /// `row: from-to appearance`, for everything that does not look like plain text.
  private static String appearances(Frame frame, DefaultVirtualTerminal terminal) {
    var text = new StringBuilder();
    for (int y = 0; y < frame.size().height(); y++) {
      var row = new StringBuilder();
      int from = 0;
      var before = "";
      for (int x = 0; x <= frame.size().width(); x++) {
        var appearance = x == frame.size().width() ? "" : appearance(terminal.getCharacter(x, y));
        if (!appearance.equals(before)) {
          if (!before.isEmpty()) {
            row.append(" %d-%d %s".formatted(from, x - 1, before));
          }
          from = x;
          before = appearance;
        }
      }
      if (!row.isEmpty()) {
        text.append("%2d:".formatted(y)).append(row).append('\n');
      }
    }
    return text.toString();
  }

  private static String appearance(TextCharacter character) {
    var appearance = new StringBuilder();
    if (character.getForegroundColor() != TextColor.ANSI.DEFAULT) {
      appearance.append(character.getForegroundColor().toString().toLowerCase(Locale.ROOT));
    }
    if (character.getBackgroundColor() != TextColor.ANSI.DEFAULT) {
      appearance
          .append("/")
          .append(character.getBackgroundColor().toString().toLowerCase(Locale.ROOT));
    }
    for (var mark : character.getModifiers()) {
      appearance.append("+").append(mark.name().toLowerCase(Locale.ROOT).charAt(0));
    }
    // Lines of boxes are everywhere and always the same.
    return appearance.toString().equals("black_bright") && isLine(character)
        ? ""
        : appearance.toString();
  }

  private static boolean isLine(TextCharacter character) {
    return "│─┌┐└┘├┤┬┴┼╴╵╶╷".contains(character.getCharacterString());
  }

  private static DefaultVirtualTerminal shown(Frame frame, Theme theme) {
    try {
      var terminal =
          new DefaultVirtualTerminal(new TerminalSize(frame.size().width(), frame.size().height()));
      new Painter(theme).paint(terminal, frame);
      return terminal;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
