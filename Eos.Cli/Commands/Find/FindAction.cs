using System.CommandLine;
using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>find</c> options that act on the matches instead of printing them.</summary>
internal sealed class FindAction
{
    /// <summary>The age after which an unfinished atomic upload is considered abandoned.</summary>
    private static readonly TimeSpan AbandonedUploadAge = TimeSpan.FromDays(1);

    /// <summary>The max number of entries that are processed concurrently.</summary>
    private const int MaxConcurrency = 16;

    private readonly Option<bool> _balance = new("-b")
    {
        Description = "Print the distribution of the matches across filesystems, groups and spaces.",
    };
    private readonly Option<string?> _purge = new("--purge")
    {
        Description =
            "With a number, keep only that many versions. With atomic, remove incomplete uploads older than one day.",
        HelpName = "atomic",
    };

    private readonly Option<int?> _stripes = new("--layoutstripes")
    {
        Description =
            "Set the replica count of matching files. Run `file adjustreplica` afterward to create the replicas.",
        HelpName = "n",
    };

    public FindAction(Command command)
    {
        command.Options.Add(_stripes);
        command.Options.Add(_balance);
        command.Options.Add(_purge);
    }

    public bool IsRequested(ParseResult parsed) =>
        parsed.GetValue(_balance) || parsed.GetValue(_purge) is not null || parsed.GetValue(_stripes) is not null;

    public Task<int> RunAsync(
        ParseResult parsed,
        Session session,
        string path,
        FindQuery query,
        CancellationToken cancel
    ) =>
        parsed.GetValue(_purge) switch
        {
            null when parsed.GetValue(_stripes) is { } stripes => StripesAsync(session, path, query, stripes, cancel),
            null => BalanceAsync(session, path, query, cancel),
            "atomic" => PurgeAtomicAsync(session, path, query, cancel),
            var number
                when int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var keep)
                    && keep >= -1 => PurgeVersionsAsync(session, path, query, number, cancel),
            var other => throw new EosException(
                Errno.Invalid,
                $"--purge {other}: expected atomic or the number of versions to keep (0 removes all, -1 uses the directory's setting)"
            ),
        };

    private static Task<int> StripesAsync(
        Session session,
        string path,
        FindQuery query,
        int stripes,
        CancellationToken cancel
    ) =>
        EachAsync(
            session,
            path,
            query with
            {
                Directories = false,
            },
            async (row, token) =>
            {
                await session.Client.ChangeLayoutAsync(row.Path, stripes, cancel: token);
                return [$"success: setting new stripe number to {stripes} for file {row.Path}"];
            },
            cancel,
            row => row.Kind == EntryKind.File
        );

    /// <summary>Runs an action concurrently on the files of a tree and prints the lines that it returns.</summary>
    public static Task<int> EachFileAsync(
        Session session,
        string path,
        Func<TreeRow, CancellationToken, Task<IEnumerable<string>>> act,
        CancellationToken cancel
    ) =>
        EachAsync(session, path, new FindQuery { Directories = false }, act, cancel, row => row.Kind == EntryKind.File);

    private static Task<int> PurgeVersionsAsync(
        Session session,
        string path,
        FindQuery query,
        string keep,
        CancellationToken cancel
    ) =>
        EachAsync(
            session,
            path,
            query with
            {
                Files = false,
                Directories = true,
                Name = @"^\.sys\.v#\.",
            },
            async (row, token) =>
            {
                await session.Client.AdministerAsync("file", "purge", [row.Path, keep], cancel: token);
                return [$"# purging {row.Path}"];
            },
            cancel
        );

    private static Task<int> PurgeAtomicAsync(Session session, string path, FindQuery query, CancellationToken cancel)
    {
        var old = Instant.From(TimeProvider.System.GetUtcNow()) - AbandonedUploadAge;
        return EachAsync(
            session,
            path,
            query with
            {
                Files = true,
                Directories = false,
                ChangedBefore = old,
                Name = @"^\.sys\.a#\.",
            },
            async (row, token) =>
            {
                await session.Client.RemoveAsync(row.Path, cancel: token);
                return [$"# purging atomic {row.Path}"];
            },
            cancel
        );
    }

    /// <summary>
    /// Runs an action concurrently on each batch of matches, pausing the traversal meanwhile. A failure is reported and
    /// does not stop the other entries.
    /// </summary>
    private static async Task<int> EachAsync(
        Session session,
        string path,
        FindQuery query,
        Func<TreeRow, CancellationToken, Task<IEnumerable<string>>> act,
        CancellationToken cancel,
        Func<TreeRow, bool>? isMeant = null
    )
    {
        var code = 0;
        var printing = new Lock();
        var done = await session.Client.FindAsync(
            path,
            query with
            {
                Detail = FindDetail.Paths,
            },
            async part =>
            {
                FindCommand.PrintErrors(session, part);
                await Parallel.ForEachAsync(
                    part.Rows.Where(isMeant ?? (_ => true)),
                    new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancel },
                    async (row, token) =>
                    {
                        try
                        {
                            var lines = await act(row, token);
                            lock (printing)
                                foreach (var line in lines)
                                    session.Out.WriteLine(line);
                        }
                        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
                        {
                            lock (printing)
                            {
                                if (failure.Why == Errno.NoEntry)
                                    return; // The entry was removed concurrently.
                                code = (int)failure.Why;
                                session.Terminal.WriteFailure(failure);
                            }
                        }
                    }
                );
            },
            cancel
        );
        return code != 0 ? code : (int)done.First;
    }

    private static async Task<int> BalanceAsync(Session session, string path, FindQuery query, CancellationToken cancel)
    {
        var views = (await session.Client.FilesystemsAsync(cancel)).Rows.ToDictionary(v => v.Id);
        var filesystems = new SortedDictionary<FsId, Sum>();
        var groups = new SortedDictionary<string, Sum>(StringComparer.Ordinal);
        var spaces = new SortedDictionary<string, Sum>(StringComparer.Ordinal);
        var done = await session.Client.FindAsync(
            path,
            query with
            {
                Directories = false,
                Detail = FindDetail.Records,
            },
            part =>
            {
                FindCommand.PrintErrors(session, part);
                foreach (var content in part.Rows.Select(r => r.File!.Content))
                {
                    foreach (var fs in content.Locations)
                    {
                        Add(filesystems, fs, content.Size);
                        if (!views.TryGetValue(fs, out var view))
                            continue;
                        Add(groups, view.Report.Identity.Group, content.Size);
                        Add(spaces, view.Report.Identity.Space, content.Size);
                    }
                }
                return ValueTask.CompletedTask;
            },
            cancel
        );
        foreach (var (fs, sum) in filesystems)
            session.Out.WriteLine($"fsid={fs} {sum}");
        foreach (var (group, sum) in groups)
            session.Out.WriteLine($"schedgroup={group} {sum}");
        foreach (var (space, sum) in spaces)
            session.Out.WriteLine($"space={space} {sum}");
        return (int)done.First;
    }

    private static void Add<TKey>(SortedDictionary<TKey, Sum> sums, TKey key, ulong bytes)
        where TKey : notnull
    {
        var sum = sums.GetValueOrDefault(key);
        sums[key] = new Sum(sum.Files + 1, sum.Bytes + bytes);
    }

    private readonly record struct Sum(ulong Files, ulong Bytes)
    {
        public override string ToString() =>
            string.Create(CultureInfo.InvariantCulture, $"nfiles={Files} volume={Bytes}");
    }
}
