package skep.lab;

import java.util.List;
import org.junit.jupiter.api.Tag;

/// The [UpgradeChain] through level 0 and the last two releases. `ReleaseDataTest` and
/// `ReleasedProjectsTest` check the stored data of the releases between them.
@Tag("slow")
@OrderedSteps
final class ShortUpgradeChainTest extends UpgradeChain {
  ShortUpgradeChainTest() {
    super(List.of(new Release(0), Release.beforeLast()));
  }
}
