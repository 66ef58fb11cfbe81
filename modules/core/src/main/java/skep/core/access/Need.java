package skep.core.access;

import java.util.Optional;

/// Something in a request that a deployer's grants do not cover.
///
/// @param what the field and its value, for people; never a value that may be secret
/// @param identity equal for two needs that give the same access
/// @param grant that would cover it; empty: none does
record Need(NeedKind kind, String what, String identity, Optional<Grant> grant) {

  /// A flag of `skep user add`, and one of its values.
  record Grant(String flag, String value) {}

  /// What a deployer may do with a service that an administrator has deployed with the need.
  enum NeedKind {
    /// Neither change nor enter it: it reaches the host, or what another stack owns.
    PRIVILEGE,
    /// Keep it, drop it, or give it to another service of the stack.
    INHERITED,
    /// Like `INHERITED`, but an update cannot drop it.
    FIXED
  }

  static Need privilege(String what) {
    return new Need(NeedKind.PRIVILEGE, what, what, Optional.empty());
  }

  static Need inherited(String what) {
    return new Need(NeedKind.INHERITED, what, what, Optional.empty());
  }

  /// Returns the need for an object that belongs to another stack or to no stack. The refusal does
  /// not suggest a grant of that stack, which would allow far more than the use of the object.
  static Need foreign(String what, String stack) {
    return stack.isEmpty()
        ? inherited(what + ", which belongs to no stack")
        : privilege(what + ", which belongs to stack " + stack);
  }

  Need grantedBy(String flag, String value) {
    return new Need(kind, what, identity, Optional.of(new Grant(flag, value)));
  }

  /// The same need, which differs from others by this too.
  Need with(Object detail) {
    return new Need(kind, what, identity + " " + detail, grant);
  }

  Need fixed() {
    return new Need(NeedKind.FIXED, what, identity, grant);
  }
}
