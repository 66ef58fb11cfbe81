package skep.tui.resources;

import java.util.List;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;

/// The certificates, which are rows only in the list of problems.
final class CertificateResource implements Resource {
  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.WHY);
  }

  @Override
  public List<String> whyCommand(DashRows dashRows, Ref ref) {
    return List.of("certificate", "inspect", ref.id());
  }
}
