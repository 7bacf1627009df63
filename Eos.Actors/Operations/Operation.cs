using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Processes one request, from its first query to its response, as an async method. It does not depend on actors: a
/// cluster worker or an in-memory test completes its queries through <see cref="IOperationContext"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class Operation(Head head, VirtualIdentity who, OperationFacts facts)
    : DirectoryClient(head, who, facts)
{
    /// <summary>The client's geotag. Defaults to that of the node that received the request.</summary>
    private protected string Geotag =>
        Who.Geotag.Length > 0 ? Who.Geotag : Facts.ForwardedFrom ?? Facts.Settings.Geotag;

    /// <summary>Executes the request.</summary>
    public async Task<IFinal> RunAsync(IOperationContext context)
    {
        Context = context;
        var response = await RunAsync();
        if (response is IReportingResponse made && !Session.Reports.IsEmpty)
            return made.With(Session.Reports.AddRange(made.Reports));

        // An id is resolved through its path, and a move of a directory on that path must not hide the entry.
        var mayHaveMoved = response is Refused { Why: Errno.NoEntry } && Session.HasMissedDirectory;
        return mayHaveMoved && await Parser.HasIdMovedAsync()
            ? new Unknown(Op, "a directory was moved during the request")
            : response;
    }

    protected abstract Task<IFinal> RunAsync();

    /// <summary>
    /// Returns the path that a request argument resolved to, for the audit log, or null to log it unchanged.
    /// </summary>
    internal virtual string? RealNameOf(string text) => PathsOfIds.GetValueOrDefault(text);

    /// <summary>Makes the change of a command. Returns any error.</summary>
    /// <param name="mayRevoke">See <see cref="InstanceProtocol.Change.MayRevoke"/>.</param>
    private protected async Task<IFinal?> ChangeOnceAsync(Func<InstanceState, Revision> revise, bool mayRevoke) =>
        await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, revise) { MayRevoke = mayRevoke }) switch
        {
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            InstanceProtocol.NotKnown unknown => new Unknown(Op, unknown.Why),
            _ => null,
        };

    /// <summary>Makes a change again and again, until it has no values. Returns any error.</summary>
    internal async Task<IFinal?> ChangeUntilDoneAsync(Func<InstanceState, Revision> revise, bool mayRevoke = false)
    {
        while (true)
        {
            var change = new InstanceProtocol.Change(Facts.NewOp(), revise) { MayRevoke = mayRevoke };
            var reply = await Context.AskInstanceAsync(change);
            if (reply is InstanceProtocol.NotChanged not)
                return Refuse(not.Refusal);
            if (reply is not InstanceProtocol.Changed changed)
                return new Unknown(Op, "the metadata store does not respond");
            if (revise(changed.State).Values.IsEmpty)
                return null;
            Context.NoteProgress();
        }
    }

    /// <summary>Chooses an entry's fate. A version that a share's recipient adds displaces no earlier one.</summary>
    private protected EntryFate PlanRemoval(Removal removal)
    {
        var fate = RemovalPlan.For(removal, Facts.Instance(), Facts.Settings.Instance);
        var directory = removal switch
        {
            Removal.OfFile backup => backup.Directory,
            Removal.ByRename rename => rename.Directory,
            Removal.ByUpload upload => upload.Directory,
            _ => null,
        };
        return fate is EntryFate.Version && directory is not null && Authorization.IsRecipient(Caller, directory)
            ? new EntryFate.Version(VersionRules.All)
            : fate;
    }

    /// <summary>Allocates an id for the version directory, which is used if the file has none yet.</summary>
    private protected async Task<DirectoryProtocol.VersionPlan> PrepareVersionAsync(EntryFate.Version version) =>
        new(new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory)), version.MaxVersions);

    /// <summary>
    /// Returns the bucket rules to store with an open or rename. Returns null outside a versioned bucket, and for a
    /// mirror, whose copies keep the version ids and locks of their originals.
    /// </summary>
    private protected BucketRules? BucketRulesOf(KnownPlace directory) =>
        directory.Bucket is { } bucket && !TreeRules.IsMirror(Caller) ? BucketRules.Of(bucket, Facts.Now) : null;

    /// <summary>
    /// Returns EXDEV if an entry would cross the boundary of a closed tree. Uploads and versions are exempt.
    /// </summary>
    private protected Refusal? CheckTreeBoundary(EosPath from, DirectoryRecord source, DirectoryRecord target) =>
        source.Tree != target.Tree
        && (from.Role.HasKey() || from.Role == EntryRole.HardLinkTarget)
        && !from.Parent.Role.IsUnfinished()
        && new[] { source.Tree, target.Tree }.Any(tree =>
            Facts.View().Configuration.Trees.GetValueOrDefault(tree) is { IsClosed: true }
        )
            ? new Refusal(
                Errno.CrossDevice,
                $"{from}: cannot be moved or linked across the boundary of a tree; copy it instead"
            )
            : null;

    /// <summary>Checks read access. An earlier version of a key also requires access to the current one.</summary>
    private protected async Task<Refusal?> CheckReadAsync(
        EntryAction action,
        EosPath real,
        DirectoryProtocol.Found found
    )
    {
        var denied = Authorize(action, real, found.Self, found.Entry);
        if (denied is not null || found.Entry is not { Name: var name } || !EntryRoles.OfName(name).IsObjectHistory())
            return denied;

        var latest = await AskAsync(
            new KeyCommands.LookupKey(found.Directory, Facts.NewOp(), EntryRoles.VisibleName(name), "")
        );
        return Authorize(EntryAction.Inspect, real, found.Self, (latest as DirectoryProtocol.Found)?.Entry);
    }

    /// <summary>
    /// Returns the rights that a mount keeps while it has a file open. The caller has checked a requested write right.
    /// Reads that need a workflow's approval are checked on every request instead.
    /// </summary>
    private protected async Task<MountProtocol.Rights> FindLastingRightsAsync(
        Head head,
        EosPath real,
        DirectoryRecord directory,
        FileEntry file,
        MountProtocol.Rights wanted
    )
    {
        var reads =
            wanted.HasFlag(MountProtocol.Rights.Read)
            && !real.Role.IsObjectHistory()
            && Authorize(EntryAction.Read.WithoutLocks, real, directory, file) is null
            && (
                WorkflowEvents.For(head, Who, null, Facts, Context) is not { } events
                || !await events.HasAsync(WorkflowNames.Open, directory)
            );
        return (reads ? MountProtocol.Rights.Read : default) | (wanted & MountProtocol.Rights.Write);
    }

    /// <summary>
    /// Replaces a hard link in a versioned bucket with a copy of its file before it becomes an earlier version or is
    /// locked. Otherwise it could still be changed through its other links.
    /// </summary>
    /// <param name="isForBin">Whether the copy is for the recycle bin, and is made in any directory.</param>
    /// <returns>False if the entry is not such a link, or the caller may not read and replace it.</returns>
    private protected async Task<Result<bool>> UnshareAsync(
        KnownPlace directory,
        DirectoryEntry? entry,
        bool isForBin = false
    )
    {
        if (entry is not FileEntry { File.IsHardLink: true } link || !EntryRoles.OfName(link.Name).HasKey())
            return false;
        if (!isForBin && BucketRulesOf(directory) is null)
            return false;
        if (Facts.AuthorizeWithoutPath(Caller, EntryAction.Touch, directory.Record) is not null)
            return false;

        var ((real, home), missing) = await LookUpInParentAsync(directory.Path.Child(link.Name), follow: true);
        if (missing is not null || home.Entry is not FileEntry { File.IsLink: false } file)
            return false;
        if (Authorize(EntryAction.Inspect, real, home.Self, file) is not null || (isForBin && file.File.IsOffline()))
            return false;

        // Root can read every file, but those who restore from the bin cannot.
        var path = directory.Path.Child(link.Name);
        if (isForBin && Caller.IsRoot && await new ProtectedLinks(Facts, Context).ContainsAsync(path, file.File))
            return false;

        var (copy, end) = await CopyVersionOperation.CopyAsync(
            directory,
            home.Directory,
            file,
            Op,
            Facts,
            Context,
            isForBin
        );
        if (end is not null)
            return new(end);

        var change = new KeyChange(KeyAction.Unshare, default) { Expects = link.File.Open };
        var reply = await Facts.OwnIds.UseAsync(Caller.Root, call =>
            AskAsync(
                new KeyCommands.AlterKey(
                    directory.Directory,
                    call,
                    EntryRoles.VisibleName(link.Name),
                    change,
                    copy!.Value
                )
                {
                    Shared = file.File,
                }
            )
        );
        return reply is DirectoryProtocol.Done ? true : Refuse(reply, path);
    }

    /// <summary>Adds a delete marker above a key's earlier versions after its file was moved or removed.</summary>
    private protected async Task MarkDeletedAsync(DirectoryId directory, string name)
    {
        var key = EntryRoles.VisibleName(name);
        if (
            await AskAsync(new KeyCommands.ReadKeys(directory, Facts.NewOp(), new(key, "", 1, WithVersions: true)))
                is not KeyCommands.KeyPage { Rows: [{ IsLatest: false } newest] }
            || newest.Key != key
        )
            return;

        var marker = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var change = new KeyChange(KeyAction.Remove, BucketVersioning.Enabled) { Expects = default(OpenId) };
        await ChangeWithOwnIdAsync(call => new KeyCommands.AlterKey(directory, call, key, change, marker));
    }

    /// <summary>Applies a change to a path or, if the change finds a link there, to the link's target.</summary>
    /// <param name="change">Returns the link that it has found, or the response.</param>
    private protected async Task<IFinal> ChangeThroughLinksAsync(
        EosPath path,
        Func<ChangeTarget, Task<Result<FoundLink>>> change
    )
    {
        var at = new ChangeTarget(path, Links: 0, HardLink: null);
        while (true) // FollowAsync limits the number of links.
        {
            var ((place, link), end) = await change(at);
            if (at.HardLink is { } name && end is Refused { Why: Errno.NoEntry or Errno.NotADirectory })
            {
                at = new(name, at.Links, HardLink: null); // The link's target has just moved.
                continue;
            }
            if (end is not null)
                return end;

            (var target, end) = await FollowAsync(place, at.Path.Name, link.Target, link.IsHard);
            if (end is not null)
                return end;
            if (target.IsRoot)
                return Refuse(Errno.IsADirectory, $"{at.Path}: is a directory");
            at = new(target, place.Links + 1, link.IsHard ? at.Path : null);
        }
    }

    /// <summary>
    /// Returns the end offset of uncommitted writes on a filesystem: 0 if none, or null if it does not respond.
    /// </summary>
    private protected async Task<ulong?> AskAnsweredLengthAsync(FoundFile file, FsId fs)
    {
        if (ViewRules.Places(Facts.View(), [fs]) is not [var place])
            return null;
        var content = file.Record.Content;
        var capability = new Capability(
            CapabilityOperation.Read,
            file.Record.Open,
            file.Record.Id,
            file.Parent,
            "",
            [place],
            new CapabilityContent(content.Layout, content.Checksum, content.Size, 0, 0, 0),
            new CapabilityGrant(Who.Uid, Who.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        );
        return await Context.QueryAcknowledgedLengthAsync(place, Facts.Sign(capability));
    }

    /// <summary>
    /// Rebuilds the directory stack of an interrupted walk, so that it resumes after the last reported path.
    /// </summary>
    private protected async Task<List<TreeNode>> FindResumePointAsync(EosPath path, DirectoryId top, string after)
    {
        var node = new TreeNode(path.ToString(), 0, top, null, null) { WasReported = after.Length > 0 };
        var way = new List<TreeNode> { node };
        if (after.Length <= node.Path.Length)
            return way;
        foreach (var name in after[node.Path.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var reply = await Context.AskDirectoryAsync(Lookup(node.Id, name));
            node.Cursor = name;
            if (reply is not DirectoryProtocol.Found { Entry: ChildEntry child } found)
                break;
            await LearnLinkAsync(found.Self);
            if (Facts.AuthorizeWithoutPath(node.CallerIn(Caller), EntryAction.List, found.Self) is not null)
                break;
            node = new TreeNode(node.PathOf(name), node.Depth + 1, child.Id, node, child)
            {
                WasReported = true,
                Shares = node.SharesOf(Caller)?.Below(found.Self, child.Id),
            };
            way.Add(node);
        }
        return way;
    }
}
