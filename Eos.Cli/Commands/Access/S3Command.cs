using System.CommandLine;
using System.Security.Cryptography;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>s3</c> commands, which manage access keys, the buckets of teams, and public buckets.</summary>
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
                Verb(session, new Command("ls", "List your access keys. Root sees those of all users."), _ => []),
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

    private static Command Add(Session session)
    {
        var user = Value("--user", "Create the key for this user (root only).");
        var group = Value("--group", "The group that owns objects written with the key.");
        var id = Value("--id", "The access key id, to import a key from another server.");
        var secret = Value("--secret", "The secret access key, to import a key from another server.");
        var bucket = Value("--bucket", "Limit the key to this bucket.");
        var prefix = Value("--prefix", "Limit the key to this prefix in the bucket.");
        var readOnly = Flag("--read-only", "Make the key read-only.");
        var expires = new Option<string>("--expires") { Description = Expiry.Description };
        var command = new Command("add", "Create an access key and print it as environment variables for AWS clients.")
        {
            user,
            group,
            id,
            secret,
            bucket,
            prefix,
            readOnly,
            expires,
        };
        return Verb(session, command, parsed =>
            [
                ("user", parsed.GetValue(user)),
                ("group", parsed.GetValue(group)),
                ("bucket", parsed.GetValue(bucket)),
                ("prefix", parsed.GetValue(prefix)),
                ("read-only", parsed.GetValue(readOnly) ? "" : null),
                ("expires", Expiry.TimestampOf(parsed.GetValue(expires), session.Clock)),
                ("id", parsed.GetValue(id) ?? "EOS" + RandomNumberGenerator.GetString(Capitals, 17)),
                ("secret", parsed.GetValue(secret) ?? RandomNumberGenerator.GetString(Letters, 40)),
            ]
        );
    }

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
                var args = command
                    .Arguments.Select(arg => parsed.GetResult(arg)!.Tokens[0].Value)
                    .Prepend(command.Name);
                var given = options(parsed)
                    .Where(one => one.Value is not null)
                    .Select(one => KeyValuePair.Create(one.Key, one.Value!));
                var verb = command.Parents.Single().Name;
                var report = await session.Client.AdministerAsync("s3", verb, args, given, cancel);
                Reports.Print(session, printing.Form(parsed, session), report);
                return 0;
            }
        );
        return command;
    }
}
