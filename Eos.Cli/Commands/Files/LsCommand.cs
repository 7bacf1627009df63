using System.CommandLine;
using Eos.Cli.Copying;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>ls</c> command. It reads page by page, so output starts before a large directory is fully read.
/// </summary>
internal static class LsCommand
{
    public static Command Build(Session session)
    {
        var longForm = Flag("-l", "Use the long format: mode, replicas, owner, group, size and date.");
        var all = Flag("-a", "Include names that begin with a dot.");
        var inode = Flag("-i", "Show inode numbers.");
        var checksum = Flag("-c", "Show the checksum; implies -l.");
        var copies = Flag("-y", "Show the number of copies on disk and tape; implies -l.");
        var human = Flag("-h", "With -l, print human-readable sizes such as 1.50 M. For help, use --help.");
        var directory = Flag("-d", "List the directory itself instead of its contents.");
        var numeric = Flag("-n", "Show numeric user and group ids.");
        var classify = Flag("-F", "Append a slash to directories.");
        var silent = Flag("-s", "Suppress output and only set the exit code.");
        var recursive = Flag("-R", "List subdirectories recursively.");
        var reverse = Flag("-r", ArgumentTexts.NoEffect);
        var byTime = Flag("-t", ArgumentTexts.NoEffect);
        var literal = Flag("-N", "--no-globbing", "Do not treat * ? [ ] as wildcards.");
        var path = new Argument<string[]>("path")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = $"By default the working directory, which is / at first. Your home is {HomePaths.Prefix}.",
        };
        var command = new Command("ls", "List directories.")
        {
            longForm,
            copies,
            all,
            inode,
            checksum,
            human,
            directory,
            numeric,
            classify,
            silent,
            recursive,
            reverse,
            byTime,
            literal,
            path,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var style = new ListingStyle(
                parsed.GetValue(longForm),
                parsed.GetValue(inode),
                parsed.GetValue(checksum),
                parsed.GetValue(numeric),
                parsed.GetValue(human),
                parsed.GetValue(classify)
            )
            {
                Copies = parsed.GetValue(copies),
            };
            var paths = parsed.GetValue(path) is { Length: > 0 } given ? given : ["."];
            if (paths is ["."] && session is { Directory: "/", Options.Login: not null, ShowsProgress: true })
                session.Terminal.Error.WriteLine($"note: this is /; 'eos ls {HomePaths.Prefix}' lists your home");
            if (paths is [var only])
                return await ListAsync(only);

            var code = 0;
            foreach (var typed in paths)
            {
                try
                {
                    if (
                        form == Form.Human
                        && !parsed.GetValue(silent)
                        && !parsed.GetValue(directory)
                        && !parsed.GetValue(recursive)
                    )
                        session.Out.WriteLine($"{PlainText.Name(typed)}:");
                    code = Math.Max(code, await ListAsync(typed));
                }
                catch (EosException failure) when (failure.Why != Errno.NoNetwork)
                {
                    code = Failure.Report(session.Terminal, form, failure);
                }
            }
            return code;

            async Task<int> ListAsync(string typed)
            {
                if (parsed.GetValue(recursive) && !parsed.GetValue(directory))
                {
                    return await new TreeListing(session, style.IsDetailed, parsed.GetValue(all)).RunAsync(
                        session.Path(typed),
                        typed,
                        async (name, entries) =>
                        {
                            if (form == Form.Human && !parsed.GetValue(silent))
                                session.Out.WriteLine(name);
                            await PrintAsync(session, form, style, parsed.GetValue(silent), entries);
                        },
                        cancel
                    );
                }
                var entries = parsed.GetValue(directory)
                    ? SingleEntry(session, session.Path(typed), cancel)
                    : Entries(
                        session,
                        session.Path(typed),
                        style.IsDetailed,
                        parsed.GetValue(all),
                        !parsed.GetValue(literal),
                        cancel
                    );
                await PrintAsync(session, form, style, parsed.GetValue(silent), entries);
                return 0;
            }
        });
        return command;
    }

    private static async Task PrintAsync(
        Session session,
        Form form,
        ListingStyle style,
        bool silent,
        IAsyncEnumerable<Entry> entries
    )
    {
        var rows = new List<Pairs>();
        var now = Instant.From(TimeProvider.System.GetUtcNow());
        await foreach (var entry in entries)
        {
            if (silent)
                continue;
            if (form == Form.Json)
                rows.Add(EntryText.Record(entry));
            else if (form == Form.Monitoring)
                session.Out.WriteLine(EntryText.Record(entry).Line());
            else
                session.Out.WriteLine(EntryText.Line(entry, style, session.Names, now, TimeZoneInfo.Local));
        }
        if (form == Form.Json && !silent)
            session.Out.WriteLine(Pairs.Envelope(rows));
    }

    private static async IAsyncEnumerable<Entry> SingleEntry(
        Session session,
        string path,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        yield return (await session.Client.StatAsync(path, cancel)) with
        {
            Name = path == "/" ? path : RemotePath.Name(path),
        };
    }

    internal static async IAsyncEnumerable<Entry> Entries(
        Session session,
        string path,
        bool detailed,
        bool all,
        bool globbing,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        if (globbing && await GlobExpander.IsPatternAsync(session.Client, path, cancel))
        {
            var found = false;
            await foreach (var entry in GlobExpander.EntriesAsync(session.Client, path, detailed, cancel))
            {
                found = true;
                yield return entry;
            }
            if (found)
                yield break; // Without a match, the listing below reports an error for the literal path.
        }
        var first = true;
        await foreach (var entry in session.Client.ListAsync(path, detailed, cancel))
        {
            // If the path is a file, it is listed alone, without "." and "..".
            if (first && all && !(entry.Kind != EntryKind.Directory && entry.Name == RemotePath.Name(path)))
                foreach (var dots in await DotEntriesAsync(session, path, cancel))
                    yield return dots;
            first = false;
            if (all || !entry.Name.StartsWith('.'))
                yield return entry;
        }
        if (first && all)
            foreach (var dots in await DotEntriesAsync(session, path, cancel))
                yield return dots;
    }

    private static async Task<Entry[]> DotEntriesAsync(Session session, string path, CancellationToken cancel) =>
        [
            (await session.Client.StatAsync(path, cancel)) with
            {
                Name = ".",
            },
            (await session.Client.StatAsync(RemotePath.Parent(path), cancel)) with
            {
                Name = "..",
            },
        ];
}
