using System.CommandLine;
using System.Globalization;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>attr</c> command, which manages extended attributes. They control how a directory's files are stored and who
/// may access them.
/// </summary>
internal static class AttrCommand
{
    private const string LinkKey = "sys.attr.link";

    /// <summary>The max number of directories whose attributes are requested concurrently.</summary>
    private const int MaxConcurrency = 16;

    /// <summary>The attributes that <c>default=replica</c> expands to, as in CERN EOS.</summary>
    private static readonly KeyValuePair<string, string>[] Replica =
    [
        new("sys.forced.blocksize", "4k"),
        new("sys.forced.checksum", "adler"),
        new("sys.forced.layout", "replica"),
        new("sys.forced.nstripes", "2"),
        new("sys.forced.space", "default"),
    ];

    public static Command Build(Session session) =>
        new(
            "attr",
            "Manage extended attributes. The size limit is 64 KiB per value (EINVAL) and "
                + "256 KiB per file or directory (ENOSPC)."
        )
        {
            List(session),
            Get(session),
            Set(session),
            Remove(session),
            Link(session),
            Unlink(session),
            Fold(session),
        };

    private static Command List(Session session)
    {
        var recursive = Recursive();
        var path = new Argument<string>("path");
        var command = new Command("ls", "List all attributes, one key=\"value\" per line.") { recursive, path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                if (parsed.GetValue(recursive))
                    return await ListRecursivelyAsync(session, session.Path(parsed.GetValue(path)!), cancel);
                Print(
                    session,
                    "ls",
                    await session.Client.AttributesAsync(session.Path(parsed.GetValue(path)!), cancel)
                );
                return 0;
            }
        );
        return command;
    }

    private static Command Get(Session session)
    {
        var key = new Argument<string>("key");
        var path = new Argument<string>("path");
        var command = new Command("get", "Print an attribute. Fails with ENODATA if it is not set.") { key, path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var wanted = parsed.GetValue(key)!;
                var attributes = await session.Client.AttributesAsync(session.Path(parsed.GetValue(path)!), cancel);
                if (!attributes.TryGetValue(wanted, out var value))
                    throw new EosException(Errno.NoData, $"attribute '{wanted}' of {parsed.GetValue(path)} is not set");
                Print(session, "get", [new(wanted, value)]);
                return 0;
            }
        );
        return command;
    }

    private static Command Set(Session session)
    {
        var recursive = Recursive();
        var onlyNew = Symbols.Flag("-c", "Fail with EEXIST if the attribute is already set.");
        var pair = new Argument<string>("key=value")
        {
            Description =
                "The attribute and its value. The shorthand default=replica, "
                + $"{string.Join(", ", CodedLayout.Named.Select(layout => layout.Name))} or rs:K+M sets "
                + "all attributes of the layout.",
        };
        var path = new Argument<string>("path");
        var command = new Command("set", "Set an attribute.") { recursive, onlyNew, pair, path };
        var preview = Preview.OfLayout(session);
        preview.AddTo(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var typed = parsed.GetValue(pair)!;
                var target = session.Path(parsed.GetValue(path)!);
                var attributes = ParsePairs(typed);
                if (!await preview.ShowAsync(parsed, session.Options.Form, [target], attributes, cancel))
                    return 0;

                var fresh = parsed.GetValue(onlyNew);
                var code = 0;
                if (parsed.GetValue(recursive))
                    code = await TreeProgress.ShowAsync(session, "changed", take =>
                        session.Client.ChangeAttributesOfTreeAsync(target, attributes, "", fresh, take, cancel)
                    );
                else
                    await session.Client.SetAttributesAsync(target, attributes, fresh, cancel);
                foreach (var (key, value) in code == 0 ? attributes : [])
                    session.Out.WriteLine($"success: set attribute '{key}'='{value}' in file/directory {target}");
                return code;
            }
        );
        return command;
    }

    private static Command Remove(Session session)
    {
        var recursive = Recursive();
        var key = new Argument<string>("key");
        var path = new Argument<string>("path");
        var command = new Command("rm", "Remove an attribute. Fails with ENODATA if it is not set.")
        {
            recursive,
            key,
            path,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var target = session.Path(parsed.GetValue(path)!);
                var name = parsed.GetValue(key)!;
                var code = 0;
                if (parsed.GetValue(recursive))
                    code = await TreeProgress.ShowAsync(session, "changed", take =>
                        session.Client.ChangeAttributesOfTreeAsync(target, [], name, take: take, cancel: cancel)
                    );
                else
                    await session.Client.RemoveAttributeAsync(target, name, cancel);
                if (code == 0)
                    session.Out.WriteLine($"success: removed attribute '{name}' from file/directory {target}");
                return code;
            }
        );
        return command;
    }

    private static Command Link(Session session)
    {
        var origin = new Argument<string>("origin")
        {
            Description = "The directory to link to. Its attributes apply unless they are set locally.",
        };
        var path = new Argument<string>("path");
        var command = new Command("link", "Inherit attributes from another directory through a link.") { origin, path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var from = session.Path(parsed.GetValue(origin)!);
                var target = session.Path(parsed.GetValue(path)!);
                await session.Client.SetAttributesAsync(target, [new(LinkKey, from)], cancel: cancel);
                session.Out.WriteLine($"success: set attribute '{LinkKey}'='{from}' in file/directory {target}");
                return 0;
            }
        );
        return command;
    }

    private static Command Unlink(Session session)
    {
        var path = new Argument<string>("path");
        var command = new Command("unlink", "Remove the link to another directory's attributes.") { path };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var target = session.Path(parsed.GetValue(path)!);
                await session.Client.RemoveAttributeAsync(target, LinkKey, cancel);
                session.Out.WriteLine($"success: removed attribute '{LinkKey}' from file/directory {target}");
                return 0;
            }
        );
        return command;
    }

    private static Command Fold(Session session)
    {
        var path = new Argument<string>("path");
        var command = new Command("fold", "Remove local attributes that duplicate those of the linked directory.")
        {
            path,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                await session.Client.FoldAttributesAsync(session.Path(parsed.GetValue(path)!), cancel);
                return 0;
            }
        );
        return command;
    }

    /// <summary>Prints the path and the attributes of every directory in a tree.</summary>
    private static async Task<int> ListRecursivelyAsync(Session session, string path, CancellationToken cancel)
    {
        var done = await session.Client.FindAsync(
            path,
            new FindQuery { Files = false },
            async part =>
            {
                FindCommand.PrintErrors(session, part);
                foreach (var some in part.Rows.Chunk(MaxConcurrency))
                {
                    var attributes = await Task.WhenAll(
                        some.Select(row => session.Client.AttributesAsync(row.Path, cancel))
                    );
                    foreach (var (row, found) in some.Zip(attributes))
                        Print(session, "ls", found, row.Path);
                }
            },
            cancel
        );
        return (int)done.First;
    }

    private static Option<bool> Recursive() =>
        new("-r", "--recursive") { Description = "Apply to all subdirectories recursively." };

    private static KeyValuePair<string, string>[] ParsePairs(string typed)
    {
        var equals = typed.IndexOf('=');
        if (equals <= 0)
            throw new EosException(Errno.Invalid, $"attr set needs key=value, not '{typed}'");
        var key = typed[..equals];
        var value = Unquoted(typed[(equals + 1)..]);
        if (key != "default")
            return [new(key, value)];
        if (value == "replica")
            return Replica;
        return CodedLayout.Parse(value) is { } coded
            ? AttributesOf(coded)
            : throw new EosException(
                Errno.NotSupported,
                $"default={value} is not supported; use one of replica, {CodedLayout.Names}"
            );
    }

    /// <summary>
    /// Returns the attributes that a shorthand such as <c>default=raid6</c> expands to, as in CERN EOS.
    /// </summary>
    private static KeyValuePair<string, string>[] AttributesOf(CodedLayout layout) =>
        [
            new("sys.forced.blockchecksum", "crc32c"),
            new("sys.forced.blocksize", "1M"),
            new("sys.forced.checksum", "adler"),
            new("sys.forced.layout", layout.Name),
            new("sys.forced.nstripes", layout.Stripes.ToString(CultureInfo.InvariantCulture)),
            new("sys.forced.space", "default"),
        ];

    /// <param name="path">The path to include in the output when several directories are listed.</param>
    private static void Print(
        Session session,
        string verb,
        IEnumerable<KeyValuePair<string, string>> attributes,
        string? path = null
    )
    {
        if (session.Options.Form == Form.Json)
        {
            session.Out.WriteLine(AttributesJson.Write(verb, attributes, path));
            return;
        }
        if (path is not null)
            session.Out.WriteLine(path + ":");
        foreach (var (key, value) in attributes)
            session.Out.WriteLine(Line(key, value));
    }

    private static string Line(string key, string value) => $"{key}=\"{PlainText.OneLine(value)}\"";

    /// <summary>Removes quotes that enclose the whole value. Quotes inside the value are kept.</summary>
    private static string Unquoted(string value) =>
        value.Length >= 2 && value[0] == '"' && value[^1] == '"' ? value[1..^1] : value;
}
