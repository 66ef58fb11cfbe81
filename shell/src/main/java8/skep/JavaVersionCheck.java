package skep;

import java.lang.reflect.InvocationTargetException;

/// The entry point of `java -jar`. Compiled for Java 8, so that an old Java prints one clear line
/// in place of an `UnsupportedClassVersionError`.
public final class JavaVersionCheck {
  private static final int REQUIRED = 25;

  private JavaVersionCheck() {}

  public static void main(String[] arguments) throws Throwable {
    String version = System.getProperty("java.specification.version").replaceFirst("^1\\.", "");
    if (Integer.parseInt(version) < REQUIRED) {
      System.err.printf(
          "error: skep needs Java %s, and this is Java %s: install Java %1$s, or use skep's tarball"
              + " or .deb, which include it%n",
          REQUIRED, version);
      System.exit(1);
    }
    try {
      Class.forName("skep.Main").getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
