# deploy/package defines eos_version, eos_glibc, and eos_tree with the files.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w3.gzdio
%global debug_package %{nil}

Name: eos
Version: %{eos_version}
Release: 1
Summary: Distributed file store: node and command line
License: Apache-2.0
AutoReqProv: no
Requires: ca-certificates, glibc >= %{eos_glibc}, libgcc, libstdc++, openssl-libs, /usr/bin/kill
Requires(pre): shadow-utils
# CERN's client also installs /usr/bin/eos.
Conflicts: eos-client
Recommends: fuse3
Suggests: autofs, krb5-libs, xrootd-client

%description
Eos stores files on many disks and shows them as one directory tree. This package has the program
eos with its own .NET runtime, and a service that is not started until you enable it.

%install
cp -al %{eos_tree}/etc %{eos_tree}/usr %{buildroot}
mv %{buildroot}/usr/share/zsh/vendor-completions %{buildroot}/usr/share/zsh/site-functions

%pre
getent passwd eos >/dev/null || useradd --system --user-group --home-dir /var/lib/eos --shell /sbin/nologin eos

%post
/usr/lib/eos/post-install

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl stop 'eos-mount@*'
  systemctl disable eos-mount@.service
  systemctl disable --now eos
  systemctl stop eos-shutdown
fi

# The data, its record in /etc/eos/data-folders and the eos user that owns it are kept.
%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload

%files
%dir /etc/eos
%config(noreplace) /etc/eos/*
/usr/bin/eos
/usr/lib/eos
/usr/lib/systemd/system/eos*
/usr/lib/systemd/system/multi-user.target.wants/eos-shutdown.service
/usr/lib/systemd/system-generators/eos-fstab-generator
/usr/lib/udev/rules.d/90-eos.rules
/usr/sbin/mount.fuse.eos
/usr/share/bash-completion/completions/eos
/usr/share/doc/eos
/usr/share/fish/vendor_completions.d/eos.fish
/usr/share/man/man1/eos.1.gz
/usr/share/zsh/site-functions/_eos
