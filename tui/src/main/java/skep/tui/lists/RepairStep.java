package skep.tui.lists;

import java.util.Optional;
import skep.health.Remedy;
import skep.health.Remedy.Consent;

/// A [Remedy] as the dashboard shows and runs it.
///
/// @param effect what the step loses, and the remedy's note
/// @param command without the leading `skep`, and without a placeholder that the user has to fill
/// @param service the service or project that it changes; empty if it changes something else
public record RepairStep(
    String title, String effect, String command, Consent consent, Optional<Ref> service) {

  public static RepairStep of(Remedy remedy, Optional<Ref> service) {
    var command = remedy.command().replaceAll("(^|&& )skep ", "$1");
    boolean isOpen = remedy.consent() == Consent.PLACEHOLDER;
    return new RepairStep(
        remedy.action() + (isOpen ? " ..." : ""),
        (remedy.loss() + " " + remedy.note()).strip(),
        isOpen ? command.replaceFirst("[A-Z]+$", "") : command,
        remedy.consent(),
        service);
  }
}
