/// Tests of the control socket.
@NullMarked
package skep.ingress.control;

import org.jspecify.annotations.NullMarked;
