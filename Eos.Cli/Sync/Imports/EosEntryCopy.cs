using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Copies single entries of CERN's EOS with their owners, modes and ACLs. A copy follows the permission rules of its
/// source, in which the directory decides, even below a POSIX tree.
/// </summary>
internal sealed class EosEntryCopy(ImportContext context, EosSource source, CancellationToken cancel)
{
    private static readonly uint PrivateFileMode = Modes.Parse("600");

    /// <summary>The attributes that a new directory may inherit, and that would change who can use it.</summary>
    private static readonly string[] InheritedKeys =
    [
        AttributeKeys.Link,
        "sys.owner.auth",
        EosAccessMap.MaskKey,
        PosixAcl.AccessKey,
        PosixAcl.DefaultKey,
    ];

    private readonly SyncOptions _options = context.Options;
    private readonly SyncReport _report = context.Report;
    private readonly EosTarget _target = new(context.Client, cancel);
    private readonly EosAccessMap _access = new(context.Options.Owners, context.DefaultOwner, context.Options.Widens);

    /// <summary>Whether an earlier run has marked the tree, so that a file without a mark is a user's.</summary>
    private bool _isMarked;

    /// <summary>Copies an entry, but neither the entries nor the time of a directory.</summary>
    /// <param name="mask">The bits that the copy's directory allows in a change of mode.</param>
    /// <returns>The wanted entry, and the copy before its properties were set, or null if it is missing.</returns>
    public async Task<(SyncEntry Wanted, SyncEntry? Current)> RunAsync(ImportPaths at, EffectiveEntry found, uint mask)
    {
        var entry = found.Entry;
        var existing = await _target.DescribeAsync(at.To);
        if (existing is not null && existing.Kind != entry.Kind)
            throw new EosException(Errno.Exists, $"{at.To}: is {existing.Kind.Text()}; remove it to copy its source");
        if (
            _options.Deletes
            && at.Relative.Length == 0
            && existing?.Attributes.GetValueOrDefault(ImportMark.ServerKey) is { } server
            && server != source.Address
        )
            throw new EosException(
                Errno.NotPermitted,
                $"{at.To}: was imported from {server}; if that is the same server, run once without --delete"
            );
        if (at.Relative.Length == 0)
            _isMarked = existing?.Attributes.ContainsKey(ImportMark.ServerKey) == true;
        if (found.HasOtherNames)
            _report.Drop(at.To, new("hard links", "is a separate copy of a file that has several names"));
        if (found.ClosingReason is { } reason)
            _report.Drop(at.To, new("permissions", $"stays private, because {reason}"));

        var wanted = Mark(at, _access.Apply(entry, found.ClosingReason is not null, one => _report.Drop(at.To, one)));
        var (action, current) = entry.Kind switch
        {
            LocalKind.Directory => await CreateDirectoryAsync(at, existing),
            LocalKind.Link => await CreateLinkAsync(at, wanted, existing),
            _ => await CopyFileAsync(at, found, wanted, existing),
        };
        if (!entry.IsDirectory && current?.Mode == (wanted.Mode & mask))
            wanted = wanted with { Mode = current.Mode };
        if (current is not null && (EosTarget.Differs(wanted, current) || wanted.Modified != current.Modified))
        {
            action = action == SyncAction.None ? SyncAction.Update : action;
            if (!_options.IsDryRun)
                await _target.SetAsync(at.To, wanted, current);
            if (!_options.IsDryRun && entry.Kind == LocalKind.Link)
                await _target.SetTimeAsync(at.To, wanted.Modified);
        }

        _report.Record(action, at.To, action is SyncAction.Create or SyncAction.Replace ? wanted.Size : 0);
        return (wanted, current);
    }

    private SyncEntry Mark(ImportPaths at, SyncEntry entry) =>
        entry.Kind switch
        {
            LocalKind.Directory when at.Relative.Length == 0 => entry with
            {
                Attributes = entry
                    .Attributes.Add(ImportMark.SourceKey, at.From)
                    .Add(ImportMark.ServerKey, source.Address),
            },
            LocalKind.Directory => entry with { Attributes = entry.Attributes.Add(ImportMark.SourceKey, at.From) },
            LocalKind.Link => entry with { Modified = ImportMark.TimeOfLink(at.From, entry) },
            _ => entry with
            {
                Attributes = entry.Attributes.Add(
                    ImportMark.Key,
                    ImportMark.ValueOf(at.From, entry.Size, entry.Modified)
                ),
            },
        };

    /// <returns>The action, and the entry's new state, which is null if a dry run did not create it.</returns>
    private async Task<(SyncAction, SyncEntry?)> CreateDirectoryAsync(ImportPaths at, SyncEntry? existing)
    {
        if (existing is not null && ImportMark.Fits(existing, at.From))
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

    private async Task<(SyncAction, SyncEntry?)> CreateLinkAsync(ImportPaths at, SyncEntry wanted, SyncEntry? existing)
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

    private async Task<(SyncAction, SyncEntry?)> CopyFileAsync(
        ImportPaths at,
        EffectiveEntry found,
        SyncEntry wanted,
        SyncEntry? existing
    )
    {
        var isSame = (existing?.Size, existing?.Modified) == (wanted.Size, wanted.Modified);

        // A check compares the contents by its own requests.
        if (isSame && _options is { ComparesChecksums: true, Checks: false } && wanted.Size > 0)
            isSame = await context.Reader.AreEqualAsync(
                OpenAsync,
                async () => await EosStreams.OpenReadAsync(context.Client, at.To, cancel),
                cancel
            );
        if (isSame)
            return (SyncAction.None, existing);

        var isUnchanged = existing is not null && ImportMark.Fits(existing, at.From);
        var obstacle =
            existing is null || isUnchanged ? null
            : existing.Modified > wanted.Modified ? "is newer than its source"
            : _isMarked || existing.Attributes.ContainsKey(ImportMark.Key) ? "has changed since it was imported"
            : null;
        if (obstacle is not null)
            throw new EosException(Errno.Exists, $"{at.To}: {obstacle}; remove it to copy the source again");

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

        Task<Stream> OpenAsync() => source.OpenAsync(at.From, found);
    }
}
