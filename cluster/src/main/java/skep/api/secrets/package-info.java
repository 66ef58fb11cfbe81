/// Routes and handlers of secrets and configs.
@NullMarked
package skep.api.secrets;

import org.jspecify.annotations.NullMarked;
