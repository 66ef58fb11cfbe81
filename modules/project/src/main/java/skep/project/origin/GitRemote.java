package skep.project.origin;

import java.util.Locale;
import java.util.regex.Pattern;

/// One name for all URLs of a remote, without their credentials. Pure.
final class GitRemote {
  private static final String LOCAL = "file:";
  private static final Pattern URL = Pattern.compile("([\\w.-]+|\\[[\\w:.]+])(?::\\d*)?/+(\\S+)");
  private static final Pattern SCP = Pattern.compile("([\\w.-]+|\\[[\\w:.]+]):/*(\\S+)");

  private GitRemote() {}

  /// @return `host/path` or `file:PATH`; empty if it is not understood, for it may hold a secret
  static String name(String url) {
    if (url.startsWith("file://") || !url.matches("(?s)[^/]*:.*")) {
      return LOCAL + withoutSuffix(url.replaceFirst("^file://", ""));
    }
    var address = url.replaceFirst("^\\w+::", "");
    var rest = address.replaceFirst("^[\\w+.-]+://", "");
    var form = rest.equals(address) ? SCP : URL;
    // A password may have any sign, also one that belongs in no URL.
    var open = rest.replaceFirst("^[^/]*@", "").replaceFirst("(?s)[?#].*", "");
    var parts = form.matcher(open.substring(open.lastIndexOf('@') + 1));
    if (!parts.matches()) {
      return "";
    }
    // GitHub, Azure and Bitbucket have these parts in only one form of a URL.
    var host = parts.group(1).replaceFirst("^ssh\\.", "");
    var path = parts.group(2).replaceFirst("^(v3|scm)/", "").replace("/_git/", "/");
    return (host + "/" + withoutSuffix(path)).toLowerCase(Locale.ROOT);
  }

  private static String withoutSuffix(String path) {
    return path.replaceFirst("(/?\\.git)?/*$", "");
  }

  static boolean isOnServer(String name) {
    return !name.isEmpty() && !name.startsWith(LOCAL);
  }

  /// Without the host, which may be an alias of the user's SSH settings.
  static String path(String name) {
    return name.substring(name.indexOf('/') + 1);
  }
}
