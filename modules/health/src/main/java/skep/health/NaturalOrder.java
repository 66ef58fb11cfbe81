package skep.health;

import java.util.Comparator;

/// Text order that compares runs of digits as numbers: web.2 before web.10.
public final class NaturalOrder implements Comparator<String> {
  public static final NaturalOrder ORDER = new NaturalOrder();

  private NaturalOrder() {}

  @Override
  public int compare(String a, String b) {
    int i = 0;
    int j = 0;
    while (i < a.length() && j < b.length()) {
      if (isDigit(a.charAt(i)) && isDigit(b.charAt(j))) {
        int endA = endOfDigits(a, i);
        int endB = endOfDigits(b, j);
        int order =
            compareDigits(a, withoutZeros(a, i, endA), endA, b, withoutZeros(b, j, endB), endB);
        if (order != 0) {
          return order;
        }
        i = endA;
        j = endB;
      } else if (a.charAt(i) != b.charAt(j)) {
        return Character.compare(a.charAt(i), b.charAt(j));
      } else {
        i++;
        j++;
      }
    }
    int rest = Integer.compare(a.length() - i, b.length() - j);
    return rest != 0 ? rest : a.compareTo(b);
  }

  /// Makes no objects: a list of tasks compares thousands of names.
  private static int compareDigits(String a, int i, int endA, String b, int j, int endB) {
    int longer = Integer.compare(endA - i, endB - j);
    for (int at = 0; longer == 0 && at < endA - i; at++) {
      if (a.charAt(i + at) != b.charAt(j + at)) {
        return Character.compare(a.charAt(i + at), b.charAt(j + at));
      }
    }
    return longer;
  }

  /// Where the number begins; the last digit counts even if it is a zero.
  private static int withoutZeros(String text, int from, int end) {
    int first = from;
    while (first < end - 1 && text.charAt(first) == '0') {
      first++;
    }
    return first;
  }

  private static int endOfDigits(String text, int from) {
    int end = from;
    while (end < text.length() && isDigit(text.charAt(end))) {
      end++;
    }
    return end;
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
