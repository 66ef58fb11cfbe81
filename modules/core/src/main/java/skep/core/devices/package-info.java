/// Which nodes have the devices that a service needs. Pure.
@NullMarked
package skep.core.devices;

import org.jspecify.annotations.NullMarked;
