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
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.architecture.MainClass.MemberUse;

/// The methods of the module `project` that the planner of `up` can reach without a reader.
public final class PlannerCode {
  private static final String PLANNER = "skep.project.up.UpPlanner";
  private static final String ERROR = "skep.common.UserError";

  /// They read this machine, the nodes and registries, and can write nothing.
  private static final Set<String> READERS =
      Set.of(
          "GitFiles",
          "ImagePulls",
          "LocalFiles",
          "NodeReader",
          "OriginGuard",
          "ProjectImages",
          "ProjectName",
          "SwarmVariables",
          "ThisNode",
          "UpImages",
          "UpTarget");

  private final Set<MemberUse> visited = new HashSet<>();
  private final SortedSet<String> calls = new TreeSet<>();
  private final SortedSet<String> refusals = new TreeSet<>();

  public PlannerCode() {
    for (var method : parse(PLANNER).methods()) {
      visit(
          new MemberUse(
              PLANNER, method.methodName().stringValue(), method.methodType().stringValue()));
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
    if (!owner.startsWith("skep.project.")
        || READERS.contains(owner.replaceAll(".*\\.|\\$.*", ""))
        || !visited.add(target)) {
      return;
    }
    var type = parse(owner);
    type.methods().stream()
        .filter(
            it ->
                it.methodName().equalsString(target.name())
                    && it.methodType().equalsString(target.descriptor()))
        .forEach(method -> read(type, method, target));
  }

  private void read(ClassModel type, MethodModel method, MemberUse caller) {
    var file =
        type.findAttribute(Attributes.sourceFile())
            .map(SourceFileAttribute::sourceFile)
            .orElseThrow();
    // The callers of a method that only words an error are the refusals.
    boolean onlyWords = returnsError(caller) && !caller.name().startsWith("lambda$");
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
          if (!onlyWords && (returnsError(use) || use.toString().equals(ERROR + ".<init>"))) {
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
