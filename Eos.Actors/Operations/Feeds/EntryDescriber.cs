using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.FeedProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Describes entries, addressed by directory id, as root.</summary>
/// <param name="tree">The tree outside of which directories count as removed, or null for no limit.</param>
internal sealed class EntryDescriber(DirectoryId? tree, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    private const int MaxBytes = 2 << 20;

    private static readonly Description Gone = new(null, Errno.NoEntry, "the directory no longer exists");

    private bool? _hasFindings;

    /// <summary>Whether earlier S3 versions and delete markers are described too.</summary>
    public bool HasHistory { get; init; }

    public async Task<Described> DescribeAsync(OpId op, ImmutableArray<TreeName> names) =>
        new(op, await DescribeUpToLimitAsync(names, DescribeAsync), "");

    /// <summary>Lists the page after a name. A removed directory yields one description with ENOENT.</summary>
    public async Task<Described> ListAsync(OpId op, TreeName after)
    {
        var query = new DirectoryProtocol.ReadPage(after.Directory, Facts.NewOp(), after.Name, MaxNames);
        var reply = await ReadAsync(after.Directory, query);
        if (reply is DirectoryProtocol.Refused unread)
            return new(op, [new(null, Errno.TryAgain, unread.Text)], "");
        if (reply is not DirectoryProtocol.Page page || !await IsInTreeAsync(page.Self))
            return new(op, [Gone], "");
        var entries = page.Entries.RemoveAll(entry => !IsDescribed(page.Self, entry.Name));
        var described = await DescribeUpToLimitAsync(entries, entry => DescribeAsync(page.Directory, entry));
        var next =
            described.Length < entries.Length ? entries[described.Length - 1].Name
            : page.More ? page.Entries[^1].Name
            : "";
        return new(op, described.RemoveAll(one => one is { Entry: null, Why: Errno.None }), next);
    }

    /// <summary>Describes as many leading items as fit into a message, and at least one.</summary>
    private async Task<ImmutableArray<Description>> DescribeUpToLimitAsync<T>(
        ImmutableArray<T> items,
        Func<T, Task<Description>> describe
    )
    {
        var (all, room) = (new List<Description>(), MaxBytes);
        foreach (var some in items.Chunk(Facts.Settings.WalkWidth).TakeWhile(_ => room > 0))
        {
            foreach (var one in (await Task.WhenAll(some.Select(describe))).TakeWhile(_ => room > 0))
            {
                all.Add(one);
                room -= one.Entry?.Bytes ?? 0;
            }
        }

        return [.. all];
    }

    /// <summary>Queries a directory, initializing it from its parent's entry if it has never been used.</summary>
    private async Task<DirectoryProtocol.IReply?> ReadAsync(DirectoryId directory, IForDirectory query)
    {
        var reply = await AskAsync(query);
        if (reply is not DirectoryProtocol.Unborn)
            return reply;
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return reply;
        if (
            await AskAsync(Lookup(spot.Directory, spot.Name)) is not DirectoryProtocol.Found { Entry: ChildEntry child }
        )
            return reply;
        Learn(spot.Directory, child);
        return await AskAsync(query);
    }

    private async Task<Description> DescribeAsync(TreeName name)
    {
        var reply = await ReadAsync(name.Directory, Lookup(name.Directory, name.Name));
        if (reply is not DirectoryProtocol.Found found || !await IsInTreeAsync(found.Self))
            return Gone;
        if (name.Name.Length == 0)
            return await DescribeSelfAsync(found.Self);
        return found.Entry is { } entry && IsDescribed(found.Self, name.Name)
            ? await DescribeAsync(name.Directory, entry)
            : new(null);
    }

    /// <summary>Describes a directory with its settings. A tree's top gets the restrictions of its ancestors.</summary>
    private async Task<Description> DescribeSelfAsync(DirectoryRecord directory)
    {
        var ancestors = new List<DirectoryRecord>();
        for (var at = directory; directory.Id == tree && at.Id != DirectoryId.Root; at = ancestors[^1])
        {
            if (await AskAsync(Lookup(at.Parent, "")) is not DirectoryProtocol.Found parent)
                return new(null, Errno.TryAgain, "a directory above the tree cannot be read");
            ancestors.Add(parent.Self with { Attributes = await EffectiveAsync(parent.Self) });
        }

        var described = WithLinkedAttributes(directory);
        if (ancestors.Count > 0)
        {
            if (await AscendAsync(directory.Id, []) is not { } path)
                return new(null, Errno.TryAgain, "the path of the tree cannot be read");
            described = MirroredTop.Narrow(described, path, ancestors, Facts.Users());
        }

        return new(EntryOf("", described) with { Settings = $"{await ReadSettingsAsync(directory)}" });
    }

    private bool IsDescribed(DirectoryRecord directory, string name) =>
        TreeRules.IsMember(directory, name) || (HasHistory && EntryRoles.OfName(name).IsObjectHistory());

    public async Task<QuotaAndBin> ReadSettingsAsync(DirectoryRecord directory)
    {
        var quota = directory.IsQuotaNode
            ? await AskAsync(new QuotaProtocol.ReadQuota(directory.Id, Facts.NewOp())) as QuotaProtocol.QuotaRead
            : null;
        return new(
            directory.Attributes.ContainsKey(RecycleBin.Key) || RecycleBin.PolicyOf(Facts.Instance()).Enforced,
            directory.Attributes.ContainsKey(QuotaRules.EnforceKey),
            quota?.Book.Limits.ToArray()
        );
    }

    /// <summary>Adds what only a file's own site needs to know.</summary>
    private async Task<TreeEntry> DescribeAsync(string name, FileRecord file, bool isAway)
    {
        var entry = TreeEntry.Of(name, file, SharedNames.CountIn(file) > 1) with { IsAway = isAway };
        if (tree is not null)
            return entry;

        var findings =
            file.Content.Size > 0 && (_hasFindings ??= await HasFindingsAsync())
                ? await ServiceRows.ReadFindingsAsync(Context, file.Id)
                : [];
        var isLost =
            file.Content.Size > 0 && Facts.Places.Evaluate(file.Content, findings).State == Scheduling.FileState.Lost;
        return entry.WithExplicitVersion() with { IsLost = isLost };
    }

    private async Task<bool> HasFindingsAsync() =>
        await Context.ReadRowsAsync(ServiceRows.Findings, default, default, 1) is { Rows.IsEmpty: false };

    private async Task<Description> DescribeAsync(DirectoryId directory, DirectoryEntry entry)
    {
        if (entry is ChildEntry child)
        {
            var self = (await AskAsync(Lookup(child.Id, "")) as DirectoryProtocol.Found)?.Self ?? child.Seed;
            return new(EntryOf(entry.Name, WithLinkedAttributes(self)));
        }

        return await Shared.ResolveAsync(directory, entry) switch
        {
            LinkOutcome.Removed => new(null),
            LinkOutcome.Resolved(FileEntry { File: var file }, var home) => new(
                await DescribeAsync(entry.Name, file, isAway: home != directory) with
                {
                    LinkedBy = ((FileEntry)entry).File.Attributes.GetValueOrDefault(HardLinkRules.CreatorKey, ""),
                }
            ),
            _ => new(null, Errno.TryAgain, $"the target of the hard link '{entry.Name}' was not found"),
        };
    }

    private TreeEntry EntryOf(string name, DirectoryRecord directory) =>
        TreeEntry.Of(name, directory, Facts.Roster()?.Store ?? "");

    /// <summary>Adds a directory's linked attributes, which the other site cannot resolve.</summary>
    private DirectoryRecord WithLinkedAttributes(DirectoryRecord directory) =>
        directory with
        {
            Attributes = AttributeRules.Effective(Caller, directory),
        };

    /// <summary>Checks tree membership via ancestors, as a newly arrived directory may not be marked yet.</summary>
    private async Task<bool> IsInTreeAsync(DirectoryRecord? directory)
    {
        for (
            var depth = 0;
            tree is not null && directory is { Tree.Value: 0, Parent.Value: > 0 } && depth < EosPath.MaxPath;
            depth++
        )
        {
            var parent = (await AskAsync(Lookup(directory.Parent, "")) as DirectoryProtocol.Found)?.Self;
            if (
                parent is { HoldsProc: true }
                && await AskAsync(Lookup(parent.Id, "proc")) is DirectoryProtocol.Found { Entry: ChildEntry proc }
                && proc.Id == directory.Id
            )
                return false;
            directory = parent;
        }

        return tree is null || directory?.Tree == tree;
    }
}

