using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the runbook after all files of the first-day instance, on three machines, were damaged.</summary>
public sealed class RansomwareTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    private const string Functions = """
        H=/eos/dev/home T=/eos/dev/teams/physics
        lab() { as $1 /usr/bin/python3 /mnt/repository/Eos.Tests/Support/Site/ransomware.py "${@:2}"; }
        bucket() {
          (. home/$1/s3.env; web --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
            -H x-amz-content-sha256:UNSIGNED-PAYLOAD -H content-type:text/plain "${@:3}" "https://host2:8445/$1-$2")
        }
        enter() { echo "$1's password" | as $1 eos login "$(admin user invite $1)"
          as $1 sh -ec 'eos s3 key add >s3.env; mkdir -p m; eos mount m --path /eos/dev'; }
        megabytes() { du -smc host?/srv | tail -1 | cut -f1; }
        look() {
          for user in ann bob cem; do
            lab $user describe m/home m/teams
            bucket $user 'data?policy=' 2>&1 | sed 's,<RequestId>[^<]*,,' || true
            for key in $(bucket $user data | grep -oP '<Key>\K[^<]+'); do
              echo $key; bucket $user data/$key -i | grep -viE '^(date|x-amz-(request-id|id-2|version-id)):'
            done
          done
          admin quota ls -m | grep -v /proc/ | grep -oP '\b(space|maxbytes|maxfiles)=\S+' | paste - - - | sort -u
          admin snapshot ls -m | grep -oP '(schedule|lock|paused|state)=\S*|name=monday'
        }

        """;

    [SiteFact("curl", "python3")]
    public async Task The_runbook_gives_back_all_that_users_saw_in_homes_teams_and_buckets()
    {
        await RunAsync(
            """
            admin snapshot schedule /eos/dev hourly=24 daily=30 monthly=12 --lock 7d
            for user in ann bob cem; do
              enter $user; lab $user fill m/home/$user; bucket $user data -X PUT
              [ $user != bob ] || bucket bob 'data?versioning=' -X PUT \
                -d '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
              for key in a d d/e/f; do bucket $user data/$key -X PUT -d "$key of $user" -H x-amz-meta-color:red; done
              bucket $user data/folder/ -X PUT -d ''
            done
            lab bob fill m/teams/physics; as ann eos share add $H/ann/shared --with bob
            admin snapshot create /eos/dev monday; look >before; megabytes >used
            has 'd/e/f of bob' "$(<before)"

            for user in ann bob cem; do
              lab $user damage m/home/$user
              for key in a new/ransom; do bucket $user data/$key -X PUT -d evil; done
              for key in d/e/f folder/; do bucket $user data/$key -X DELETE; done
            done
            lab bob damage m/teams/physics; as ann eos umount m
            bucket ann 'data?policy=' -X PUT -d '{"Version":"2012-10-17","Statement":[{"Effect":"Deny",
              "Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::ann-data/*"}]}'
            admin -b <<END
            chown -r ann:ann $H/bob
            chmod -r --files 777 $T
            quota set -g 99 -v 1k -p $H/ann
            quota rmnode --really-want -p $T
            rm -r -F --no-confirmation $H/cem
            rm -r -F --no-confirmation /eos/dev/s3/cem-data
            END
            """
        );
        Assert.Contains("monday", await site.FollowAsync(Guide.Runbook, "Files were deleted or encrypted"));
        Assert.Contains("widen   /eos/dev/home/bob/", await site.FollowAsync(Guide.Runbook, "Restore the files"));
        await RunAsync(
            """
            enter ann; look >after; diff before after >&2
            has $H/ann/db-wal "$(as ann eos recycle ls)"
            test $(($(megabytes) - $(<used))) -lt 128 # The holes alone would take 256.
            """
        );
    }

    private Task<string> RunAsync(string lines) => site.RunAsync(Functions + lines);
}
