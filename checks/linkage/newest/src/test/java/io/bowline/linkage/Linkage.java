// SPDX-License-Identifier: Apache-2.0
package io.bowline.linkage;

import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.CtMember;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.ConstPool;

/** Finds what a compiled class needs and a class path lacks, without running the class. */
final class Linkage {
  private final ClassPool classes;
  private final Set<String> faults = new TreeSet<>();

  private Linkage(ClassPool classes) {
    this.classes = classes;
  }

  /**
   * The missing classes, methods and fields, and the abstract methods that it does not implement.
   */
  static Set<String> findFaults(CtClass type) {
    Linkage linkage = new Linkage(type.getClassPool());
    ConstPool constants = type.getClassFile2().getConstPool();
    for (String name : type.getRefClasses()) {
      if (linkage.classes.getOrNull(name) == null) {
        linkage.faults.add(name);
      }
    }
    for (int index = 1; index < constants.getSize(); index++) {
      linkage.checkConstant(constants, index);
    }
    if (!Modifier.isAbstract(type.getModifiers())) {
      linkage.checkAbstractMethods(type);
    }
    return linkage.faults;
  }

  /** The constants include the targets of method references, which no instruction names. */
  private void checkConstant(ConstPool constants, int index) {
    int tag = constants.getTag(index);
    boolean field = tag == ConstPool.CONST_Fieldref;
    if (!field && tag != ConstPool.CONST_Methodref && tag != ConstPool.CONST_InterfaceMethodref) {
      return;
    }
    String ownerName = constants.getClassInfo(constants.getMemberClass(index));
    // The compiler has checked calls of the JDK, of which some accept any signature.
    CtClass owner = ownerName.startsWith("java.") ? null : classes.getOrNull(ownerName);
    if (owner == null || owner.isArray()) {
      return;
    }
    int nameAndType = constants.getMemberNameAndType(index);
    String name = constants.getUtf8Info(constants.getNameAndTypeName(nameAndType));
    String descriptor = constants.getUtf8Info(constants.getNameAndTypeDescriptor(nameAndType));
    String reference = ownerName + "." + name + (field ? "" : descriptor);
    try {
      CtMember member =
          field
              ? owner.getField(name, descriptor)
              : name.equals("<init>")
                  ? owner.getConstructor(descriptor)
                  : owner.getMethod(name, descriptor);
      if (!ownerName.startsWith("io.bowline.")
          && (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0) {
        faults.add(reference + " is not accessible");
      }
      if (!field && owner.isInterface() != (tag == ConstPool.CONST_InterfaceMethodref)) {
        faults.add(ownerName + " has changed between class and interface");
      }
    } catch (NotFoundException _) {
      faults.add(reference);
    }
  }

  private void checkAbstractMethods(CtClass type) {
    for (CtMethod method : type.getMethods()) {
      String owner = method.getDeclaringClass().getName();
      try {
        if (Modifier.isAbstract(method.getModifiers())
            && !owner.startsWith("java.")
            && !hasBody(type, method)) {
          faults.add(method.getLongName() + " is not implemented");
        }
      } catch (NotFoundException missing) {
        faults.add(String.valueOf(missing.getMessage()));
      }
    }
  }

  private static boolean hasBody(CtClass type, CtMethod wanted) throws NotFoundException {
    boolean found =
        Arrays.stream(type.getDeclaredMethods(wanted.getName()))
            .anyMatch(method ->
                method.getSignature().equals(wanted.getSignature())
                    && !Modifier.isAbstract(method.getModifiers()));
    for (CtClass parent : type.getInterfaces()) {
      found = found || hasBody(parent, wanted);
    }
    return found || (type.getSuperclass() != null && hasBody(type.getSuperclass(), wanted));
  }
}
