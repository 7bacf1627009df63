using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Imports a tree of CERN's EOS with its owners, modes, links and ACLs. The copy follows the permission rules of its
/// source, in which the directory decides, even below a POSIX tree.
/// </summary>
internal sealed class EosImport(ImportContext context, EosSource source, CancellationToken cancel)
{
    /// <summary>A directory's path in the source, which lets later runs change its permissions.</summary>
    private const string SourceKey = "sys.import.source";

    private const string VersionsPrefix = ".sys.v#.";

    private static readonly uint PrivateFileMode = Modes.Parse("600");

    /// <summary>The names of unfinished uploads and of the files that hard links lead to.</summary>
    private static readonly string[] HiddenPrefixes = [".sys.a#.", "...eos.ino..."];

    /// <summary>The attributes that a new directory may inherit, and that would let other users in.</summary>
    private static readonly string[] InheritedKeys =
    [
        AttributeKeys.Link,
        "sys.owner.auth",
        PosixAcl.AccessKey,
        PosixAcl.DefaultKey,
    ];

    private readonly SyncOptions _options = context.Options;
    private readonly SyncReport _report = context.Report;
    private readonly EosTarget _target = new(context.Client, cancel);
    private readonly EosAccessMap _access = new(context.Options.Owners, context.DefaultOwner, context.Options.Widens);

    public static async Task RunAsync(
        ImportContext context,
        XRootDDirectory top,
        string target,
        CancellationToken cancel
    )
    {
        using var source = new EosSource(top.Origin with { IsEos = true }, cancel);
        var isRoot = false;
        const string properties = "owners, modes, links and attributes";
        if (context.Options.CopiesAll)
            isRoot = await source.IsRootAsync();
        else if (!await context.Omissions.AskAsync(properties, async () => isRoot = await source.IsRootAsync()))
            return; // The server is not EOS.
        if (!isRoot && context.Options.CopiesAll)
            throw new EosException(
                Errno.NotPermitted,
                $"{top.PathOf("")}: --all requires a login that EOS maps to root"
            );
        if (!isRoot)
            context.Omissions.AddUnknown("ACLs and attributes", "only root is sure to see them all");

        await context.TryAsync(() =>
            new EosImport(context, source, cancel).VisitDirectoryAsync(new(top.Path, target, ""))
        );
        await context.Omissions.AskAsync(QuotaImport.Kind, () =>
            new QuotaImport(context, cancel).RunAsync(source, top.Path, target)
        );
    }

    private async Task VisitDirectoryAsync(Paths at)
    {
        var found = await source.DescribeAsync(at.From);
        if (!found.Entry.IsDirectory)
            throw new EosException(Errno.NotADirectory, $"{source.Server.UrlOf(at.From)}: is not a directory");
        await VisitAsync(at, found.Entry, isHardLink: false);

        var children = found
            .Children.Select(child => child.Entry)
            .Where(entry => !HiddenPrefixes.Any(prefix => entry.Name.StartsWith(prefix, StringComparison.Ordinal)))
            .Where(entry =>
                !_options.Excludes.Matches($"{at.Relative}/{NameOf(entry)}", entry.IsDirectory && !HoldsVersions(entry))
            )
            .ToList();
        await context.ForEachAsync(
            children.Where(entry => !entry.IsDirectory).ToAsyncEnumerable(),
            VisitChildAsync,
            cancel
        );
        foreach (var directory in children.Where(entry => entry.IsDirectory))
            await VisitChildAsync(directory);

        Task VisitChildAsync(SyncEntry entry) => context.TryAsync(() => VisitListedAsync(at.Child(entry.Name), entry));

        static string NameOf(SyncEntry entry) =>
            HoldsVersions(entry) ? entry.Name[VersionsPrefix.Length..] : entry.Name;
    }

    private static bool HoldsVersions(SyncEntry entry) =>
        entry.IsDirectory && entry.Name.StartsWith(VersionsPrefix, StringComparison.Ordinal);

