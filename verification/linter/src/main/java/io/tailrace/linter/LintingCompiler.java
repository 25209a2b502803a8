package io.tailrace.linter;

import com.google.errorprone.ErrorProneJavaCompiler;
import com.google.errorprone.scanner.BuiltInCheckerSuppliers;
import com.google.errorprone.scanner.ScannerSupplier;
import com.uber.nullaway.NullAway;
import javax.inject.Named;
import javax.tools.JavaCompiler;
import org.codehaus.plexus.compiler.javac.InProcessCompiler;
import org.codehaus.plexus.compiler.javac.JavacCompiler;
import org.codehaus.plexus.compiler.javac.JavaxToolsCompiler;

/**
 * Compiles with javac, Error Prone and NullAway. The root pom selects the checks. Thread-safe.
 *
 * <p>The usual set-up puts the linters on javac's processor path. Javac then loads them anew for each of the build's
 * fifty compilations, and the JVM discards their compiled code each time. Here Maven loads them once, with its plugin.
 */
@Named("javac-with-linters")
public final class LintingCompiler extends JavacCompiler {

    @Override
    protected InProcessCompiler inProcessCompiler() {
        return new JavaxToolsCompiler() {
            @Override
            protected JavaCompiler newJavaCompiler() {
                return new ErrorProneJavaCompiler(BuiltInCheckerSuppliers.defaultChecks()
                        .plus(ScannerSupplier.fromBugCheckerClasses(NullAway.class)));
            }
        };
    }
}
