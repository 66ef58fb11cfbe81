package skep.shell.system;

import java.util.ArrayList;
import java.util.List;
import skep.client.DataWarning;
import skep.model.VolumeInfo;
import skep.model.VolumeInfo.VolumeType;
import skep.view.VolumeText;

/// Volumes that hold tasks back, leftover copies, and tasks that have left their data. Pure.
final class VolumeFindings {
  static final String CHECK = "volumes";

  private VolumeFindings() {}

  static List<Finding> of(List<VolumeInfo> volumes, List<DataWarning> warnings) {
    var findings = new ArrayList<Finding>();
    for (var volume : volumes) {
      var fix = "skep volume inspect --pretty " + volume.name();
      if (!volume.problem().isEmpty()) {
        boolean isNeeded = volume.type() == VolumeType.LOCAL && !volume.services().isEmpty();
        findings.add(
            isNeeded
                ? Finding.fail(CHECK, volume.problem(), fix)
                : Finding.note(CHECK, volume.problem(), fix));
      }
      VolumeText.leftovers(volume).ifPresent(text -> findings.add(Finding.note(CHECK, text, fix)));
    }
    for (var warning : warnings) {
      findings.add(Finding.note(CHECK, warning.text(), "skep service why " + warning.service()));
    }
    return findings;
  }
}