    private async Task VisitListedAsync(Paths at, SyncEntry listed)
    {
        if (HoldsVersions(listed))
            context.Omissions.Add(Omissions.Versions, (await source.DescribeAsync(at.From)).Files);
        else if (
            listed.Name is "" or "." or ".."
            || listed.Name.Contains('/')
            || !EntryRoles.OfName(listed.Name).IsListed()
        )
            throw new EosException(
                Errno.Invalid,
                $"{source.Server.UrlOf(at.From)}: skipped because its name is reserved"
            );
        else if (listed.IsDirectory)
            await VisitDirectoryAsync(at);
        else if (listed.Kind == LocalKind.Link)
            await VisitAsync(at, listed with { Attributes = NoOptions }, isHardLink: false);
        else
        {
            // A hard link's own record has neither the size nor the ACL of its file.
            var file = await source.DescribeAsync(at.From);
            var isHardLink = file.IsHardLink;
            var entry =
                isHardLink && await FolderOf(at).DescribeAsync(listed.Name, cancel) is { } real
                    ? listed with
                    {
                        Size = real.Size,
                        Modified = real.Modified,
                    }
                    : file.Entry with
                    {
                        Name = listed.Name,
                    };
            await VisitAsync(at, entry, isHardLink);
        }
    }

    private async Task VisitAsync(Paths at, SyncEntry entry, bool isHardLink)
    {
        entry = entry with { Attributes = await source.ResolveAsync(entry.Attributes) };
        var existing = await _target.DescribeAsync(at.To);
        var acting = entry
            .Attributes.Where(one => EosAccessMap.MayAct(one.Key))
            .Except(existing?.Attributes ?? NoOptions)
            .ToList();
        context.Omissions.Add("attributes that act", acting.Count);
        if (!_options.CopiesAll)
        {
            CountDifferences(entry, existing);
            return;
        }

        if (existing is not null && existing.Kind != entry.Kind)
            throw new EosException(Errno.Exists, $"{at.To}: is {existing.Kind.Text()}; remove it to copy its source");
        if (isHardLink)
            _report.Drop(at.To, new("hard links", "is a private copy of a hard link"));
        var wanted = _access.Apply(entry, isHardLink, omission => _report.Drop(at.To, omission));
        var (action, current) = entry.Kind switch
        {
            LocalKind.Directory => await CreateDirectoryAsync(at, existing),
            LocalKind.Link => await CreateLinkAsync(at, wanted, existing),
            _ => await CopyFileAsync(at, wanted, existing),
        };
        if (entry.IsDirectory)
            wanted = wanted with { Attributes = wanted.Attributes.Add(SourceKey, at.From) };
        if (current is not null && EosTarget.Differs(wanted, current))
        {
            action = action == SyncAction.None ? SyncAction.Update : action;
            if (!_options.IsDryRun)
                await _target.SetAsync(at.To, wanted, current);
        }

        _report.Record(action, at.To, action is SyncAction.Create or SyncAction.Replace ? wanted.Size : 0);
        foreach (var (key, value) in acting)
            _report.Suggest("eos", "attr", "set", $"{key}={value}", at.To);
    }

    /// <summary>Counts what an ordinary sync has not copied of an entry.</summary>
    private void CountDifferences(SyncEntry entry, SyncEntry? copy)
    {
        if (entry.Kind == LocalKind.Link)
        {
            context.Omissions.Add("symbolic links", copy?.Kind == LocalKind.Link ? 0 : 1);
            return;
        }

        context.Omissions.Add(Omissions.Owners, _options.Owners.Apply(entry.Owner) == copy?.Owner ? 0 : 1);
        context.Omissions.Add("modes", entry.Mode == copy?.Mode ? 0 : 1);
        var missing = entry.Attributes.Keys.Except((copy?.Attributes ?? NoOptions).Keys).ToList();
        context.Omissions.Add("ACLs", missing.Count(key => EosAccessMap.AclKeys.Contains(key) || PosixAcl.IsKey(key)));
        context.Omissions.Add("attributes", missing.Count(AttributeKeys.IsPlain));
    }

