package skep.tui.terminal;

import com.googlecode.lanterna.SGR;
import com.googlecode.lanterna.TextColor;
import com.googlecode.lanterna.TextColor.ANSI;
import java.util.List;
import skep.health.DisplayWidth;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// A frame as a picture, on a terminal of 256 colours.
final class Svg {
  private static final int CELL = 8;
  private static final int ROW = 17;

  /// How long each of several frames is shown.
  private static final int SECONDS = 4;

  private final boolean isLight;
  private final String back;
  private final String front;

  private Svg(boolean isLight) {
    this.isLight = isLight;
    this.back = isLight ? "#ffffff" : "#16181d";
    this.front = isLight ? "#24292f" : "#d5d8dd";
  }

  static String of(Frame frame, boolean isLight) {
    return new Svg(isLight).of(frame);
  }

  /// Frames that follow each other for ever. Only the first is there for readers who want no
  /// motion.
  static String moving(List<Frame> frames) {
    return new Svg(false).several(frames);
  }

  private String several(List<Frame> frames) {
    var svg = opened(frames.getFirst());
    svg.append(
        """
        <style>g { visibility: hidden; animation: shown %ds step-end infinite }
        @keyframes shown { 0%% { visibility: visible } %s%% { visibility: hidden } }
        @media (prefers-reduced-motion) { g { animation: none } g:first-of-type { visibility: visible } }
        </style>
        """
            .formatted(SECONDS * frames.size(), 100.0 / frames.size()));
    for (int i = 0; i < frames.size(); i++) {
      svg.append("<g style=\"animation-delay: %ds\">\n".formatted(SECONDS * i));
      rows(svg, frames.get(i));
      svg.append("</g>\n");
    }
    return svg.append("</svg>\n").toString();
  }

  private String of(Frame frame) {
    var svg = opened(frame);
    rows(svg, frame);
    return svg.append("</svg>\n").toString();
  }

  private StringBuilder opened(Frame frame) {
    int width = frame.size().width() * CELL + 16;
    int height = frame.size().height() * ROW + 16;
    return new StringBuilder(
        """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-size="13.3" \
        font-family="ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace">
        <rect width="%d" height="%d" rx="6" fill="%s"/>
        """
            .formatted(width, height, width, height, back));
  }

  private void rows(StringBuilder svg, Frame frame) {
    for (int y = 0; y < frame.size().height(); y++) {
      row(svg, frame, y);
    }
  }

  private void row(StringBuilder svg, Frame frame, int y) {
    int x = 0;
    while (x < frame.size().width()) {
      int from = x;
      var appearance = appearance(frame, x, y);
      var text = new StringBuilder();
      while (x < frame.size().width() && appearance(frame, x, y).equals(appearance)) {
        int point = frame.point(x, y);
        if (point != Frame.RIGHT_HALF) {
          text.appendCodePoint(point);
        }
        x++;
      }
      piece(svg, from, x - from, y, text.toString(), appearance);
    }
  }

  private record Appearance(String front, String back, boolean isBold) {}

  private void piece(
      StringBuilder svg, int x, int cells, int y, String text, Appearance appearance) {
    int left = 8 + x * CELL;
    int top = 8 + y * ROW;
    if (!appearance.back().equals(back)) {
      svg.append(
          "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>%n"
              .formatted(left, top, cells * CELL, ROW, appearance.back()));
    }
    if (text.isBlank()) {
      return;
    }
    if (text.matches("[▁-█]+")) {
      // The blocks of a font would leave seams between the cells.
      svg.append(
          "<path shape-rendering=\"crispEdges\" fill=\"%s\" d=\"M%d %d"
              .formatted(appearance.front(), left, top + ROW));
      text.chars()
          .forEach(block -> svg.append("V%dh%d".formatted(top + ROW * ('█' - block) / 8, CELL)));
      svg.append("V%dz\"/>%n".formatted(top + ROW));
      return;
    }
    var escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    svg.append(
        "<text x=\"%d\" y=\"%d\" fill=\"%s\"%s textLength=\"%d\" xml:space=\"preserve\">%s</text>%n"
            .formatted(
                left,
                top + 13,
                appearance.front(),
                appearance.isBold() ? " font-weight=\"bold\"" : "",
                DisplayWidth.of(text) * CELL,
                escaped));
  }

  private Appearance appearance(Frame frame, int x, int y) {
    var palette = new Palette(new Theme(Colours.INDEXED, isLight));
    Style style = frame.style(x, y);
    var appearance = palette.appearance(style, frame.isChosen(x, y), frame.isFaded(x, y));
    var text = colour(appearance.front(), front);
    var ground = colour(appearance.back(), back);
    boolean isBold = appearance.marks().contains(SGR.BOLD);
    return appearance.marks().contains(SGR.REVERSE)
        ? new Appearance(ground, text, isBold)
        : new Appearance(text, ground, isBold);
  }

  private static String colour(TextColor colour, String own) {
    if (colour == ANSI.DEFAULT) {
      return own;
    }
    return "#%02x%02x%02x".formatted(colour.getRed(), colour.getGreen(), colour.getBlue());
  }
}
