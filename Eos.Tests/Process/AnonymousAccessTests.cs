using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests whom an <c>./eos up</c> instance serves without credentials.</summary>
public sealed class AnonymousAccessTests
{
    private const string Functions = """
        set -ex; trap './eos down' EXIT
        at() { ./eos status | grep -o " $1=[^ ]*" | cut -d= -f2; }
        code() { curl -sL --noproxy '*' -o /dev/null -w '%{http_code}' "$@"; }

        """;

    [CurlFact]
    public Task A_new_instance_serves_only_clients_with_credentials_and_a_reset_closes_it_again() =>
        RunAsync(
            """
            ./eos up; echo text | ./eos cp - /eos/dev/f
            ./eos -r 4001 4001 touch /eos/dev/g && exit 1
            for port in http dav s3; do [ $(code http://$(at $port)/eos/dev/f) != 200 ]; done
            TOKEN=$(./eos token --path /eos/dev/ --tree --expires 1d)
            [ $(code "http://$(at http)/eos/dev/f?authz=$TOKEN") = 200 ]
            if command -v xrdcp; then
              xrdcp root://$(at root)//eos/dev/f - && exit 1
              [ $(xrdcp "root://$(at root)//eos/dev/f?authz=$TOKEN" -) = text ]
            fi
            ./eos health | grep anonymous && exit 1

            ./eos vid anonymous on
            [ $(code http://$(at http)/eos/dev/f) = 200 ]
            ./eos health | grep "^NOTE: .*'eos vid anonymous off'"
            ./eos config reset
            [ $(code http://$(at http)/eos/dev/f) = 403 ]
            """
        );

    [CurlFact]
    public Task An_open_trial_accepts_anonymous_writes_and_cannot_listen() =>
        RunAsync(
            """
            ./eos up --anonymous --listen && exit 1
            EOS_ANONYMOUS=on ./eos up; ./eos mkdir /eos/dev/d; echo old | ./eos cp - /eos/dev/d/f
            for path in f d/f; do [ $(code -X PUT -d text http://$(at http)/eos/dev/$path) = 201 ]; done
            exec 3<>/dev/tcp/$(at redis | tr : /); printf 'SET a b\r\n' >&3; head -1 <&3 | grep +OK; exec 3>&-

            ./eos down
            ./eos up --listen 2>&1 | grep 'anybody could change /eos/dev'
            ./eos status | grep 'pid=-'

            ./eos up; ./eos vid anonymous off; EOS_ANONYMOUS=on ./eos up
            [ $(code http://$(at http)/eos/dev/f) = 403 ]
            ./eos up --anonymous
            [ $(code http://$(at http)/eos/dev/f) = 200 ]
            """
        );

    private static async Task RunAsync(string commands)
    {
        using var script = StartScript.OfThisBuild();
        script["EOS_QUIET"] = "1";
        script["EOS_DATA"] = script.Of("data");
        script["EOS_UP_TIMEOUT"] = "240";

        var run = await script.RunAsync(Functions + commands);

        Assert.True(run.Code == 0, run.Output + run.Error);
    }
}