    /// <returns>The action, and the entry's new state, which is null if a dry run did not create it.</returns>
    private async Task<(SyncAction, SyncEntry?)> CreateDirectoryAsync(Paths at, SyncEntry? existing)
    {
        if (existing?.Attributes.GetValueOrDefault(SourceKey) == at.From)
            return (SyncAction.None, existing);

        // An interrupted run leaves a new directory with this mode.
        if (existing is not (null or { IsUnfinished: true, Owner.Uid: 0 }))
        {
            if (existing.IsOfTeam || existing.Attributes.ContainsKey(AttributeKeys.EnforceQuota))
                throw new EosException(
                    Errno.NotPermitted,
                    $"{at.To}: keeps its permissions; import into a new directory below it"
                );
            if (!_options.Widens)
                throw new EosException(
                    Errno.NotPermitted,
                    $"{at.To}: exists already; use a new directory, or --widen to give it the permissions of its source"
                );
        }

        var action = existing is null ? SyncAction.Create : SyncAction.Update;
        if (_options.IsDryRun)
            return (action, existing);
        if (existing is null)
            await context.Client.MakeDirectoryAsync(at.To, mode: SyncEntry.UnfinishedMode, cancel: cancel);
        foreach (var key in (await _target.RequireAsync(at.To)).Attributes.Keys.Intersect(InheritedKeys))
            await context.Client.RemoveAttributeAsync(at.To, key, cancel);
        return (action, await _target.RequireAsync(at.To));
    }

    private async Task<(SyncAction, SyncEntry?)> CreateLinkAsync(Paths at, SyncEntry wanted, SyncEntry? existing)
    {
        if (existing?.Target == wanted.Target)
            return (SyncAction.None, existing);

        var action = existing is null ? SyncAction.Create : SyncAction.Replace;
        if (_options.IsDryRun)
            return (action, existing);
        await context.Client.AskAsync<IFinal>(
            head => new MakeLink(head, at.To, wanted.Target, Replace: existing is not null) { IsLiteral = true },
            cancel
        );
        return (action, await _target.RequireAsync(at.To));
    }

    private async Task<(SyncAction, SyncEntry?)> CopyFileAsync(Paths at, SyncEntry wanted, SyncEntry? existing)
    {
        var isSame = (existing?.Size, existing?.Modified) == (wanted.Size, wanted.Modified);
        if (isSame && _options.ComparesChecksums && wanted.Size > 0)
            isSame = await context.Reader.AreEqualAsync(
                OpenAsync,
                async () => await EosStreams.OpenReadAsync(context.Client, at.To, cancel),
                cancel
            );
        if (isSame)
            return (SyncAction.None, existing);
        if (existing?.Modified > wanted.Modified)
            throw new EosException(
                Errno.Exists,
                $"{at.To}: is newer than its source; remove it to copy the source again"
            );

        var action = existing is null ? SyncAction.Create : SyncAction.Replace;
        if (_options.IsDryRun)
            return (action, existing);

        // A file with rules of its own arrives private, and is opened once it has them.
        var rules = wanted.Attributes.Keys.Where(EosAccessMap.IsAboutAccess).ToList();
        var file = wanted with
        {
            Mode = rules.Count > 0 ? wanted.Mode & PrivateFileMode : wanted.Mode,
            Attributes = NoOptions,
        };
        var folder = new EosDirectory(new EosTree(context.Client), RemotePath.Parent(at.To));
        await context.Reader.ReadAsync(OpenAsync, (bytes, _) => folder.WriteAsync(file, bytes, cancel));
        return (action, await _target.RequireAsync(at.To));

        // XRootD reports times in whole seconds.
        Task<Stream> OpenAsync() =>
            FolderOf(at).ReadAsync(wanted with { Modified = new(wanted.Modified.Seconds * 1_000_000_000) }, cancel);
    }

    private XRootDDirectory FolderOf(Paths at) => new(source.Server, RemotePath.Parent(at.From), null);

    /// <summary>The paths of an entry in the source, in the target, and below the top of the tree.</summary>
    private sealed record Paths(string From, string To, string Relative)
    {
        public Paths Child(string name) =>
            new(RemotePath.Join(From, name), RemotePath.Join(To, name), $"{Relative}/{name}");
    }
}