/// <summary>Describes the entries of a tree to its mirror.</summary>
internal sealed class DescribeOperation(Describe request, Identity.VirtualIdentity who, OperationFacts facts)
    : FeedOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(DirectoryRecord directory, TreeSettings tree)
    {
        if (directory.Id != directory.Tree || tree.IsOpen)
            return Refuse(Errno.Invalid, $"{request.Path}: is not the top of a tree; see 'eos tree add'");
        if (request.Names.Length is 0 or > MaxNames)
            return Refuse(Errno.Invalid, $"a request must have 1 to {MaxNames} names");
        var wantsSite = request.KnownSite.Length > 0;
        var describer = new EntryDescriber(directory.Tree, Facts, Context) { HasHistory = wantsSite };
        var described = await (
            request.IsListing ? describer.ListAsync(Op, request.Names[0]) : describer.DescribeAsync(Op, request.Names)
        );
        if (!wantsSite)
            return described;

        // The accounts are read last, so that they include the owners of the entries.
        var (site, digest) = PeerSite.Encode(Facts.Instance(), Store, Facts.Settings.Instance);
        return SiteParts.AddTo(described, request, site, digest) with
        {
            Applied = request.WantsApplied ? $"{await AppliedChanges.ReadAsync(Context, directory.Id)}" : "",
        };
    }
}
