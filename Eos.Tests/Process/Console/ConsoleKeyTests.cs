using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium how a user gets buckets, keys and passwords, and tells them apart.</summary>
[Collection(ThreeGuideNodesCollection.Name)]
public sealed class ConsoleKeyTests(ThreeGuideNodes site)
{
    private const string Curl = "curl -fsS --cacert ~/.config/eos/ca.pem",
        Credentials = "[data-route=credentials]";

    private GuideNode Node => site.First;

    [ChromiumAndAwsFact]
    public async Task A_member_creates_a_team_s_bucket_and_a_key_whose_block_makes_aws_work()
    {
        await using var ann = await Node.OpenConsoleAsync();
        await ann.ClickAsync("Buckets");
        await ann.SeesAsync("Endpoint: https://");
        await ann.ClickAsync("Create a bucket");
        await ann.Page.SelectAsync("dialog [name=team]", "physics");
        await ann.SubmitAsync(("name", "lab"));
        await ann.SeesAsync("Team physics", "tbody");
        await ann.CaptureAsync("buckets");

        await ann.ClickAsync("Create a key", "lab");
        await ann.Page.TypeAsync("dialog [name=prefix]", "raw/*\n");
        await ann.SeesAsync("* is not a wildcard", "dialog .problem");
        await ann.CaptureAsync("key-refused");
        await ann.SubmitAsync(("prefix", "raw/"));
        var block = await ann.SeesAsync("AWS_ENDPOINT_URL=https://127.0.0.1:", "dialog pre");
        await ann.CaptureAsync("key-block");
        await ann.ClickAsync("Close");

        Assert.Equal(
            GuideNode.Notes,
            await PasteAsync(block, "aws s3 cp --quiet notes.txt s3://lab/raw/; aws s3 cp s3://lab/raw/notes.txt -")
        );
        Assert.Equal(GuideNode.Notes, await Node.RunAsync("eos cat /eos/dev/teams/physics/lab/raw/notes.txt"));
        await ann.GoAsync("account");
        Assert.Contains("physics(team)", await ann.SeesAsync("from 127.0.0.1", "[data-route=s3]"));
        Assert.Matches(@"last used .* from 127\.0\.0\.1", await Node.RunAsync("eos s3 key ls"));

        await ann.GoAsync("buckets");
        await ann.ClickAsync("Delete", "lab");
        await ann.ClickAsync("Delete the bucket");
        await ann.SeesAsync("the bucket has objects", "dialog .problem");
        await PasteAsync(block, "aws s3 rm s3://lab/raw/notes.txt");
        await ann.SubmitAsync();
        Assert.DoesNotContain("lab", await Node.RunAsync("eos s3 bucket ls; eos ls /eos/dev/teams/physics"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task Only_its_owner_deletes_a_bucket_and_an_administrator_s_key_for_it_is_the_owner_s()
    {
        const string post = """
            async (route, body) => (await fetch(`api/${route}`,
                { method: 'POST', headers: { 'Content-Type': 'application/json' }, body })).status
            """;
        await using var ann = await Node.OpenConsoleAsync();
        Assert.Equal(200, await ann.Page.EvaluateFunctionAsync<int>(post, "buckets/add", """{"name":"of-ann"}"""));
        await Node.RunAsync("sudo eos user add dan");
        await using var dan = await Node.AcceptInvitationAsync("dan", "the password of Dan");
        Assert.Equal(403, await dan.Page.EvaluateFunctionAsync<int>(post, "buckets/remove", """{"name":"of-ann"}"""));

        await Node.RunAsync("sudo eos vid set membership dan +sudo");
        await dan.SeesAsync("People", "nav");
        Assert.Equal(400, await dan.Page.EvaluateFunctionAsync<int>(post, "s3/add", """{"bucket":"of-ann"}"""));
        await dan.GoAsync("buckets");
        await dan.ClickAsync("Read-only key", "of-ann");
        await dan.SubmitAsync();

        Assert.Matches(@" ann .*of-ann/, read-only", await Node.RunAsync("eos s3 key ls"));
        Assert.Empty(dan.Faults);
    }

    [ChromiumFact]
    public async Task Two_laptops_a_token_and_the_sessions_show_their_last_use_and_address()
    {
        const string home = "/eos/dev/home/ann";
        await Node.RunAsync(
            $"""
            eos cp notes.txt {home}/used; eos password new spare > /dev/null
            for number in 2 3; do
              secret=$(eos password new laptop$number)
              {Curl} --interface 127.0.0.$number -u "ann:$secret" -X PROPFIND -H Depth:0 https://host1:8444{home}/
            done
            token=$(eos token --path {home}/ --tree --expires 1h)
            {Curl} --interface 127.0.0.4 -H "Authorization: Bearer $token" \
              -X PROPFIND -H Depth:0 https://host1:8444{home}/
            """
        );
        await using var ann = await Node.OpenAsync($"{site.SecondOrigin}/console/#account");
        await ann.SeesAsync("Log in with password");
        await ann.Page.TypeAsync("[name=user]", "ann");
        await ann.Page.TypeAsync("[name=password]", "the password of Ann\n");

        await ann.SeesAsync("from 127.0.0.4", $"{Credentials} [data-key^='token:']");
        var passwords = await ann.TextOfAsync($"{Credentials} [data-key^='password:']");
        Assert.Matches(@"laptop2\s+created with [^\n]+\s+\d{4}-\S+ \S+\s+from 127\.0\.0\.2", passwords);
        Assert.Matches(@"laptop3\s+created with [^\n]+\s+\d{4}-\S+ \S+\s+from 127\.0\.0\.3", passwords);
        Assert.Matches(@"spare\s+created with [^\n]+\s+not recorded", passwords);
        foreach (var kind in (string[])["account", "login", "console"])
            await ann.SeesAsync("from 127.0.0.1", $"{Credentials} [data-key^='{kind}:']");
        await ann.Page.FocusAsync($"{Credentials} [data-key^='token:'] button");
        await ann.CaptureAsync("credentials");
        Assert.Matches(@"label=laptop3 used=\d\S+Z from=127\.0\.0\.3", await Node.RunAsync("eos password ls -m"));
        Assert.Matches(@"token:.* from=127\.0\.0\.4 origin=login:", await Node.RunAsync("eos user credentials -m"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task The_account_page_is_current_and_neither_repeats_nor_misreports_an_action()
    {
        await using var cem = await Node.AcceptInvitationAsync("cem", "the password of Cem");
        await cem.GoAsync("account");
        await cem.SeesAsync("Create an S3 key");
        await DoubleClickAsync(cem, "Create an S3 key");
        var key = Regex.Match(await cem.SeesAsync("AWS_", "dialog pre"), @"_KEY_ID=(\S+)").Groups[1].Value;
        await cem.ClickAsync("Close");
        await Node.RunAsync("sudo eos team add optics cem");
        await cem.SeesAsync("Team optics", "[aria-label='Your account']");
        Assert.Single(Regex.Matches(await Node.RunAsync("sudo eos user credentials cem"), "s3:"));

        await cem.ClickAsync("Revoke", "the chosen password\t");
        await cem.SeesAsync($"s3:{key}", "dialog .cost");
        await cem.ClickAsync("Cancel");

        await cem.ClickAsync("Key with a policy");
        await cem.SubmitAsync(
            ("policy", "{\"Statement\":\n[{\"Effect\":\"Allow\",\"Action\":\"s3:*\",\n\"Resource\":\"*\"}]}")
        );
        await cem.SeesAsync("export AWS_SECRET_ACCESS_KEY=", "dialog pre");
        await cem.ClickAsync("Close");

        // Another member may have chosen the secret of a team's key.
        await Node.RunAsync("sudo eos s3 key add --team optics --id odd --secret '$(false);0123456789'");
        await cem.ClickAsync("Show", "odd");
        await cem.SubmitAsync();
        Assert.Equal(
            "$(false);0123456789\n",
            await PasteAsync(await cem.SeesAsync("odd", "dialog pre"), "printenv AWS_SECRET_ACCESS_KEY")
        );
        await cem.ClickAsync("Close");

        await cem.ClickAsync("Change your password");
        await cem.Page.TypeAsync("dialog [name=password]", "the password of Cem");
        await cem.Page.TypeAsync("dialog [name=replacement]", "a new password");
        await cem.Page.TypeAsync("dialog [name=repeated]", "a new passwort\n");
        Assert.Equal(
            "The passwords differ.",
            await cem.Page.EvaluateExpressionAsync<string>(
                "document.querySelector('[name=repeated]').validationMessage"
            )
        );
        await cem.CaptureAsync("password");
        await cem.SubmitAsync(("repeated", "a new password"));

        var started = await Node.RunAsync($"{Curl} -X POST https://host1:8444/index.php/login/v2");
        var grant = Regex.Match(started, "#(device[^\"]+)").Groups[1].Value;
        await cem.GoAsync(grant);
        await cem.SeesAsync("Grant access");
        await DoubleClickAsync(cem, "Grant access");
        await cem.SeesAsync("The device has access.");
        await Node.RunAsync(
            "sudo eos user revoke cem --id $(sudo eos user credentials cem -m | grep -oP '^id=\\Kpassword:\\S+')"
        );
        Assert.Equal("", await cem.TextOfAsync(".problem"));
        await cem.Page.ReloadAsync();
        await cem.ClickAsync("Grant access");
        await cem.SeesAsync("this password was revoked", ".problem");
        Assert.Empty(cem.Faults);
    }

    private static Task DoubleClickAsync(BrowserTab tab, string label) =>
        tab.Page.EvaluateFunctionAsync(
            """
            (label) => {
              const button = [...document.querySelectorAll('button')].find((one) => one.innerText === label);
              button.click();
              button.click();
            }
            """,
            label
        );

    /// <summary>Runs a block and then a command as a user whose home has no settings.</summary>
    private Task<string> PasteAsync(string block, string command) =>
        Node.RunAsync($"(HOME=$(mktemp -d -p ~)\n{block}\n{command}\n)");

    private sealed class ChromiumAndAwsFactAttribute : FactAttribute
    {
        public ChromiumAndAwsFactAttribute() => Skip = new ChromiumFactAttribute().Skip ?? S3Programs.Missing;
    }
}
