/// Routes and handlers of secrets and configs.
@NullMarked
package skep.cluster.api.secrets;

import org.jspecify.annotations.NullMarked;
