using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the backup guide with restic and a real MinIO, on the three machines of the first day.</summary>
public sealed class BackupRehearsalTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    private const string Prelude = ". /mnt/repository/Eos.Tests/Support/Site/backup-site.sh\n";

    [SiteFact("restic", "minio", "aws", "boto3-python", "chromium", "setfacl", "setfattr")]
    public async Task A_site_gets_its_files_versions_and_rights_back_from_foreign_storage()
    {
        await PopulateAsync();
        await BackUpAsync();
        await RestorePartsAsync();
        await RefuseWiderAccessAsync();
        await RebuildAsync();
    }

    private static string Follow(string lines) => $"{Prelude}guide {lines} 2>&1 | tee said";

    private Task<string> RunAsync(string lines) => site.RunAsync(Prelude + lines);

    private Task<string> PopulateAsync() =>
        RunAsync(
            $$"""
            mkdir -p /etc/eos
            MINIO_ROOT_USER=minio MINIO_ROOT_PASSWORD=example-only MINIO_UPDATE=off \
              on box minio server /srv/minio >minio.log 2>&1 </dev/null &
            {{string.Concat(
                site.Links.Select(link => $"echo 'the password' | as {link.Key} eos login '{link.Value}'; ")
            )}}
            for user in ann bob cem; do keys $user; done
            mount_all; populate_files; populate_buckets
            soon curl -f http://box:9000/minio/health/ready
            describe >before
            has 'teams/physics/embargo'"'"': Permission denied' "$(files_of bob)"
            is 'first second' "$(old_contents | xargs)"
            is 4 "$(objects_of ann | grep -c "^get_object {'Key': 'table'")"
            """
        );

    private async Task BackUpAsync()
    {
        await site.FollowAsync(Guide.Backup, "Back up everything with restic", Follow);
        await RunAsync(
            """
            has "$ANN/scratch: is not in the backup, because it is excluded from snapshots" "$(<said)"
            has 'the last backup of the contents is' "$(admin health)"; has '(entries: 1)' "$(admin health)"
            browse "open:$(admin console | grep -oP 'https://\S+' | head -1)" 'see:The last backup of the contents is' \
              'open:https://host1:8443/console/#metadata' 'see:Entries left out'
            has 'overdue=0 lacking=1' "$(admin backup status -m)"
            ! admin snapshot ls | grep eos-backup; ! on host1 grep eos-backup /proc/mounts

            # Only the accounts may have changed, by a credential's last use.
            back_up 2>&1 | grep -P 'Files: +0 new, +[01] changed'

            fails 'true has not read /run/eos-backup/eos/dev' admin backup run -- true
            fails 'false has exited with code 1' admin backup run --every 1s -- false
            soon refused 'is due every 1 s; the last attempt failed: false has exited' \
              sh -c 'on host1 eos health; false'
            has "$TOP/teams: is not in the backup, because find has skipped it" \
              "$(admin backup run -- find . -name teams -prune -o -perm /077 2>&1)"
            has "$ANN/single: is not in the backup" "$(admin backup run -- find . -name single -o -perm /077 2>&1)"
            fails '.eos-backup, which a restore needs' admin backup run -- find . -name .eos-backup -o -perm /077
            fails 'has skipped accounts.jsonl' admin backup run -- find eos -perm /077
            admin backup run -- sh -c 'test -z "$(find . -perm /077 -o ! -user root)"'
            fails 'required privileges' as ann eos backup run --at view -- true
            back_up
            """
        );
    }

    private async Task RestorePartsAsync()
    {
        await RunAsync(
            """
            admin quota rmnode -p $TEAM --really-want; admin rm -rF --no-confirmation $TEAM
            fails 'must also restore' with_restic eos backup restore $TEAM --exact -- \
              restic restore latest --target . --include $TEAM/open
            fails 'was restored with 0 of its 31457280 bytes' with_restic eos backup restore $TEAM --exact -- \
              sh -c "restic restore latest --target . --include $TEAM; : >.$TEAM/open/large"
            fails 'No such file' admin ls $TEAM
            fails 'ermission denied' as ann sh -c 'ls m/.eos-restore.*'
            """
        );
        await site.FollowAsync(Guide.Backup, "Restore from restic", Follow);
        await RunAsync(
            """
            is third "$(as ann eos cat $ANN/old-notes.txt)"; has -rw------- "$(as ann ls -l m/home/ann/old-notes.txt)"
            admin rm -F $ANN/old-notes.txt

            # A single file returns with its versions, and a directory that exists gets what it lacks.
            admin rm -F $ANN/notes.txt $TEAM/embargo/result
            with_restic eos backup restore $ANN/notes.txt --exact -- \
              restic restore latest --target . --include "$ANN/notes.txt*" --include $ANN/.eos-backup
            fails 'pass --exact' restore $TEAM; restore $TEAM --exact
            describe | diff before -
            is '' "$(admin ls -a $TOP | grep eos-restore || true)"
            """
        );
    }

    private Task<string> RefuseWiderAccessAsync() =>
        RunAsync(
            """
            fails 'the name is in use' restore $TEAM/open/a
            restore $TEAM/embargo --to $TEAM/copy; fails 'ermission denied' as bob cat m/teams/physics/copy/result

            # A file may have been closed after the backup, so it returns private by default, with its versions.
            as ann eos share close "$TEAM/open/два слова"; admin rm -F "$TEAM/open/два слова" $ANN/notes.txt
            with_restic eos backup restore "$TEAM/open/два слова" -- \
              restic restore latest --target . --include $TEAM/open
            fails 'denied' as bob eos cat "$TEAM/open/два слова"
            with_restic eos backup restore $ANN/notes.txt -- restic restore latest --target . --include $ANN
            is 'first second' "$(old_contents | xargs)"

            # The directory no longer denies Bob.
            admin rm -F $TEAM/embargo/result; admin attr rm sys.acl $TEAM/embargo
            fails 'exists with other permissions' restore $TEAM --exact
            with_restic eos backup restore $TEAM/embargo/result --exact -- \
              restic restore latest --target . --include $TEAM/embargo
            fails 'ermission denied' as bob cat m/teams/physics/embargo/result
            is result "$(as ann cat m/teams/physics/embargo/result)"

            # The home of a hard link is not restored with it.
            admin rm -rF --no-confirmation $TEAM/open
            has "$TEAM/open/link: is now private" "$(restore $TEAM/open --exact 2>&1)"
            fails 'ermission denied' as bob cat m/teams/physics/open/link
            is twin "$(as bob cat m/teams/physics/open/b)"

            # A share that is newer than the backup does not open what returns.
            admin rm -F $ANN/project/plan; as ann eos share add $ANN/project --with bob
            with_restic eos backup restore $ANN/project/plan --exact -- \
              restic restore latest --target . --include $ANN/project
            fails 'denied' as bob eos cat $ANN/project/plan
            """
        );

    private async Task RebuildAsync()
    {
        await RunAsync(
            """
            unmount_all
            for host in host1 host2 host3; do kill -9 $(<$host/node); done
            for host in host1 host2 host3; do
              soon sh -c "! on $host ss -ltn | grep -q :8443"; rm -r $host/{lib,srv}/*
            done
            """
        );
        await site.FollowAsync(Guide.Backup, "Rebuild the instance from restic", Follow);
        await site.SetUpNodesAsync();
        await RunAsync("fails 'restore its accounts' restore $TOP/teams --exact");
        await site.FollowAsync(Guide.Backup, "Restore the accounts and the files", Follow);
        await RunAsync(
            """
            has "$ANN/scratch: is empty in the backup" "$(<said)"
            mount_all; describe | diff before -
            id=$(s3 ann s3api head-object --bucket runs --key locked --query VersionId --output text)
            fails AccessDenied s3 ann s3api delete-object --bucket runs --key locked --version-id $id
            fails 'only be restored into a new one' with_restic \
              sh -c 'restic dump latest /accounts.jsonl | eos backup restore-accounts -'
            admin user add dora; has uid=7000 "$(admin user ls -m | grep dora)"
            admin ns check; has ' uid=7000' "$(admin fileinfo $TEAM/open/link -m)"
            back_up; unmount_all
            """
        );
    }
}
