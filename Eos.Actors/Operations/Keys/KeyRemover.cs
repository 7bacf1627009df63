using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Namespace.KeyCommands;

namespace Eos.Operations;

/// <summary>
/// Unlinks keys of an unversioned bucket, and prunes the folders that become empty. It visits the folders level by
/// level, the deepest first, and sends each one command for its keys and its emptied subfolders.
/// </summary>
/// <param name="bucket">The bucket's path, with symbolic links resolved.</param>
internal sealed class KeyRemover(
    Head head,
    EosPath bucket,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
) : DirectoryClient(head, who, facts, context)
{
    private readonly Dictionary<string, Folder> _folders = [];
    private readonly HashSet<DirectoryId> _visited = [];
    private readonly List<string> _removed = [];
    private readonly List<SealedFolder> _sealed = [];

    /// <summary>What is to be removed from a folder.</summary>
    private sealed record Folder(EosPath Path, List<KeyAddress> Keys, List<SealedFolder> Subfolders);

    /// <summary>
    /// Returns the keys that no longer exist. All keys of a folder stay if one is denied or needs more than an unlink.
    /// </summary>
    public async Task<List<string>> RemoveAsync(IEnumerable<KeyAddress> keys)
    {
        foreach (var key in keys)
            FolderAt(KeyOperation.FolderOf(bucket, key)).Keys.Add(key);
        await VisitAllAsync();
        return _removed;
    }

    /// <summary>Removes a folder and its ancestors as far as they are empty.</summary>
    public Task PruneAsync(EosPath folder)
    {
        FolderAt(folder);
        return VisitAllAsync();
    }

    private Folder FolderAt(EosPath path) =>
        _folders.GetValueOrDefault($"{path}") ?? (_folders[$"{path}"] = new(path, [], []));

    private async Task VisitAllAsync()
    {
        while (_folders.Count > 0)
        {
            var depth = _folders.Values.Max(folder => folder.Path.Names.Length);
            var level = _folders.Values.Where(folder => folder.Path.Names.Length == depth).ToList();
            level.ForEach(folder => _folders.Remove($"{folder.Path}"));
            foreach (var some in level.Chunk(Facts.Settings.WalkWidth))
                await Task.WhenAll(some.Select(VisitAsync));
        }

        foreach (var folder in _sealed)
            Context.TellDirectory(new DirectoryProtocol.ResolveSeal(folder.Id, new(folder.Removal, 0, Caller.Root)));
    }

    private async Task VisitAsync(Folder folder)
    {
        var isBucket = folder.Path.Names.Length == bucket.Names.Length;
        var (place, end) = await GetCachedDirectoryAsync(folder.Path);
        if (end is null && place.Links == 0)
            await EmptyAsync(folder, place, isBucket ? null : await FindOriginAsync(place));
        else if (end is null or Refused { Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop })
        {
            _removed.AddRange(folder.Keys.Select(key => key.Key));
            if (!isBucket)
                FolderAt(folder.Path.Parent); // An interrupted request may have left the upper folders.
        }

        foreach (var sub in folder.Subfolders)
        {
            if (place is not null)
                Facts.Cache.Forget(place.Directory, sub.Name);
            Facts.Cache.Forget(sub.Id);
            _sealed.Add(sub);
        }
    }

    /// <remarks>
    /// The request's operation id is used once per directory, and only for all keys of the folder. A remembered reply
    /// to a retry thus always means that they were removed.
    /// </remarks>
    private async Task EmptyAsync(Folder folder, KnownPlace place, FolderOrigin? origin)
    {
        var unlinks = folder.Keys.Count > 0 && _visited.Add(place.Directory) && await MayUnlinkAsync(folder, place);
        if (unlinks)
        {
            var isRemoved = await SendAsync(folder, Call, origin);
            if (isRemoved)
            {
                _removed.AddRange(folder.Keys.Select(key => key.Key));
                return;
            }
        }

        // A folder whose keys stay is not empty.
        origin = folder.Keys.Count == 0 ? origin : null;
        if (origin is not null || folder.Subfolders.Count > 0)
            await WithOwnIdAsync(call => SendAsync(folder with { Keys = [] }, call, origin));
    }

    private async Task<bool> SendAsync(Folder folder, DirectoryProtocol.Call call, FolderOrigin? origin)
    {
        var ((_, reply), end) = await AskAtAsync(folder.Path, directory => new RemoveEntries(
            directory,
            call with
            {
                Caller = Caller,
            },
            [.. folder.Keys.Select(key => key.Name)],
            [.. folder.Subfolders],
            origin
        ));
        if (reply is DirectoryProtocol.Done { IsSealed: true } done && folder.Path.Names.Length > bucket.Names.Length)
            FolderAt(folder.Path.Parent).Subfolders.Add(new(folder.Path.Name, done.Directory, call.Op));
        return end is null && reply is DirectoryProtocol.Done;
    }

    /// <summary>Checks the caller's limits, and that no version, bin or workflow takes the files.</summary>
    private async Task<bool> MayUnlinkAsync(Folder folder, KnownPlace place)
    {
        if (place.Bucket is not null || Caller.HasNoModes)
            return false;
        if (VersionRules.Wanted(await EffectiveAsync(place.Record)) > 0)
            return false;

        var events = WorkflowEvents.For(Session.Head, Who, null, Facts, Context);
        if (events is not null && await events.HasAsync(WorkflowNames.Delete, place.Record))
            return false;

        return folder
            .Keys.Select(key => place.Path.Child(ObjectNames.FileOf(key.Name)))
            .All(path =>
                Authorize(EntryAction.Delete, path) is null
                && RemovalPlan.For(new Removal.OfFile(path, place.Record), Facts.Instance(), Facts.Settings.Instance)
                    is EntryFate.Unlink
            );
    }

    /// <summary>Returns null if S3 has not created the folder, or the caller may not remove it.</summary>
    private async Task<FolderOrigin?> FindOriginAsync(KnownPlace place)
    {
        var entry = new ChildEntry(place.Path.Name, Session.SeedOf(place.Directory));
        if (!entry.Seed.Attributes.ContainsKey(ObjectAttributes.Folder))
            return null;

        var (parent, end) = await GetCachedDirectoryAsync(place.Path.Parent);
        return
            end is null && Facts.AuthorizeWithoutPath(Caller, EntryAction.DeleteDirectory, parent.Record, entry) is null
            ? new(parent.Directory, parent.Record.Mode, entry.Seed.Attributes)
            : null;
    }
}
