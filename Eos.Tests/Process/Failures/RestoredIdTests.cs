using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests restoring an <c>./eos up</c> instance from a checkpoint.</summary>
public sealed class RestoredIdTests
{
    [Fact]
    public async Task No_id_is_reused_after_two_restores_of_one_checkpoint_and_later_files_are_salvaged()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";
        var run = await script.RunAsync(
            """
            set -eo pipefail; trap './eos down' EXIT
            ./eos up
            port=$(./eos status | sed 's/.* redis=[^:]*:\([0-9]*\).*/\1/')
            password=$(sed -n 's/^eos.resp.password = "\(.*\)"/\1/p' data/node1/keytab)
            exec 3<>/dev/tcp/127.0.0.1/$port; printf 'auth %s\r\n' "$password" >&3; read -r ok <&3
            printf 'quarkdb-checkpoint %s\r\n' "$PWD/backup" >&3; read -r ok <&3
            for cluster in two three; do
              ./eos down; rm -r data/node1/qdb
              ./eos restore backup --cluster $cluster >&2
              ./eos up
              ./eos health | grep 'deletion is paused after a restore' >&2
              ./eos service release >&2
              while ./eos health | grep paused >&2; do sleep 0.2; done
              ./eos mkdir /eos/dev/d
              ./eos cp eos /eos/dev/d/f >&2
              for path in /eos/dev/d /eos/dev/d/f; do
                inode=$(./eos fileinfo $path -m | tr ' ' '\n' | sed -n 's/^ino=//p')
                ./eos fileinfo inode:$inode | grep -F $path >&2
                echo $inode
              done
            done
            until ./eos ns salvage >&2; do sleep 0.2; done
            ./eos cat "/eos/dev/lost+found/$(./eos ls /eos/dev/lost+found)" | cmp - eos
            """
        );

        Assert.True(run.Code == 0, run.Error);
        Assert.Equal(4, run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().Count());
    }

    [Fact]
    public async Task Uploads_that_were_completed_after_the_backup_are_salvaged_and_their_parts_are_not_lost()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";
        var run = await script.RunAsync(
            """
            set -eo pipefail; trap './eos down' EXIT; exec 3>&1 >&2
            ./eos up; ./eos user add ann
            export $(./eos s3 key add --user ann | grep -Eo 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\S+')
            s3() {
              curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
                -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X $1 "${@:3}" \
                "http://$(./eos status | sed 's/.* s3=\([^ ]*\).*/\1/')/bucket$2"
            }
            begin() { s3 POST "/$1?uploads=" | sed -n 's/.*<UploadId>\(.*\)<.UploadId>.*/\1/p'; }
            part() {
              s3 PUT "/$1?partNumber=$3&uploadId=$2" --data-binary @$4
              echo "<Part><PartNumber>$3</PartNumber><ETag>$(md5sum < $4 | cut -c-32)</ETag></Part>"
            }
            finish() { s3 POST "/$1?uploadId=$2" -H 'Content-Type: text/xml' -d "<CompleteMultipartUpload>$3</CompleteMultipartUpload>"; }
            head -c 6M /dev/urandom > large; head -c 1M /dev/urandom > small; s3 PUT ""
            one=$(begin one); only=$(part one $one 1 small)
            two=$(begin two); both=$(part two $two 1 large; part two $two 2 large)
            ./eos backup --folder $PWD/backups
            finish one $one "$only"; finish two $two "$both"
            until [ "$(find data/node1/fst -size 6M -printf '%h\n' | sort -u | wc -l)" = 1 ]; do sleep 0.2; done

            ./eos down; rm -r data/node1/qdb; ./eos restore backups/* --cluster two; ./eos up
            later=$(begin later); new=$(part later $later 1 small)
            until ./eos ns salvage --dry-run; do sleep 0.2; done
            ./eos ns salvage | tail -n 1 >&3
            ./eos ns salvage >&3
            finish later $later "$new"; s3 GET /later | cmp - small
            for name in $(./eos ls /eos/dev/lost+found); do ./eos cat /eos/dev/lost+found/$name | md5sum; done |
              sort | diff - <( (md5sum < small; cat large large | md5sum) | sort)

            # The last count of lost files may have preceded the removal of the ended parts.
            timeout 120 sh -c 'while ./eos health | grep "files are lost"; do sleep 1; done'
            ./eos ns check
            """
        );

        Assert.True(run.Code == 0, run.Error);
        Assert.Equal("ns salvage: 2 ended, 1 nameless, 1 upload\nns salvage: no differences\n", run.Output);
    }

    [Fact]
    public async Task A_restore_neither_revives_a_removed_user_nor_gives_salvaged_files_to_a_new_one()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";
        var run = await script.RunAsync(
            """
            set -eo pipefail; trap './eos down' EXIT; exec 3>&1 >&2
            uid() { ./eos user show $1 | grep uid: >&3; }
            restore() { ./eos down; rm -r data/node1/qdb; ./eos restore backups/* --cluster $1; ./eos up; }
            ./eos up; ./eos user add ann; ./eos backup --folder $PWD/backups
            ./eos user rm ann; ./eos user add bob; uid bob; ./eos -r bob bob cp eos /eos/dev/home/bob/f

            restore two
            ./eos user show ann | grep disabled
            ./eos user add cem; uid cem

            # Without the summaries, the salvage reserves the ids that own files.
            ./eos down; find data -name accounts.json -delete; restore three
            until ./eos ns salvage; do sleep 0.2; done
            ./eos user add dora; ./eos user show dora | grep 'uid: *70002'
            """
        );

        Assert.True(run.Code == 0, run.Error);
        Assert.Matches(@"^uid: +70001\nuid: +70002\n$", run.Output);
    }

    [Fact]
    public async Task A_restored_node_never_accepts_a_credential_that_its_disks_know_to_be_revoked()
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";
        var run = await script.RunAsync(
            """
            set -eo pipefail; trap './eos down' EXIT; exec 3>&1 >&2
            ./eos up; for name in ann bob cem; do ./eos user add $name; done; ./eos team add lab ann bob
            for name in ann bob cem; do ./eos s3 key add --user $name --id $name-key --secret 0123456789abcdef; done
            token=$(./eos token --path /eos/dev/ --tree --expires 1d)
            ./eos backup --folder $PWD/backups
            ./eos user disable ann; ./eos s3 key rm bob-key; ./eos team leave lab bob; ./eos key rotate; ./eos key retire
            address() { ./eos status | sed "s/.* $1=\([^ ]*\).*/\1/"; }
            list() {
              curl -s -o /dev/null -w '%{http_code}\n' --aws-sigv4 aws:amz:us-east-1:s3 -u $1-key:0123456789abcdef \
                -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' http://$s3/ || true
            }
            s3=$(address s3)

            # Only the disks know of the revocations. The keys are tried all through the start.
            ./eos down; rm -r data/node1/qdb data/node1/accounts*.json; ./eos restore backups/* --cluster two
            while [ ! -e started ]; do list ann; list bob; sleep 0.1; done >answers &
            ./eos up; touch started; wait
            [ $s3 = $(address s3) ]
            echo $(grep -c 200 answers) $(list ann) $(list bob) $(list cem) >&3
            ./eos team ls -m | grep -o 'members=\S*' >&3
            if EOSAUTHZ=$token ./eos ls /eos/dev/; then echo the token works >&3; fi
            ./eos config changelog | grep 'after a restore'
            """
        );

        Assert.True(run.Code == 0, run.Error);
        Assert.Equal("0 403 403 200\nmembers=ann\n", run.Output);
    }
}
