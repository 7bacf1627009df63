using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the guide "Connect your sign-on" with one node, an OpenID provider and Chromium.</summary>
public sealed class SignOnGuideTests : IAsyncLifetime
{
    private const string Prelude = """
        C=https://host1:8443/console/ T=/eos/dev/teams/optics
        provide() {
          on host1 oidc-node repository/Eos.Tests/Support/Site/provider.js "$1" >provider.log 2>&1 &
          echo $! >provider.pid
          soon on host1 curl -f "$1/.well-known/openid-configuration"
        }
        sign_on() { on host1 browse "open:$1" "click:$2" type:login=$3 type:password=any click:Sign-in see:Authorize click:Continue "${@:4}"; }
        ready() { soon on host1 curl -fk https://host1:8445/minio/health/ready; }
        follow() {
          sed -i 's,/etc/eos/,/mnt/host1/,; s,https://login.example.org,http://localhost:9400,; s,SECRET,secret,
            s,https://id.example.org,http://127.0.0.1:9400,' lines
          on host1 bash -e lines
        }
        """;

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("oidc-node", "chromium", "curl")]
    public async Task A_new_person_gets_a_home_and_her_teams_folder_and_loses_access_with_her_groups()
    {
        await RunAsync(
            """
            sed -i /^eos.oidc/d host1/eos.conf
            on host1 install -d -o eos /srv/eos
            on host1 sudo -u eos eos server --init --host host1 --disk /srv/eos
            on host1 systemctl start eos
            provide http://localhost:9400; ready
            """
        );
        await FollowAsync(Guide.SignOn, "Register Eos", "follow; ready");
        await FollowAsync(
            Guide.SignOn,
            "Admit people and link a team",
            """
            follow
            link=$(admin user add boss --admin); echo "https://host1:8443/#ca=${link#*ca=}" >url
            echo 'the plan' | admin cp - $T/plan.txt
            echo staff optics-lab >groups-of-mia
            sign_on $C 'Single sign-on' mia 'see:of 25' click:optics click:plan.txt 'see:the plan' click:Account 'see:--sso' \
              'click:Log out' 'see:Log in with password' 'run:echo staff >/mnt/groups-of-mia' \
              'click:Single sign-on' 'see:Shared with me' "open:$C#files?path=$T" 'see:no permission'

            on host1 browse "open:$link" 'type:password=a long password' 'type:repeated=a long password' 'click:Set the password' \
              click:People 'see:Dr. mia' 'see:must sign on within 90 days' 'see:follows optics-lab' 'see:staff;students'
            """
        );
        await FollowAsync(
            Guide.SignOn,
            "Sign on from a terminal",
            """
            echo students optics-lab >groups-of-me
            sed -i "s,URL,$(cat url)," lines
            on host1 as me bash -e /mnt/lines >shown 2>device & login=$!
            soon grep -q '^Open' device
            sign_on "$(cut -d' ' -f2 device)" Continue me see:Success
            wait $login
            has 'name:   me-' "$(cat shown)"; has 'days-left: 90' "$(cat shown)"
            echo notes | as me eos cp - /~/notes.txt
            admin snapshot create /eos/dev first
            is notes "$(as me eos cat /~/.snap/first/notes.txt)"
            is 'the plan' "$(as me eos cat $T/plan.txt)"
            """
        );
        await FollowAsync(
            Guide.SignOn,
            "When somebody leaves",
            """
            echo alumni >groups-of-me
            sign_on $C 'Single sign-on' me 'see:is suspended'
            soon refused suspended as me eos cat /~/notes.txt
            has 'suspended: 1' "$(follow)"
            """
        );
        await FollowAsync(
            Guide.SignOn,
            "If the issuer's URL changes",
            """
            kill "$(cat provider.pid)"; soon refused '' on host1 curl -f http://localhost:9400/
            provide http://127.0.0.1:9400
            sed -i s,localhost:9400,127.0.0.1:9400, host1/eos.conf; on host1 systemctl restart eos; ready
            has 'rebound 2 of 2' "$(follow)"
            echo students >groups-of-me
            sign_on $C 'Single sign-on' me see:notes.txt
            is notes "$(as me eos cat /~/notes.txt)"
            """
        );
    }

    private Task<string> RunAsync(string script) => _site.RunAsync($"{Prelude}\n{script}");

    /// <summary>Runs a script that finds the commands of a section in the file <c>lines</c>.</summary>
    private Task<string> FollowAsync(string page, string heading, string script) =>
        _site.FollowAsync(page, heading, _ => $"{Prelude}\n{script}");
}
