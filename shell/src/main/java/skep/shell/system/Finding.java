package skep.shell.system;

import skep.health.Advice;
import skep.health.Remedy;

/// Result of one check.
///
/// @param found for people
/// @param advice what to do; its command is empty if nothing is to be done
public record Finding(DoctorCheck check, Grade grade, String found, Advice advice) {

  public Finding {
    if (grade == Grade.FAIL && check.scope() == DoctorCheck.CheckScope.ADVICE) {
      throw new IllegalArgumentException(
          check + " gives advice; a failure needs a kind of problem");
    }
  }

  public Finding(DoctorCheck check, Grade grade, String found, String fix) {
    this(check, grade, found, Advice.of(Remedy.byHand("", fix)));
  }

  public String fix() {
    return advice.fix();
  }

  /// Severity of a finding.
  public enum Grade {
    OK("ok"),
    /// Works, and should be known.
    NOTE("note"),
    FAIL("FAIL"),
    /// The check applies, but could not find out the present state.
    UNKNOWN("unknown"),
    /// The check does not apply to this caller or this setup.
    SKIPPED("skipped");

    private final String word;

    Grade(String word) {
      this.word = word;
    }

    public String word() {
      return word;
    }
  }

  public static Finding ok(DoctorCheck check, String found) {
    return new Finding(check, Grade.OK, found, "");
  }

  public static Finding note(DoctorCheck check, String found, String fix) {
    return new Finding(check, Grade.NOTE, found, fix);
  }

  public static Finding fail(DoctorCheck check, String found, String fix) {
    return new Finding(check, Grade.FAIL, found, fix);
  }

  public static Finding unknown(DoctorCheck check, String why) {
    return new Finding(check, Grade.UNKNOWN, why, "");
  }

  public static Finding skipped(DoctorCheck check, String why) {
    return new Finding(check, Grade.SKIPPED, why, "");
  }
}
