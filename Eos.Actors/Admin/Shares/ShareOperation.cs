using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>The base of the <c>share</c> commands, which finds and describes shared entries.</summary>
internal abstract class ShareOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    /// <param name="Name">The word that <c>share ls</c> shows.</param>
    /// <param name="Path">The entry's current path, or null if the share gives no access.</param>
    protected readonly record struct State(string Name, EosPath? Path);

    /// <summary>The paths of the directories that hold shared entries. Many shares usually have the same one.</summary>
    private readonly Dictionary<DirectoryId, EosPath?> _parents = [];

    protected AdminFacts Admin => admin;

    protected ShareTable Shares => ShareTable.Of(Facts.Instance());

    /// <summary>Returns the line that says how to open the private entries of a tree, if it has any.</summary>
    public static string[] NoteOf(TreeOpener opener, EosPath top) =>
        opener.FirstPrivate is { } path
            ? [$"note: private entries such as {path} stay closed; 'eos share open --all {top}' opens them"]
            : [];

    /// <summary>Returns the id of an entry, or null for a file that was never shared.</summary>
    protected static SharedEntry? EntryOf(FoundEntry found) =>
        found switch
        {
            FoundDirectory directory => new(IsFile: false, directory.Record.Id.Value),
            FoundFile { Record.ShareId: { } id } => new(IsFile: true, id),
            _ => null,
        };

    protected async Task<Result<FoundEntry>> FindArgumentAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        return end is null ? await StatEntryAsync(path, follow: true) : new(end);
    }

    /// <summary>Changes the configuration, and repeats the change log's note in the node's log.</summary>
    protected async Task<IFinal?> ChangeSharesAsync(Func<InstanceState, Revision> revise)
    {
        var revision = Revision.None;
        var failure = await ChangeOnceAsync(now => revision = revise(now), mayRevoke: true);
        if (failure is null && revision.Note.Length > 0)
            Facts.LogAccess(revision.Note);
        return failure;
    }

    /// <summary>Decides on an action on the entry itself.</summary>
    protected Verdict Decide(EntryAction action, FoundEntry found) =>
        found is FoundFile file
            ? Decide(action, found.Path, file.Above, file.Entry)
            : Decide(action, found.Path, ((FoundDirectory)found).Record, null);

    /// <summary>Returns an error if nobody can share the entry at a resolved path, or else null.</summary>
    protected Refusal? CheckShareable(EosPath path)
    {
        if (path.Role == EntryRole.HardLinkTarget)
            return new(Errno.NotSupported, "has hard links; share its directory instead");
        var isInternal = path.Role.IsUnfinished() || path.Role == EntryRole.VersionDirectory;
        return path.IsRoot || isInternal || IsRemovedForHolders(path)
            ? new(Errno.Invalid, "the root directory, versions and deleted entries cannot be shared")
            : null;
    }

    protected Task<bool> ReadsWithoutShareAsync(VirtualIdentity user, EosPath path) =>
        new OwnerView(admin.Request.Head, user, Facts, Context).MayReadAsync(path);

    /// <summary>Returns the recipient that <c>--with</c> or <c>--link</c> names.</summary>
    protected Result<(ShareKind Kind, uint Id)> FindRecipient()
    {
        var (name, users) = (admin.Option("with"), Facts.Users());
        if (admin.Has("link") == admin.Has("with"))
            return Refuse(Errno.Invalid, "specify either --with NAME, for a user or team, or --link");
        if (admin.Has("link"))
            return (ShareKind.Link, 0u);

        // Names of accounts have no capitals, but phones add one. A user of the system can have it.
        if (users.Find(name) is null)
            name = name.ToLowerInvariant();
        if (users.Accounts.Team(name) is { } team)
            return (ShareKind.Team, team.Gid);
        return users.Find(name) is { Uid: not VirtualIdentity.NobodyId and var uid }
            ? (ShareKind.User, uid)
            : Refuse(
                Errno.NoEntry,
                $"there is no user or team '{PlainText.OneLine(name)}'; see 'eos user ls' and 'eos team ls'"
            );
    }

    /// <summary>Finds a share's entry, and checks that its owner still has access to it.</summary>
    protected async Task<State> FindStateAsync(Share share)
    {
        var state = new State("deleted", null);
        foreach (var spot in await ShareLocations.ReadAsync(Context, share.Entry))
        {
            if (!_parents.TryGetValue(spot.Directory, out var parent))
                _parents[spot.Directory] = parent = await AscendAsync(spot.Directory, []);
            if (parent?.Child(spot.Name) is not { } path || IsRemovedForHolders(path))
                continue;
            if (
                path.Role != EntryRole.HardLinkTarget
                && ShareWalk.FindOwner(share, Who.Host, Facts) is { } owner
                && await ReadsWithoutShareAsync(owner, path)
            )
                return new("active", path);
            state = new("inactive", null);
        }

        return state;
    }

    protected AdminRecord RecordOf(Share share, State state)
    {
        var users = Facts.Users();
        return AdminRecord
            .Empty.Add("id", share.Id)
            .Add("path", state.Path?.ToString() ?? share.Path)
            .Add("type", share.Entry.IsFile ? "file" : "directory")
            .Add("owner", users.User(share.Owner))
            .Add("with", RecipientOf(share))
            .Add("kind", $"{share.Kind}".ToLowerInvariant())
            .Add("access", share.Access)
            .Add("expires", (ulong)share.Expires)
            .Add("direction", share.Owner != Who.Uid && IsWithCaller(share) ? "in" : "out")
            .Add("state", state.Name)
            .Add("url", share.Kind == ShareKind.Link && share.Owner == Who.Uid && !admin.Has("all") ? UrlOf(share) : "")
            .Add("password", share.HasPassword ? "yes" : "no")
            .Add("limit", share.UploadLimit);
    }

    /// <summary>Returns the name of a share's user or team, or an empty string for a link.</summary>
    protected string RecipientOf(Share share) =>
        share.Kind switch
        {
            ShareKind.User => Facts.Users().User(share.With),
            ShareKind.Team => Facts.Users().Group(share.With),
            _ => "",
        };

    protected bool IsWithCaller(Share share) =>
        share.Kind == ShareKind.User
            ? share.With == Who.Uid
            : share.Kind == ShareKind.Team
                && Caller.IsIn(share.With)
                && !ShareTable.Of(Facts.Instance()).LeftBy[share.Id].Contains(Who.Uid);

    /// <summary>Returns a link at a node that is up, or only its path if no node serves HTTP.</summary>
    private string UrlOf(Share share)
    {
        var path = $"/s/{ShareLinks.CodeOf(share, Facts)}";
        return ConsoleVerbs.FindConsoleUrl(Facts) is { } console ? new Uri(new Uri(console), path).AbsoluteUri : path;
    }
}
