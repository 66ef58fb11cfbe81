package skep.core.requests;

import java.util.List;
import java.util.Optional;
import skep.core.deployments.VisitorTerms;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.requests.ControlRequest.DeployTerms;
import skep.model.Network.NetworkSpec;
import skep.model.ServiceSpec;
import skep.model.StoredFile.FileSpec;

/// Requests to deploy a stack on the default terms.
public final class SampleDeploys {
  public static final DeployTerms TERMS = terms(Optional.empty(), false);

  private SampleDeploys() {}

  public static DeployTerms terms(Optional<String> basis, boolean interrupts) {
    return new DeployTerms(
        basis,
        interrupts,
        false,
        List.of(),
        Optional.empty(),
        VisitorTerms.NONE,
        false,
        List.of(),
        false);
  }

  public static DeployStack of(
      String stack,
      List<NetworkSpec> networks,
      List<FileSpec> secrets,
      List<FileSpec> configs,
      List<ServiceSpec> services,
      boolean prunes) {
    return new DeployStack(
        stack,
        networks,
        secrets,
        configs,
        services,
        prunes,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        TERMS);
  }
}
