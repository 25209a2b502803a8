# Provides the programs that the selected steps of .ci/run need. Installs missing ones on Debian or Ubuntu.
#
# shellcheck shell=bash disable=SC2154  # jobs.sh, selection.sh and test-sets.sh set the variables

# shellcheck source=.ci/containers/engines.sh
. .ci/containers/engines.sh

apt_get=(env DEBIAN_FRONTEND=noninteractive apt-get -q)
[ "$(id -u)" -eq 0 ] || apt_get=(sudo "${apt_get[@]}")

has() { command -v "$1" >/dev/null; }
has_browser() { has "${CHROMIUM:-chromium}"; }

maven_version=3.10.3

# A failed download ends the run. Without apt-get or micromamba, each step reports what it lacks.
install_tools() {
    install_packages
    provide_languages
}

install_packages() {
    local missing
    PATH=$work/prometheus/usr/bin:$work/kubernetes/bin:$work/node/bin:$work/nginx/usr/sbin:$PATH
    # MajorUpgradeTest needs two whole versions. Without micromamba, it takes those in /usr/lib/postgresql.
    if runs_major_upgrade && [ -z "${POSTGRES_VERSIONS:-}" ] && has micromamba; then
        export POSTGRES_VERSIONS=$work/postgres
        micromamba create -y -q -p "$POSTGRES_VERSIONS/17" -c conda-forge postgresql=17
        micromamba create -y -q -p "$POSTGRES_VERSIONS/18" -c conda-forge postgresql=18
    fi
    has apt-get || return 0
    mapfile -t missing < <(missing_packages)
    if [ ${#missing[@]} -gt 0 ] || needs_prometheus || needs_nginx || needs_podman || needs_browser; then
        "${apt_get[@]}" update
    fi
    if [ ${#missing[@]} -gt 0 ]; then
        echo "installing ${missing[*]}"
        "${apt_get[@]}" install -y --no-install-recommends "${missing[@]}"
    fi
    if needs_prometheus; then
        # Unpacking starts no service. Since Debian 13, promtool is a package of its own.
        (cd "$work" && apt-cache pkgnames prom | grep -xE 'prometheus|promtool' | xargs apt-get download -q &&
            for deb in prom*.deb; do dpkg-deb -x "$deb" prometheus; done)
    fi
    if needs_nginx; then
        # The program is in one of these two packages, depending on the release.
        (cd "$work" && apt-get download -q nginx nginx-light && for deb in nginx*.deb; do dpkg-deb -x "$deb" nginx; done)
    fi
}

missing_packages() {
    has mvn || echo maven
    has curl || echo curl
    has openssl || echo openssl
    if restarts_web_servers; then
        [ -x /usr/bin/gunicorn ] || echo gunicorn
    fi
    if wanted long-changes || module_runs KafkaLossTest; then
        has jq || echo jq
    fi
    if wanted examples; then
        has kcat || echo kcat
        has psql || echo postgresql-client
    fi
    # For the example in Python, which the tutorial uses too.
    if wanted examples long-others || module_runs TutorialTest; then
        /usr/bin/python3 -c 'import django, psycopg2' 2>/dev/null || printf '%s\n' python3-django python3-psycopg2
        [ -x /usr/bin/gunicorn ] || echo gunicorn
    fi
    if runs_server_tests; then
        [ -x /usr/sbin/pgbouncer ] || echo pgbouncer
        has pg_dump || echo postgresql-client
    fi
    if wanted packages; then
        has fish || echo fish
        has zsh || echo zsh
        has groff || echo groff-base
        has systemd-analyze || echo systemd
    fi
    if needs_podman; then
        [ -x /usr/lib/podman/aardvark-dns ] || echo aardvark-dns
        [ -f /etc/containers/policy.json ] || echo golang-github-containers-common
        has conmon || echo conmon
        has ip || echo iproute2
        has iptables || echo iptables
        has mmdebstrap || echo mmdebstrap
    fi
}

runs_server_tests() { [ -n "$module" ] || wanted server-tests setups "${long_steps[@]}"; }

module_runs() { [ -n "$module" ] && [[ $(tests_of_module "$module") == *"$1"* ]]; }

runs_major_upgrade() { wanted long-changes || module_runs MajorUpgradeTest; }

restarts_web_servers() { wanted long-deployment || module_runs WebServerRestartTest; }

needs_browser() { wanted browser site-browser && ! has_browser; }

needs_nginx() { { wanted examples || restarts_web_servers; } && ! has nginx && [ ! -x /usr/sbin/nginx ]; }

# For the tests of the alerts and of the autoscaler's query.
needs_prometheus() { { runs_server_tests || wanted kubernetes; } && ! { has prometheus && has promtool; }; }

needs_podman() { wanted containers testcontainers && can_run_private_podman && ! machine_engine >/dev/null; }

# Ignores a stop, because an interrupted dpkg needs manual repair.
install_browser() {
    trap '' TERM
    ! has_browser || return 0
    has apt-get || cannot_run 'the browser tests' 'chromium is not on the PATH'
    "${apt_get[@]}" install -y --no-install-recommends chromium
}

# Without micromamba, the Kubernetes check reports what it lacks.
download_kubernetes() {
    if ! { has kube-apiserver && has kubectl && has etcd; } && has micromamba; then
        micromamba create -y -q -p "$work/kubernetes" -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 etcd
    fi
}

# Puts a JDK, a Maven and a Node.js of the required versions on the PATH, where those of the machine are older or absent.
provide_languages() {
    if [[ ! $("${JAVA_HOME:+$JAVA_HOME/bin/}javac" -version 2>/dev/null) =~ ^javac\ (2[5-9]|[3-9][0-9]) ]] && has micromamba; then
        micromamba create -y -q -p "$work/jdk" -c conda-forge openjdk=25
        export JAVA_HOME=$work/jdk/lib/jvm
        PATH=$JAVA_HOME/bin:$PATH
    fi
    # An older Maven fetches the newer one. Outside the checkout, it reads no pom.
    if [[ $(mvn --version 2>/dev/null) =~ Maven\ 3\.[0-9]\. ]]; then
        (cd "$work" && mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy \
            -Dartifact=org.apache.maven:apache-maven:$maven_version:tar.gz:bin -DoutputDirectory=. && tar -xzf apache-maven-*.tar.gz)
        PATH=$work/apache-maven-$maven_version/bin:$PATH
    fi
    if { wanted site site-browser browser examples || restarts_web_servers; } && has micromamba &&
        [[ ! $(node --version 2>/dev/null) =~ ^v(2[6-9]|[3-9][0-9]) ]]; then
        micromamba create -y -q -p "$work/node" -c conda-forge nodejs=26
    fi
}
