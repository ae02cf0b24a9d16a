#!/usr/bin/env bash
# Installs what `npm run acceptance -- platforms` needs on Debian x86-64.
# It needs root and micromamba.
set -euo pipefail
mkdir -p /var/tmp/holdfast-ci-platforms
cd /var/tmp/holdfast-ci-platforms

if ! hash wine qemu-aarch64 2>/dev/null; then
  apt-get update
  apt-get install -y --no-install-recommends wine wine64 qemu-user
fi

[ -e windows/node.exe ] ||
  micromamba create -y -q -p "$PWD/windows" --platform win-64 --override-channels -c conda-forge nodejs=22

if [ ! -e runtimes/node_modules/.bin/deno ]; then
  mkdir -p runtimes
  echo '{ "allowScripts": { "bun": true, "deno": true } }' >runtimes/package.json
  npm install --prefix runtimes --no-audit --no-fund bun@1.5 deno@2.9
fi

# Debian 13 has a recent enough Node.js. It is only unpacked, with its libraries, and separate
# package lists leave the system's apt unchanged.
if [ ! -e arm64/lib ]; then
  mkdir -p apt/{sources,lists/partial,archives/partial}
  sed 's/^Suites:.*/Suites: trixie/; /^$/q' /etc/apt/sources.list.d/debian.sources >apt/sources/debian.sources
  options=(-o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::Cache="$PWD/apt"
    -o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts="$PWD/apt/sources"
    -o Dir::State::Lists="$PWD/apt/lists" -o Dir::State::Status="$PWD/apt/status")
  touch apt/status
  apt-get "${options[@]}" update
  apt-get "${options[@]}" install -y --download-only --no-install-recommends nodejs
  for package in apt/archives/*.deb; do dpkg-deb --extract "$package" arm64; done
  ln -s usr/lib arm64/lib
fi
