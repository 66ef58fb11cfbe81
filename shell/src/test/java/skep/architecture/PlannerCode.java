package skep.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.SourceFileAttribute;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.architecture.MainClass.MemberUse;

/// All methods that the planner of `up` can reach, in every module. The walk follows lambdas, the
/// implementations of an interface, and the methods through which the JDK calls an object back. It
/// ends at the JDK, at libraries, and at the [#EDGES], whose methods are judged by their names.
public final class PlannerCode {
  private static final List<String> ROOTS =
      List.of("skep.project.up.UpPlanner", "skep.project.up.UpFacts");
  private static final String ERROR = "skep.common.UserError";

  /// The types through which code reaches the daemon, the user and other programs.
  private static final String EDGES =
      "skep.(common.(PlanContext|ProjectContext|Api|Pacer|UserInterface|ReadingProgram)|base.Subprocess"
          + "|client.(ApiClient|TransferStream))(\\$.*)?";

  private final Set<MemberUse> visited = new HashSet<>();
  private final Map<String, ClassModel> parsed = new HashMap<>();
  private final Map<Class<?>, List<String>> subtypes = new HashMap<>();
  private final SortedSet<String> calls = new TreeSet<>();
  private final SortedSet<String> refusals = new TreeSet<>();

  public PlannerCode() {
    for (var root : ROOTS) {
      for (var method : parse(root).methods()) {
        visit(
            new MemberUse(
                root, method.methodName().stringValue(), method.methodType().stringValue()));
      }
    }
  }

  /// `class: owner.method` for each call.
  SortedSet<String> calls() {
    return calls;
  }

  /// `File.java:line` for each place that makes a refusal.
  public SortedSet<String> refusals() {
    return refusals;
  }

  private void visit(MemberUse target) {
    var owner = target.owner();
    if (!owner.startsWith("skep.") || owner.matches(EDGES) || !visited.add(target)) {
      return;
    }
    var type = parsed.computeIfAbsent(owner, PlannerCode::parse);
    var declared =
        type.methods().stream()
            .filter(it -> it.methodName().equalsString(target.name()))
            .filter(it -> it.methodType().equalsString(target.descriptor()))
            .findFirst();
    declared.ifPresent(method -> read(type, method, target));
    visit(new MemberUse(owner, "<clinit>", "()V"));
    var loaded = MainClass.load(owner);
    if (target.name().equals("<init>")) {
      supertypes(loaded)
          .filter(parent -> !parent.getName().startsWith("skep."))
          .flatMap(parent -> Stream.of(parent.getMethods()))
          .forEach(method -> visit(new MemberUse(owner, method.getName(), descriptor(method))));
    } else if (!target.name().equals("<clinit>")) {
      var inherited = declared.isEmpty() ? supertypes(loaded) : Stream.<Class<?>>empty();
      var overriding = subtypes.computeIfAbsent(loaded, it -> subtypes(it).toList());
      Stream.concat(inherited.map(Class::getName), overriding.stream())
          .forEach(other -> visit(new MemberUse(other, target.name(), target.descriptor())));
    }
  }

  private static Stream<Class<?>> supertypes(Class<?> type) {
    return Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
  }

  /// The daemon implements some interfaces too, but gives no object to a client.
  private static Stream<String> subtypes(Class<?> type) {
    return Modifier.isFinal(type.getModifiers())
        ? Stream.empty()
        : MainClass.ALL.stream()
            .filter(each -> each.types().contains(type.getName()))
            .map(MainClass::name)
            .filter(name -> !name.startsWith("skep.cluster."))
            .filter(name -> supertypes(MainClass.load(name)).anyMatch(type::equals));
  }

  private static String descriptor(Method method) {
    return MethodType.methodType(method.getReturnType(), method.getParameterTypes())
        .descriptorString();
  }

  private void read(ClassModel type, MethodModel method, MemberUse caller) {
    var file =
        type.findAttribute(Attributes.sourceFile())
            .map(SourceFileAttribute::sourceFile)
            .orElseThrow();
    // The callers of a method that only words an error are the refusals.
    boolean onlyWords = returnsError(caller) && !caller.name().startsWith("lambda$");
    boolean canRefuse = !onlyWords && caller.owner().startsWith("skep.project.");
    int line = 0;
    for (var element : method.code().stream().flatMap(code -> code.elementStream()).toList()) {
      switch (element) {
        case LineNumber number -> line = number.line();
        case InvokeInstruction call -> {
          var use =
              new MemberUse(
                  call.owner().asInternalName().replace('/', '.'),
                  call.name().stringValue(),
                  call.type().stringValue());
          if (canRefuse && isRefusal(use)) {
            refusals.add(file.stringValue() + ":" + line);
          }
          follow(caller, use);
        }
        case InvokeDynamicInstruction dynamic -> {
          for (var argument : dynamic.bootstrapArgs()) {
            if (argument instanceof DirectMethodHandleDesc handle) {
              var owner =
                  handle.owner().descriptorString().replaceAll("^L|;$", "").replace('/', '.');
              follow(caller, new MemberUse(owner, handle.methodName(), handle.lookupDescriptor()));
            }
          }
        }
        default -> {}
      }
    }
  }

  private void follow(MemberUse caller, MemberUse use) {
    calls.add(caller.owner() + ": " + use);
    visit(use);
  }

  /// An error that is made from an `IOException` or from an interrupt reports a failure, and no
  /// decision.
  private static boolean isRefusal(MemberUse use) {
    return (returnsError(use) || use.toString().equals(ERROR + ".<init>"))
        && !use.descriptor().contains("Ljava/io/IOException;")
        && !use.toString().equals(ERROR + ".interrupted");
  }

  private static boolean returnsError(MemberUse method) {
    return method.descriptor().endsWith(")L" + ERROR.replace('.', '/') + ";")
        && !method.name().equals("withHint");
  }

  private static ClassModel parse(String name) {
    try (var in = PlannerCode.class.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
      return ClassFile.of().parse(Objects.requireNonNull(in).readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
