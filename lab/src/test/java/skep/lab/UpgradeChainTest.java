package skep.lab;

import org.junit.jupiter.api.Tag;

/// The [UpgradeChain] through every release.
@Tag("slow")
@Tag("long")
@OrderedSteps
final class UpgradeChainTest extends UpgradeChain {
  UpgradeChainTest() {
    super(Release.all().stream().filter(release -> !release.equals(Release.last())).toList());
  }
}
