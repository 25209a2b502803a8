# Functions that find Java and Maven and build a module. Sourced by ./tailrace and ./benchmarks/run, which set:
#
#   home     the root of the repository
#   module   the module to build
#   lib      the directory of the built jars
#   stamp    a marker file in lib, so that it is deleted together with the jars
#
# shellcheck shell=sh disable=SC2154  # the caller sets these variables

min_java=17
min_maven=3.8

say() { printf '%s\n' "$*" >&2; }

die() {
    say "$@"
    exit 3
}

case $home in
    *:*) die "Tailrace cannot run from $home: Java splits a class path at the colon. Move it to another directory." ;;
esac

on_macos() { [ "$(uname -s)" = Darwin ]; }

# Prints the feature release: 17 for "17.0.1", 8 for "1.8.0". Prints nothing if the argument is not a JVM.
java_version() {
    "$1" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.specification\.version = \(1\.\)\{0,1\}\([0-9]*\).*/\2/p'
}

java_home_of() {
    "$1" -XshowSettings:properties -version 2>&1 | sed -n 's/^ *java\.home = \(.*\)/\1/p'
}

# Prints "<version> <path>" of the first Java that is new enough. The argument "jdk" also requires a compiler.
find_java() {
    for candidate in \
        "${JAVA_HOME:+$JAVA_HOME/bin/java}" \
        "$(command -v java 2>/dev/null || true)" \
        /usr/lib/jvm/*/bin/java \
        /usr/java/*/bin/java \
        /opt/java/*/bin/java \
        /opt/homebrew/opt/openjdk*/bin/java \
        /usr/local/opt/openjdk*/bin/java \
        /Library/Java/JavaVirtualMachines/*/Contents/Home/bin/java \
        "${HOME:-/nonexistent}"/.sdkman/candidates/java/*/bin/java; do
        if [ -z "$candidate" ] || [ ! -x "$candidate" ]; then
            continue
        fi
        version=$(java_version "$candidate")
        if [ -z "$version" ] || [ "$version" -lt $min_java ]; then
            continue
        fi
        if [ "${1:-}" = jdk ] && [ ! -x "$(java_home_of "$candidate")/bin/javac" ]; then
            continue
        fi
        printf '%s %s\n' "$version" "$candidate"
        return 0
    done
    return 1
}

# Prints the given JVM options without those that the user's own replace. The JVM reads JAVA_TOOL_OPTIONS and JDK_JAVA_OPTIONS before the
# command line, so the default heap size would override the user's. Selecting two collectors is an error.
not_replaced() {
    users=" ${TAILRACE_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-} "
    for option; do
        case $option in
            -Xmx*) case $users in *' -Xmx'* | *' -XX:MaxHeapSize='* | *' -XX:MaxRAMPercentage='*) continue ;; esac ;;
            -XX:+Use*GC) case $users in *' -XX:+Use'*'GC '*) continue ;; esac ;;
        esac
        printf '%s ' "$option"
    done
}

# Java decodes arguments, variables and file names in the locale's charset, which is ASCII in the POSIX locale
# (cron, env -i). On macOS, Java always uses UTF-8.
use_utf8() {
    on_macos && return
    case $(locale charmap 2>/dev/null) in
        ANSI_X3.4-1968 | US-ASCII | ASCII)
            LC_ALL=C.UTF-8
            export LC_ALL
            ;;
    esac
}

no_java() {
    say "Tailrace needs $1, version $min_java or newer. None was found in JAVA_HOME, PATH or the usual directories."
    if on_macos; then
        die "Install one, for example:  brew install openjdk"
    else
        die "Install one, for example:  apt-get install openjdk-17-jdk-headless   (Debian, Ubuntu)"
    fi
}

find_maven() {
    for candidate in \
        "$(command -v mvn 2>/dev/null || true)" \
        "${MAVEN_HOME:+$MAVEN_HOME/bin/mvn}" \
        "${M2_HOME:+$M2_HOME/bin/mvn}" \
        /usr/share/maven/bin/mvn \
        /opt/maven/bin/mvn \
        /opt/homebrew/bin/mvn \
        /usr/local/bin/mvn \
        "${HOME:-/nonexistent}"/.sdkman/candidates/maven/current/bin/mvn; do
        if [ -z "$candidate" ] || [ ! -x "$candidate" ]; then
            continue
        fi
        version=$("$candidate" -v 2>/dev/null | sed -n 's/.*Apache Maven \([0-9]*\)\.\([0-9]*\).*/\1 \2/p')
        major=${version%% *}
        minor=${version##* }
        [ -n "$version" ] || continue
        if [ "$major" -gt 3 ] || { [ "$major" -eq 3 ] && [ "$minor" -ge 8 ]; }; then
            printf '%s\n' "$candidate"
            return 0
        fi
    done
    return 1
}

no_maven() {
    say "Tailrace is built by Maven, version $min_maven or newer. None was found in PATH or the usual directories."
    if on_macos; then
        die "Install it, for example:  brew install maven"
    else
        die "Install it, for example:  apt-get install maven   (Debian, Ubuntu)"
    fi
}

# Directories are checked too, because only their timestamps reveal a deleted file.
is_built() {
    [ -f "$stamp" ] || return 1
    changed=$(cd "$home" && find pom.xml .mvn ./*/pom.xml ./*/src/main -newer "$stamp" -print 2>/dev/null | head -n 1)
    [ -z "$changed" ]
}

# Sets JAVA_HOME, found and maven.
find_build_tools() {
    found=$(find_java jdk) || no_java 'a JDK'
    JAVA_HOME=$(java_home_of "${found#* }")
    export JAVA_HOME
    maven=$(find_maven) || no_maven
}

# Builds the module and its dependencies.
build() {
    for place in "$home/$module" "$home/$module/target"; do
        if [ -e "$place" ] && [ ! -w "$place" ]; then
            die "Tailrace must be built first, and this user cannot write to $place. Run it once as the owner, or use a copy of your own."
        fi
    done
    find_build_tools
    log=$(mktemp "${TMPDIR:-/tmp}/tailrace-build.XXXXXX")
    if [ -d "$lib" ]; then
        say "Building $module again with $maven and JDK ${found%% *}: the sources have changed."
    else
        say "Building $module with $maven and JDK ${found%% *}; the first build downloads libraries and takes a few minutes."
    fi
    started=$(date +%s)
    # Take the timestamp first, so that a file saved during the build triggers another build.
    before=$log.before
    : >"$before"
    if ! (cd "$home" && "$maven" -B -q -ntp -Dquick -Dmaven.test.skip=true -pl "$module" -am package) >"$log" 2>&1; then
        cat "$log" >&2
        rm -f "$before"
        die "The build failed; its output is above and in $log."
    fi
    mv -f "$before" "$stamp"
    rm -f "$log"
    say "Built in $(($(date +%s) - started)) s."
}
