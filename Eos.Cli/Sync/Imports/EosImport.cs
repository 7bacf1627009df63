using System.Collections.Concurrent;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Walks a tree of CERN's EOS, and imports its entries or counts what an ordinary sync has left of them. It holds only
/// the names of the directories from the top down to the current one.
/// </summary>
internal sealed class EosImport
{
    private readonly ImportContext _context;
    private readonly EosCommands _commands;
    private readonly EosSettings _settings;
    private readonly CancellationToken _cancel;
    private readonly EosSource _source;
    private readonly EosTarget _target;
    private readonly EosEntryCopy _copy;
    private readonly SurplusEntries _surplus;

    private EosImport(
        ImportContext context,
        EosCommands commands,
        EosSettings settings,
        string tree,
        CancellationToken cancel
    )
    {
        (_context, _commands, _settings, _cancel) = (context, commands, settings, cancel);
        _source = new(commands, cancel);
        _target = new(context.Client, cancel);
        _copy = new(context, _source, cancel);
        _surplus = new(context, commands, tree, cancel);
    }

    /// <summary>The paths of the target's quota nodes.</summary>
    private HashSet<string> QuotaNodes { get; init; } = [];

    public static async Task RunAsync(
        ImportContext context,
        XRootDDirectory source,
        string target,
        CancellationToken cancel
    )
    {
        using var commands = new EosCommands(source.Origin with { IsEos = true }, cancel);
        var isRoot = false;
        const string properties = "owners, modes, links and attributes";
        if (context.Options.CopiesAll)
            isRoot = await commands.IsRootAsync();
        else if (!await context.Omissions.AskAsync(properties, async () => isRoot = await commands.IsRootAsync()))
            return; // The server is not EOS.
        if (!isRoot && context.Options.CopiesAll)
            throw new EosException(
                Errno.NotPermitted,
                $"{source.PathOf("")}: --all requires a login that EOS maps to root"
            );
        if (!isRoot)
            context.Omissions.AddUnknown("ACLs and attributes", "only root is sure to see them all");

        var top = new ImportPaths(source.Path, target, "");
        var import = new EosImport(
            context,
            commands,
            await EosSettings.CreateAsync(context, top, cancel),
            target,
            cancel
        )
        {
            QuotaNodes = context.Options.CopiesAll ? await ListQuotaNodesAsync(context, cancel) : [],
        };
        await context.TryAsync(() => import.VisitDirectoryAsync(top, parent: null));
        await context.Removals.RunAsync(cancel);
        await context.Omissions.AskAsync(QuotaImport.Kind, () =>
            new QuotaImport(context, cancel).RunAsync(commands, source.Path, target)
        );
        if (context.Options.Checks)
            await new TreeCheck(context, commands, cancel).RunAsync(top);
    }

    private static async Task<HashSet<string>> ListQuotaNodesAsync(ImportContext context, CancellationToken cancel)
    {
        var limits = await context.Client.AdministerAsync("quota", "ls", [], [new("n", "")], cancel);
        return [.. limits.Records.Select(row => row["space"]?.TrimEnd('/')).OfType<string>()];
    }

    private async Task VisitDirectoryAsync(ImportPaths at, Folder? parent)
    {
        var found = await _source.ReadDirectoryAsync(at.From);
        if (!found.Entry.IsDirectory && parent is null)
            throw new EosException(Errno.NotADirectory, $"{_commands.Server.UrlOf(at.From)}: is not a directory");

        if (parent is null && _context.Options is { CopiesAll: true, Widens: false })
            found = found with { Entry = await LimitTopAsync(at, found.Entry) };

        var folder = await VisitAsync(at, found, parent);
        if (!found.Entry.IsDirectory)
            return;

        var directories = new ConcurrentQueue<string>();
        await _context.ForEachAsync(
            found.Names.ToAsyncEnumerable(),
            name => _context.TryAsync(() => VisitNameAsync(at, name, folder, directories)),
            _cancel
        );
        foreach (var name in directories.Order(StringComparer.Ordinal))
            await _context.TryAsync(() => VisitDirectoryAsync(at.Child(name), folder));

        if (!_context.Options.CopiesAll || await _target.DescribeAsync(at.To) is not { } copy)
            return;
        if (!_context.Options.IsDryRun && copy.Modified != found.Entry.Modified)
            await _target.SetTimeAsync(at.To, found.Entry.Modified);
        await _surplus.FindAsync(at, found);
    }

