using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>The directory that a tree command applies to.</summary>
/// <param name="EnclosingTree">The id of the tree that contains the directory, or 0 if none does.</param>
internal sealed record TreeTop(DirectoryId Id, string Path, DirectoryId EnclosingTree, bool HasProc)
{
    /// <summary>The path of the enclosing tree, if the command has looked it up.</summary>
    public string EnclosingPath { get; init; } = "";

    public string Key => TreeSettings.KeyOf(Id);

    public Revision NoTree => Revision.Refuse(Errno.NoEntry, $"{Path}: is not the top of a tree; see 'eos tree ls'");

    public TreeSettings? SettingsIn(InstanceState now) =>
        now[TreeSettings.Section, Key] is { } text ? TreeSettings.Parse(text) : null;

    public Revision Set(TreeSettings tree) => Revision.Set(TreeSettings.Section, Key, $"{tree}");
}

/// <summary>Runs a command whose optional first argument is the top directory of a tree.</summary>
internal sealed class TreeOperation(AdminFacts admin, Func<TreeOperation, Task<IFinal>> run, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    public AdminFacts AdminContext => admin;

    /// <summary>The directory argument, or null if there is none.</summary>
    public TreeTop? Top { get; private set; }

    /// <summary>Whether the directory argument is not looked up, because it need not exist yet.</summary>
    public bool IgnoresDirectory { get; init; }

    /// <inheritdoc cref="OperationFacts.ExpiryTime"/>
    public Instant ExpiryTime => Facts.ExpiryTime;

    public static AdminVerb Verb(
        string noun,
        string verb,
        Func<TreeOperation, Task<IFinal>> run,
        AdminRight right = AdminRight.Root
    ) => new(noun, verb, right, f => AdminVerdict.Run(facts => new TreeOperation(f, run, facts)));

    public Task<T?> ReadAsync<T>(DirectoryId top, char kind)
        where T : class => TreeRows.ReadAsync<T>(Context, top, kind);

    /// <inheritdoc cref="PeerCheck.RunAsync"/>
    public async Task<Refusal?> CheckPeerAsync(MirrorSettings settings, string token, Identity.UserBook? users)
    {
        var check = PeerCheck.RunAsync(settings, token, users);
        await Context.WaitAsync(check);
        return await check;
    }

    public Task<Api.TreeCounts> MeasurePreservedAsync(DirectoryId mark) =>
        new TreeSnapshotStore(mark, Facts, Context).MeasureAsync();

    public Task<HeldSpace> MeasureSpaceAsync(DirectoryId mark) =>
        new TreeSnapshotStore(mark, Facts, Context).MeasureSpaceAsync();

    public Task<DirectoryId> AllocateMarkAsync() => TreeSnapshotStore.AllocateMarkAsync(Context);

    public async Task<string> PathOfAsync(DirectoryId top) =>
        await AscendAsync(top, []) is { } path ? $"{path}" : $"cid:{top.Value}";

    /// <summary>Returns the paths of the directories that still exist.</summary>
    public async Task<IEnumerable<string>> PathsOfAsync(IEnumerable<DirectoryId> directories)
    {
        var paths = new List<EosPath?>();
        foreach (var some in directories.Chunk(Facts.Settings.WalkWidth))
            paths.AddRange(await Task.WhenAll(some.Select(directory => AscendAsync(directory, []))));
        return paths.OfType<EosPath>().Select(path => $"{path}");
    }

    public Task<HistoryReport> ReadHistoryAsync(DirectoryId mark) => HistoryReport.ReadAsync(Context, mark);

    public Report Answer(IEnumerable<AdminRecord> records) => AdminOperation.Part(admin, Facts, [.. records], []);

    /// <summary>Changes a tree's settings. The change log records the command, but never a token.</summary>
    public async Task<IFinal> ChangeAsync(Func<TreeTop, InstanceState, Revision> revise, string? success = null)
    {
        if (Top is not { } top)
            return Refuse(Errno.Invalid, "the command needs a directory");
        var note = $"{admin.Request.Noun} {admin.Request.Verb} {top.Path}";
        return await ChangeInstanceAsync(now =>
            revise(top, now) is var revision
            && revision.Refusal is null
            && InstanceRows.Effective(now, revision) is not null
                ? revision with
                {
                    Note = note,
                }
                : revision
        ) ?? new Report(Op, [], [success ?? $"success: {note}"]);
    }

    /// <summary>Returns the specified tree, or all trees if none is specified.</summary>
    public async Task<List<(DirectoryId Id, string Path, TreeSettings Tree)>> ListAsync()
    {
        var trees = new List<(DirectoryId, string, TreeSettings)>();
        foreach (
            var (key, text) in Facts
                .Instance()
                .Section(TreeSettings.Section)
                .Where(tree => Top is null || tree.Key == Top.Key)
        )
            trees.Add((TreeSettings.IdOf(key), await PathOfAsync(TreeSettings.IdOf(key)), TreeSettings.Parse(text)));
        return trees;
    }

    protected override async Task<IFinal> RunAsync()
    {
        var text = admin.Word(0);
        if (Facts.Roster() is null)
            return Refuse(Errno.NotSupported, "trees require an instance with its own metadata store");
        if (text.Length == 0 || IgnoresDirectory)
            return await run(this);

        var (path, end) = await ParseAsync(text);
        (var found, end) = end is null ? await StatEntryAsync(path, follow: true) : new(end);
        var proc = $"/eos/{Facts.Settings.Instance}/proc";
        if (found is FoundDirectory { Record.InSnapshot: not null })
            return Refuse(Namespace.Authorization.SnapshotError, path);
        if (found is FoundDirectory { Record: var directory })
            Top = new(
                directory.Id,
                $"{found.Path}",
                directory.Tree,
                (Identity.Scopes.IsWithin(proc, $"{found.Path}") || Identity.Scopes.IsWithin($"{found.Path}", proc))
                    && $"{found.Path}/proc" != proc
            );
        else if (
            end is Refused { Why: Errno.NoEntry }
            && EntryNumber.IsOne(text)
            && EntryNumber.Parse(text).Number.Directory is { } removed
        )
            Top = new(removed, text, default, HasProc: true);
        return Top is null ? end ?? Refuse(Errno.NotADirectory, $"{text}: is not a directory") : await run(this);
    }
}
