#!/usr/bin/env bash
# Builds ops/docker/Dockerfile with Buildah, and uses the image as `docker run --read-only` would:
# as PID 1, with a volume and published ports. Needs root and `npm ci`, but no container engine.
#
# With IMAGE_BASE=official, the base image is pulled. Otherwise a minimal Debian with the Node.js in
# PATH stands in for it. IMAGE_WORK names a folder in which to keep the base image between runs.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=${IMAGE_WORK:-$(mktemp -d)}
builder() { buildah --storage-driver vfs --root "$work/store" --runroot "$work/run" "$@"; }

make_stand_in() {
  local container files prefix
  prefix=$(dirname "$(dirname "$(realpath "$(command -v node)")")")
  [ -d "$work/rootfs" ] || debootstrap --variant=minbase bookworm "$work/rootfs" >/dev/null
  container=$(builder from scratch)
  files=$(builder mount "$container")
  cp -a "$work/rootfs/." "$files"
  cp -P "$prefix"/bin/{node,npm} "$files/usr/local/bin"
  cp -a "$prefix/lib/node_modules" "$files/usr/local/lib"
  ldd "$prefix/bin/node" | grep -o "$prefix/[^ ]*" | xargs -r cp -L -t "$files/usr/local/lib"
  builder config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin "$container"
  builder commit --quiet --rm "$container" "$1"
}

# Only the base image needs a network. The rest runs in namespaces that end with this script.
if [ "${1-}" != isolated ]; then
  [ -n "${IMAGE_WORK-}" ] || trap 'rm -rf "$work"' EXIT
  base=docker.io/library/$(awk '/^FROM/ { print $2; exit }' ops/docker/Dockerfile)
  if [ "${IMAGE_BASE-}" = official ]; then
    builder pull "$base"
  elif ! builder inspect "$base" >/dev/null 2>&1; then
    make_stand_in "$base"
  fi
  IMAGE_WORK=$work unshare --net --pid --mount-proc --kill-child bash test/deployment/image.sh isolated
  exit
fi

build() {
  printf 'offline=true\nregistry=%s\n' "$(npm config get registry)" >"$work/npmrc"
  builder build --isolation chroot --pull=never --format docker \
    --volume "$(npm config get cache):/root/.npm" --volume "$work/npmrc:/root/.npmrc:ro" \
    --file ops/docker/Dockerfile --tag holdfast .
}

# setting NAME prints a list from the image's configuration, one element per line.
setting() {
  builder inspect --type image --format "{{range .Docker.Config.$1}}{{println .}}{{end}}" holdfast | grep .
}

# Publishes each port 10000 higher. As on Docker Desktop, the container's own address is unreachable.
connect() {
  mount -t tmpfs none /run
  ip netns add container
  ip link add host type veth peer eth0 netns container
  ip address add 10.99.0.1/24 dev host
  ip -n container address add 10.99.0.2/24 dev eth0
  for link in lo host; do ip link set $link up; done
  for link in lo eth0; do ip -n container link set $link up; done
  echo 1 >/proc/sys/net/ipv4/conf/host/route_localnet
  iptables -t nat -A POSTROUTING -o host -j MASQUERADE
  for port in 6379 7401 7501; do
    iptables -t nat -A OUTPUT -d 127.0.0.1 -p tcp --dport 1$port -j DNAT --to 10.99.0.2:$port
  done
  iptables -A OUTPUT -o host -m conntrack ! --ctstate DNAT -j DROP
}

# Replaces the volume. The previous one becomes a read-only snapshot at /mnt.
new_volume() {
  if [ -n "${volume-}" ]; then
    umount "$root/var/lib/holdfast"
    mount -o bind,ro "$volume" "$root/mnt"
  fi
  volume=$(mktemp -d -p "$work")
  cp -a "$root/var/lib/holdfast/." "$volume"
  mkdir -m 700 "$volume/lost+found"
  mount --bind "$volume" "$root/var/lib/holdfast"
}

# launch COMMAND… replaces the shell with a container of $user.
launch() {
  exec nsenter --net=/run/netns/container unshare --pid --kill-child --mount-proc="$root/proc" \
    env -i "${variables[@]}" HOLDFAST_INSECURE="${insecure-}" chroot --userspec="$user" "$root" "$@"
}
inside() { (launch "$@"); }

start() {
  insecure=true launch "$@" >"$work/node.log" 2>&1 &
  container=$!
}
ready() { inside node /opt/holdfast/ready.mjs copies 120 || { cat "$work/node.log" && false; }; }
ended() { timeout 60 tail --pid $container -s 0.1 -f /dev/null && wait $container; }
stop() { kill -TERM "$(pgrep -P $container)" && ended; }

# expect TEXT COMMAND…
expect() {
  local output
  output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]] && return
  echo "✗ ${*:2}: expected $1, got $output"
  exit 1
}
refused() { ! "$@"; }
cachectl() { node dist/cli/cachectl.js --endpoints 127.0.0.1:17401 --timeout 60s "$@"; }

build
root=$(builder mount "$(builder from --pull=never holdfast)")
mapfile -t variables < <(setting Env)
mapfile -t health < <(setting Healthcheck.Test)
mapfile -t default < <(setting Entrypoint && setting Cmd)
mount -o bind,ro "$root" "$root"
mount -t tmpfs -o mode=755 none "$root/dev"
touch "$root/dev/null" && mount --bind /dev/null "$root/dev/null"
mkdir -m 1777 "$root/dev/shm"
connect

for user in 10001:10001 1000680000:0 1234:1234; do
  new_volume
  expect HOLDFAST_INSECURE=true refused inside "${default[@]}"
  start "${default[@]}"
  ready
  inside "${health[@]:1}"
  expect OK redis-cli -p 16379 set greeting hello
  expect hello cachectl get greeting
  expect "<title>" curl -fsSL --noproxy "*" http://127.0.0.1:17501/
  inside cachectl cluster backup - >"$volume/holdfast.backup"
  inside cachectl export rdb - | cat >"$work/items.rdb"
  grep -q hello "$work/items.rdb"
  stop
  echo "✓ user $user: Redis, gRPC and the console on remapped ports, and both backups"
done

new_volume
inside cachectl export rdb - --from-data /mnt >"$work/items.rdb"
inside cachectl raft recover --from-snapshot /mnt --data /var/lib/holdfast --id n1 >/dev/null
start "${default[@]}"
ready
cachectl import "$work/items.rdb" >/dev/null
expect hello redis-cli -p 16379 get greeting
stop
echo "✓ export and recovery from a read-only snapshot"

for delay in 0 0.1 0.3 1; do
  start "${default[@]}"
  timeout 60 sh -c "until pgrep -P \$(pgrep -P $container); do :; done" >/dev/null 2>&1
  sleep $delay
  # Before its first script, Node.js ends by the signal itself.
  stop || [ $? = 143 ]
  echo "✓ SIGTERM after $delay s"
done

# Here the node is PID 1. It signals itself when it reads its configuration, before it loads the rest.
cat >"$volume/signal.cjs" <<'SCRIPT'
const { constrainedMemory } = process;
process.constrainedMemory = () => {
  process.constrainedMemory = constrainedMemory;
  process.kill(1, "SIGTERM");
  return constrainedMemory();
};
SCRIPT
start env NODE_OPTIONS="-r /var/lib/holdfast/signal.cjs" holdfast --id n1 --data /var/lib/holdfast
ended
echo "✓ SIGTERM while modules load"
