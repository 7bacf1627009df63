using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Specifies which private entries of a tree are opened.</summary>
internal enum PrivateHandling
{
    Keep,
    OpenTop,
    OpenAll,

    /// <summary>Changes nothing, and stops once it has found enough private entries below the top.</summary>
    Find,
}

/// <summary>
/// Opens an entry and everything below it to shares and, in a team's directory, to the team. It acts as the caller, and
/// does not enter a directory that stays private. Safe to repeat.
/// </summary>
internal sealed class TreeOpener(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head with { Anchors = [] }, who, facts, context),
        ITreeVisitor
{
    /// <summary>The max number of entries that <see cref="PrivateHandling.Find"/> checks.</summary>
    private const int MaxChecked = 20_000;

    private readonly BackgroundTasks _changes = new();
    private uint? _team;
    private int _visited;

    /// <summary>The directories that the entry has moved between, or null if it has not moved.</summary>
    private (DirectoryRecord From, DirectoryId To)? _move;

    public PrivateHandling Handling { get; init; }

    /// <summary>The max length of <see cref="Private"/>.</summary>
    public int MaxPrivate { get; init; } = 1;

    /// <summary>The first entries that stay private.</summary>
    public List<(string Path, Owner Owner, bool IsDirectory)> Private { get; } = [];

    /// <summary>The path of the first entry that stays private, or null if there is none.</summary>
    public string? FirstPrivate => Private is [var first, ..] ? first.Path : null;

    /// <summary>The first error, or null if there has been none.</summary>
    public Refusal? Error { get; private set; }

    bool ITreeVisitor.HasEnough =>
        Handling == PrivateHandling.Find && (Private.Count >= MaxPrivate || _visited >= MaxChecked);

    /// <summary>Checks whether a move between two directories brings an entry to a team.</summary>
    public static bool IsNewToTeam(DirectoryRecord from, DirectoryRecord to) =>
        TeamDirectory.Is(to) && !(TeamDirectory.Is(from) && from.Owner.Gid == to.Owner.Gid);

    /// <summary>Gives a team access to an entry that has come into its directory from elsewhere.</summary>
    /// <returns>A warning if part of it stays closed, or else null.</returns>
    public async Task<string?> AfterMoveAsync(EosPath path, DirectoryRecord from, DirectoryRecord to)
    {
        if (!IsNewToTeam(from, to) || TreeRules.IsMirror(Caller))
            return null;

        _move = (from, to.Id);
        if ((await RunAsync(path) is { } failed ? JobResult.Of(failed).Failure : Error) is { } error)
            return $"the team cannot use all of it ({error.Text}); run 'eos share open {path}'";
        return FirstPrivate is null
            ? null
            : $"private entries such as {FirstPrivate} stay closed to the team; "
                + $"'eos share open --all {path}' opens them";
    }

    /// <returns>An error if the path cannot be resolved, or else null.</returns>
    public async Task<IFinal?> RunAsync(EosPath path)
    {
        var (found, end) = await StatEntryAsync(path);
        if (end is not null || found.Path.IsRoot)
            return end;
        if ((await GetCachedDirectoryAsync(found.Path.Parent)).Value?.Record is not { } parent)
            return new Unknown(Op, $"{path}: was changed concurrently");

        var self = (found as FoundDirectory)?.Record;
        _team =
            TeamDirectory.Is(parent) ? parent.Owner.Gid
            : self is not null && TeamDirectory.Is(self) ? self.Owner.Gid
            : null;
        if (found is FoundFile file)
            VisitFile(parent, CallerFor(parent, file.Entry), file.Entry, $"{found.Path}", isTop: true);
        else
        {
            var walk = new TreeWalk(Context, this, () => Caller, Facts) { LearnAsync = LearnLinkAsync };
            await walk.RunAsync([new TreeNode($"{found.Path}", 0, self!.Id, null, null)]);
        }

        await _changes.WhenAllAsync();
        return null;
    }

    TreeStep ITreeVisitor.Plan(TreeNode directory) =>
        EntryRoles.OfName(directory.Entry?.Name ?? "") is EntryRole.VersionDirectory or EntryRole.StagedUpload
            ? TreeStep.Skip
            : TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory)
    {
        var self = directory.Self!;
        if (directory is { Parent: { } parent, Entry: { } entry })
            Learn(parent.Id, entry); // The directory may not be initialized yet.
        var isPrivate = PrivateEntries.IsPrivate(self);
        directory.IsClosed = !Visit(
            self.Id,
            directory.CallerIn(Caller),
            "",
            directory.Path,
            isPrivate,
            directory.Depth == 0
        );
        if (directory.IsClosed && Private.Count < MaxPrivate)
            Private.Add((directory.Path, self.Owner, true));
    }

    void ITreeVisitor.File(TreeNode directory, FileEntry file) =>
        VisitFile(directory.Self!, directory.CallerIn(Caller), file, directory.PathOf(file.Name), isTop: false);

    void ITreeVisitor.Leave(TreeNode directory) { }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => Error ??= why.At(directory.Path);

    async Task ITreeVisitor.PauseAsync()
    {
        while (Context.OpenQuestions >= Facts.Settings.WalkWidth)
            await Context.NextAnswerAsync();
    }

    /// <summary>
    /// Returns root for a moved file that the caller could write in its former directory, as the owner of a share can a
    /// recipient's file, and could replace in its new one. That permission has not moved with the file.
    /// </summary>
    private Caller CallerFor(DirectoryRecord parent, FileEntry file) =>
        _move is var (from, to)
        && to == parent.Id
        && Facts.AuthorizeWithoutPath(Caller, EntryAction.Touch.WithoutLocks, from, file) is null
        && Facts.AuthorizeWithoutPath(Caller, EntryAction.Delete, parent, file) is null
            ? Caller.Root
            : Caller;

    private void VisitFile(DirectoryRecord directory, Caller caller, FileEntry entry, string path, bool isTop)
    {
        var (file, role) = (entry.File, EntryRoles.OfName(entry.Name));
        if (file.IsLink || role.IsUnfinished() || role.IsObjectHistory())
            return;
        var isPrivate = PrivateEntries.IsPrivate(directory, file);
        if (!Visit(directory.Id, caller, entry.Name, path, isPrivate, isTop) && Private.Count < MaxPrivate)
            Private.Add((path, file.Owner, false));
    }

    /// <param name="name">The file's name, or empty for the directory itself.</param>
    /// <returns>False if the entry stays private.</returns>
    private bool Visit(DirectoryId directory, Caller caller, string name, string path, bool isPrivate, bool isTop)
    {
        _visited++;
        var opens = Handling == PrivateHandling.OpenAll || (isTop && Handling != PrivateHandling.Keep);
        if (isPrivate && !opens)
            return false;

        if (Handling != PrivateHandling.Find && (isPrivate || _team is not null))
            _changes.Start(OpenAsync(directory, caller, name, path, isPrivate));
        return true;
    }

    private async Task OpenAsync(DirectoryId directory, Caller caller, string name, string path, bool isPrivate)
    {
        var reply = await Facts.OwnIds.UseAsync(caller, call =>
            AskAsync(new PosixProtocol.OpenEntry(directory, call, name, _team, isPrivate))
        );
        if (name.Length == 0)
            Facts.Cache.Forget(directory);

        // The entries of other users are theirs to open.
        if (isPrivate || reply is not DirectoryProtocol.Refused { Why: Errno.NotPermitted })
            Error ??= FailureOf(reply, path);
    }
}
