using System.CommandLine;
using System.Security.Cryptography;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>s3</c> commands, which manage keys, trust rules, the buckets of teams and public ones.</summary>
internal static class S3Command
{
    private const string Capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567",
        Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    public static Command Build(Session session) =>
        new("s3", "Manage S3 access.")
        {
            new Command("bucket", "Manage S3 buckets.")
            {
                AddBucket(session),
                Verb(session, new Command("ls", "List your and your teams' buckets, and those granted to either."), _ =>
                    []
                ),
            },
            new Command("key", "Manage S3 access keys.")
            {
                Add(session),
                Verb(session, new Command("ls", "List your and your teams' access keys. Root sees all."), _ => []),
                Verb(session, new Command("policy", "Print the policies of an access key.") { KeyIdArgument() }, _ =>
                    []
                ),
                Rotate(session),
                Verb(session, new Command("show", "Print an access key and its secret.") { KeyIdArgument() }, _ => []),
                Verb(session, new Command("rm", "Delete an access key.") { KeyIdArgument() }, _ => []),
            },
            new Command("public", "Serve public buckets while other anonymous access is off.")
            {
                Verb(session, new Command("ls", "List the buckets that the switch publishes."), _ => []),
                Verb(session, new Command("off", "Stop serving public buckets."), _ => []),
                SwitchOn(session),
                Verb(session, new Command("status", "Print whether public buckets are served."), _ => []),
            },
            new Command("trust", "Manage the rules that give temporary credentials for an issuer's tokens.")
            {
                AddRule(session),
                Verb(session, new Command("ls", "List the trust rules."), _ => []),
                Verb(session, new Command("rm", "Delete a trust rule and end its sessions.") { RuleArgument() }, _ =>
                    []
                ),
            },
        };

    private static Command AddBucket(Session session)
    {
        var team = new Option<string>("--team") { Description = "The team that owns the bucket.", Required = true };
        var name = new Argument<string>("name") { Description = "The bucket name." };
        var command = new Command("add", "Create a bucket in a team's directory.") { name, team };
        return Verb(session, command, parsed => [("team", parsed.GetValue(team))]);
    }

    private static Command SwitchOn(Session session)
    {
        var yes = Flag("--yes", "Publish the buckets that are already marked as public.");
        var command = new Command("on", "Serve public buckets. It first lists those that it would publish.") { yes };
        return Verb(session, command, parsed => [("yes", parsed.GetValue(yes) ? "" : null)]);
    }

    private static Argument<string> KeyIdArgument() => new("id") { Description = "The access key id." };

    private static Argument<string> RuleArgument() => new("name") { Description = "The name of the rule." };

    private static string NewSecret() => RandomNumberGenerator.GetString(Letters, 40);

    private static Command Add(Session session)
    {
        var user = Value("--user", "Create the key for this user (root only).");
        var group = Value("--group", "The group that owns objects written with the key.");
        var team = Value("--team", "Create a key that belongs to this team instead of a person.");
        var id = Value("--id", "The access key id, to import a key from another server.");
        var secret = Value("--secret", "The secret access key, to import a key from another server.");
        var expires = new Option<string>("--expires") { Description = Expiry.Description };
        var command = new Command("add", "Create an access key and print it as environment variables for AWS clients.")
        {
            user,
            group,
            team,
            id,
            secret,
        };
        var limits = new S3LimitOptions(command, "the key");
        command.Options.Add(expires);
        return Verb(session, command, parsed =>
            [
                ("user", parsed.GetValue(user)),
                ("group", parsed.GetValue(group)),
                ("team", parsed.GetValue(team)),
                .. limits.Read(parsed),
                ("expires", Expiry.TimestampOf(parsed.GetValue(expires), session.Clock)),
                ("id", parsed.GetValue(id) ?? "EOS" + RandomNumberGenerator.GetString(Capitals, 17)),
                ("secret", parsed.GetValue(secret) ?? NewSecret()),
            ]
        );
    }

    private static Command Rotate(Session session)
    {
        var secret = Value("--secret", "The new secret. Default: a random one.");
        var command = new Command("rotate", "Replace the secret of an access key, end its sessions, and print it.")
        {
            KeyIdArgument(),
            secret,
        };
        return Verb(session, command, parsed => [("secret", parsed.GetValue(secret) ?? NewSecret())]);
    }

    private static Command AddRule(Session session)
    {
        Option<string>[] values =
        [
            Value("--issuer", "The issuer, exactly as in the claim iss."),
            Value("--audience", "The value that the claim aud must contain."),
            Value("--subject", "The claim sub, or a pattern with * and ?."),
            Value("--user", "Sessions act as this user."),
            Value("--team", "Sessions act as a key of this team does."),
        ];
        var bound = Flag("--bound-users", "Sessions act as the user whose single sign-on has the token's subject.");
        var keys = Value("--keys", "The issuer's public keys (JWKS). Default: fetch them from the issuer.", "file");
        var command = new Command("add", "Map the tokens of an issuer to a user or team.") { RuleArgument() };
        foreach (var option in (Option[])[.. values, bound, keys])
            command.Options.Add(option);
        var limits = new S3LimitOptions(command, "its sessions");
        return Verb(session, command, parsed =>
            [
                .. values.Select(option => (option.Name.TrimStart('-'), parsed.GetValue(option))),
                ("bound-users", parsed.GetValue(bound) ? "" : null),
                ("keys", parsed.GetValue(keys) is { } file ? File.ReadAllText(file) : null),
                .. limits.Read(parsed),
            ]
        );
    }

    /// <summary>
    /// Returns the subcommand to send. An older node ignores the options that it does not know, and would create a key
    /// with more rights than requested, so such a key is added under a name that it rejects.
    /// </summary>
    private static string SubcommandOf(string verb, Command command, IEnumerable<string> options) =>
        (verb, command.Name) is ("key", "add") && options.Any(name => name is "team" or "policy" or "write-only")
            ? "add-extended"
            : command.Name;

    private static Command Verb(
        Session session,
        Command command,
        Func<ParseResult, (string Key, string? Value)[]> options
    )
    {
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var given = options(parsed)
                    .Where(one => one.Value is not null)
                    .ToDictionary(one => one.Key, one => one.Value!);
                var verb = command.Parents.Single().Name;
                var args = command
                    .Arguments.Select(arg => parsed.GetResult(arg)!.Tokens[0].Value)
                    .Prepend(SubcommandOf(verb, command, given.Keys));
                var report = await session.Client.AdministerAsync("s3", verb, args, given, cancel);
                Reports.Print(session, printing.Form(parsed, session), report);
                return 0;
            }
        );
        return command;
    }
}
