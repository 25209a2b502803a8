# Finds the browser, installs the packages and builds Tailrace, for the scripts in this directory.
# shellcheck shell=sh

# shellcheck source=.ci/quick-start.sh
. ../../../.ci/quick-start.sh

fail() {
    echo "$1" >&2
    exit 1
}

node -e 'process.exit(+(parseInt(process.versions.node) < 26))' 2>/dev/null || fail 'Install Node.js 26 or newer, with npm.'
CHROMIUM=$(command -v "${CHROMIUM:-chromium}") || fail 'Install chromium, or set CHROMIUM to its executable.'
export CHROMIUM
[ -n "$(find node_modules/.package-lock.json -newer package-lock.json 2>/dev/null)" ] || npm ci --no-audit --no-fund
../../../tailrace --version >/dev/null
