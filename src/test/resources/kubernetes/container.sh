# Runs a command in a pod's root directory. Expects its own mount namespace.
# Arguments: ROOT USER:GROUP [SOURCE TARGET ro|rw]... -- [VARIABLE=VALUE]... COMMAND...
root=$1 user=$2
shift 2

bind() {
  mkdir -p "$root${2%/*}"
  if [ -d "$1" ]; then mkdir -p "$root$2"; else touch "$root$2"; fi
  mount --bind -o "$3" "$1" "$root$2"
}

for path in /usr /bin /lib* /proc /etc/java* /etc/alternatives /etc/ssl/certs /dev/null /dev/random /dev/urandom; do
  if [ -e "$path" ]; then bind "$path" "$path" ro; fi
done
while [ "$1" != -- ]; do
  bind "$1" "$2" "$3"
  shift 3
done
shift
exec chroot --userspec="$user" "$root" /usr/bin/env -i -C /app "$@"
