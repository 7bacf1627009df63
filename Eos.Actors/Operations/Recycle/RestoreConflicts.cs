using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Chooses the names of the entries that one <c>recycle restore</c> brings back.</summary>
/// <param name="lines">Receives the notes for the user.</param>
internal sealed class RestoreConflicts(
    Head head,
    NameConflict choice,
    List<string> lines,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
) : DirectoryClient(head, who, facts, context)
{
    private readonly Head _head = head;

    /// <summary>The original path of the requested entry and the name that it gets, if that is another.</summary>
    private RenamedAside? _renamed;

    /// <inheritdoc cref="NameConflictOperation.RefusesNewReaders"/>
    public bool RefusesNewReaders { get; init; }

    public bool HasRenamed => _renamed is not null;

    /// <summary>Returns the original path if an entry has returned beside it, or else the entry's path.</summary>
    public static EosPath OriginalOf(EosPath path, string? recordedPath) =>
        recordedPath is not null
        && EosPath.ParseUnchecked(recordedPath) is { IsRoot: false } original
        && original.Parent.Names.SequenceEqual(path.Parent.Names)
            ? original
            : path;

    /// <summary>
    /// Returns where a version or a child of the requested entry belongs. That differs from its original path if the
    /// requested entry returns under another name.
    /// </summary>
    public EosPath Follow(EosPath original) =>
        _renamed is { } renamed && original.Names.Length >= renamed.Path.Names.Length
            ? renamed.OriginalOf(original)
            : original;

    /// <summary>Returns the path that an entry gets. Versions whose name is in use are merged afterward.</summary>
    /// <param name="isAsked">Whether this is the requested entry. No other one may displace anything.</param>
    public async Task<Result<EosPath>> FindFreePathAsync(
        EosPath path,
        DirectoryId home,
        DirectoryId folder,
        DirectoryEntry entry,
        bool isAsked
    )
    {
        var isEarlierState = isAsked && entry is FileEntry { File: var file } && EarlierStates.Contains(file);
        var isInUse = await AskAsync(Lookup(home, path.Name)) is DirectoryProtocol.Found { Entry: not null };
        if (!isInUse && !isEarlierState)
            return path;
        if (path.Role == EntryRole.VersionDirectory && entry is ChildEntry versions)
            return path.Parent.Child(HiddenNames.VersionsOf($"{RestoreItem.AsidePrefix}{versions.Id.Value}"));

        var (parent, end) = await ResolveDirectoryIdAsync(path.Parent);
        if (end is not null)
            return new(end);

        var (real, wanted) = (parent.Path.Child(path.Name), isAsked ? choice : NameConflict.Fail);
        var operation = new NameConflictOperation(_head, real, wanted, folder, entry.Name, Who, Facts)
        {
            RefusesNewReaders = RefusesNewReaders,
        };
        var answer = await operation.RunAsync(Context);
        if (answer is not Report { Records: [var record] } report)
            return new(answer);

        lines.AddRange(report.Lines);
        var free = path.Parent.Child(record["name"]!);
        if (free.Name != path.Name)
            _renamed = new(path, free.Name);
        return free;
    }

    /// <summary>Returns the lines that say what the restore of the requested entry would do.</summary>
    /// <param name="readers">Those who would gain access if the entry kept its permissions, or null.</param>
    public async Task<IFinal> PreviewAsync(EosPath path, DirectoryId folder, DirectoryEntry entry, string? readers)
    {
        if (await ResolveDirectoryIdAsync(path.Parent) is not ({ } parent, null))
            return RestorePreview.Adding(path, readers).ToReport(Op);

        var real = parent.Path.Child(path.Name);
        var operation = new NameConflictOperation(_head, real, choice, folder, entry.Name, Who, Facts)
        {
            Preview = RestorePreview.Adding(path, readers),
        };
        return await operation.RunAsync(Context);
    }

    /// <summary>Merges versions that have returned under a temporary name with those of their file.</summary>
    public Task MergeVersionsAsync(DirectoryId home, EosPath temporary, EosPath original) =>
        new VersionMover(Facts, Context) { KeepsAll = true }.MoveAsync(
            home,
            EntryRoles.VisibleName(temporary.Name),
            home,
            original.Parent.Child(EntryRoles.VisibleName(original.Name))
        );

    /// <summary>Returns the final path of the requested entry, which has returned beside its original one.</summary>
    public async Task<Result<EosPath>> CompleteAsync(EosPath copy, EosPath original, DirectoryEntry entry)
    {
        _renamed = new(original, copy.Name);
        if (choice != NameConflict.Replace || entry is not FileEntry)
            return copy;

        var (parent, end) = await ResolveDirectoryIdAsync(original.Parent);
        if (end is not null)
            return new(end);

        var (from, to) = (parent.Path.Child(copy.Name), parent.Path.Child(original.Name));
        switch (await new ReplaceByRestoredOperation(_head, from, to, Who, Facts).RunAsync(Context))
        {
            case Report report:
                lines.AddRange(report.Lines);
                return original;
            case Refused refused:
                return Refuse(refused.Why, $"{refused.Text}; the file is restored as {copy}");
            case var unknown:
                return new(unknown);
        }
    }
}