    /// <summary>Gives the top the restrictions of the directories above it, which are not imported.</summary>
    private async Task<SyncEntry> LimitTopAsync(ImportPaths at, SyncEntry top)
    {
        var ancestors = await EosSource.ListAncestorsAsync(_commands, at.From);
        var narrowed = new SourceAncestors(ancestors.ConvertAll(one => one.AsDirectory)).Narrow(top.AsDirectory);
        var limited = top with { Owner = narrowed.Owner, Mode = narrowed.Mode, Attributes = narrowed.Attributes };
        if (!limited.HasAccessOf(top) || !limited.HasAttributesOf(top))
            _context.Report.Warn($"{at.To}: {SyncAccess.AncestorsWarning}");
        return limited;
    }

    /// <param name="directories">Receives the name if it is that of a directory, which is visited later.</param>
    private async Task VisitNameAsync(
        ImportPaths parent,
        string name,
        Folder folder,
        ConcurrentQueue<string> directories
    )
    {
        var (at, excludes) = (parent.Child(name), _context.Options.Excludes);
        if (
            EosNames.HoldsVersions(name)
            && !excludes.Matches($"{parent.Relative}/{name[EosNames.Versions.Length..]}", false)
        )
            _context.Omissions.Add(Omissions.Versions, (await _commands.DescribeBrieflyAsync(at.From)).Count);
        if (EosNames.IsInternal(name) || excludes.Matches(at.Relative, isDirectory: false))
            return;
        if (name is "" or "." or ".." || name.Contains('/') || !EntryRoles.OfName(name).IsListed())
            throw new EosException(
                Errno.Invalid,
                $"{_commands.Server.UrlOf(at.From)}: skipped because its name is reserved"
            );

        if (await _commands.StatAsync(at.From) is not { IsDirectory: true })
            await VisitAsync(at, await _source.ReadFileAsync(at.From, folder.Source), folder);
        else if (!excludes.Matches(at.Relative, isDirectory: true))
            directories.Enqueue(name);
    }

    /// <returns>What the entries of a directory need to know about it.</returns>
    private async Task<Folder> VisitAsync(ImportPaths at, EffectiveEntry found, Folder? parent)
    {
        var (entry, above) = (found.Entry, parent?.Settings ?? SettingsScope.Top);
        if (!_context.Options.CopiesAll)
        {
            var existing = await _target.DescribeAsync(at.To);
            CountDifferences(entry, existing);
            return new(
                entry,
                _settings.Visit(at.To, entry, existing?.Attributes ?? NoOptions, above),
                uint.MaxValue,
                null
            );
        }

        var (wanted, copy) = await _copy.RunAsync(at, found, parent?.Mask ?? uint.MaxValue);
        var attributes = copy?.Attributes ?? NoOptions;
        var home = parent?.Home;
        if (entry.IsDirectory && (home?.Owner.Uid != wanted.Owner.Uid || QuotaNodes.Contains(at.To)))
            home = copy is null ? null : new(wanted.Owner, at.To);
        if (home?.Owner.Uid == wanted.Owner.Uid)
            _context.Quotas.Add(home.Owner, home.Path, wanted.Size, entry.IsDirectory ? 0ul : 1);
        return new(entry, _settings.Visit(at.To, entry, attributes, above), EosSource.MaskOf(attributes), home);
    }

    /// <summary>Counts what an ordinary sync has not copied of an entry.</summary>
    private void CountDifferences(SyncEntry entry, SyncEntry? copy)
    {
        var omissions = _context.Omissions;
        if (entry.Kind == LocalKind.Link)
        {
            omissions.Add("symbolic links", copy?.Kind == LocalKind.Link ? 0 : 1);
            return;
        }

        omissions.Add(Omissions.Owners, _context.Options.Owners.Apply(entry.Owner) == copy?.Owner ? 0 : 1);
        omissions.Add("modes", entry.Mode == copy?.Mode ? 0 : 1);
        var missing = entry.Attributes.Keys.Except((copy?.Attributes ?? NoOptions).Keys).ToList();
        omissions.Add("ACLs", missing.Count(key => EosAccessMap.AclKeys.Contains(key) || PosixAcl.IsKey(key)));
        omissions.Add(Omissions.Attributes, missing.Count(AttributeKeys.IsPlain));
    }

    /// <param name="Mask">The bits that the copy's <c>sys.mask</c> leaves.</param>
    private sealed record Folder(SyncEntry Source, SettingsScope Settings, uint Mask, OwnedTree? Home);

    /// <summary>A subtree of the copy whose directories have one owner and one quota node.</summary>
    private sealed record OwnedTree(Owner Owner, string Path);
}
