# Provides the programs that the selected steps of .ci/run need. Installs missing ones on Debian or Ubuntu.
#
# shellcheck shell=bash disable=SC2154  # jobs.sh sets `work`

apt_get=(env DEBIAN_FRONTEND=noninteractive apt-get -q)
[ "$(id -u)" -eq 0 ] || apt_get=(sudo "${apt_get[@]}")

has() { command -v "$1" >/dev/null; }
has_browser() { has "${CHROMIUM:-chromium}"; }

install_tools() {
    local missing=()
    has javac || missing+=(openjdk-17-jdk-headless)
    has mvn || missing+=(maven)
    has curl || missing+=(curl)
    has openssl || missing+=(openssl)
    if wanted browser examples; then
        has node || missing+=(nodejs)
        has npm || missing+=(npm)
    fi
    # The connection pooler test is skipped without pgbouncer.
    if wanted verify slow-tests && [ ! -x /usr/sbin/pgbouncer ] && has apt-get; then
        missing+=(pgbouncer)
    fi

    if [ ${#missing[@]} -gt 0 ] || { wanted browser && ! has_browser; }; then
        "${apt_get[@]}" update
    fi
    if [ ${#missing[@]} -gt 0 ]; then
        echo "installing ${missing[*]}"
        "${apt_get[@]}" install -y --no-install-recommends "${missing[@]}"
    fi
}

# Ignores a stop, because an interrupted dpkg needs manual repair.
install_browser() {
    trap '' TERM
    has_browser || nice -n 19 "${apt_get[@]}" install -y --no-install-recommends chromium
}

# The Kubernetes check is skipped without these programs.
download_kubernetes() {
    if ! has kube-apiserver && has micromamba; then
        micromamba create -y -q -p "$work/kubernetes" -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 etcd ||
            echo 'Could not download Kubernetes.' >&2
    fi
}

# The tests of the alerts and of the autoscaler's query are skipped without Prometheus. Unpacking it starts no service.
download_prometheus() {
    if wanted verify slow-tests kubernetes && ! has prometheus && has apt-get; then
        (cd "$work" && apt-get download -q prometheus && dpkg-deb -x prometheus_*.deb prometheus) || echo 'Could not download Prometheus.' >&2
    fi
}

put_downloads_on_path() {
    PATH=$work/prometheus/usr/bin:$work/kubernetes/bin:$PATH
}

# Sets the options of Maven's JVM and the tests' JVMs that depend on the machine.
tune_jvms() {
    # Page faults are slow in virtual machines, and the tests start many JVMs.
    local test_options=
    if grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled; then
        test_options=-XX:+UseTransparentHugePages
        export MAVEN_OPTS="-Dtest.options=$test_options ${MAVEN_OPTS:-}"
    fi

    # Compilers need throughput, not short pauses. The JVM refuses a second collector.
    if [[ "${MAVEN_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" != *-XX:+Use*GC* ]]; then
        export MAVEN_OPTS="-XX:+UseParallelGC -XX:MetaspaceSize=128m $test_options ${MAVEN_OPTS:-}"
    fi
}
