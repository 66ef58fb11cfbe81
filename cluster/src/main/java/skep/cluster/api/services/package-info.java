/// Routes and handlers of services and stacks.
@NullMarked
package skep.cluster.api.services;

import org.jspecify.annotations.NullMarked;
