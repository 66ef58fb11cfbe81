/// Routes and handlers of services and stacks.
@NullMarked
package skep.api.services;

import org.jspecify.annotations.NullMarked;
