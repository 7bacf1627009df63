#!/usr/bin/env bash
# Fills the MinIO that mc knows as "old" with the buckets, users, groups and service accounts of a lab.
set -euo pipefail

# statement EFFECT ACTIONS RESOURCES [CONDITION] prints a statement. Commas separate the items of its lists.
statement() {
  printf '{"Effect":"%s","Action":["s3:%s"],"Resource":["arn:aws:s3:::%s"]%s}' \
    "$1" "${2//,/\",\"s3:}" "${3//,/\",\"arn:aws:s3:::}" "${4:+,\"Condition\":$4}"
}

# document NAME STATEMENT... writes NAME.json.
document() {
  local IFS=,
  echo "{\"Version\":\"2012-10-17\",\"Statement\":[${*:2}]}" >"$1.json"
}

policy() {
  document "$@"
  mc admin policy create old "$1" "$1.json"
}

# user NAME POLICY...
user() {
  mc admin user add old "$1" "the secret of $1, é"
  mc admin policy attach old "${@:2}" --user "$1"
}

# account PARENT NAME [OPTION...]
account() {
  mc admin user svcacct add old "$1" --access-key "$2" --secret-key "secret-of-$2" "${@:3}"
}

mc mb --with-lock old/detector
mc mb --with-versioning old/papers
mc mb old/homes old/shared old/legacy
mc anonymous set download old/legacy
for text in first second; do
  echo "$text" >text
  mc cp --attr 'place=Genève' --tags 'run=7' text old/detector/raw/held
  mc cp text old/detector/raw/kept
  mc cp text 'old/papers/a b+c'
done
mc legalhold set old/detector/raw/held
mc retention set governance 1d old/detector/raw/kept
mc rm 'old/papers/a b+c'
mc cp text old/legacy/page

home="\${aws:username}"
policy home "$(statement Allow '*' "homes/$home/*")" \
  "$(statement Allow ListBucket homes "{\"StringLike\":{\"s3:prefix\":[\"$home/*\"]}}")"
policy detector "$(statement Allow '*' 'detector/*')" "$(statement Deny DeleteObject 'detector/raw/*')"
policy papers "$(statement Allow '*' 'papers,papers/*')" "$(statement Deny DeleteObjectVersion 'papers/raw/*')"
policy shared "$(statement Allow 'Get*,Put*,List*' 'sha*')"
policy upload "$(statement Allow PutObject 'detector/raw/*,shared/raw/*')"
policy no-secrets "$(statement Deny '*' 'papers/*')" "$(statement Deny GetObject,PutObject '*/secret/*')"
policy history "$(statement Allow GetObjectVersion,ListBucketVersions 'papers,papers/*')"
policy curate "$(statement Allow GetObject 'legacy/raw/*')" "$(statement Deny GetObject 'legacy/raw/pro*')"
policy legacy "$(statement Allow GetObject 'legacy/*')"
policy tagged "$(statement Allow GetObject 'papers/*')" \
  "$(statement Allow GetObject 'shared/*' '{"StringNotEquals":{"s3:ExistingObjectTag/level":["secret"]}}')"

user ann@example.org home papers
user bob home shared
user dashboard readonly
user camera upload
user auditor readwrite no-secrets
user historian history
user curator curate
user reader legacy
user tagger tagged
for name in cem operator former intern leaver demoted; do user "$name" readwrite; done
mc admin group add old physicists ann@example.org bob
mc admin policy attach old detector --group physicists
mc admin group add old interns intern
mc admin group disable old interns

document tables "$(statement Allow GetObject,PutObject '*.csv')"
document cleanup "$(statement Allow DeleteObject,ListBucket 'papers,papers/*')"
document nightly "$(statement Allow GetObject,ListBucket 'legacy,legacy/*,papers/raw/*')"
account ann@example.org backup
account ann@example.org tables --policy tables.json
account ann@example.org cleanup --policy cleanup.json
account admin nightly --policy nightly.json
account former orphan
mc admin user disable old former
account bob paused
mc admin user svcacct disable old paused
