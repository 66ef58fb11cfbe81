@NullMarked
package skep.node.agent;

import org.jspecify.annotations.NullMarked;
