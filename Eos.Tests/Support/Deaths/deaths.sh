# shellcheck shell=bash
# Machines that die, for a script of site.sh. Debian's Python has the bindings of XRootD.
script() { /usr/bin/python3 -Bu "/mnt/repository/Eos.Tests/Support/Deaths/$1" "${@:2}"; }

# machine (install | power-off | power-on) HOST
machine() { script site_machine.py "$@"; }

# death_table OPTION...: runs table.py with the default timeouts of Eos's clients.
# An XRootD client would try to reach a dead server for ten minutes.
death_table() (
  unset EOS_TIMEOUT
  export X509_CERT_DIR=/mnt/authorities XRD_TIMEOUTRESOLUTION=1
  export XRD_CONNECTIONWINDOW=5 XRD_CONNECTIONRETRY=1 XRD_STREAMERRORWINDOW=0
  script table.py "$@"
)
