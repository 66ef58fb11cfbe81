package skep.spec;

/// The options `z` and `Z` of a bind mount. Docker's services have no field for them, so they are
/// container labels, which every client keeps: `skep.selinux./data=Z`.
public final class SelinuxRelabel {
  private SelinuxRelabel() {}

  /// The label's name for the mount at this path of the container.
  public static String label(String target) {
    return "skep.selinux." + target;
  }
}
