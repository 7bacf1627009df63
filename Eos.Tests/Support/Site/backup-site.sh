# shellcheck shell=bash disable=SC2016
# A site with many kinds of entries, and what each user sees of it, for a script of site.sh.
TOP=/eos/dev TEAM=/eos/dev/teams/physics ANN=/eos/dev/home/ann

# guide FILE: runs lines of the backup guide on host1. There, systemctl runs the commands of the packaged unit.
guide() {
  sed 's,https://s3.example.org,http://box:9000,; s/=ACCESS_KEY/=minio/; s/=SECRET_KEY/=example-only/' "$1" >lines.local
  on host1 bash -eo pipefail -c '
    systemctl() {
      [ "$*" = "start eos-backup" ] || { test -f "/mnt/repository/deploy/${*: -1}"; return; }
      (set -a; . /etc/eos/backup.env
        eval "$(sed -n "s,/usr/bin/,,; s/^ExecStart=//p" /mnt/repository/deploy/eos-backup.service)")
    }
    . /mnt/lines.local'
}
with_restic() { on host1 bash -c 'set -a; . /etc/eos/backup.env; exec "$@"' - "$@"; }
back_up() { with_restic eos backup run "$@" -- restic backup . /var/lib/eos/authority.pem /etc/eos; }
# restore PATH [OPTION...]
restore() { with_restic eos backup restore "$@" -- restic restore latest --target . --include "$1"; }

mount_all() { for user in ann bob cem; do as "$user" sh -ec 'mkdir -p m; eos mount m --path /eos/dev --cache 0'; done; }
unmount_all() { for user in ann bob cem; do as "$user" eos umount m; done; }

populate_files() {
  admin attr set sys.versioning=5 $ANN
  as ann bash -ec '
    cd m/teams/physics
    mkdir embargo open vault; echo result >embargo/result; echo mine >open/private; chmod 600 open/private
    echo sealed >vault/sealed; ln vault/sealed open/link; chmod 700 vault
    echo twin >open/a; ln open/a open/b; ln -s ../embargo/result open/symbolic; mkfifo open/pipe; : >open/empty
    : >open/empty2; ln -s empty open/symbolic2; mkdir embargo/.eos-backup
    echo listed >open/acl; setfacl -m u:70001:--- open/acl; setfattr -n user.colour -v green open/acl
    for name in .eos-backup x.eos-backup.1 "два слова" $'"'new\\nline'"' "$(printf "%0255d" 1)"; do echo "$name" >"open/$name"; done
    head -c 30M /dev/urandom >open/large; touch -d 2001-02-03 open/large
    cd ../../home/ann; mkdir project scratch; echo plan >project/plan; echo single >single; echo other >other; echo junk >scratch/junk'
  for text in first second third; do echo $text | as ann eos cp - $ANN/notes.txt; done
  admin acl --sys 'u:bob=!r!w!x' $TEAM/embargo
  admin attr set sys.forced.maxsize=1000000000 $TEAM/open
  admin snapshot exclude $ANN/scratch
  admin quota set -g 99 -v 7G -p $TEAM
  as ann eos share add $ANN/project --with cem
  for name in single other; do as ann eos share add $ANN/$name --with bob; done
  as ann eos share add $ANN/project --link | grep ^http >link.url
  as ann eos token --path $ANN/ --tree --permission rx --expires 1d >token.txt
}

populate_buckets() {
  s3 ann s3api create-bucket --bucket runs --object-lock-enabled-for-bucket
  for text in one two three; do echo $text >text; s3 ann s3 cp --quiet text s3://runs/table --metadata run=$text; done
  for key in gone dir/ a//b; do s3 ann s3api put-object --bucket runs --key $key --body text --tagging k=v; done
  s3 ann s3api delete-object --bucket runs --key gone
  s3 ann s3api put-object --bucket runs --key locked --body text --object-lock-mode COMPLIANCE \
    --object-lock-retain-until-date "$(date -u -d '+1 day' +%FT%TZ)"
  head -c 20M /dev/urandom >parts; s3 ann s3 cp --quiet parts s3://runs/parts
  s3 ann s3api put-bucket-policy --bucket runs --policy '{"Statement": [{"Effect": "Allow", "Action": "s3:GetObject",
    "Principal": {"AWS": "arn:aws:iam:::user/cem"}, "Resource": "arn:aws:s3:::runs/table"}]}'
}

# files_of USER: what the user can see, read and write on a mount.
files_of() {
  as "$1" bash -c '
    cd m; export LC_ALL=C
    roots=(home teams s3 home/ann/{project,single,other})
    find "${roots[@]}" -name scratch -prune -o -printf "%p %y %m %U:%G %n %l " \
      \( ! -type d -printf "%s %T@ " -o -true \) \( -writable -printf w -o -true \) -printf "\n" 2>&1 | sort
    find "${roots[@]}" -name scratch -prune -o -type f -exec sha256sum {} + 2>&1 | sort
    getfacl -n teams/physics/open/acl 2>&1; getfattr -d teams/physics/open/acl 2>&1' || true
}

objects_of() {
  as "$1" cat s3.env >key.env
  sh -ac '. ./key.env; AWS_EC2_METADATA_DISABLED=true; exec boto3-python /mnt/repository/Eos.Tests/Support/Site/bucket-view.py'
}

old_contents() { as ann sh -c 'cat m/home/ann/.sys.v#.notes.txt/*' | sort; }

# Prints everything that a restore must bring back.
describe() {
  for user in ann bob cem; do echo "== $user"; files_of $user; objects_of $user; done
  old_contents
  printf 'attr ls %s\n' $TOP $ANN $TEAM $TEAM/{embargo,open} $TOP/s3/runs | admin -b | grep -v sys.eos.btime
  admin quota ls -m | sed -n 's/.* space=\(\S*\) .* maxbytes=\([1-9]\S*\).*/\1 \2/p'
  dav bob $TEAM/open/a
  web "$(<link.url)/plan"
  web -L "https://host2:8443$ANN/single?authz=$(<token.txt)"
}
