#!/bin/sh
# Boots systemd in a copy of this machine that forgets everything: boot.sh FOLDER
# CHECKOUT, as the first process of namespaces of its own (systemd_box.py). All
# of / is there, and written to a tmpfs; the checkout is the real one.
set -eu
root=$1/root
mount -t tmpfs -o size=1g box "$1"
mkdir "$1/upper" "$1/work" "$root"
mount -t overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" box "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
for folder in dev run tmp; do
	mount -t tmpfs -o mode=755 none "$root/$folder"
done
chmod 1777 "$root/tmp"
# The checkout may be under /tmp.
mkdir -p "$root$2"
mount --bind "$2" "$root$2"
for device in null zero full random urandom tty; do
	: >"$root/dev/$device"
	mount --bind "/dev/$device" "$root/dev/$device"
done
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/dev/pts"
mount -t devpts -o newinstance,ptmxmode=666 none "$root/dev/pts"
ln -s pts/ptmx "$root/dev/ptmx"
mkdir -m 1777 "$root/dev/shm"
mount -t tmpfs -o mode=1777 none "$root/dev/shm"
# Nothing of this machine's own starts there.
rm -rf "$root"/etc/systemd/system/* "$root"/usr/lib/systemd/system/*.wants
# But packages may start what they bring, though not on this machine.
rm -f "$root/usr/sbin/policy-rc.d"
: >"$root/etc/machine-id"
: >"$root/etc/fstab"
printf '[Unit]\nWants=systemd-journald.service\n' \
    >"$root/etc/systemd/system/box.target"
mkdir "$root/former"
cd "$root"
pivot_root . former
umount -l /former
exec env -i container=box PATH=/usr/sbin:/usr/bin /lib/systemd/systemd \
    --system --unit=box.target --show-status=0
