package skep.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// The class deletes the lab's hosts, so {@link LabOrder} runs it after those that reuse them.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@interface DeletesHosts {}
