using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>token</c> command, which issues or decodes a token.</summary>
internal static class TokenCommand
{
    public static Command Build(Session session)
    {
        var path = Text(
            "--path",
            "The file, or directory with a trailing slash, that the token grants access "
                + "to. Separate multiple paths with `://:`."
        );
        var expires = Text("--expires", Expiry.Description);
        var permission = Text("--permission", "The permissions to grant, as ACL flags (default: rx).");
        var owner = Text("--owner", "The user that the bearer acts as (root only).");
        var group = Text("--group", "The group that the bearer acts as (root only).");
        var tree = Symbols.Flag("--tree", "Grant access to the whole directory tree.");
        var origins = new Option<string[]>("--origin")
        {
            Description = "Restrict the token to clients that match host#name#protocol (regular expressions).",
        };
        var token = Text("--token", "Decode and print this token.");
        var command = new Command("token", "Issue and inspect tokens.")
        {
            path,
            expires,
            permission,
            owner,
            group,
            tree,
            origins,
            token,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var options = new Dictionary<string, string>();
                foreach (var option in new[] { path, permission, owner, group, token })
                    if (parsed.GetValue(option) is { } value)
                        options[option.Name.TrimStart('-')] = value;
                if (Expiry.TimestampOf(parsed.GetValue(expires), session.Clock) is { } timestamp)
                    options["expires"] = timestamp;
                if (parsed.GetValue(tree))
                    options["tree"] = "";
                if (parsed.GetValue(origins) is { Length: > 0 } given)
                    options["origin"] = string.Join('\n', given);
                foreach (var line in (await session.Client.AdministerAsync("token", "", [], options, cancel)).Lines)
                    session.Out.WriteLine(line);
                return 0;
            }
        );
        return command;
    }

    private static Option<string?> Text(string name, string description) => new(name) { Description = description };
}
